#include "replication/set_rules.hpp"

#include <vector>

#include <doctest/doctest.h>

namespace {

using namespace casty::replication;
using stores = std::vector<store_id>;

// Store 1 is the primary's. Two copies are wanted, of four stores.
set_facts healthy() {
  return {.self = 1,
          .copies_wanted = 2,
          .copies_min = 2,
          .ranks = {.eligible = {1, 2, 3, 4}, .expected = {1, 2, 3, 4}},
          .in_sync = {1, 2},
          .current = {1, 2}};
}

set_facts without_second_store(const stores& expected) {
  set_facts facts = healthy();
  facts.ranks = {.eligible = {1, 3, 4}, .expected = expected};
  facts.current = {1};
  facts.absent = {2};
  return facts;
}

TEST_CASE("replication/set_rules: an absent store stays in the set until another one replaces it") {
  set_facts facts = without_second_store({1, 3, 4});
  CHECK(plan_set(facts).targets == stores{1, 3});
  CHECK(plan_set(facts).in_sync == stores{1, 2});

  facts.current = {1, 3};

  CHECK(plan_set(facts).in_sync == stores{1, 3});
}

TEST_CASE("replication/set_rules: a file that may return is replaced only if min_acks needs it") {
  set_facts facts = without_second_store({1, 2, 3, 4});
  CHECK(plan_set(facts).targets == stores{1, 3});

  facts.copies_min = 1;

  CHECK(plan_set(facts).targets == stores{1});
  CHECK(plan_set(facts).in_sync == stores{1});
}

TEST_CASE("replication/set_rules: a further store stands in for a wanted one that is silent") {
  set_facts facts = healthy();
  facts.current = {1};
  facts.silent = {2};

  CHECK(plan_set(facts).targets == stores{1, 2, 3});
}

TEST_CASE(
    "replication/set_rules: a store that is not wanted leaves after the wanted ones have joined") {
  set_facts facts = healthy();
  facts.copies_min = 1;
  facts.ranks = {.eligible = {3, 4, 1, 2}, .expected = {3, 4, 1, 2}};
  facts.current = {1, 2, 3};
  CHECK(plan_set(facts).in_sync == stores{1, 2, 3});

  facts.current = {1, 2, 3, 4};

  CHECK(plan_set(facts).in_sync == stores{1, 3, 4});
}

TEST_CASE("replication/set_rules: the set stays as it is while all nodes leave") {
  set_facts facts = healthy();
  facts.copies_min = 1;
  facts.ranks = {};

  CHECK(plan_set(facts).in_sync == stores{1, 2});
}

}  // namespace
