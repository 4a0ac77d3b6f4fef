#include "replication/commit_linger.hpp"

#include <cstddef>

#include <doctest/doctest.h>

namespace {

using casty::replication::commit_linger;

commit_linger after_commits(unsigned primaries, std::size_t changes) {
  commit_linger linger;
  for (int commit = 0; commit < 50; ++commit) {
    for (unsigned member = 1; member <= primaries; ++member) {
      linger.add(member, 4);
    }
    linger.begin_commit(changes);
  }
  return linger;
}

unsigned primaries_of_next_commit(commit_linger linger) {
  unsigned count = 1;
  for (linger.add(count, 1); linger.waits();) {
    linger.add(++count, 1);
  }
  return count;
}

TEST_CASE("replication/commit_linger: only a commit under load waits, for up to four primaries") {
  CHECK(primaries_of_next_commit(after_commits(3, 7)) == 1);
  CHECK(primaries_of_next_commit(after_commits(3, 9)) == 3);
  CHECK(primaries_of_next_commit(after_commits(1, 100)) == 1);
  CHECK(primaries_of_next_commit(after_commits(50, 100)) == 4);
  CHECK_FALSE(after_commits(3, 100).waits());  // a commit without records
}

TEST_CASE("replication/commit_linger: a silent primary delays two commits, until the timeout") {
  commit_linger linger = after_commits(2, 30);

  for (const bool waits : {true, true, false}) {
    linger.add(1, 30);
    CHECK(linger.waits() == waits);
    linger.expire();
    CHECK_FALSE(linger.waits());
    linger.begin_commit(30);
  }
}

TEST_CASE("replication/commit_linger: a primary that rarely writes delays no commit") {
  commit_linger linger = after_commits(1, 30);
  linger.add(1, 30);
  linger.add(2, 3);

  linger.begin_commit(33);

  CHECK(primaries_of_next_commit(linger) == 1);
}

}  // namespace
