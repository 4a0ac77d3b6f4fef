/// @file
/// Tracks the objects that an archive has written or read through a `std::shared_ptr`.
///
/// cereal numbers these objects by their addresses. When the bytes refer to an earlier object,
/// cereal casts it to the expected type without a check. Therefore each object is stored with its
/// type here. It can be referred to only when it is complete, so an object cannot contain itself.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <memory>
#include <type_traits>
#include <utility>
#include <vector>

namespace casty::wire::detail {

// The address identifies a type.
template <class Type>
inline char type_key = 0;

class shared_objects {
 public:
  // Called before and after a pointer to an object of type `Part`. `depth` is the number of structs
  // around the pointer.
  template <class Part>
  void begin(unsigned depth) {
    open_.push_back({&type_key<std::remove_const_t<Part>>, nullptr, depth, depth});
  }
  void end() noexcept {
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
  // After `find`: the depth of the deepest pointer, as if the found object were nested here.
  // Pointers to earlier objects can form a long chain, whose destructors would overflow the stack.
  [[nodiscard]] unsigned deepest() const noexcept { return open_.back().deepest; }

  // Called before the content of an object. Returns false if the number is already in use.
  [[nodiscard]] bool add(std::uint32_t number, std::shared_ptr<void> pointer) {
    const auto [added, is_new] =
        objects_.try_emplace(number, object{std::move(pointer), open_.back().type});
    open_.back().begun = &added->second;
    return is_new;
  }
  // Returns null unless a complete object with this number exists, and has the expected type.
  [[nodiscard]] const std::shared_ptr<void>* find(std::uint32_t number) {
    const auto found = objects_.find(number);
    const bool fits = found != objects_.end() && found->second.is_complete &&
                      found->second.type == open_.back().type;
    if (!fits) {
      return nullptr;
    }
    open_.back().deepest += found->second.height;
    return &found->second.pointer;
  }

 private:
  struct object {
    std::shared_ptr<void> pointer;
    const void* type;
    bool is_complete = false;
    unsigned height = 0;  // structs from this object to the deepest pointer that it leads to
  };
  struct expected {
    const void* type;
    object* begun;  // null if the object existed before
    unsigned depth;
    unsigned deepest;
  };
  std::map<std::uint32_t, object> objects_;
  std::vector<expected> open_;
};

}  // namespace casty::wire::detail
