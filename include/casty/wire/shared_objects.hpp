/// @file
/// Tracks the objects that an archive has written or read through a `std::shared_ptr`.
///
/// cereal numbers these objects by their addresses. When the bytes refer to an earlier object,
/// cereal casts it to the expected type without a check. Therefore each object is stored with its
/// type here. In a message, it can be referred to only when it is complete, so an object cannot
/// contain itself.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <type_traits>
#include <vector>

#include "casty/core/detail/type_key.hpp"

namespace casty::wire::detail {

class shared_objects {
 public:
  shared_objects();
  ~shared_objects();

  // Called before and after a pointer to an object of type `Part`. `depth` is the number of structs
  // around the pointer.
  template <class Part>
  void begin(unsigned depth) {
    begin(casty::detail::identity_of<std::remove_const_t<Part>>(), depth);
  }
  void end() noexcept;
  // After `find`: the depth of the deepest pointer, as if the found object were nested here.
  // Pointers to earlier objects can form a long chain, whose destructors would overflow the stack.
  [[nodiscard]] unsigned deepest() const noexcept;

  // Called before the content of an object. Returns false if the number is already in use.
  [[nodiscard]] bool add(std::uint32_t number, std::shared_ptr<void> pointer);
  // Returns null unless an object with this number exists, and has the expected type. Without
  // `allows_cycle`, the object must also be complete.
  [[nodiscard]] const std::shared_ptr<void>* find(std::uint32_t number, bool allows_cycle);

 private:
  void begin(const void* type, unsigned depth);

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
