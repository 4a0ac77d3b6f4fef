/// @file
/// The agreed log over Raft: connects the Raft core with storage, clock, timer and messages.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <vector>

#include "casty/core/error.hpp"
#include "casty/wire/bytes.hpp"
#include "consensus/agreed_log.hpp"
#include "consensus/raft_core.hpp"
#include "consensus/raft_host.hpp"
#include "consensus/raft_storage.hpp"

namespace casty::consensus {

/// Its calls and events follow these rules:
///
/// - Events of the core are handled one after the other. A call within an event of `agreed_log` is
///   handled after it.
/// - A message leaves when the write that it waits for is durable.
/// - The storage gets one write at a time. A failed write is repeated each second.
/// - If the storage has lost the log, nothing is written or sent again.
///
/// @thread  The event loop.
class raft_driver final : public agreed_log {
 public:
  /// @param settings  `self` is taken from `stored`.
  /// @param storage   Contains `stored`. Like `host` and `events`, it outlives the driver. It must
  ///                  not report a write after the end of the driver.
  raft_driver(const raft_settings& settings, const stored_log& stored, raft_storage& storage,
              raft_host& host, agreed_log_events& events);
  raft_driver(const raft_driver&) = delete;
  raft_driver& operator=(const raft_driver&) = delete;
  ~raft_driver() override = default;

  /// Begins to take part, and restores the stored snapshot. The first founder of a cluster also
  /// starts an election at once.
  void start(bool is_first_founder = false);
  /// The time given to `raft_host::wake_at` has come.
  void wake();
  /// Takes a message from another member. Ignores messages for other clusters and earlier logs.
  ///
  /// @throws  `casty::error` with corrupt, if the bytes are not a Raft message. Also what
  ///          `agreed_log_events::check` throws.
  void receive(byte_view message);
  /// For a member that has joined, and so learns the timing of its cluster late. Call it before the
  /// member can get a vote.
  void set_timing(const raft_timing& timing) noexcept { core_.set_timing(timing); }
  /// Why a write waits for its repetition.
  [[nodiscard]] const std::optional<error>& disk_failure() const noexcept { return disk_failure_; }

  void propose(shared_bytes command, std::optional<std::uint64_t> term,
               std::function<void(outcome)> done) override;
  [[nodiscard]] const leadership& current_leadership() const noexcept override {
    return leadership_;
  }
  void resign() override;
  void save_snapshot(std::uint64_t index, shared_bytes state) override;
  void set_members(std::vector<log_member> members) override;

  // For tests.
  [[nodiscard]] const raft_core& core() const noexcept { return core_; }

 private:
  void step(raft_event event);
  void handle_outputs();
  void report_committed(const entry& committed);
  void add_write(storage_write added);
  void begin_write();
  void finish_write(std::uint64_t number, const error* failure);
  void send(const raft_message& message);
  void send_waiting_messages(std::uint64_t durable);
  void set_timer();

  const std::uint64_t cluster_id_;
  const std::size_t snapshot_bytes_max_;
  raft_core core_;
  raft_storage& storage_;
  raft_host& host_;
  agreed_log_events& events_;

  std::deque<raft_event> waiting_events_;
  bool is_stepping_ = false;
  std::deque<storage_write> writes_;  // the first one has begun
  std::optional<error> disk_failure_;
  duration write_again_at_ = duration::max();
  std::deque<outgoing_message> waiting_messages_;  // for a write
  wire::byte_buffer encoded_;
  leadership leadership_;
  std::uint64_t last_request_;
  std::map<std::uint64_t, std::function<void(outcome)>> proposals_;
  duration wake_at_ = duration::max();
  std::optional<error> failure_;  // by which the log was lost
};

}  // namespace casty::consensus
