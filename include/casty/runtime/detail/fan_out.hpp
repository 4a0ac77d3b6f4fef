/// @file
/// The state of an `ask_all` or `ask_any`, which is called a fan-out.
///
/// A fan-out consists of one ordinary ask for each target, the parts, and one further ask, the
/// whole. The user holds the whole, and only the whole has a timer.
#pragma once

#include <cstddef>
#include <cstdint>
#include <new>
#include <type_traits>
#include <utility>
#include <vector>

#include "casty/runtime/detail/fan_out_entry.hpp"

namespace casty::detail {

struct fan_out_part {
  ask_state* ask;
  errc failure;  // final when the fan-out has ended
};

struct fan_out_operations : reply_operations {
  gather kind;
  // Constructs the reply of the whole: from all parts, or from the one part that has won.
  void (*store)(ask_state* whole, const fan_out_part* first, const fan_out_part* end);
};

// The runtime keeps its state in that many bytes at the end of the whole's block.
inline constexpr std::uint32_t fan_out_bytes = 3 * block_unit;

// Prepares an ask that was opened with `fan_out_operations`. It cannot end before `seal_fan_out`.
void begin_fan_out(ask_state* whole) noexcept;
// Takes ownership of an ask of the same asker, even if it throws.
void add_part(ask_state* whole, ask_state* part);
// The same for an ask whose request could not be sent.
void add_failed_part(ask_state* whole, ask_state* part, errc failure);
void seal_fan_out(ask_state* whole) noexcept;

// Lets a vector construct its results in place. A vector that grows would need to copy each reply
// whose move constructor may throw.
template <class Reply>
struct part_iterator {
  using iterator_category = std::forward_iterator_tag;
  using value_type = result<Reply>;
  using difference_type = std::ptrdiff_t;
  using pointer = void;
  using reference = value_type;

  value_type operator*() const { return detail::take_reply_value<Reply>(part->ask, part->failure); }
  part_iterator& operator++() noexcept {
    ++part;
    return *this;
  }
  part_iterator operator++(int) noexcept { return {part++}; }
  bool operator==(const part_iterator&) const noexcept = default;

  const fan_out_part* part;
};

template <class Reply, gather Kind>
using gathered_reply = std::conditional_t<Kind == gather::all, std::vector<result<Reply>>, Reply>;

template <class Reply, gather Kind>
void store_gathered(ask_state* whole, const fan_out_part* first, const fan_out_part* end) {
  void* const storage = detail::payload_address(&whole->head);
  if constexpr (Kind == gather::all) {
    ::new (storage)
        std::vector<result<Reply>>(part_iterator<Reply>{first}, part_iterator<Reply>{end});
  } else {
    ::new (storage) Reply(std::move(detail::stored_reply<Reply>(first->ask)));
  }
}

[[nodiscard]] constexpr reply_operations with_fan_out(reply_operations operations) noexcept {
  operations.bytes += fan_out_bytes;
  operations.chain = detail::chain_of(operations.bytes);
  operations.is_fan_out = true;
  return operations;
}

template <class Message, gather Kind>
inline constexpr fan_out_operations fan_out_operations_of{
    detail::with_fan_out(reply_operations_of<gathered_reply<reply_of<Message>, Kind>, Message>),
    Kind, &detail::store_gathered<reply_of<Message>, Kind>};

}  // namespace casty::detail
