#include "sharding/storage/journal_claims.hpp"

#include <cstdint>
#include <vector>

#include <doctest/doctest.h>

namespace journal_claims_test {

using casty::sharding::claim;
using casty::sharding::claim_request;
using casty::sharding::claim_step;
using casty::sharding::next_step;
using enum claim_step::action;

constexpr claim earlier{.cluster_id = 7, .origin = 7, .floor = 0, .ceiling = 100'000};
constexpr claim own{.cluster_id = 1, .origin = 1, .floor = 100'000, .ceiling = 200'000};
constexpr claim later{.cluster_id = 9, .origin = 9, .floor = 200'000, .ceiling = 300'000};

claim_request at_epoch(std::uint64_t epoch, bool is_refused = false) {
  return {.self = {.member = 1, .cluster_id = 1, .origin = 1},
          .epoch = epoch,
          .is_refused = is_refused,
          .new_journal_id = 5};
}

TEST_CASE(
    "sharding/storage/journal_claims: a new cluster claims the epochs above all earlier claims") {
  const claim_step step = next_step(std::vector{earlier}, at_epoch(10));

  CHECK(step.next == append);
  CHECK(step.appended == claim{1, 1, 0, 100'000, 165'536, 5});
}

TEST_CASE(
    "sharding/storage/journal_claims: an epoch is raised, admitted or extended by its position") {
  const std::vector claims{earlier, own};

  CHECK(next_step(claims, at_epoch(99'999)).next == raise);
  CHECK(next_step(claims, at_epoch(100'000)).next == admit);
  const claim_step extension = next_step(claims, at_epoch(199'000));
  CHECK(extension.next == append);
  CHECK(extension.appended.floor == own.floor);
  CHECK(extension.appended.ceiling == 199'000 + 65'536);
}

TEST_CASE("sharding/storage/journal_claims: 13 claims pass a writer that is 48 days ahead") {
  constexpr std::uint64_t ahead = std::uint64_t{1} << 32U;
  std::vector claims{own};

  while (claims.back().floor < ahead) {
    const claim_step step = next_step(claims, at_epoch(claims.back().floor, true));
    REQUIRE(step.next == append);
    claims.push_back(step.appended);
  }

  CHECK(claims.size() <= 1 + 13);
}

TEST_CASE("sharding/storage/journal_claims: a replaced cluster stays below its ceiling") {
  const std::vector claims{own, later};

  CHECK(next_step(claims, at_epoch(150'000)).next == admit);
  CHECK(next_step(claims, at_epoch(150'000, true)).next == refuse);
  CHECK(next_step(claims, at_epoch(199'500)).next == refuse);
  claim_request permitted = at_epoch(150'000);
  permitted.may_replace = true;
  CHECK(next_step(claims, permitted).appended.floor == later.ceiling);
}

TEST_CASE("sharding/storage/journal_claims: a cluster that was taken over makes no first claim") {
  const std::vector claims{claim{.cluster_id = 2, .origin = 1, .take_overs = 1, .ceiling = 500}};

  CHECK(next_step(claims, at_epoch(10)).next == refuse);
}

TEST_CASE("sharding/storage/journal_claims: no claim begins above the greatest epoch") {
  const std::vector claims{claim{.cluster_id = 7, .ceiling = casty::cluster::epoch_max + 1}};

  CHECK(next_step(claims, at_epoch(10)).next == refuse);
}

}  // namespace journal_claims_test
