/// @file
/// The messages between a client and the members. All are best effort.
///
/// A client polls the leader. One poll begins its session, renews its lease, and requests the
/// changes of the state. So a client with a lease has the state from the beginning of that lease.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "cluster/state/cluster_state.hpp"

namespace casty::cluster {

inline constexpr std::size_t types_of_a_client_max = 1000;

/// The point up to which a client has the state.
struct state_cursor {
  std::uint64_t index = 0;
  std::uint64_t epoch = 0;  // all later owners have greater ones
};

struct client_poll {
  std::uint64_t number = 0;  // grows
  std::int64_t sent_at = 0;  // nanoseconds of the client's clock
  std::uint64_t session = 0;
  std::uint64_t cluster_id = 0;
  member_id id = 0;  // 0: the client requests its admission
  std::string label = {};
  state_cursor cursor = {};
  std::vector<std::string> known_types = {};  // up to `cursor`
  std::vector<std::string> new_types = {};
  bool is_leaving = false;
};

struct changed_row {
  std::uint32_t shard = 0;
  shard_row owner = {};
  copy_row copies = {};
};

struct changed_type {
  shard_type head = {};                        // without rows
  std::optional<replicated_type> copies = {};  // likewise
  std::vector<changed_row> rows = {};
  bool is_hosted = false;
};

/// Renews the lease.
struct client_update {
  member_id id = 0;
  state_cursor cursor = {};
  cluster_timing timing = {};
  std::uint8_t required_level = 0;  // see `previous::level_for_clients`
  member_id leader = 0;
  std::map<member_id, member> members = {};  // empty: as before
  std::map<std::string, changed_type> types = {};
  std::string type_names = {};  // of the cluster, if it lacks one of the new types
};

/// The sender does not lead.
struct client_redirect {
  std::string leader = {};  // empty: unknown
};

struct client_refusal {
  bool is_full = false;
  std::string reason = {};
};

/// The cluster does not have the session.
struct client_removal {};

/// The state has changed since the last update. It replies to no poll.
struct client_notice {};

struct client_reply {
  std::uint64_t number = 0;  // of the poll, like the next field
  std::int64_t sent_at = 0;
  std::uint64_t cluster_id = 0;
  std::variant<client_update, client_redirect, client_refusal, client_removal, client_notice>
      content = {};
};

[[nodiscard]] std::vector<std::byte> encode(const client_poll& poll);
[[nodiscard]] std::vector<std::byte> encode(const client_reply& reply);
/// @throws  `casty::error` with corrupt, like the next function.
[[nodiscard]] client_poll decode_poll(byte_view bytes);
/// A leader of release 0.7 may send `changed_type` without its last field.
[[nodiscard]] client_reply decode_client_reply(byte_view bytes);

/// The index of the last change of a type's owners or copies.
[[nodiscard]] std::uint64_t last_change_of(const cluster_state& state, const std::string& type);
/// The head of an existing type, and its rows that have changed since the cursor.
[[nodiscard]] changed_type changes_of(const cluster_state::content& state, const std::string& name,
                                      state_cursor since);
/// The part of the state that the sender of the poll lacks.
[[nodiscard]] client_update update_for(const cluster_state& state, const client_poll& poll,
                                       member_id id);
/// The next state of a client. It has the members and its types, and is their only user and client.
///
/// @throws  `casty::error` with corrupt.
[[nodiscard]] cluster_state updated(cluster_state::content known, const client_update& update);

}  // namespace casty::cluster
