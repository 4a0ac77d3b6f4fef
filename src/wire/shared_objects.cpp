#include "casty/wire/shared_objects.hpp"

#include <algorithm>
#include <utility>

namespace casty::wire::detail {

shared_objects::shared_objects() = default;
shared_objects::~shared_objects() = default;

void shared_objects::begin(const void* type, unsigned depth) {
  open_.push_back({type, nullptr, depth, depth});
}

void shared_objects::end() noexcept {
  const expected ended = open_.back();
  open_.pop_back();
  if (ended.begun != nullptr) {
    ended.begun->is_complete = true;
    ended.begun->height = ended.deepest - ended.depth;
  }
  if (!open_.empty()) {
    open_.back().deepest = std::max(open_.back().deepest, ended.deepest);
  }
}

unsigned shared_objects::deepest() const noexcept { return open_.back().deepest; }

bool shared_objects::add(std::uint32_t number, std::shared_ptr<void> pointer) {
  const auto [added, is_new] =
      objects_.try_emplace(number, object{std::move(pointer), open_.back().type});
  open_.back().begun = &added->second;
  return is_new;
}

const std::shared_ptr<void>* shared_objects::find(std::uint32_t number, bool allows_cycle) {
  const auto found = objects_.find(number);
  const bool fits = found != objects_.end() && (allows_cycle || found->second.is_complete) &&
                    found->second.type == open_.back().type;
  if (!fits) {
    return nullptr;
  }
  open_.back().deepest += found->second.height;
  return &found->second.pointer;
}

}  // namespace casty::wire::detail
