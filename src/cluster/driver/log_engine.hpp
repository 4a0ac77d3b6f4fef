/// @file
/// The agreed log of a node, over all its incarnations: the embedded Raft, or a log in a store.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "casty/core/error.hpp"
#include "cluster/membership/membership.hpp"
#include "consensus/agreed_log.hpp"

namespace casty::cluster {

/// The first byte of each message about the cluster.
enum class message_kind : std::uint8_t { membership = 1, log = 2, outdated = 3, command = 4 };
/// Small states and records are sent over the control lane, where a connection exists already.
inline constexpr std::size_t control_bytes_max = std::size_t{16} * 1024;

/// Follows `message_kind::log`.
struct log_message_header {
  std::uint64_t cluster_id = 0;
  consensus::log_id sender = 0;
  consensus::log_id receiver = 0;

  /// With the kind of the message.
  [[nodiscard]] wire::byte_buffer encode() const {
    wire::byte_buffer bytes;
    bytes.append_number(static_cast<std::uint8_t>(message_kind::log));
    bytes.append_number(cluster_id);
    bytes.append_number(sender);
    bytes.append_number(receiver);
    return bytes;
  }
};

struct opened_log {
  consensus::log_id id = 0;
  std::uint64_t cluster_id = 0;  // 0: the node forms a cluster with its founders, or joins one
  /// The last term, if this node is the only voter, and another one has left shortly before.
  std::optional<std::uint64_t> term_left_alone = {};
  bool is_only_voter = false;
  std::vector<member_id> stopped = {};  // see `stopped_members`
};

/// The driver of the membership.
///
/// @thread  The event loop.
class log_engine_host : public consensus::agreed_log_events {
 public:
  /// Exists from `begin` until `log_engine::close`.
  [[nodiscard]] virtual const membership& last_core() const noexcept = 0;
  /// Makes a call of the agreed log, and gives its status to the core afterwards.
  virtual void call_log(const std::function<void()>& call) = 0;
  /// Begins an incarnation, after `log_engine::open`.
  virtual void begin(const opened_log& opened) = 0;
  /// A log of this cluster has sent a message, and this node has none. The core may start one.
  virtual void log_contacted(std::uint64_t cluster_id) = 0;
  /// The store has lost entries, or holds another cluster. Ends the incarnation.
  virtual void log_lost() = 0;

 protected:
  ~log_engine_host() = default;
};

/// For each incarnation, the driver calls `open`, then `resume` or `create`, `stop` and `close`.
///
/// @thread  The event loop.
class log_engine {
 public:
  virtual ~log_engine() = default;

  /// Calls `log_engine_host::begin`, now or later. It tries again after errors.
  ///
  /// @param self   The next incarnation, without its log id.
  /// @param first  For a new cluster, if the engine forms one.
  /// @throws       `casty::error` with unavailable, only in the first call.
  virtual void open(const node_description& self, const formation_settings& first) = 0;
  /// Starts the log of the cluster that `open` has found.
  ///
  /// @param is_candidate  No other node can lead, so this one begins an election at once.
  virtual void resume(bool is_candidate) = 0;
  /// Starts a log, after `open` has found no cluster.
  ///
  /// @throws  `casty::error`.
  virtual void create(const log_start& started) = 0;
  /// Nothing is sent or reported afterwards. Also ends `open`. The log may be among the callers.
  virtual void stop() = 0;
  /// Destroys the log.
  virtual void close() = 0;

  /// Null until it has started.
  [[nodiscard]] virtual consensus::agreed_log* log() noexcept = 0;
  /// Of a log that has started.
  [[nodiscard]] virtual log_changed status() const = 0;
  /// @throws  `casty::error` with corrupt.
  virtual void receive(const std::string& from, const log_message_header& header,
                       byte_view message) = 0;

  // Only for Raft.

  /// The timing in the state of the cluster.
  virtual void set_timing(const cluster_timing& /*agreed*/) {}
  /// The next incarnation continues this log, if it is stored.
  virtual void keep_log() {}
  /// @cost  Applies the rest of the log to a copy of the state.
  [[nodiscard]] virtual log_read read_unapplied() const { return {}; }
  /// Call it after each change of the status.
  virtual void review_voters() {}
  /// The next restarts do not count as `opened_log::term_left_alone`.
  virtual void forget_other_voters() {}
  /// For `opened_log::stopped` of the next process. Call it before `stop`.
  virtual void keep_stopped(const std::vector<member_id>& /*members*/) {}
  /// See `service_host`.
  virtual void keep_debts(const std::string& /*text*/) {}
  [[nodiscard]] virtual std::string kept_debts() const { return {}; }
  /// Raft sends nothing in a term that is not on the disk yet.
  [[nodiscard]] virtual bool has_stored_term() const noexcept { return true; }
  /// See `membership_driver`.
  [[nodiscard]] virtual std::optional<error> disk_failure() const { return std::nullopt; }
  [[nodiscard]] virtual bool can_take_over() const noexcept { return false; }
  /// Prepares the log of the next incarnation. False if the end of this log removes this node.
  [[nodiscard]] virtual bool take_over() { return false; }

  // Only for a store.

  /// The reason why the last request has failed. Empty after a success.
  [[nodiscard]] virtual std::string store_failure() const { return {}; }
};

}  // namespace casty::cluster
