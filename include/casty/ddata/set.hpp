/// @file
/// `distributed_set`: a set that all nodes share.
///
/// Includes cereal.
#pragma once

#include <cstdint>
#include <string_view>
#include <utility>

#include "casty/ddata/page.hpp"  // IWYU pragma: export

namespace casty {

/// A `distributed_map` without values.
///
/// @thread  Any.
template <class Element>
class distributed_set {
 public:
  using page = data_page<Element>;

  [[nodiscard]] std::string_view name() const noexcept { return handle_.name(); }

  /// Returns whether the element is new. `lifetime` is as for `distributed_map::put`.
  future<bool> add(const Element& element, duration lifetime = duration::max()) const {
    return handle_.call<bool>(detail::data_call::add, {.key = &element, .lifetime = lifetime});
  }
  /// For a temporary that g++ 12 would destroy twice within a `co_await`; it gives a warning there.
  auto add(Element&& element, duration lifetime = duration::max()) const
      -> detail::await_separately<future<bool>>
    requires detail::is_destroyed_twice<Element>
  {
    return add(std::as_const(element), lifetime);
  }
  /// See `distributed_map::expire`.
  future<bool> expire(const Element& element, duration lifetime) const {
    return handle_.call<bool>(detail::data_call::expire, {.key = &element, .lifetime = lifetime});
  }
  /// Returns whether the element existed.
  future<bool> remove(const Element& element) const {
    return handle_.call<bool>(detail::data_call::remove, {.key = &element});
  }
  future<bool> contains(const Element& element) const {
    return handle_.call<bool>(detail::data_call::contains, {.key = &element});
  }

  future<std::uint64_t> size() const {
    return handle_.call<std::uint64_t>(detail::data_call::size);
  }
  future<page> pages(const page_cursor& from = {}) const {
    return handle_.call<page, &detail::keys_in<Element>>(detail::data_call::pages,
                                                         {.cursor = &from});
  }
  future<bool> destroy() const { return handle_.call<bool>(detail::data_call::destroy); }

 private:
  friend class distributed_data;

  explicit distributed_set(detail::data_handle handle) noexcept : handle_(std::move(handle)) {}

  detail::data_handle handle_;
};

}  // namespace casty
