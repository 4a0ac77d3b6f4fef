/// @file
/// `casty::open_sink` and `sink`: the producer's side of a stream.
#pragma once

#include <concepts>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string_view>
#include <utility>
#include <vector>

#include "casty/runtime/system.hpp"
#include "casty/sources/detail/element_bytes.hpp"
#include "casty/sources/pending_step.hpp"
#include "casty/sources/source.hpp"

namespace casty {

/// All values must be positive.
struct sink_options {
  /// `write` waits while the sink holds more elements.
  std::size_t capacity = 8192;
  /// `write` also waits while the elements in the sink have more bytes.
  std::size_t capacity_bytes = detail::source_batch_bytes;
  /// The stream breaks unless `casty::read` is called within this time.
  duration reader_timeout = duration::seconds(30);
};

namespace detail {

using erased_elements = std::shared_ptr<void>;  // a vector of elements; null: none
using append_element = void (*)(erased_elements& to, void* element);
using batch_sender = std::function<void(batch_header header, void* elements)>;

// The actor of a sink replies to pulls. Other nodes cannot send the signals.
struct sink_signal {
  enum class event : std::uint8_t { opened, written, no_reader, reader_gone };
  event kind;
};
template <class Element>
struct sink_protocol : protocol<sink_signal, source_pull<Element>> {};

[[nodiscard]] outcome on_sink_signal(source_side& side, sink_signal signal);
[[nodiscard]] outcome on_sink_pull(source_side& side, const pull_header& pull, batch_sender reply);

template <class Element>
behavior_base sink_behavior(const std::shared_ptr<source_side>& side) {
  return behaviors::receive<sink_protocol<Element>>(
      [side](sink_signal signal) { return detail::on_sink_signal(*side, signal); },
      [side](const source_pull<Element>& pull) {
        return detail::on_sink_pull(
            *side, pull.header, [reply = pull.reply](batch_header header, void* elements) {
              source_batch<Element> batch{std::move(header), {}};
              if (elements != nullptr) {
                batch.elements.swap(*static_cast<std::vector<Element>*>(elements));
              }
              reply.tell(std::move(batch));
            });
      });
}

[[nodiscard]] side_handle start_sink(actor_system& system, const sink_options& options,
                                     behavior_base (*make)(const std::shared_ptr<source_side>&));
[[nodiscard]] actor_handle actor_of_sink(const side_handle& side);
[[nodiscard]] source_step write_to_sink(const side_handle& side, append_element append,
                                        void* element, std::size_t bytes);
void close_sink(const side_handle& side);
void fail_sink(const side_handle& side, errc code, std::string_view reason);

}  // namespace detail

/// Writes the elements of a stream. Destroying the sink without `close` breaks the stream. After a
/// move, calls throw `errc::already_taken`.
///
/// @tparam Element  May be move-only. It is serialized only for a reader on another node.
/// @thread          Any, one at a time.
template <class Element>
class [[nodiscard]] sink {
  using moved_write = detail::awaitable_with<pending_step<void>, Element>;

 public:
  // Users call `casty::open_sink`.
  explicit sink(detail::side_handle side) noexcept : side_(std::move(side)) {}

  /// The address for the reader. Send it before the first `write`, which may wait for the reader.
  [[nodiscard]] casty::source<Element> source() const {
    return detail::source_access::make<Element>(
        detail::ref_access::make<detail::sink_protocol<Element>>(detail::actor_of_sink(side_)));
  }

  /// Appends `element` at once. The result waits while the sink is above its capacity.
  ///
  /// @param bytes  The size of the element. With 0, casty measures aggregates and containers. A
  ///               class with hidden content counts as 1 MiB, unless it is trivially copyable.
  /// @throws  `casty::error` with dead_target if the reader is gone, or none has come; full if the
  ///          last write still waits; bad_argument after `close`; system_terminated. With
  ///          would_block if an event-sourced handler has replied, and would wait for a reader.
  moved_write write(Element&& element, std::size_t bytes = 0) {
    return pending_step<void>(
        detail::write_to_sink(side_, &append, std::addressof(element),
                              bytes != 0 ? bytes : sizeof(Element) + detail::owned_bytes(element)));
  }
  pending_step<void> write(const Element& element, std::size_t bytes = 0) {
    return write(Element(element), bytes);
  }
  // g++ 12 also destroys a temporary twice that is converted, for example to a variant.
  template <std::convertible_to<Element> Part>
    requires detail::is_destroyed_twice<Part>
  detail::await_separately<pending_step<void>> write(Part&& part, std::size_t bytes = 0) {
    Element element = std::forward<Part>(part);
    return write(std::move(element), bytes);
  }

  /// Marks the stream as complete, unless it has ended. The reader gets the remaining elements even
  /// if the sink is destroyed, while its system runs.
  void close() { detail::close_sink(side_); }

  /// Ends the stream with an error, unless it has ended. The reader gets the error after the
  /// remaining elements.
  /// @throws  `casty::error` with bad_argument if `code` is `errc{}`.
  void fail(errc code, std::string_view reason) { detail::fail_sink(side_, code, reason); }

  /// Waits until the reader has taken all elements, and `next` has returned the end.
  /// @throws  Like `write`; the reader may then have taken any part, or all. With bad_argument
  ///          before `close`.
  pending_step<void> drained() {
    return pending_step<void>(detail::source_step{side_.checked(), detail::source_goal::drained});
  }

 private:
  static void append(detail::erased_elements& to, void* element) {
    if (to == nullptr) {
      to = std::make_shared<std::vector<Element>>();
    }
    static_cast<std::vector<Element>*>(to.get())->push_back(
        std::move(*static_cast<Element*>(element)));
  }

  detail::side_handle side_;
};

/// Opens a stream.
/// @throws  `casty::error` with bad_argument or system_terminated.
template <class Element>
sink<Element> open_sink(actor_system& system, const sink_options& options = {}) {
  return sink<Element>(detail::start_sink(system, options, &detail::sink_behavior<Element>));
}
template <class Element, class Protocol>
sink<Element> open_sink(const actor_context<Protocol>& ctx, const sink_options& options = {}) {
  return casty::open_sink<Element>(ctx.system(), options);
}

}  // namespace casty
