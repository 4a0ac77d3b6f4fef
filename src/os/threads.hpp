/// @file
/// The names, cores and priorities of threads, and values that belong to a thread.
#pragma once

#include <array>
#include <cstdint>
#include <optional>

namespace casty::os {

/// Linux keeps the first 15 bytes.
void set_thread_name(const char* name) noexcept;

/// The number of processors on which the calling thread may run; 0 if that is unknown.
[[nodiscard]] unsigned allowed_processors() noexcept;

/// The cores and the priority of a thread.
///
/// A new thread inherits both from the thread that creates it, which may be one that the program
/// has pinned. So casty gives later threads the attributes with which its first ones have started.
class thread_attributes {
 public:
  /// Reads those of the calling thread.
  thread_attributes() noexcept;

  /// Gives them to the calling thread. It keeps each one that the kernel refuses to change.
  void apply() const noexcept;

 private:
  using core_mask = std::array<std::uint64_t, 16>;
  struct scheduling {
    int policy = 0;
    int priority = 0;
  };

  std::optional<scheduling> scheduling_;
  // Only Linux has these two for each thread.
  std::optional<core_mask> cores_;
  std::optional<int> niceness_;
};

/// Names a pointer of which each thread has its own. It is null until the thread sets it.
enum class thread_key : std::uint64_t {};

/// @param at_thread_end  Gets the pointer of a thread that ends, unless it is null.
[[nodiscard]] std::optional<thread_key> new_thread_key(void (*at_thread_end)(void*)) noexcept;
[[nodiscard]] void* thread_value(thread_key key) noexcept;
/// False if memory is lacking.
[[nodiscard]] bool set_thread_value(thread_key key, void* value) noexcept;

}  // namespace casty::os
