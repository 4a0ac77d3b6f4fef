/// @file
/// Access to the stream stores of simulated nodes, and of journals in memory.
#pragma once

#include <string_view>
#include <vector>

#include "casty/simulation/node.hpp"
#include "persistence/memory_journal.hpp"
#include "persistence/streams/kept_streams.hpp"
#include "simulation/run_state.hpp"

namespace support {

/// The store of a type in `node.journal(journal_name)`, also while the node is down. Null if there
/// is none. Valid until the disk is wiped or restored.
[[nodiscard]] inline const casty::streams::kept_streams* stored_streams(
    const casty::simulation::node& machine, std::string_view journal_name, std::string_view type) {
  const casty::simulation::disk_file* const file = machine.inside().storage.find(journal_name);
  if (file == nullptr) {
    return nullptr;
  }
  const auto found = file->stores.find(type);
  return found == file->stores.end() ? nullptr : &found->second;
}

/// The stores of a type in an `in_memory_journal`, in use or not, from the oldest.
[[nodiscard]] inline std::vector<const casty::streams::kept_streams*> stored_streams(
    const casty::journal& in_memory, std::string_view type) {
  return casty::detail::streams_in_memory(in_memory).stores(type);
}

}  // namespace support
