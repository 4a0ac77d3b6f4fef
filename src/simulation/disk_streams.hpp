/// @file
/// The stream stores of a journal on a simulated disk.
#pragma once

#include <cstdint>
#include <memory>
#include <string_view>

#include "persistence/streams/stream_store.hpp"
#include "simulation/disk.hpp"

namespace casty::simulation {

/// Implements `stream_source::open`. The operations of the store wait in the queue of the disk.
[[nodiscard]] std::shared_ptr<streams::stream_store> open_streams(const disk::handle& handle,
                                                                  std::string_view type,
                                                                  std::uint32_t num_shards);

}  // namespace casty::simulation
