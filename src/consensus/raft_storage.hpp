/// @file
/// The storage of a Raft log: in memory here, on disk in sqlite_storage.hpp.
#pragma once

#include <cstdint>
#include <exception>
#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "casty/core/error.hpp"
#include "consensus/raft_types.hpp"

namespace casty::consensus {

struct log_identity {
  std::uint64_t cluster_id = 0;
  log_id id = 0;

  friend bool operator==(const log_identity&, const log_identity&) = default;
};

struct stored_log {
  log_identity identity = {};
  stored_state state = {};
  std::string note = {};  // see `keep_note`
  std::vector<std::uint64_t> stopped = {};  // see `keep_stopped`
};

/// The disk is full, or has reported an error. The log is intact, and the call may be repeated.
class disk_outage : public error {
 public:
  explicit disk_outage(const error& failure) noexcept : error(failure) {}
};

/// @thread  The event loop.
class raft_storage {
 public:
  /// Called on the event loop; null when the write is durable.
  using write_result = std::function<void(const error* failure)>;

  /// Called on the event loop, with the stored log if there is one, or with the failure.
  using open_result = std::function<void(std::optional<stored_log>, std::exception_ptr failure)>;

  virtual ~raft_storage() = default;

  /// The log of an earlier process; nothing if there is none, or if it was damaged. It blocks,
  /// so it is for the start of a node, before the event loop runs.
  ///
  /// @throws  `disk_outage`, or `casty::error` if the storage cannot be used.
  [[nodiscard]] virtual std::optional<stored_log> load() = 0;
  /// Takes the place of `load` while the event loop runs. `done` may be called at once. It is not
  /// called after the end of the storage.
  virtual void open(bool loads, open_result done) {
    std::optional<stored_log> stored;
    std::exception_ptr failure;
    try {
      stored = loads ? load() : std::nullopt;
    } catch (const error&) {
      failure = std::current_exception();
    }
    done(std::move(stored), failure);
  }
  /// Starts a new log in place of any earlier one. It is durable at the latest with the next write,
  /// which then also reports its failure.
  ///
  /// @param founded  The first state of a new cluster, equal on all founders. A node that joins a
  ///                 cluster has none.
  [[nodiscard]] virtual stored_log create(const log_identity& identity, snapshot founded) = 0;
  /// Starts a write, which takes effect completely or not at all, and after all earlier writes.
  /// After a failure with `errc::corrupt`, the log is lost, and all later writes fail. After any
  /// other failure, the outcome is unknown, and the next write must repeat this one.
  virtual void write(storage_write written, write_result done) = 0;
  [[nodiscard]] virtual bool is_durable() const noexcept { return true; }
  /// Starts to store bytes of the node beside a log that was loaded or created. They are not a part
  /// of the log. The note is empty after a release up to 0.4 has used the log.
  virtual void keep_note(std::string /*note*/) {}
  /// Starts to store the members that this node has been, and that have stopped in order. Only the
  /// next load returns them.
  virtual void keep_stopped(const std::vector<std::uint64_t>& /*members*/) {}
};

/// Stores nothing: the Raft core has all entries in memory, and the log ends with the process.
class memory_storage final : public raft_storage {
 public:
  [[nodiscard]] std::optional<stored_log> load() override { return std::nullopt; }
  [[nodiscard]] stored_log create(const log_identity& identity, snapshot founded) override {
    return {identity, {.saved = std::move(founded)}};
  }
  void write(storage_write /*written*/, write_result done) override { done(nullptr); }
  [[nodiscard]] bool is_durable() const noexcept override { return false; }
};

}  // namespace casty::consensus
