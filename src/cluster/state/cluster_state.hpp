/// @file
/// The agreed state of a cluster: a state machine over the commands of the agreed log.
///
/// All nodes apply the same commands in the same order, and so have the same state and publish the
/// same events. Nothing else changes the state: no clock, no message, no configuration.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <variant>
#include <vector>

#include "casty/wire/bytes.hpp"
#include "cluster/state/client_table.hpp"
#include "cluster/state/cluster_timing.hpp"
#include "cluster/state/copy_table.hpp"
#include "cluster/state/member_id.hpp"
#include "cluster/state/shard_table.hpp"
#include "consensus/request_window.hpp"

namespace casty::cluster {

/// One incarnation of a node.
struct node_incarnation {
  std::string address = {};  // HOST:PORT, as others reach it
  std::uint64_t incarnation = 0;
  std::uint64_t log_id = 0;  // of its copy of the agreed log, which may survive a restart

  friend bool operator==(const node_incarnation&, const node_incarnation&) = default;
};
struct node_description {
  std::string address = {};
  std::uint64_t incarnation = 0;
  std::uint64_t log_id = 0;
  std::vector<std::string> roles = {};
  std::string version = {};  // of the program

  friend bool operator==(const node_description&, const node_description&) = default;
};

[[nodiscard]] inline node_incarnation identity(const node_description& node) {
  return {node.address, node.incarnation, node.log_id};
}
[[nodiscard]] std::vector<node_incarnation> identities(const std::vector<node_description>& nodes);
[[nodiscard]] std::vector<std::byte> encode(const node_description& node);
/// The id with which these nodes form a cluster. A take-over changes the id, but not the founders.
[[nodiscard]] std::uint64_t cluster_id_of(const std::vector<node_description>& founders) noexcept;

enum class member_status : std::uint8_t { joining, up, leaving };

struct member {
  member_id id = 0;
  node_description node = {};
  member_status status = member_status::joining;
  bool is_reachable = true;

  friend bool operator==(const member&, const member&) = default;
};

// Changes. A command holds one or more, which are applied together.

/// Adds a joining member, and removes an earlier incarnation of its address. Proposed by the
/// leader.
struct admit {
  node_description node = {};
};
/// The proposer has applied the log up to its own admission.
struct set_up {};
/// The proposer begins to leave.
struct leave {};
/// Proposed by the leader, for its term only.
struct set_reachable {
  member_id member = 0;
  bool is_reachable = false;
};
/// Proposed by the leader, for its term only, after the member leases have ended.
struct remove_members {
  std::vector<member_id> members = {};
};
/// Has no effect. Stored logs identify a change by its position in `change`.
struct unused_change {};
/// The proposer has reached a barrier. The last of `parties` members releases all.
struct arrive {
  std::string barrier = {};
  std::uint32_t parties = 0;
};
/// The proposer gives up waiting. Without effect if the barrier was released before.
struct withdraw {
  std::string barrier = {};
};
/// Raises `required_level`. Stored logs contain it, and members of release 0.7 propose it.
struct require_level {
  std::uint8_t level = 0;
};

using change = std::variant<admit, set_up, leave, set_reachable, remove_members, unused_change,
                            arrive, withdraw, use_shards, assign_shards, release_shards,
                            raise_epochs, host_first, open_store, close_store, drain_store,
                            set_in_sync, recover_shards, require_level, admit_client>;

struct command {
  member_id proposer = 0;
  std::uint64_t request = 0;  // the proposer's number of this command, from 1 on
  std::vector<change> changes = {};
};

[[nodiscard]] std::vector<std::byte> encode(const command& proposed);
/// @throws  `casty::error` with corrupt.
[[nodiscard]] command decode_command(byte_view bytes);

// Events.

enum class member_event_kind : std::uint8_t {
  up,
  left,  // it has begun to leave
  removed,
  unreachable,
  reachable,
  leads,
};
struct member_event {
  member_event_kind kind = {};
  member subject = {};

  friend bool operator==(const member_event&, const member_event&) = default;
};
struct barrier_released {
  std::string barrier = {};
  std::vector<member_id> parties = {};

