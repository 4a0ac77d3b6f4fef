#include "replication/history.hpp"

#include <doctest/doctest.h>

namespace {

using namespace casty::replication;

// Epoch 5 has the indexes 1 to 10 in one copy, and 1 to 7 in the other.
const copy_state longer{.epochs = {{5, 1}}, .end = 10, .confirmed = {5, 7}};
const copy_state later{.epochs = {{5, 1}, {9, 8}}, .end = 12, .confirmed = {9, 12}};

TEST_CASE(
    "replication/history: copies are equal up to the earlier end of their last common epoch") {
  const copy_state other_branch{.epochs = {{5, 1}, {7, 10}}, .end = 20};

  CHECK(common_index(longer, later) == 7);
  CHECK(common_index(later, longer) == 7);
  CHECK(common_index(other_branch, later) == 7);
  CHECK(common_index(other_branch, longer) == 9);
  CHECK(common_index(later, later) == 12);
  CHECK(common_index(later, {}) == 0);
  CHECK(common_index(longer, {.epochs = {{6, 1}}, .end = 10}) == 0);
}

TEST_CASE("replication/history: a copy contains a position only in the epoch that has its index") {
  CHECK(contains(later, {}));
  CHECK(contains(later, {5, 7}));
  CHECK(contains(later, {9, 8}));
  CHECK_FALSE(contains(later, {5, 8}));
  CHECK_FALSE(contains(later, {9, 7}));
  CHECK_FALSE(contains(later, {9, 13}));
  CHECK_FALSE(contains(later, {7, 8}));
}

TEST_CASE("replication/history: only confirmed records of entities are worth keeping") {
  const copy_state only_beginnings{.epochs = {{3, 1}, {4, 2}}, .end = 2, .confirmed = {4, 2}};
  const copy_state incomplete{.epochs = {{5, 1}}, .end = 6, .confirmed = {5, 10}};

  CHECK(has_confirmed_beyond(later, longer));
  CHECK_FALSE(has_confirmed_beyond(longer, later));
  CHECK_FALSE(has_confirmed_beyond(only_beginnings, later));
  CHECK_FALSE(has_confirmed_beyond(incomplete, later));
}

}  // namespace
