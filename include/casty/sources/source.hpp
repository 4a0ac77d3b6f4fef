/// @file
/// `source`: the address of a stream, and the messages between its sink and its reader.
///
/// Includes cereal.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "casty/core/reply_to.hpp"
#include "casty/wire/serializable.hpp"

namespace casty {

namespace detail {

// The protocol of the actor that lives as long as a reader. The sink only watches that actor.
struct reader_presence {};

struct pull_header {
  actor_ref<reader_presence> reader;
  std::uint64_t first = 0;    // the number of elements that the reader has received
  bool confirms_end = false;  // `next` has returned the end
  std::uint64_t user = 0;     // for observers: the number of the actor that reads; 0: a thread
};

struct batch_header {
  std::uint64_t first = 0;  // the number of elements in earlier batches
  bool is_last = false;
  errc failure = errc{};  // of the last batch; errc{}: the sink was closed
  std::string reason = {};
};

template <class Element>
struct source_batch {
  batch_header header;
  std::vector<Element> elements;
};

template <class Element>
struct source_pull {
  pull_header header;
  reply_to<source_batch<Element>> reply;
};

struct source_access;

}  // namespace detail

/// The address of a stream, from `sink::source`. Pass it to `casty::read`, once, on any node.
/// Messages and replies can contain a source, like an `actor_ref`. It cannot be stored.
template <class Element>
class source {
  friend detail::source_access;
  explicit source(const actor_ref<detail::source_pull<Element>>& actor) noexcept : actor_(actor) {}

  actor_ref<detail::source_pull<Element>> actor_;
};

struct detail::source_access {
  template <class Element>
  [[nodiscard]] static source<Element> make(const actor_ref<source_pull<Element>>& actor) noexcept {
    return source<Element>(actor);
  }
  template <class Element>
  [[nodiscard]] static actor_ref<source_pull<Element>> get(const source<Element>& from) noexcept {
    return from.actor_;
  }
};

template <class Element>
struct schema<detail::source_batch<Element>> {
  static constexpr std::string_view name = "casty::source_batch";
};
template <class Element>
struct schema<detail::source_pull<Element>> {
  static constexpr std::string_view name = "casty::source_pull";
  static constexpr bool is_derived_name = true;  // compilers may spell the element differently
};

namespace wire {

namespace detail {

// Only the ref is sent. The schema also has the element, so that nodes refuse a message with a
// source of another type. The difference has no effect, because a ref is never skipped.
template <class Element>
struct shape<source<Element>>
    : tuple_shape<Element, actor_ref<casty::detail::source_pull<Element>>> {};
template <class Element>
inline constexpr bool is_address<source<Element>> = true;
template <class Element>
inline constexpr bool makes_its_parts<source<Element>> = true;

template <class Type>
struct maker;
template <class Element>
struct maker<source<Element>> {
  static source<Element> make(input_archive& from) {
    return casty::detail::source_access::make(
        maker<actor_ref<casty::detail::source_pull<Element>>>::make(from));
  }
};

}  // namespace detail

template <class Element>
void save(output_archive& archive, const source<Element>& sent) {
  archive(casty::detail::source_access::get(sent));
}

}  // namespace wire

}  // namespace casty