  friend bool operator==(const barrier_released&, const barrier_released&) = default;
};
using cluster_event = std::variant<member_event, barrier_released>;

enum class change_result : std::uint8_t {
  none,            // not applied yet
  applied,         //
  unchanged,       // the state was like this before, or the member is gone
  too_large,       // beyond a limit of the cluster state
  parties_differ,  // others wait at this barrier for another number of parties
  type_differs,    // others use the type of these shards with another definition
};

/// The result of a command. It is the result of its first change; the other changes have none of
/// their own.
struct command_result {
  member_id proposer = 0;
  std::uint64_t request = 0;
  change_result result = change_result::none;  // none: not from a member, or outdated
  std::vector<cluster_event> events = {};      // none if the command was repeated
};

/// The state when a cluster forms.
struct first_state {
  std::uint64_t cluster_id = 0;
  std::uint64_t epoch_base = 0;
  cluster_timing timing = {};
  std::uint32_t required_quorum = 0;
  std::vector<node_description> founders = {};  // in the order of their addresses
};

struct barrier {
  std::uint32_t parties = 0;
  std::vector<member_id> arrived = {};

  friend bool operator==(const barrier&, const barrier&) = default;
};

class cluster_state {
 public:
  static constexpr std::size_t members_max = 10'000;
  static constexpr std::size_t barriers_max = 10'000;
  static constexpr std::size_t name_bytes_max = 256;  // of a barrier, an address or a role
  static constexpr std::size_t roles_max = 64;

  // The content of a snapshot.
  struct content {
    std::uint64_t index = 0;  // of the last command or term
    std::uint64_t cluster_id = 0;
    std::uint64_t epoch_base = 0;  // epoch of a shard = this + index of the command with its owner
    cluster_timing timing = {};
    std::uint32_t required_quorum = 0;
    std::vector<node_description> founders = {};
    member_id leader = 0;                      // of the newest term; 0: no member
    std::map<member_id, member> members = {};  // without removed ones
    consensus::request_window requests = {};
    std::map<std::string, barrier> barriers = {};
    std::uint32_t take_overs = 0;  // see `take_over`
    shard_table shards = {};
    // A stored snapshot may end before any of the next fields.
    copy_table copies = {};
    std::uint8_t required_level = 0;  // only release 0.7 acts on it, but all members must agree
    client_table clients = {};

    friend bool operator==(const content&, const content&) = default;
  };

  /// The founders are members and up.
  explicit cluster_state(const first_state& first);
  /// From a snapshot.
  ///
  /// @throws  `casty::error` with corrupt.
  explicit cluster_state(byte_view snapshot);
  /// Likewise.
  cluster_state(std::in_place_t /*tag*/, content received);

  /// @param index  Greater than all before it.
  command_result apply(std::uint64_t index, const command& agreed);
  /// @param leader       The log id of the new leader.
  /// @param description  Its encoded `node_description`, if the term also admits it.
  /// @throws             `casty::error` with corrupt.
  std::vector<cluster_event> start_term(std::uint64_t index, std::uint64_t leader,
                                        byte_view description = {});
  /// An operator continues the cluster although its majority is lost. It is another cluster from
  /// now on, and wins over the rest of the earlier one. Its epochs are greater, so the writes of
  /// former shard owners are refused.
  void take_over(std::uint64_t cluster_id) noexcept;
  [[nodiscard]] std::vector<std::byte> snapshot() const;
  /// Replaces the state by a later one.
  ///
  /// @returns  An event for each difference, so that users of a lagging node miss no member.
  std::vector<cluster_event> advance_to(cluster_state later);

  [[nodiscard]] const content& get() const noexcept { return content_; }
  [[nodiscard]] const std::map<member_id, member>& members() const noexcept {
    return content_.members;
  }
  [[nodiscard]] std::vector<member_id> member_ids() const;  // in ascending order
  /// The ids of the members and the clients, in ascending order.
  [[nodiscard]] std::vector<member_id> sender_ids() const;
  [[nodiscard]] const member* find(member_id id) const noexcept;
  [[nodiscard]] const member* find(const node_incarnation& node) const noexcept;
  [[nodiscard]] const member* find_log(std::uint64_t log_id) const noexcept;
  [[nodiscard]] const member* find_address(const std::string& address) const noexcept;
  /// False also when the barrier has released the member.
  [[nodiscard]] bool is_waiting(member_id id, const std::string& barrier) const noexcept;

 private:
  struct application;

  content content_;
};

}  // namespace casty::cluster
