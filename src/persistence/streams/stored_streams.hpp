/// @file
/// Reads one copy of a stream as a journal, for tools that look into a closed file.
#pragma once

#include <cstdint>
#include <memory>

#include "persistence/streams/stream_store.hpp"

namespace casty::streams {

/// Returns a journal with the visible records of a shard. Its writes fail with bad_argument.
///
/// @param store  It has been described.
/// @thread       One at a time, for all journals of the store.
[[nodiscard]] journal stored_stream(std::shared_ptr<stream_store> store, std::uint32_t shard);

}  // namespace casty::streams
