/// @file
/// Reads the accounts and wake lists in the journals, without starting an entity. It checks:
///
/// - M1: An entity with a reminder or a delivery has an entry that is not later than its reminders.
/// - M2: Each occurrence of a reminder is applied once, unless it was cancelled, and never early.
/// - M3: A receiver has applied a prefix of the committed deliveries of a sender; at last, all.
/// - M4: Each delivery below a floor is confirmed in the journal of its sender.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "persistence/streams/stream_copy.hpp"
#include "sharding/wake/wake_entries.hpp"
#include "support/messages_program.hpp"
#include "testkit/blocking_journal.hpp"

namespace support::messages {

struct stored_account {
  account_state state;
  std::map<std::string, casty::detail::stored_reminder> reminders;
  std::map<std::uint64_t, casty::detail::stored_delivery> deliveries;
  std::uint64_t sequence = 0;
  std::set<std::string> notes = {};  // of attempts
};
struct stored_list {
  std::map<std::string, casty::detail::entity_work> entries;
  std::uint64_t sequence = 0;
  std::uint64_t read_entries = 0;
  bool has_deleted_events = false;
};

class journal_watch {
 public:
  using shard_key = std::pair<std::string, std::uint32_t>;

  journal_watch(simulation::cluster& c, const history& seen) : c_(c), seen_(seen) {}

  /// Reads the new events. A broken promise fails the run.
  void check();
  /// The next check begins at the snapshots, as a recovery does.
  void forget();
  /// Waits until no reminder, delivery or entry is left, and compares both sides of each pair.
  void expect_all_done(duration timeout = duration::seconds(60));
  /// The oldest events of an entity in a shard, which `check` has read.
  [[nodiscard]] casty::event_page load(const shard_key& shard, const std::string& name,
                                       std::uint64_t previous = 0);
  [[nodiscard]] shard_key shard_of(const std::string& name) const;

  std::map<std::string, stored_account> stored;
  std::map<shard_key, stored_list> lists;
  std::string description;  // of the run, for failures

 private:
  [[nodiscard]] const casty::streams::stream_copy* newest_copy(const shard_key& shard);
  [[nodiscard]] casty::snapshot_result load_snapshot(const std::string& name);
  void read_list(const shard_key& shard);
  void read_account(const std::string& name);
  void apply(stored_account& to, const casty::detail::messages_record& record);
  void check_account(const std::string& name);
  void expect(bool holds, std::string_view promise, const std::string& name);
  [[nodiscard]] std::string unfinished() const;

  simulation::cluster& c_;
  const history& seen_;
  casty::testkit::blocking_journal asks_{casty::in_memory_journal()};
  std::map<shard_key, casty::streams::stream_position> positions_;
  std::map<std::uint64_t, casty::detail::wake_ticket> floors_;  // at any receiver, by list
};

}  // namespace support::messages
