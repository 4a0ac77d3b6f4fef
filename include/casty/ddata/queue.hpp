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
/// after `nack`, with the end of this object, after `structure_options::reserve_for`, or when this
/// node is removed from the cluster. After its last attempt, it moves to the failed ones instead.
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
  /// 1 for the first reservation of the element. It is 0 for a handle that has neither
  /// `reserve_for` nor `attempts_max`.
  [[nodiscard]] std::uint32_t attempt() const noexcept { return attempt_; }

  /// Removes the element for good. False if the reservation had ended: another consumer may get it.
  future<bool> ack() const { return detail::end_grant(owner_, detail::data_call::ack); }
  /// Returns the element to the queue. False if the reservation had ended.
  ///
  /// @param delay  The element joins the end of the queue after this time.
  future<bool> nack(duration delay = {}) const {
    return detail::end_grant(owner_, detail::data_call::nack, delay);
  }
  /// Moves the element to `distributed_queue::failed` at once. False if the reservation had ended.
  future<bool> fail() const { return detail::end_grant(owner_, detail::data_call::fail); }
  /// Begins `structure_options::reserve_for` again. False if the reservation had ended.
  future<bool> extend() const { return detail::end_grant(owner_, detail::data_call::extend); }

 private:
  friend distributed_queue<Element>;

  reservation(Element value, detail::data_outcome& outcome)
      : value_(std::move(value)),
        owner_(std::move(outcome.owner)),
        attempt_(static_cast<std::uint32_t>(outcome.number - 1)) {}

  [[nodiscard]] static std::optional<reservation> from(detail::data_outcome& outcome) {
    if (outcome.label == nullptr) {
      return std::nullopt;
    }
    auto decoded =
        detail::decode_value<Element>(*outcome.label, outcome.value, outcome.skips_fields);
    return reservation(std::move(decoded), outcome);
  }

  Element value_;
  std::shared_ptr<ddata::grant_owner> owner_;
  std::uint32_t attempt_;
};

/// See `distributed_data` for the errors of operations. An element that a consumer cannot decode
/// stays in the queue, until its attempts are used up, or `fail_first` moves it.
///
/// @tparam Element  Up to 1 MiB. Its type may change like that of an event: see `casty::schema`.
/// @thread          Any.
template <class Element>
class distributed_queue {
 public:
  [[nodiscard]] std::string_view name() const noexcept { return handle_.name(); }

  /// Appends an element. Returns the size of the queue after that. Fails with full, and changes
  /// nothing, if `structure_options::capacity` is reached. Dropping the future does not end a wait.
  future<std::uint64_t> enqueue(const Element& element, enqueue_options options = {}) const {
    return handle_.call<std::uint64_t>(
        detail::data_call::enqueue,
        {.value = &element, .wait = options.wait, .delay = options.delay});
  }
  /// For a temporary that g++ 12 would destroy twice within a `co_await`; it gives a warning there.
  auto enqueue(Element&& element, enqueue_options options = {}) const
      -> detail::await_separately<future<std::uint64_t>>
    requires detail::is_destroyed_twice<Element>
  {
    return enqueue(std::as_const(element), options);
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
  /// The number of elements, without the reserved and delayed ones.
  future<std::uint64_t> size() const {
    return handle_.call<std::uint64_t>(detail::data_call::size);
  }
  /// Deletes all elements, also reserved and delayed ones, but no failed ones. Returns whether
  /// there was one.
  future<bool> destroy() const { return handle_.call<bool>(detail::data_call::destroy); }

  /// The queue of the failed elements. Its handle has no `capacity` and no `attempts_max`. An
  /// element that fails there moves to the end of that same queue.
  [[nodiscard]] distributed_queue failed() const { return distributed_queue(handle_.failed()); }
  /// Moves the first element to `failed`, without decoding it. False if the queue is empty.
  future<bool> fail_first() const { return handle_.call<bool>(detail::data_call::fail_first); }
  /// Moves the oldest failed elements to the end of this queue, as far as `capacity` allows. Their
  /// attempts begin again. Returns their number.
  future<std::uint64_t> retry_failed(std::uint32_t count_max = UINT32_MAX) const {
    return handle_.call<std::uint64_t>(detail::data_call::retry_failed, {.number = count_max});
  }

 private:
  friend class distributed_data;

  explicit distributed_queue(detail::data_handle handle) noexcept : handle_(std::move(handle)) {}

  detail::data_handle handle_;
};

}  // namespace casty
