/// @file
/// Journal files with damage that SQLite itself does not notice.
#pragma once

#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <string>

#include "support/stream_files.hpp"
#include "testkit/blocking_journal.hpp"

namespace support {

struct damaged_files : stream_files {
  /// The files of a process that is killed after three events of "alice".
  void crash_after_plain_events() const {
    const std::string running = files.file("running.sqlite");
    casty::testkit::blocking_journal plain(casty::sqlite_journal(running));
    for (std::uint64_t previous = 0; previous < 3; ++previous) {
      REQUIRE(!plain.persist("alice", previous, {casty::stored_value::of(7)}).failed());
    }
    files.put(path, folder::text_of(running));
    files.put(path + "-wal", folder::text_of(running + "-wal"));
  }

  void flip(const std::string& file, std::size_t at) const {
    std::string content = folder::text_of(file);
    content.at(at) = static_cast<char>(content.at(at) ^ 1);
    files.put(file, content);
  }
  void damage_tree(const std::string& name) const {
    const std::int64_t page =
        number("SELECT rootpage FROM sqlite_schema WHERE name = '" + name + "'");
    flip(path, static_cast<std::size_t>(page - 1) * 4096);
  }

  /// The text of the error of `sqlite_journal`; empty if it opens the file.
  [[nodiscard]] std::string refusal() const {
    try {
      (void)casty::sqlite_journal(path);
    } catch (const casty::error& failed) {
      return failed.what();
    }
    return {};
  }

  // Each of these returns true if casty notices the damage.

  [[nodiscard]] bool notices_changed_event() const {
    crash_after_plain_events();
    execute("UPDATE events SET bytes = x'08000000' WHERE sequence = 2");
    return casty::testkit::blocking_journal(journal()).load("alice", 0).status.failure ==
           casty::errc::corrupt;
  }
  [[nodiscard]] bool notices_missing_log() const {
    crash_after_plain_events();
    std::filesystem::remove(path + "-wal");
    return refusal().find("its write-ahead log is missing") != std::string::npos;
  }
  /// The row of an entity keeps its former content, with a checksum that fits.
  [[nodiscard]] bool notices_lost_write() {
    const auto append = [this](std::uint64_t previous) {
      const stream_client client = described();
      REQUIRE(!client.write(events_after(0, previous)).failed());
      REQUIRE(client.load(0, "alice").last == previous + 1);
    };
    append(0);
    execute("CREATE TABLE former AS SELECT * FROM stream_entities");
    append(1);
    execute("REPLACE INTO stream_entities SELECT * FROM former");
    return described().load(0, "alice").status.failure == casty::errc::corrupt;
  }
};

}  // namespace support
