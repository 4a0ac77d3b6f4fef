#include "persistence/opening_files.hpp"

#include <filesystem>

#include <doctest/doctest.h>

#include "casty/persistence/sqlite_journal.hpp"
#include "support/folder.hpp"

namespace {

using casty::detail::activity_of_files;
using casty::detail::file_activity;
using casty::detail::file_failure_mark;

TEST_CASE("persistence/opening_files: a file is opening until the last call returns") {
  const auto mark = file_failure_mark();

  casty::detail::track_opening("slow", [mark] {
    casty::detail::track_opening("fast", [] {});
    CHECK(activity_of_files(mark) == file_activity::opening);
  });

  CHECK(activity_of_files(mark) == file_activity::none);
}

TEST_CASE("persistence/opening_files: a failure after the mark counts until its path opens") {
  const support::folder folder;
  const auto mark = file_failure_mark();

  CHECK_THROWS_AS((void)casty::sqlite_journal(folder.file("late/journal")), casty::error);
  (void)casty::sqlite_journal(folder.file("other"));

  CHECK(activity_of_files(mark) == file_activity::failed);
  CHECK(activity_of_files(file_failure_mark()) == file_activity::none);
  std::filesystem::create_directory(folder.file("late"));
  (void)casty::sqlite_journal(folder.file("late/./journal"));
  CHECK(activity_of_files(mark) == file_activity::none);
}

}  // namespace
