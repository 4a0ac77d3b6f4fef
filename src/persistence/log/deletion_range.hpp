/// @file
/// `deletion_range`: divides the deletion of an entity's oldest records into batches.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>

#include "casty/persistence/journal.hpp"

namespace casty::detail {

/// A `delete_to` is one transaction, and all other writes of its journal wait for it. So a long
/// history is deleted by several calls, each of which is awaited. They are ordinary deletions,
/// which every journal and every release understands.
struct deletion_range {
  /// In a file, each record may be on a page of its own, so a batch can write a few megabytes.
  static constexpr std::uint64_t batch_max = 500;

  /// Empty if the caller must load the oldest record first, and pass the reply to `after_load`.
  [[nodiscard]] static std::optional<deletion_range> without_load(std::uint64_t last) noexcept {
    return last <= batch_max ? std::optional(deletion_range{0, last}) : std::nullopt;
  }
  /// Empty if the load has failed. Damage is an exception, because the deletion may remove it.
  [[nodiscard]] static std::optional<deletion_range> after_load(const event_page& oldest,
                                                                std::uint64_t last) noexcept {
    if (oldest.status.failed()) {
      return oldest.status.failure == errc::corrupt ? std::optional(deletion_range{0, last})
                                                    : std::nullopt;
    }
    return deletion_range{std::min(oldest.events.empty() ? oldest.last : oldest.first - 1, last),
                          last};
  }

  [[nodiscard]] std::uint64_t size() const noexcept { return last - deleted; }
  [[nodiscard]] std::uint64_t batch_size() const noexcept { return std::min(size(), batch_max); }
  /// Removes a batch from the range, and returns the argument for `delete_to`.
  [[nodiscard]] std::uint64_t take_batch() noexcept { return deleted += batch_size(); }

  std::uint64_t deleted;  // the sequence number before the range
  std::uint64_t last;
};

}  // namespace casty::detail
