/// @file
/// A model of a network disk with a cold page cache, for one SQLite file.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>

namespace bench {

/// Delays the first read of each page that the file has now. Later reads and new pages are not
/// delayed, because they would come from the page cache. Call it once, before any thread starts.
///
/// @throws  `std::system_error` if the file does not exist.
void slow_down_reads(const std::string& path, std::chrono::microseconds delay);

/// The number of pages whose read was delayed.
[[nodiscard]] std::uint64_t slow_reads() noexcept;

}  // namespace bench
