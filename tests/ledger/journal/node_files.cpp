#include "ledger/journal/node_files.hpp"

#include <filesystem>
#include <string>

#include <doctest/doctest.h>
#include <sys/stat.h>

#include "casty/core/error.hpp"

#include "ledger/bytes.hpp"
#include "ledger/signals.hpp"
#include "support/folder.hpp"

namespace {

struct cluster_folder {
  void open(unsigned nodes, bool fresh = false) {
    (void)ledger::node_files(path, nodes, fresh, stopped);
  }

  support::folder folder;
  std::string path = folder.file("j");
  ledger::signals stopped;
};

TEST_CASE_FIXTURE(cluster_folder, "ledger/journal/node_files: a new folder has a file per node") {
  CHECK(ledger::nodes_in(path) == 0);

  const ledger::node_files files(path, 2, false, stopped);

  CHECK(ledger::nodes_in(path) == 2);
  CHECK(files.file_of(2) == path + "/node-2-of-2.sqlite");
  CHECK(support::folder::text_of(files.file_of(2)).starts_with("SQLite format 3"));
}

TEST_CASE_FIXTURE(cluster_folder, "ledger/journal/node_files: only the owner can read new files") {
  const mode_t mask = ::umask(0);

  const ledger::node_files files(path, 2, false, stopped);
  ::umask(mask);

  for (const unsigned number : {1U, 2U}) {
    CHECK(std::filesystem::status(files.file_of(number)).permissions() ==
          (std::filesystem::perms::owner_read | std::filesystem::perms::owner_write));
  }
}

TEST_CASE_FIXTURE(cluster_folder, "ledger/journal/node_files: a folder in use is refused") {
  const ledger::node_files held(path, 1, false, stopped);

  CHECK_THROWS_WITH_AS(open(1, true), doctest::Contains("another process"), ledger::file_error);
  CHECK(folder.file_count() == 1);
}

TEST_CASE_FIXTURE(cluster_folder, "ledger/journal/node_files: the number of nodes cannot change") {
  open(2);

  CHECK_THROWS_WITH_AS(open(3), doctest::Contains("use --nodes 2"), ledger::file_error);
  CHECK_THROWS_WITH_AS(open(1), doctest::Contains("use --nodes 2"), ledger::file_error);
}

TEST_CASE_FIXTURE(cluster_folder, "ledger/journal/node_files: fresh keeps an incomplete folder") {
  open(2);
  std::filesystem::remove(path + "/node-2-of-2.sqlite");
  CHECK_THROWS_WITH_AS(open(2), doctest::Contains("2-of-2.sqlite is missing"), ledger::file_error);

  open(1, true);

  CHECK(ledger::nodes_in(path) == 1);
  CHECK(ledger::nodes_in(path + ".1") == 2);
}

TEST_CASE_FIXTURE(cluster_folder, "ledger/journal/node_files: foreign files do not change") {
  std::filesystem::create_directory(path);
  const std::string letter = path + "/letter";
  const std::string damaged = path + "/node-1-of-1.sqlite";

  for (const bool fresh : {false, true}) {
    folder.put(letter, "Dear journal");
    CHECK_THROWS_WITH_AS(open(1, fresh), doctest::Contains("contains letter"), ledger::file_error);
    std::filesystem::rename(letter, damaged);
    CHECK_THROWS_AS(open(1, fresh), casty::error);
    CHECK(support::folder::text_of(damaged) == "Dear journal");
  }
}

}  // namespace
