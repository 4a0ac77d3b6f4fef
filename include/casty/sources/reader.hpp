/// @file
/// `casty::read` and `source_reader`: the consumer's side of a stream.
#pragma once

#include <cstddef>
#include <optional>
#include <utility>

#include "casty/runtime/system.hpp"
#include "casty/sources/pending_step.hpp"
#include "casty/sources/source.hpp"

namespace casty {

namespace detail {

// The parts of a reader that depend on the type of the elements.
struct reader_operations {
  const reply_operations* reply;
  void (*pull)(const actor_handle& to, const pull_header& header, ask_state* ask);
  // The header of the reply, and the number of its elements.
  std::pair<const batch_header*, std::size_t> (*inspect)(ask_state* ask);
};

template <class Element>
void send_pull(const actor_handle& to, const pull_header& header, ask_state* ask) {
  ref_access::make<source_pull<Element>>(to).tell(
      source_pull<Element>{header, reply_access::make<source_batch<Element>>(ask)});
}

template <class Element>
std::pair<const batch_header*, std::size_t> inspect_batch(ask_state* ask) {
  const auto& batch = detail::stored_reply<source_batch<Element>>(ask);
  return {&batch.header, batch.elements.size()};
}

[[nodiscard]] side_handle open_reader(actor_system& system, const actor_handle& from,
                                      const reader_operations& operations);

}  // namespace detail

/// Takes the elements of a source, once and in order. Destroying the reader before the end breaks
/// the stream. After a move, calls throw `errc::already_taken`.
///
/// @thread  Any, one at a time.
template <class Element>
class [[nodiscard]] source_reader {
 public:
  // Users call `casty::read`.
  explicit source_reader(detail::side_handle side) noexcept : side_(std::move(side)) {}

  /// Waits for the next element. Returns nothing only after the last element of a closed sink.
  ///
  /// @throws  `casty::error`, also in all later calls: the error of `sink::fail`; unavailable if
  ///          the sink or its node is gone; conflict for a second reader; too_large if an element
  ///          exceeds the limit of a message; system_terminated.
  pending_step<std::optional<Element>> next() {
    return pending_step<std::optional<Element>>(
        detail::source_step{side_.checked(), detail::source_goal::element});
  }

 private:
  detail::side_handle side_;
};

/// Begins to read a source. A source has one reader.
/// @throws  `casty::error` with system_terminated.
template <class Element>
source_reader<Element> read(actor_system& system, const source<Element>& from) {
  return source_reader<Element>(
      detail::open_reader(system, detail::ref_access::get(detail::source_access::get(from)),
                          {&detail::reply_operations_of<detail::source_batch<Element>>,
                           &detail::send_pull<Element>, &detail::inspect_batch<Element>}));
}
template <class Element, class Protocol>
source_reader<Element> read(const actor_context<Protocol>& ctx, const source<Element>& from) {
  return casty::read(ctx.system(), from);
}

}  // namespace casty
