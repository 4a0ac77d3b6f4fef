#include "casty/persistence/sqlite_journal.hpp"

#include <fcntl.h>
#include <sys/stat.h>

#include <algorithm>
#include <cstdint>
#include <filesystem>
#include <fstream>
#include <string>
#include <system_error>
#include <vector>

#include <doctest/doctest.h>

#include "casty/testkit/faulty_disk.hpp"
#include "casty/testkit/journal_conformance.hpp"
#include "persistence/sqlite/database.hpp"
#include "support/folder.hpp"
#include "support/journal_writers.hpp"
#include "testkit/blocking_journal.hpp"

namespace {

using casty::errc;
using casty::testkit::blocking_journal;

struct Filled {
  std::uint64_t number = 0;
  std::string filling;
};

[[nodiscard]] std::vector<casty::stored_value> filled(std::uint64_t number, std::size_t bytes) {
  return {casty::stored_value::of(Filled{number, std::string(bytes, 'x')})};
}

[[nodiscard]] std::string refusal(const std::string& path) {
  try {
    (void)casty::sqlite_journal(path);
  } catch (const casty::error& failed) {
    return failed.what();
  }
  return {};
}

TEST_CASE("persistence/sqlite_journal: it passes the conformance tests") {
  const support::folder folder;
  for (const auto& [name, problem] : casty::testkit::check_journal(
           [&] { return casty::sqlite_journal(folder.file("journal.sqlite")); })) {
    INFO(name);
    CHECK(problem == "");
  }
}

TEST_CASE(
    "persistence/sqlite_journal: it passes the conformance tests with one operation per "
    "transaction") {
  const support::folder folder;
  const casty::sqlite_options options{.waits_for_disk = false, .group_max = 1};
  for (const auto& [name, problem] : casty::testkit::check_journal(
           [&] { return casty::sqlite_journal(folder.file("journal.sqlite"), options); })) {
    INFO(name);
    CHECK(problem == "");
  }
}

TEST_CASE("persistence/sqlite_journal: claims are not among the entities and events") {
  const support::folder folder;
  casty::testkit::blocking_journal journal(casty::sqlite_journal(folder.file("journal.sqlite")));
  support::check_hidden_claims(journal);
}

TEST_CASE("persistence/sqlite_journal: a file of another program is refused, and not changed") {
  const support::folder folder;
  const std::string path = folder.file("other");
  SUBCASE("a text") {
    std::ofstream(path) << std::string(5000, 'x');
    CHECK(refusal(path) ==
          "casty: corrupt: " + path + ": file is not a database: it is not a journal of casty");
    std::ifstream again(path);
    std::string text;
    again >> text;
    CHECK(text == std::string(5000, 'x'));
  }
  SUBCASE("a folder") {
    ::mkdir(path.c_str(), 0700);
    CHECK(refusal(path).starts_with("casty: unavailable: " + path +
                                    ": unable to open database file: "));
  }
  SUBCASE("a folder that is not there") {
    CHECK(refusal(path + "/journal") ==
          "casty: unavailable: " + path +
              "/journal: unable to open database file: No such file or directory");
  }
  CHECK(refusal("") == "casty: bad_argument: the path of a journal is empty");
}

[[nodiscard]] unsigned mode_of(const std::string& path) {
  struct stat found = {};
  REQUIRE(::stat(path.c_str(), &found) == 0);
  return found.st_mode & 0777U;
}

TEST_CASE("persistence/sqlite_journal: only the owner may read a new journal and its log") {
  const support::folder folder;
  const std::string path = folder.file("journal.sqlite");
  const mode_t previous = ::umask(0022);

  blocking_journal journal(casty::sqlite_journal(path));
  const auto written = journal.persist("a", 0, filled(1, 10));
  ::umask(previous);

  REQUIRE(!written.failed());
  CHECK(mode_of(path) == 0600);
  CHECK(mode_of(path + "-wal") == 0600);
}

TEST_CASE("persistence/sqlite_journal: child processes do not inherit an open journal") {
  const support::folder folder;
  const std::string path = folder.file("journal.sqlite");
  const auto journal = casty::sqlite_journal(path);

  int files = 0;
  for (const auto& each : std::filesystem::directory_iterator("/proc/self/fd")) {
    std::error_code is_closed;
    if (std::filesystem::read_symlink(each, is_closed).string().starts_with(path)) {
      ++files;
      CHECK((::fcntl(std::stoi(each.path().filename()), F_GETFD) & FD_CLOEXEC) != 0);
    }
  }
  CHECK(files >= 2);  // the database and its log
}

TEST_CASE("persistence/sqlite_journal: a journal keeps the mode that an administrator gave it") {
  const support::folder folder;
  const std::string path = folder.file("journal.sqlite");
  (void)casty::sqlite_journal(path);
  REQUIRE(::chmod(path.c_str(), 0640) == 0);

  (void)casty::sqlite_journal(path);

  CHECK(mode_of(path) == 0640);
}

TEST_CASE("persistence/sqlite_journal: a file that this process has open is refused") {
  const support::folder folder;
  const std::string path = folder.file("journal.sqlite");
  const auto first = casty::sqlite_journal(path);
  const std::string message = refusal(path);
  CHECK(message == "casty: unavailable: " + path +
                       ": database is locked: this process has it open already; share one journal, "
                       "and give each node its own files");
}

TEST_CASE("persistence/sqlite_journal: a damaged file is detected when it is opened") {
  const support::folder folder;
  const std::string path = folder.file("journal.sqlite");
  (void)casty::testkit::check_journal([&] { return casty::sqlite_journal(path); });
  {
    std::fstream file(path, std::ios::in | std::ios::out | std::ios::binary);
    for (int page = 1; page < 20; ++page) {
      file.seekp(page * 4096 + 8);
      file << "damaged";
    }
  }
  CHECK(refusal(path).starts_with("casty: corrupt: " + path + ": "));
}

// Events enough for the log to be written to the file once: how many were answered before one
// was refused, and how many syncs there were before the journal was closed.
struct long_run {
  std::uint64_t answered = 0;
  bool is_refused = false;
  std::uint64_t syncs = 0;
};
constexpr std::uint64_t long_events = 25;

long_run run_for_long(casty::testkit::faulty_disk& disk) {
  long_run run;
  blocking_journal journal(disk.open());
  while (!run.is_refused && run.answered < long_events) {
    run.is_refused = journal.persist("a", run.answered, filled(run.answered, 200'000)).failed();
    run.answered += run.is_refused ? 0 : 1;
  }
  // After whatever came of the last event.
  run.is_refused = run.is_refused || journal.load("a", long_events).status.failed();
  run.syncs = disk.syncs();
  return run;
}

TEST_CASE("persistence/sqlite_journal: a failed sync of the database file ends the journal, too") {
  casty::testkit::faulty_disk whole(1);
  const long_run undisturbed = run_for_long(whole);
  REQUIRE_FALSE(undisturbed.is_refused);
  REQUIRE(undisturbed.syncs > long_events);
  const std::uint64_t first = undisturbed.syncs - long_events;  // it is open then
  for (std::uint64_t at = first + 1; at <= undisturbed.syncs; ++at) {
    CAPTURE(at);
    casty::testkit::faulty_disk disk(at);
    disk.fail_sync_at(at);
    const long_run run = run_for_long(disk);
    CHECK(run.is_refused);
    disk.repair();
    blocking_journal again(disk.open());
    CHECK(again.load("a", run.answered - 1).events.size() >= 1);
  }
}

TEST_CASE("persistence/sqlite_journal: an event that cannot be read does not prevent checkpoints") {
  const support::folder folder;
  const std::string path = folder.file("journal.sqlite");
  const casty::sqlite_options fast{.waits_for_disk = false};
  {
    blocking_journal journal(casty::sqlite_journal(path, fast));
    REQUIRE_FALSE(journal.persist("a", 0, filled(1, 1)).failed());
  }
  casty::sqlite::database(path, nullptr).execute("UPDATE types SET id = id + 1000");
  blocking_journal journal(casty::sqlite_journal(path, fast));
  REQUIRE(journal.read(0, 10).status.failure == errc::corrupt);
  std::uintmax_t longest = 0;
  for (std::uint64_t each = 0; each < 20; ++each) {
    REQUIRE_FALSE(journal.persist("b", each, filled(each, 1'000'000)).failed());
    longest = std::max(longest, std::filesystem::file_size(path + "-wal"));
  }
  CHECK(longest < 8'000'000);
}

TEST_CASE(
    "persistence/sqlite_journal: no event is acknowledged after the files were moved or deleted") {
  namespace fs = std::filesystem;
  const support::folder folder;
  const std::string inside = folder.file("inside");
  fs::create_directory(inside);
  const std::string path = inside + "/journal.sqlite";
  const std::string aside = folder.file("aside");
  blocking_journal journal(casty::sqlite_journal(path));
  REQUIRE_FALSE(journal.persist("a", 0, filled(1, 10)).failed());

  std::string moved = path;
  SUBCASE("the file is deleted") { fs::remove(path); }
  SUBCASE("the file is renamed") { fs::rename(path, aside); }
  SUBCASE("another file replaces it") {
    fs::copy_file(path, aside);
    fs::rename(aside, path);
  }
  SUBCASE("its log is deleted") {
    moved = path + "-wal";
    fs::remove(moved);
  }
  SUBCASE("its folder is renamed") { fs::rename(inside, aside); }
  SUBCASE("its folder is deleted") { fs::remove_all(inside); }

  const casty::journal_status refused = journal.persist("a", 1, filled(2, 10));
  CHECK(refused.failure == errc::unavailable);
  CHECK(refused.detail == "casty: unavailable: " + moved +
                              ": it was deleted, moved or replaced while it was open; put it back");
  CHECK(journal.load("a", 0).status.failure == errc::unavailable);
  CHECK(journal.persist("b", 0, filled(3, 10)).detail == refused.detail);
}

TEST_CASE("persistence/sqlite_journal: a value that cannot be bound is an error") {
  const support::folder folder;
  casty::sqlite::database database(folder.file("a.db"), nullptr);
  auto statement = database.prepare("SELECT ?");
  CHECK_THROWS_AS((void)statement.bind(std::int64_t{1}, std::int64_t{2}), casty::error);
  CHECK(statement.bind(std::int64_t{7}).step());
}

}  // namespace
