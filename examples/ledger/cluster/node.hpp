/// @file
/// The command `ledger node`.
#pragma once

#include <string_view>

#include "ledger/options.hpp"
#include "ledger/signals.hpp"

namespace ledger {

/// Printed when the whole file is settled, after the summary.
inline constexpr std::string_view file_settled = "the file is settled";
/// Printed when the node has joined the cluster.
inline constexpr std::string_view node_is_up = "this node is up";
/// Printed before the name of the file, when the node becomes the reader.
inline constexpr std::string_view node_reads = "this node reads ";
/// Printed when the first account starts on the node, which shows that the node owns a shard.
inline constexpr std::string_view node_runs_accounts = "this node runs accounts";
/// Printed before the address of a new leader. A node that joins may print former leaders first.
inline constexpr std::string_view leader_is = "the leader is ";
/// Printed before the address of a failed node, when a sample of accounts has replied.
inline constexpr std::string_view accounts_reply =
    "a sample of accounts has replied after the failure of ";

/// Runs a node of a cluster until a signal arrives. The nodes share the accounts. One of them reads
/// the file. If it fails, another one continues.
///
/// @throws  interrupted, as the regular end; file_error, casty::error, casty::config_error.
[[noreturn]] void run_node(const node_options& options, signals& stopped);

}  // namespace ledger
