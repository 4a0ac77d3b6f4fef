/// @file
/// Behaviors: a `behavior` is a value that defines how an actor handles its next message.
#pragma once

#include <cstring>
#include <new>
#include <type_traits>
#include <utility>

#include "casty/core/detail/envelope.hpp"
#include "casty/core/outcome.hpp"
#include "casty/core/protocol.hpp"

namespace casty {

template <class Protocol>
class behavior;

namespace detail {

// The result of a handler, for the runtime. The first four values are those of `outcome`.
// `forwarded`: the handler has passed the envelope on to another actor, which now owns it.
enum class step : std::uint8_t {
  same,
  stopped,
  unhandled,
  restart,
  ignored,
  suspended,
  forwarded,
};

using handle_message = step (*)(cell* self, void* closure, envelope* message);

class behavior_base;
struct interceptor_operations;

// Operations of a closure type. In memory they are followed by the table of handlers, one for each
// message of the protocol.
struct behavior_operations {
  void (*relocate)(void* from, void* to) noexcept;  // null: copy the bytes
  void (*destroy)(void* slot) noexcept;             // null: trivially destructible
  void (*clone)(const void* from, void* to);        // null: the captures cannot be copied
  const interceptor_operations* layer;              // null: the closure handles messages itself
  bool is_router = false;  // a flag, because a function may have another address in each binary

  [[nodiscard]] const handle_message* handlers() const noexcept {
    return reinterpret_cast<const handle_message*>(this + 1);
  }
};

// Closures up to this size are stored in the behavior itself, and so in the actor's cell. Larger
// closures are stored in a pooled block.
inline constexpr unsigned slot_bytes = 48;

// Not a template, so that the runtime can move behaviors of any protocol.
class behavior_base {
 public:
  explicit behavior_base(outcome made) noexcept : operations_(nullptr) {
    slot_[0] = static_cast<unsigned char>(made);
  }
  behavior_base(behavior_base&& other) noexcept : operations_(other.operations_) {
    relocate_from(other);
  }
  behavior_base(const behavior_base& other) : operations_(nullptr) { clone_from(other); }
  behavior_base& operator=(behavior_base&& other) noexcept {
    if (this != &other) {
      reset();
      operations_ = other.operations_;
      relocate_from(other);
    }
    return *this;
  }
  behavior_base& operator=(const behavior_base& other) { return *this = behavior_base(other); }
  ~behavior_base() { reset(); }

  [[nodiscard]] const behavior_operations* operations() const noexcept { return operations_; }
  [[nodiscard]] void* slot() noexcept { return slot_; }
  [[nodiscard]] const void* slot() const noexcept { return slot_; }
  [[nodiscard]] outcome as_outcome() const noexcept { return static_cast<outcome>(slot_[0]); }

  // Gives up ownership of the closure, after the caller has moved it out of the slot.
  void release() noexcept { operations_ = nullptr; }

 protected:
  behavior_base() noexcept : operations_(nullptr) {}

  const behavior_operations* operations_;
  alignas(8) unsigned char slot_[slot_bytes];

 private:
  void relocate_from(behavior_base& other) noexcept {
    if (operations_ == nullptr || operations_->relocate == nullptr) {
      std::memcpy(slot_, other.slot_, slot_bytes);
    } else {
      operations_->relocate(other.slot_, slot_);
    }
    if (other.operations_ != nullptr) {
      other.operations_ = nullptr;
      other.slot_[0] = static_cast<unsigned char>(outcome::same);
    }
  }
  void clone_from(const behavior_base& other);
  void reset() noexcept {
    if (operations_ != nullptr && operations_->destroy != nullptr) {
      operations_->destroy(slot_);
    }
    operations_ = nullptr;
  }
};

// Closures with a user's values specialize this with `meta::is_copyable`.
template <class Closure>
inline constexpr bool is_clonable = std::is_copy_constructible_v<Closure>;

template <class Closure>
struct closure_storage;

// Copies a closure. This does not compile if a lambda's capture or a class's private member only
// seems copyable, like a vector of unique_ptr. The name is the remedy, because compilers print it
// with that error.
template <class Closure>
void if_this_copy_fails_hold_the_value_in_a_unique_ptr(const void* from, void* to) {
  if constexpr (is_clonable<Closure>) {
    const Closure& original = closure_storage<Closure>::stored_in(const_cast<void*>(from));
    closure_storage<Closure>::construct(to, original);
  }
}

// Stores a closure in the slot, or boxed in a pooled block that the slot points to.
template <class Closure>
struct closure_storage {
  static_assert(alignof(Closure) <= block_unit,
                "casty::behavior: a captured value is aligned to more than 64 bytes; keep it "
                "behind a pointer");
  static constexpr bool boxed = sizeof(Closure) > slot_bytes || alignof(Closure) > 8 ||
                                !std::is_nothrow_move_constructible_v<Closure>;
  static constexpr bool by_bytes = boxed || std::is_trivially_copyable_v<Closure>;

