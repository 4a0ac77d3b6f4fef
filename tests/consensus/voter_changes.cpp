#include "consensus/voter_changes.hpp"

#include <set>
#include <vector>

#include <doctest/doctest.h>

namespace {

using namespace casty::consensus;

using members = std::vector<log_member>;

// The list after the next step; empty if the leader must resign, {0} if there is no step.
log_ids after(const log_ids& voters, const members& log_members, const std::set<log_id>& ready,
              log_id leader = 1) {
  const auto change = next_voter_change(voters, log_members, ready, leader);
  return change ? change->voters : log_ids{0};
}

const log_ids no_step{0};
const members three{{1}, {2}, {3}};
const members five{{1}, {2}, {3}, {4}, {5}};

TEST_CASE("consensus/voter_changes: one voter up to two members, three up to four, then five") {
  CHECK(after({1}, {{1}, {2}}, {2}) == no_step);
  CHECK(after({1}, three, {2, 3}) == log_ids{1, 2});
  CHECK(after({1, 2}, three, {3}) == log_ids{1, 2, 3});
  CHECK(after({1, 2, 3}, {{1}, {2}, {3}, {4}}, {4}) == no_step);
  CHECK(after({1, 2, 3}, five, {4, 5}) == log_ids{1, 2, 3, 4});
}

TEST_CASE("consensus/voter_changes: an odd number of voters grows when two learners are ready") {
  CHECK(after({1}, three, {2}) == no_step);
  CHECK(after({1, 2, 3}, five, {5}) == no_step);
}

TEST_CASE("consensus/voter_changes: voters that are not members go first") {
  CHECK(after({1, 2, 9}, three, {3}) == log_ids{1, 2});
  CHECK(after({1, 2}, three, {3}) == log_ids{1, 2, 3});
}

TEST_CASE("consensus/voter_changes: a leaving voter is replaced, and then removed") {
  const members leaving{{1}, {2}, {3, true}, {4}};
  CHECK(after({1, 2, 3}, leaving, {4}) == log_ids{1, 2, 3, 4});
  CHECK(after({1, 2, 3, 4}, leaving, {}) == log_ids{1, 2, 4});
}

TEST_CASE("consensus/voter_changes: if all members leave, the leader is the last voter") {
  const members leaving{{1, true}, {2, true}, {3, true}};
  CHECK(after({1, 2, 3}, leaving, {}, 2) == log_ids{2, 3});
  CHECK(after({2, 3}, leaving, {}, 2) == log_ids{2});
  CHECK(after({2}, leaving, {}, 2) == no_step);
}

TEST_CASE("consensus/voter_changes: the youngest voter goes if there are too many") {
  CHECK(after({1, 2, 3}, {{1}, {2}}, {}) == log_ids{1, 2});
  CHECK(after({1, 2}, {{1}, {2}}, {}) == log_ids{1});
  CHECK(after({1, 2}, {{1}, {2}}, {}, 2) == log_ids{2});
}

TEST_CASE("consensus/voter_changes: two members with one log count once") {
  CHECK(after({1}, {{1}, {1}}, {}) == no_step);
  CHECK(after({1}, {{1}, {2}, {2}}, {2}) == no_step);
  CHECK(after({1, 2, 3}, {{1}, {2}, {3}, {3}}, {}) == no_step);
}

TEST_CASE("consensus/voter_changes: a leader that must go resigns") {
  CHECK(after({1, 2, 3}, {{1, true}, {2}, {3}, {4}}, {4}) == log_ids{1, 2, 3, 4});
  CHECK(after({1, 2, 3, 4}, {{1, true}, {2}, {3}, {4}}, {}).empty());
  CHECK(after({1, 2, 3}, {{2}, {3}}, {}).empty());
  CHECK(after({1}, {{2}}, {2}) == log_ids{1, 2});  // a voter must remain
}

}  // namespace
