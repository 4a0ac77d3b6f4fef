/// @file
/// Tracks the objects that an archive refers to by address: the data in `cereal::defer`, and the
/// virtual base classes that were already serialized.
///
/// cereal assumes that these objects stay in place. casty moves values after reading them, and
/// writes temporary stored forms, so it reports each such event to the tracker.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <set>
#include <type_traits>
#include <utility>
#include <vector>

#include "casty/wire/bytes.hpp"

namespace casty::wire::detail {

// The owner of an object's memory, from the shortest life to the longest.
enum class held_by : std::uint8_t { value, unique_pointer, shared_pointer };

// The objects that lose their address when a `Type` is moved. The move may be a deep copy.
template <class Type>
inline constexpr held_by lost_by_move =
    std::is_nothrow_move_constructible_v<Type> || !std::is_copy_constructible_v<Type>
        ? held_by::value
        : held_by::unique_pointer;

class object_tracker {
 public:
  // Separates the objects that were added before and after some moment.
  struct position {
    std::size_t deferments = 0;
    std::size_t bases = 0;
  };
  [[nodiscard]] position now() const noexcept { return {deferments_.size(), base_order_.size()}; }

  // `process` writes or reads the data. `repeat` consumes or produces the same bytes, even after
  // the object has moved; it may be empty.
  void defer(std::function<void()> process, std::function<void()> repeat);
  // Returns false if this virtual base class was added before.
  [[nodiscard]] bool add_base(std::size_t type_hash, const void* address);

  // The objects since `start` are behind a pointer.
  void hold(position start, held_by pointer) noexcept;
  // The objects since `start` lose their addresses, unless their owner outlives `owner_max`.
  void expire(position start, held_by owner_max) noexcept {
    if (!deferments_.empty() || !base_order_.empty()) [[unlikely]] {
      expire_each(start, owner_max);
    }
  }

  // Implements `serializeDeferments`. Like cereal, it repeats the data of earlier calls.
  // @throws  `cereal::Exception` if the address of deferred data has expired, as does `finish`.
  void process_all();
  // Processes the data since `start` that no `serializeDeferments` has covered.
  void finish(position start, byte_buffer& to);
  void finish(position start, byte_reader& from);

 private:
  struct deferment {
    std::function<void()> process;
    std::function<void()> repeat;
    held_by owner = held_by::value;
    bool is_done = false;
    bool is_repetition = false;  // the value has this data already
    bool has_expired = false;
    bool is_destroyed = false;  // also in the writer, so neither side can repeat it
  };
  using base = std::pair<std::size_t, std::uintptr_t>;

  void expire_each(position start, held_by owner_max) noexcept;
  [[nodiscard]] bool has_pending(position start) const noexcept;
  void process_pending(position start);
  void process(std::size_t at);

  std::vector<deferment> deferments_;
  std::set<base> bases_;
  std::vector<base> base_order_;
  bool has_marker_ = false;
};

}  // namespace casty::wire::detail
