#include "persistence/sqlite/database.hpp"

#include <filesystem>
#include <string>

#include <doctest/doctest.h>

#include "support/folder.hpp"

namespace {

TEST_CASE("persistence/sqlite/database: each connection asks for syncs that flush the drive") {
  const support::folder folder;
  casty::sqlite::database file(folder.file("journal.sqlite"), nullptr);
  CHECK(file.number("PRAGMA fullfsync") == 1);

  file.reconnect();

  CHECK(file.number("PRAGMA fullfsync") == 1);
}

TEST_CASE("persistence/sqlite/database: a log that cannot be read does not count as undamaged") {
  const support::folder folder;
  const std::string path = folder.file("journal.sqlite");
  const casty::sqlite::database file(path, nullptr);
  CHECK_FALSE(file.is_log_damaged());

  std::filesystem::create_directory(path + "-wal");

  CHECK_THROWS_AS((void)file.is_log_damaged(), casty::sqlite::disk_failure);
}

}  // namespace
