// The iteration over the children of an actor. It uses a copy of their handles, because the lists
// of the parent change while a handler waits: children stop, and both sides migrate.
#include <algorithm>
#include <functional>
#include <utility>
#include <vector>

#include "casty/runtime/context.hpp"
#include "runtime/state/cell.hpp"

namespace casty::detail {

struct child_list {
  std::vector<std::pair<std::uint64_t, actor_handle>> by_number;  // the youngest first
  std::size_t ref_count = 1;
};

namespace {

// A child on another worker may still be listed, although its watchers have been notified.
[[nodiscard]] bool is_living_child(const actor_handle& child) noexcept {
  return __atomic_load_n(&child.actor->generation, __ATOMIC_ACQUIRE) == child.generation;
}

// Calls `continues` with each living child, until it returns false.
template <class Continues>
void visit_children(const rare_data& parent, const Continues& continues) {
  for (std::uint32_t next = parent.first_child; next != 0; next = cell_at(next)->next_sibling) {
    if (!continues(handle_of(cell_at(next)))) {
      return;
    }
  }
  for (const auto* const children : {&parent.dedicated_children, &parent.migrated_children}) {
    for (const actor_handle& child : *children) {
      if (is_living_child(child) && !continues(child)) {
        return;
      }
    }
  }
}

}  // namespace

child_cursor::child_cursor(const cell* parent) noexcept {
  if (parent->rare != nullptr) {
    visit_children(*parent->rare, [&](const actor_handle& child) {
      parent_ = parent;
      any_child_ = child;
      return false;
    });
  }
}

child_cursor::child_cursor(const child_cursor& other) noexcept
    : parent_(other.parent_), any_child_(other.any_child_), list_(other.list_), at_(other.at_) {
  if (list_ != nullptr) {
    ++list_->ref_count;
  }
}

child_cursor& child_cursor::operator=(child_cursor other) noexcept {
  parent_ = other.parent_;
  any_child_ = other.any_child_;
  at_ = other.at_;
  std::swap(list_, other.list_);
  return *this;
}

child_cursor::~child_cursor() {
  if (list_ != nullptr && --list_->ref_count == 0) {
    delete list_;
  }
}

const child_list& child_cursor::list() const {
  if (list_ == nullptr) {
    child_list made;
    visit_children(*parent_->rare, [&made](const actor_handle& child) {
      made.by_number.emplace_back(number_of(child.actor), child);
      return true;
    });
    if (made.by_number.empty()) {
      made.by_number.emplace_back(0, any_child_);
    }
    std::ranges::sort(made.by_number, std::greater(), [](const auto& each) { return each.first; });
    list_ = new child_list(std::move(made));
  }
  return *list_;
}

actor_handle child_cursor::child() const { return list().by_number[at_].second; }

void child_cursor::advance() {
  const auto& children = list().by_number;
  do {
    ++at_;
  } while (at_ != children.size() && !is_living_child(children[at_].second));
  if (at_ == children.size()) {
    *this = {};
  }
}

}  // namespace casty::detail
