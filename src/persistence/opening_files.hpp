/// @file
/// Tracks the journal files that this process is opening, or has failed to open. Such a file may
/// have copies of any replicated type.
///
/// @thread  Any.
#pragma once

#include <cstdint>
#include <functional>
#include <string>

namespace casty::detail {

enum class file_activity : std::uint8_t { none, opening, failed };

/// A node takes a mark at its start, so that earlier failures do not count for it.
[[nodiscard]] std::uint64_t file_failure_mark() noexcept;

/// `opening` while a file is being opened. Otherwise `failed` if an attempt has failed since
/// `mark`, and its path has not been opened since.
[[nodiscard]] file_activity activity_of_files(std::uint64_t mark);

/// Calls `open`, which has failed if it throws.
void track_opening(const std::string& path, const std::function<void()>& open);

}  // namespace casty::detail
