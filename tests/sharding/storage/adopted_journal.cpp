// journal_keeper.cpp has clusters with two databases.
#include "sharding/storage/adopted_journal.hpp"

#include <cstdint>
#include <vector>

#include <doctest/doctest.h>

namespace {

using casty::duration;
using casty::cluster::host_journals;
using casty::sharding::adopted_journal;

std::vector<casty::sharding::claim> claims_with(std::uint64_t journal_id) {
  casty::sharding::claim only;
  only.journal_id = journal_id;
  return {only};
}

TEST_CASE("sharding/storage/adopted_journal: an unclaimed journal yields to each host") {
  adopted_journal journal;

  journal.compare({{.member = 2, .address = "b:1", .journal_ids = {7}}}, {}, false);

  CHECK(journal.has_rival());
  CHECK(journal.rival_address() == "b:1");
}

TEST_CASE("sharding/storage/adopted_journal: a claimed journal yields only to an older host") {
  const host_journals sharing{.member = 3, .journal_ids = {5}};
  for (const bool is_older : {false, true}) {
    adopted_journal journal;

    journal.compare({{.member = 2, .is_older = is_older, .journal_ids = {7}}, sharing},
                    claims_with(5), true);

    CHECK(journal.has_rival() == is_older);
  }
}

TEST_CASE("sharding/storage/adopted_journal: a rival stays until it uses this journal, too") {
  adopted_journal journal;
  journal.compare({{.member = 1, .is_older = true, .journal_ids = {7}}}, {}, false);

  journal.compare({}, {}, false);
  CHECK(journal.has_rival());

  journal.compare({{.member = 4, .journal_ids = {7, 5}}}, claims_with(5), true);
  CHECK_FALSE(journal.has_rival());
}

TEST_CASE("sharding/storage/adopted_journal: a new claim waits for the oldest host") {
  const host_journals silent{.member = 1, .is_older = true};
  const host_journals sharing{.member = 1, .is_older = true, .journal_ids = {5}};
  adopted_journal journal;
  CHECK_FALSE(journal.awaits_older_hosts({silent}, duration()));

  journal.note_claim(duration::seconds(2));

  CHECK(journal.awaits_older_hosts({silent}, duration::seconds(1)));
  CHECK_FALSE(journal.awaits_older_hosts({silent}, duration::seconds(2)));
  CHECK_FALSE(journal.awaits_older_hosts({sharing}, duration::seconds(1)));
  CHECK_FALSE(journal.awaits_older_hosts({{.member = 2}}, duration::seconds(1)));
}

}  // namespace
