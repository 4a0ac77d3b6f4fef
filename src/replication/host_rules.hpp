/// @file
/// The rules for the hosts of a type, and for its floor: the smallest in-sync set.
///
/// Each store applies them to its own list, from the agreed state and the lists of the others. They
/// keep one invariant: at floor 2, a host enters a set only after two established hosts have stored
/// its address. So if a new cluster hears from all hosts of any list, and at most one of them has
/// lost its store, it learns of every store that may have the newest records.
#pragma once

#include <string>

#include "cluster/services/copy_directory.hpp"

namespace casty::replication {

using cluster::copy_view;
using cluster::host_list;
using cluster::host_status;
using cluster::listed_host;

struct host_settings {
  bool wants_floor = false;
  /// Another host has left while this one stayed. After a stop of all nodes, the first one to start
  /// also finds that all others have left, but must wait for them.
  bool has_seen_leaving = false;
};

/// @param view  Has this node's store.
[[nodiscard]] host_list next_hosts(host_list own, const copy_view& view, host_settings settings);

/// Whether the store at this address may enter an in-sync set at floor 2.
[[nodiscard]] bool may_enter_set(const host_list& list, const std::string& address) noexcept;
/// The established hosts without a present store, as a text for operators.
///
/// @param advice  Gets the last of them that is not a member.
[[nodiscard]] std::string absent_hosts_text(const host_list& list, const copy_view& view,
                                            cluster::forget_advice& advice);

/// Null if there is none. Also applies to the next function.
[[nodiscard]] const listed_host* find_host(const host_list& list,
                                           const std::string& address) noexcept;
[[nodiscard]] const cluster::store_row* present_at(const copy_view& view,
                                                   const std::string& address) noexcept;
[[nodiscard]] bool has_all_sets(const copy_view& view) noexcept;

}  // namespace casty::replication
