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
/// Printed before the address of a new leader.
inline constexpr std::string_view leader_is = "the leader is ";
/// Printed before the address of a failed node, when other nodes have taken over its accounts.
inline constexpr std::string_view accounts_reply = "accounts reply again after the failure of ";

/// Runs a node of a cluster until a signal arrives. The nodes share the accounts. One of them reads
/// the file. If it fails, another one continues.
///
/// @throws  interrupted, as the regular end; file_error, casty::error, casty::config_error.
[[noreturn]] void run_node(const node_options& options, signals& stopped);

}  // namespace ledger
