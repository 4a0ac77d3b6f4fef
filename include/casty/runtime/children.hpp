/// @file
/// `child_range`: the children of an actor, as `ctx.children()` lists them.
#pragma once

#include <cstdint>

#include "casty/core/address.hpp"

namespace casty {

namespace detail {

struct child_list;
// A position in the children of an actor; by default the end. It lists them at its first use, so a
// comparison of the first position with the end takes constant time.
class child_cursor {
 public:
  child_cursor() noexcept = default;
  explicit child_cursor(const cell* parent) noexcept;
  child_cursor(const child_cursor& other) noexcept;
  child_cursor& operator=(child_cursor other) noexcept;
  ~child_cursor();

  [[nodiscard]] actor_handle child() const;
  void advance();
  friend bool operator==(const child_cursor& left, const child_cursor& right) noexcept {
    return left.parent_ == right.parent_ && left.at_ == right.at_;
  }

 private:
  [[nodiscard]] const child_list& list() const;

  const cell* parent_ = nullptr;
  actor_handle any_child_;  // stands in if all children stop before they are listed
  mutable child_list* list_ = nullptr;
  std::uint32_t at_ = 0;
};

}  // namespace detail

/// The running children of an actor, beginning with the youngest. Children may be spawned and
/// stopped during the iteration, and a coroutine may wait in it. It does not visit new children.
class child_range {
 public:
  class iterator {
   public:
    explicit iterator(const detail::child_cursor& place) noexcept : place_(place) {}
    [[nodiscard]] any_ref operator*() const noexcept { return any_ref(place_.child()); }
    iterator& operator++() noexcept {
      place_.advance();
      return *this;
    }
    friend bool operator==(const iterator&, const iterator&) noexcept = default;

   private:
    detail::child_cursor place_;
  };

  explicit child_range(const detail::cell* parent) noexcept : parent_(parent) {}
  [[nodiscard]] iterator begin() const noexcept { return iterator(detail::child_cursor(parent_)); }
  [[nodiscard]] iterator end() const noexcept { return iterator(detail::child_cursor()); }

 private:
  const detail::cell* parent_;
};

}  // namespace casty
