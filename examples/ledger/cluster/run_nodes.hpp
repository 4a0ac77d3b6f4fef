/// @file
/// The command `ledger run FILE --nodes N`.
#pragma once

#include "ledger/options.hpp"
#include "ledger/signals.hpp"

namespace ledger {

/// Starts a cluster on this machine, which settles the file, and shows its progress.
///
/// @returns  `exit_done` or `exit_not_verified`.
/// @throws   file_error, also if the kill, the failover or the restart of `--kill-one` fails;
///           interrupted: a later run continues, if it has the same journal.
[[nodiscard]] int run_nodes(const run_options& options, signals& stopped);

}  // namespace ledger
