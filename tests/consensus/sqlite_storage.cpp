#include "consensus/sqlite_storage.hpp"

#include <cerrno>
#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

#include "support/failing_writes.hpp"
#include "support/folder.hpp"

namespace {

using namespace casty::consensus;

// Runs work at once.
struct no_thread final : disk_thread {
  void run(std::function<void()> work, std::function<void()> done) override {
    work();
    done();
  }
};

shared_bytes bytes_of(std::string_view text) {
  const auto* begin = reinterpret_cast<const std::byte*>(text.data());
  return std::make_shared<const std::vector<std::byte>>(begin, begin + text.size());
}
entry command(std::uint64_t index, std::uint64_t term) {
  return {.index = index, .term = term, .proposer = 9, .request = index, .data = bytes_of("value")};
}

// Returns whether the write was durable.
bool store(sqlite_storage& storage, storage_write written) {
  bool is_durable = false;
  storage.write(std::move(written),
                [&](const casty::error* failure) { is_durable = failure == nullptr; });
  return is_durable;
}

struct stored_file {
  [[nodiscard]] std::string path() const { return folder.file("log.sqlite"); }
  void create() {
    sqlite_storage storage(path(), thread);
    (void)storage.create({7, 9}, {.index = 1, .voters = {9}, .state = bytes_of("first")});
    REQUIRE(store(storage, {.number = 1, .vote = term_and_vote{3, 9}}));
    REQUIRE(store(storage, {.number = 2, .entries = {command(2, 3), command(3, 3)}}));
    REQUIRE(store(storage, {.number = 3, .truncate_from = 3, .entries = {command(3, 4)}}));
  }

