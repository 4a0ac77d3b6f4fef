#include <atomic>
#include <cstdint>
#include <filesystem>
#include <string>
#include <thread>
#include <vector>

#include <doctest/doctest.h>

#include "casty/actor.hpp"
#include "casty/persistence/sqlite_journal.hpp"
#include "support/stream_files.hpp"
#include "testkit/blocking_journal.hpp"

namespace {

using casty::testkit::blocking_journal;
using support::stream_client;
using support::stream_files;

std::vector<casty::stored_value> numbered_event(std::uint64_t number) {
  return {casty::stored_value::of(std::to_string(number) + std::string(1000, 'x'))};
}

std::string backup_error(const casty::journal& source, const std::string& path) {
  try {
    casty::back_up_sqlite_journal(source, path);
  } catch (const casty::error& failed) {
    return failed.what();
  }
  return {};
}

TEST_CASE_FIXTURE(stream_files,
                  "persistence/sqlite_backup: a backup under load has all acknowledged events") {
  blocking_journal source(journal(support::tiny_limits));
  std::atomic<std::uint64_t> acknowledged = 0;
  const auto append = [&] {
    const bool is_stored =
        !source.persist("a", acknowledged, numbered_event(acknowledged + 1)).failed();
    acknowledged += is_stored ? 1 : 0;
    return is_stored;
  };
  while (acknowledged < 300) {
    REQUIRE(append());
  }
  REQUIRE(!source.save("a", {300, numbered_event(300).front()}, 1).failed());
  std::atomic<bool> is_copied = false;
  std::thread writer([&] {
    while (!is_copied && acknowledged < 5000) {
      CHECK(append());
    }
  });

  const std::uint64_t before = acknowledged;
  const std::string failure = backup_error(source.inner(), files.file("copy"));
  is_copied = true;
  writer.join();

  REQUIRE(failure == "");
  CHECK(files.file_count() == 3);  // with the log of the source
  blocking_journal restored(casty::sqlite_journal(files.file("copy")));
  const std::uint64_t last = restored.load("a", 0).last;
  CHECK(last >= before);
  CHECK(last <= acknowledged);
  for (std::uint64_t number = 1; number <= last; ++number) {
    REQUIRE(restored.load("a", number - 1, 1).events.at(0).bytes ==
            numbered_event(number).front().bytes);
  }
  CHECK(restored.snapshot("a").newest.has_value());
  CHECK(!restored.persist("a", last, numbered_event(0)).failed());
  CHECK(append());
}

TEST_CASE_FIXTURE(stream_files, "persistence/sqlite_backup: each backup has new ids of stores") {
  const casty::journal source = journal();
  const stream_client accounts(system, source);
  REQUIRE(accounts.describe().id == 7);
  REQUIRE(stream_client(system, source, "orders").describe(8).id == 8);
  REQUIRE(!accounts.write(support::events_after(0, 0, 3)).failed());

  casty::back_up_sqlite_journal(source, files.file("first"));
  casty::back_up_sqlite_journal(source, files.file("second"));

  const casty::journal first = casty::sqlite_journal(files.file("first"));
  const stream_client restored(system, first);
  const stream_client second(system, casty::sqlite_journal(files.file("second")));
  CHECK(restored.describe().id != 7);
  CHECK(restored.describe().id != second.describe().id);
  CHECK(restored.load(0, "alice").events.size() == 3);
  CHECK(stream_client(system, first, "orders").describe(8).id != 8);
  CHECK(accounts.describe().id == 7);
}

struct BackUp {
  casty::reply_to<std::string> reply_to;
};

TEST_CASE_FIXTURE(stream_files, "persistence/sqlite_backup: an actor can make a backup") {
  const auto actor =
      system.spawn(casty::behaviors::receive<BackUp>(
                       [source = journal(), copy = files.file("copy")](const BackUp& request) {
                         request.reply_to.tell(backup_error(source, copy));
                         return casty::behaviors::same;
                       }),
                   {}, {.dispatcher = casty::dispatcher::blocking});

  CHECK(system.ask<BackUp>(actor).within(casty::duration::max()).get() == "");
  CHECK(std::filesystem::exists(files.file("copy")));
}

TEST_CASE_FIXTURE(stream_files, "persistence/sqlite_backup: a bad source or path is an error") {
  const casty::journal source = journal();
  const std::string taken = files.file("taken");
  files.put(taken, "mine");

  CHECK(backup_error(source, taken).starts_with("casty: bad_argument: "));
  CHECK(support::folder::text_of(taken) == "mine");
  CHECK(backup_error(source, files.file("no/folder")) ==
        "casty: unavailable: " + files.file("no/folder") +
            ": the backup cannot be written: No such file or directory");
  CHECK(backup_error(casty::in_memory_journal(), files.file("copy")) ==
        "casty: bad_argument: back_up_sqlite_journal: the source is not a journal of "
        "sqlite_journal");
  CHECK(backup_error(source, files.file("copy")) == "");
  std::filesystem::remove(path);
  CHECK(backup_error(source, files.file("late")).find("it was deleted") != std::string::npos);
}

TEST_CASE_FIXTURE(stream_files,
                  "persistence/sqlite_backup: a backup refuses the log of the file it replaces") {
  const std::string restored = files.file("restored");
  {
    blocking_journal source(casty::sqlite_journal(files.file("source")));
    REQUIRE(!source.persist("a", 0, numbered_event(1)).failed());
    casty::back_up_sqlite_journal(source.inner(), restored);
    REQUIRE(!source.persist("a", 1, numbered_event(2)).failed());
    std::filesystem::copy_file(files.file("source-wal"), restored + "-wal");
  }

  CHECK_THROWS_WITH_AS((void)casty::sqlite_journal(restored), doctest::Contains("it is a backup"),
                       casty::error);

  std::filesystem::remove(restored + "-wal");
  CHECK(blocking_journal(casty::sqlite_journal(restored)).load("a", 0).last == 1);
}

}  // namespace