  [[nodiscard, gnu::always_inline]] static Closure& stored_in(void* slot) noexcept {
    if constexpr (boxed) {
      return **__builtin_launder(static_cast<Closure**>(slot));
    } else {
      return *__builtin_launder(static_cast<Closure*>(slot));
    }
  }
  template <class... From>
  [[gnu::always_inline]] static void construct(void* slot, From&&... from) {
    if constexpr (boxed) {
      block_guard guard(allocate_block(sizeof(Closure)), sizeof(Closure));
      auto* made = ::new (guard.block) Closure{static_cast<From&&>(from)...};
      guard.block = nullptr;
      ::new (slot) Closure*(made);
    } else {
      ::new (slot) Closure{static_cast<From&&>(from)...};
    }
  }
  static void destroy(void* slot) noexcept {
    Closure& closure = stored_in(slot);
    closure.~Closure();
    if constexpr (boxed) {
      detail::free_block(&closure, sizeof(Closure));
    }
  }
  static void relocate(void* from, void* to) noexcept {
    if constexpr (!boxed) {
      Closure& closure = stored_in(from);
      ::new (to) Closure(std::move(closure));
      closure.~Closure();
    }
  }

  static constexpr behavior_operations operations(const interceptor_operations* layer = nullptr) {
    return {by_bytes ? nullptr : &relocate,
            !boxed && std::is_trivially_destructible_v<Closure> ? nullptr : &destroy,
            is_clonable<Closure> ? &if_this_copy_fails_hold_the_value_in_a_unique_ptr<Closure>
                                 : nullptr,
            layer};
  }
};

// Replaces the behavior of `self` by `next`, whose closure has another type.
step become(cell* self, behavior_base& next);

// Replaces a closure by another of the same type. `slot` is in the current behavior of the actor.
template <class Closure>
void replace(void* slot, void* replacement) noexcept {
  using closure_operations = closure_storage<Closure>;
  if constexpr (closure_operations::boxed) {
    auto* fresh = *static_cast<Closure**>(replacement);
    closure_operations::destroy(slot);
    ::new (slot) Closure*(fresh);
  } else if constexpr (closure_operations::by_bytes) {
    std::memcpy(slot, replacement, sizeof(Closure));
  } else {
    closure_operations::destroy(slot);
    closure_operations::relocate(replacement, slot);
  }
}

struct behavior_access;

}  // namespace detail

/// Defines how an actor of `Protocol` handles its next message. A behavior is a value: closures
/// over state, made by the functions in `casty::behaviors`, and returned by handlers.
///
/// @tparam Protocol  The messages that the actor accepts.
/// @cost             Captures up to 48 bytes are stored inside the behavior; larger ones in one
///                   pooled block.
template <class Protocol>
class [[nodiscard]] behavior : public detail::behavior_base {
 public:
  /// Lets a handler that returns a behavior also return `behaviors::same` and the other outcomes.
  behavior(outcome made) noexcept : behavior_base(made) {}

  /// @throws  `casty::error` with `errc::not_copyable` if the captures cannot be copied.
  behavior(const behavior& other) = default;
  behavior(behavior&& other) noexcept = default;
  behavior& operator=(const behavior& other) = default;
  behavior& operator=(behavior&& other) noexcept = default;
  ~behavior() = default;

 private:
  friend detail::behavior_access;
  behavior() noexcept = default;
};

namespace detail {

struct behavior_access {
  template <class Protocol, class Closure, class... From>
  [[nodiscard, gnu::always_inline]] static behavior<Protocol> make(
      const behavior_operations& operations, From&&... from) {
    behavior<Protocol> made;
    closure_storage<Closure>::construct(made.slot_, static_cast<From&&>(from)...);
    made.operations_ = &operations;
    return made;
  }
  // Changes the protocol of a behavior. Valid only if every message that is sent to the behavior
  // has the same position in both protocols.
  template <class Protocol>
  [[nodiscard]] static behavior<Protocol> retype(behavior_base&& from) noexcept {
    behavior<Protocol> made;
    static_cast<behavior_base&>(made) = static_cast<behavior_base&&>(from);
    return made;
  }
};

}  // namespace detail

}  // namespace casty