  support::folder folder;
  no_thread thread;
};

TEST_CASE("consensus/sqlite_storage: only the next load returns the stopped members") {
  stored_file file;
  file.create();
  const auto load = [&file](const std::vector<std::uint64_t>& stopped) {
    sqlite_storage storage(file.path(), file.thread);
    const stored_log log = storage.load().value();
    if (!stopped.empty()) {
      storage.keep_stopped(stopped);
    }
    CHECK(log.note == "");
    return log.stopped;
  };

  CHECK(load({1, 300}).empty());
  CHECK(load({}) == std::vector<std::uint64_t>{1, 300});
  CHECK(load({}).empty());
}

TEST_CASE("consensus/sqlite_storage: a log returns after a restart") {
  stored_file file;
  file.create();
  sqlite_storage storage(file.path(), file.thread);
  const std::optional<stored_log> log = storage.load();

  REQUIRE(log.has_value());
  CHECK(log->identity == log_identity{7, 9});
  CHECK(log->state.restarts == 1);
  CHECK(log->state.vote == term_and_vote{3, 9});
  CHECK(log->state.saved.voters == log_ids{9});
  CHECK(*log->state.saved.state == *bytes_of("first"));
  REQUIRE(log->state.entries.size() == 2);
  CHECK(log->state.entries[1].term == 4);
  CHECK(*log->state.entries[1].data == *bytes_of("value"));
}

TEST_CASE("consensus/sqlite_storage: a snapshot replaces the entries up to its index") {
  stored_file file;
  file.create();
  {
    sqlite_storage storage(file.path(), file.thread);
    (void)storage.load();
    REQUIRE(store(storage, {.saved = snapshot{2, 3, {9}, bytes_of("second")}}));
  }
  sqlite_storage storage(file.path(), file.thread);
  const std::optional<stored_log> log = storage.load();

  REQUIRE(log.has_value());
  CHECK(log->state.saved.index == 2);
  CHECK(log->state.entries.size() == 1);
  CHECK(log->state.restarts == 2);
}

TEST_CASE("consensus/sqlite_storage: a new log replaces the earlier one") {
  stored_file file;
  file.create();
  {
    sqlite_storage storage(file.path(), file.thread);
    (void)storage.create({8, 10}, {});
  }
  sqlite_storage storage(file.path(), file.thread);
  const std::optional<stored_log> log = storage.load();

  REQUIRE(log.has_value());
  CHECK(log->identity == log_identity{8, 10});
  CHECK(log->state.saved.state == nullptr);
  CHECK(log->state.entries.empty());
}

TEST_CASE("consensus/sqlite_storage: a file that is open is refused") {
  stored_file file;
  sqlite_storage storage(file.path(), file.thread);
  (void)storage.load();
  try {
    (void)sqlite_storage(file.path(), file.thread).load();
    FAIL("it was opened twice");
  } catch (const casty::error& refused) {
    CHECK(refused.code() == casty::errc::unavailable);
  }
}

TEST_CASE("consensus/sqlite_storage: a damaged log is discarded as a whole") {
  stored_file file;
  file.create();
  const std::string intact = support::folder::text_of(file.path());
  unsigned discarded = 0;
  unsigned used = 0;
  for (std::size_t at = 100; at < intact.size(); ++at) {
    if (intact[at] == 0 || ++used % 10 != 0) {
      continue;
    }
    CAPTURE(at);
    std::string damaged = intact;
    damaged[at] = static_cast<char>(damaged[at] ^ 0x15);
    file.folder.put(file.path(), damaged);

    bool is_reported = false;
    sqlite_storage storage(file.path(), file.thread, [&](std::string_view) { is_reported = true; });
    const std::optional<stored_log> log = storage.load();
    CHECK(log.has_value() != is_reported);
    if (log) {  // the byte is unused
      CHECK(log->state.vote == term_and_vote{3, 9});
      CHECK(log->state.entries.size() == 2);
    } else {
      ++discarded;
      CHECK_FALSE(storage.load().has_value());
      CHECK(storage.create({8, 10}, {}).state.restarts == 0);
      CHECK(store(storage, {.vote = term_and_vote{1, 10}}));
    }
  }
  CHECK(discarded > 10);
}

TEST_CASE("consensus/sqlite_storage: no entry disappears with a damaged write-ahead log") {
  stored_file file;
  file.create();
  sqlite_storage storage(file.path(), file.thread);
  (void)storage.load();
  for (std::uint64_t index = 4; index <= 20; ++index) {
    REQUIRE(store(storage, {.number = index, .entries = {command(index, 4)}}));
  }
  // The database and its log are copied while they are open, as if the process had crashed.
  const std::string database = support::folder::text_of(file.path());
  const std::string log = support::folder::text_of(file.path() + "-wal");
  const std::string copy = file.folder.file("copy.sqlite");
  unsigned discarded = 0;
  for (std::size_t at = 0; at <= log.size(); at += 997) {
    CAPTURE(at);
    std::string damaged = log;
    if (at != 0) {
      damaged[at - 1] = static_cast<char>(damaged[at - 1] ^ 0x15);
    }
    file.folder.put(copy, database);
    file.folder.put(copy + "-wal", damaged);

    bool is_reported = false;
    sqlite_storage restarted(copy, file.thread, [&](std::string_view) { is_reported = true; });
    const std::optional<stored_log> read = restarted.load();
    CHECK(read.has_value() != is_reported);
    if (read) {  // the last transaction may look like an interrupted one
      CHECK(read->state.entries.size() >= (at == 0 ? 19 : 18));
    } else {
      ++discarded;
    }
  }
  CHECK(discarded > 10);
}

casty::errc failure_of(sqlite_storage& storage, storage_write written) {
  casty::errc code = {};
  storage.write(std::move(written), [&](const casty::error* failure) {
    code = failure == nullptr ? casty::errc{} : failure->code();
  });
  return code;
}

TEST_CASE("consensus/sqlite_storage: a write can be repeated after any error of the disk") {
  const support::failing_writes writes;
  for (const int cause : {ENOSPC, EDQUOT, EIO}) {
    stored_file file;
    file.create();
    const storage_write written{.vote = term_and_vote{5, 9}, .entries = {command(4, 5)}};
    {
      sqlite_storage storage(file.path(), file.thread);
      (void)storage.load();

      support::failing_writes::begin(cause);
      const casty::errc code = cause == EIO ? casty::errc::unavailable : casty::errc::full;
      CHECK(failure_of(storage, written) == code);
      CHECK(failure_of(storage, written) != casty::errc{});
      CHECK_THROWS_WITH((void)sqlite_storage(file.path(), file.thread).load(),
                        doctest::Contains("locked"));
      support::failing_writes::end();

      CHECK(store(storage, written));
    }
    const stored_log log = sqlite_storage(file.path(), file.thread).load().value();
    CHECK(log.state.vote.term == 5);
    CHECK(log.state.entries.size() == 3);
  }
}

TEST_CASE("consensus/sqlite_storage: a log can be loaded after an error of the disk") {
  const support::failing_writes writes;
  for (const int cause : {ENOSPC, EIO}) {
    stored_file file;
    file.create();
    support::failing_writes::begin(cause);
    sqlite_storage storage(file.path(), file.thread);

    CHECK_THROWS_AS((void)storage.load(), disk_outage);
    support::failing_writes::end();

    CHECK(storage.load().value().state.entries.size() == 2);
  }
}

TEST_CASE("consensus/sqlite_storage: after its file was deleted, the log is lost") {
  stored_file file;
  file.create();
  sqlite_storage storage(file.path(), file.thread);
  (void)storage.load();

  std::filesystem::rename(file.path(), file.folder.file("aside"));
  CHECK(failure_of(storage, {.entries = {command(4, 4)}}) == casty::errc::corrupt);
  std::filesystem::rename(file.folder.file("aside"), file.path());

  CHECK(failure_of(storage, {.entries = {command(4, 4)}}) == casty::errc::corrupt);
}

TEST_CASE("consensus/sqlite_storage: a lookup that fails does not lose the log") {
  namespace fs = std::filesystem;
  stored_file file;
  const std::string folder = file.folder.file("volume");
  sqlite_storage storage(folder + "/log.sqlite", file.thread);
  (void)storage.create({7, 9}, {.index = 1});

  fs::rename(folder, file.folder.file("aside"));
  fs::create_symlink("volume", folder);  // a loop, because root has the right to each folder
  for (int attempt = 0; attempt < 3; ++attempt) {
    CHECK(failure_of(storage, {.entries = {command(2, 1)}}) == casty::errc::unavailable);
  }
  fs::remove(folder);
  fs::rename(file.folder.file("aside"), folder);

  CHECK(store(storage, {.entries = {command(2, 1)}}));
}

TEST_CASE("consensus/sqlite_storage: the first write repeats a creation that has failed") {
  const support::failing_writes writes;
  for (const int cause : {ENOSPC, EIO}) {
    stored_file file;
    file.create();
    {
      sqlite_storage storage(file.path(), file.thread);
      support::failing_writes::begin(cause);
      (void)storage.create({8, 10}, {});
      storage.keep_note("debts");
      CHECK_FALSE(store(storage, {.entries = {command(1, 1)}}));
      support::failing_writes::end();

      CHECK(store(storage, {.entries = {command(1, 1)}}));
    }
    const stored_log log = sqlite_storage(file.path(), file.thread).load().value();
    CHECK(log.identity == log_identity{8, 10});
    CHECK(log.state.entries.size() == 1);
    CHECK(log.note == "debts");
  }
}

TEST_CASE("consensus/sqlite_storage: only the disk's thread opens and creates a later log") {
  struct held_thread final : disk_thread {
    void run(std::function<void()> work, std::function<void()> done) override {
      steps.push_back(std::move(work));
      steps.push_back(std::move(done));
    }
    std::vector<std::function<void()>> steps;
  } thread;
  const stored_file file;
  sqlite_storage storage(file.path(), thread);
  bool is_open = false;

  storage.open(true,
               [&](const std::optional<stored_log>& stored, const std::exception_ptr& failure) {
                 is_open = !stored && failure == nullptr;
               });
  (void)storage.create({8, 10}, {});
  CHECK_FALSE(std::filesystem::exists(file.path()));

  for (const std::function<void()>& each : std::exchange(thread.steps, {})) {
    each();
  }
  CHECK(is_open);
  CHECK(std::filesystem::exists(file.path()));
}

TEST_CASE("consensus/sqlite_storage: a discarded log is reported once, with its damage") {
  stored_file file;
  file.create();
  std::string damage;
  SUBCASE("an intact log") {}
  SUBCASE("found by the opening") {
    file.folder.put(file.path(), std::string(4096, 'x'));
    damage = "not a database";
  }
  SUBCASE("found by load") {
    std::string content = support::folder::text_of(file.path());
    content[content.find("first")] = 'F';
    file.folder.put(file.path(), content);
    damage = "checksum";
  }
  std::vector<std::string> reports;

  sqlite_storage storage(file.path(), file.thread,
                         [&](std::string_view reason) { reports.emplace_back(reason); });
  CHECK(storage.load().has_value() == damage.empty());

  REQUIRE(reports.size() == (damage.empty() ? 0 : 1));
  CHECK((damage.empty() || reports[0].find(damage) != std::string::npos));
}

}  // namespace
