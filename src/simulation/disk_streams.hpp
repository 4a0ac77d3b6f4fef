/// @file
/// The stream stores of a journal on a simulated disk, and access to stores for tests.
#pragma once

#include <cstdint>
#include <memory>
#include <string_view>
#include <vector>

#include "casty/simulation/node.hpp"
#include "persistence/streams/kept_streams.hpp"
#include "simulation/disk.hpp"

namespace casty::simulation {

/// Implements `stream_source::open`. The operations of the store wait in the queue of the disk.
[[nodiscard]] std::shared_ptr<streams::stream_store> open_streams(const disk::handle& handle,
                                                                  std::string_view type,
                                                                  std::uint32_t num_shards);

/// The store of a type in `node.journal(journal_name)`, also while the node is down. Null if there
/// is none. Valid until the disk is wiped or restored.
[[nodiscard]] const streams::kept_streams* stored_streams(const node& machine,
                                                          std::string_view journal_name,
                                                          std::string_view type);

/// The stores of a type in an `in_memory_journal`, in use or not, from the oldest.
[[nodiscard]] std::vector<const streams::kept_streams*> stored_streams(const journal& in_memory,
                                                                       std::string_view type);

}  // namespace casty::simulation
