/// @file
/// Counts the messages of a worker by their types, and gives the types their labels for metrics.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "casty/core/detail/envelope.hpp"
#include "runtime/state/counter.hpp"

namespace casty::detail {

/// Identifies the name of a message type in this process. Names are copied, because a library with
/// the type may be unloaded.
using message_label = std::uint16_t;
inline constexpr message_label other_label = 0;
inline constexpr std::size_t message_labels_max = 512;

/// `other_label` for null, and when all labels are taken.
/// @thread  Any.
[[nodiscard]] message_label label_of_message(const message_operations* type) noexcept;
[[nodiscard]] std::string_view name_of_label(message_label label) noexcept;

/// A hash table whose keys are the addresses of `message_operations`.
///
/// @thread  The worker counts, and any thread may call `visit`.
class message_tally {
 public:
  [[gnu::always_inline]] void count(const message_operations* type) noexcept {
    entry* const first = &entries_[position_of(type)];
    if (first->type == type) [[likely]] {
      ++first->count;
    } else if (first[1].type == type) {  // the linker decides whether a frequent type collides
      ++first[1].count;
    } else {
      count_slowly(type);
    }
  }
  /// For a message of the runtime.
  void count_other() noexcept { ++other_; }

  /// Calls `use` with labels and their counts. A label may appear several times.
  template <class Use>
  void visit(const Use& use) const {
    use(other_label, std::uint64_t{other_});
    for (std::size_t at = 0; at < entries_.size(); ++at) {
      if (__atomic_load_n(&entries_[at].type, __ATOMIC_ACQUIRE) != nullptr) {
        use(labels_[at], std::uint64_t{entries_[at].count});
      }
    }
  }

 private:
  struct entry {
    const message_operations* type = nullptr;
    counter count;
  };

  [[nodiscard]] static std::size_t position_of(const message_operations* type) noexcept {
    return reinterpret_cast<std::uintptr_t>(type) / sizeof(entry) % message_labels_max;
  }
  [[gnu::noinline]] void count_slowly(const message_operations* type) noexcept;

  std::array<entry, message_labels_max + 1> entries_;  // each position has a next one
  std::array<message_label, message_labels_max + 1> labels_ = {};
  counter other_;
};

}  // namespace casty::detail
