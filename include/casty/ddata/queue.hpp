/// @file
/// `distributed_queue`: a first-in, first-out queue that all nodes share.
///
/// Includes cereal.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string_view>
#include <type_traits>
#include <utility>

#include "casty/ddata/detail/data_types.hpp"

namespace casty {

template <class Element>
class distributed_queue;

/// An element that other consumers do not get. Without `ack`, it returns to its place in the queue:
/// after `nack`, with the end of this object, or when this node is removed from the cluster.
///
/// @thread  Any.
template <class Element>
class reservation {
 public:
  reservation(const reservation&) = delete;
  reservation& operator=(const reservation&) = delete;
  reservation(reservation&&) noexcept(std::is_nothrow_move_constructible_v<Element>) = default;
  reservation& operator=(reservation&&) noexcept(std::is_nothrow_move_assignable_v<Element>) =
      default;
  ~reservation() = default;

  [[nodiscard]] Element& value() noexcept { return value_; }
  [[nodiscard]] const Element& value() const noexcept { return value_; }

  /// Removes the element for good. False if the reservation had ended: another consumer may get it.
  future<bool> ack() const { return detail::end_grant(owner_, detail::data_call::ack); }
  /// Returns the element to the queue. False if the reservation had ended.
  future<bool> nack() const { return detail::end_grant(owner_, detail::data_call::nack); }

 private:
  friend distributed_queue<Element>;

  reservation(Element value, std::shared_ptr<ddata::grant_owner> owner)
      : value_(std::move(value)), owner_(std::move(owner)) {}

  [[nodiscard]] static std::optional<reservation> from(detail::data_outcome& outcome) {
    if (outcome.label == nullptr) {
      return std::nullopt;
    }
    auto decoded =
        detail::decode_value<Element>(*outcome.label, outcome.value, outcome.skips_fields);
    return reservation(std::move(decoded), std::move(outcome.owner));
  }

  Element value_;
  std::shared_ptr<ddata::grant_owner> owner_;
};

/// See `distributed_data` for the errors of operations. An element that a consumer cannot decode
/// stays in the queue.
///
/// @tparam Element  Up to 1 MiB. Its type may change like that of an event: see `casty::schema`.
/// @thread          Any.
template <class Element>
class distributed_queue {
 public:
  [[nodiscard]] std::string_view name() const noexcept { return handle_.name(); }

  /// Appends an element. Returns the size of the queue after that.
  future<std::uint64_t> enqueue(const Element& element) const {
    return handle_.call<std::uint64_t>(detail::data_call::enqueue, {.value = &element});
  }
  /// For a temporary that g++ 12 would destroy twice within a `co_await`; it gives a warning there.
  auto enqueue(Element&& element) const -> detail::await_separately<future<std::uint64_t>>
    requires detail::is_destroyed_twice<Element>
  {
    return enqueue(std::as_const(element));
  }
  /// Removes the first element. If the queue is empty, it waits for up to `wait`; consumers that
  /// wait are served in order. The element is lost if the consumer dies or drops the future, and
  /// may be lost if the future fails with timeout or unavailable.
  future<std::optional<Element>> dequeue(duration wait = {}) const {
    return handle_.call<std::optional<Element>, &detail::value_in<Element>>(
        detail::data_call::dequeue, {.wait = wait});
  }
  /// Like `dequeue`, but the element is only removed by `reservation::ack`.
  future<std::optional<reservation<Element>>> reserve(duration wait = {}) const {
    return handle_.call<std::optional<reservation<Element>>, &reservation<Element>::from>(
        detail::data_call::reserve, {.wait = wait});
  }
  /// Returns the first element, without removing it.
  future<std::optional<Element>> peek() const {
    return handle_.call<std::optional<Element>, &detail::value_in<Element>>(
        detail::data_call::peek);
  }
  /// The number of elements, without the reserved ones.
  future<std::uint64_t> size() const {
    return handle_.call<std::uint64_t>(detail::data_call::size);
  }
  /// Deletes all elements, also the reserved ones. Returns whether there was one.
  future<bool> destroy() const { return handle_.call<bool>(detail::data_call::destroy); }

 private:
  friend class distributed_data;

  explicit distributed_queue(detail::data_handle handle) noexcept : handle_(std::move(handle)) {}

  detail::data_handle handle_;
};

}  // namespace casty
