// The tests of damaged files find the bugs of support/files_planted_bugs.py.
#include <doctest/doctest.h>

#include "support/damaged_files.hpp"

namespace casty::sqlite {

extern int planted_bug;

}  // namespace casty::sqlite

namespace {

using support::damaged_files;

TEST_CASE("persistence/sqlite/store: each planted bug hides one kind of damage") {
  for (int bug = 0; bug <= 3; ++bug) {
    CAPTURE(bug);
    casty::sqlite::planted_bug = bug;

    CHECK(damaged_files().notices_lost_write() == (bug != 1));
    CHECK(damaged_files().notices_changed_event() == (bug != 2));
    CHECK(damaged_files().notices_missing_log() == (bug != 3));
  }
}

}  // namespace
