/// @file
/// Addresses of actors: `actor_path`, the path as text, and `any_ref`, a reference without a
/// protocol.
#pragma once

#include <compare>
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "casty/core/detail/envelope.hpp"

namespace casty {

struct terminated;

namespace detail {

// The reference-counted text of a path. It can outlive the actor.
struct path_text;

void retain(path_text* text) noexcept;
void release(path_text* text) noexcept;
[[nodiscard]] std::string_view view(const path_text* text) noexcept;
[[nodiscard]] path_text* path_of(const actor_handle& to);

}  // namespace detail

/// The path of an actor as text: "/user/bank/alice", or "10.0.0.2:25520/user/bank/alice" for an
/// actor of another node. Cheap to copy, and never empty. An actor without a name shows a
/// number, as in "$7". The path of an actor that no longer exists is "/dead".
class actor_path {
 public:
  actor_path(const actor_path& other) noexcept : text_(other.text_) { detail::retain(text_); }
  actor_path& operator=(const actor_path& other) noexcept {
    detail::retain(other.text_);
    detail::release(text_);
    text_ = other.text_;
    return *this;
  }
  ~actor_path() { detail::release(text_); }

  [[nodiscard]] const char* c_str() const noexcept { return view().data(); }
  [[nodiscard]] std::string_view view() const noexcept { return detail::view(text_); }
  operator std::string_view() const noexcept { return view(); }

  /// The last part of the path: the actor's own name.
  [[nodiscard]] std::string_view name() const noexcept {
    return view().substr(view().rfind('/') + 1);
  }

  friend bool operator==(const actor_path& left, const actor_path& right) noexcept {
    return left.view() == right.view();
  }

 private:
  friend class any_ref;
  explicit actor_path(detail::path_text* text) noexcept : text_(text) {}

  detail::path_text* text_;
};

/// A reference to one incarnation of an actor, whatever its protocol. It can be compared, hashed,
/// printed and watched, but it cannot send messages.
///
/// A ref received in an event or in `terminated` keeps the path, also after the actor has stopped.
class any_ref {
 public:
  // For the runtime. Takes ownership of one reference to `known`.
  explicit any_ref(detail::actor_handle to, detail::path_text* known = nullptr) noexcept
      : to_(to), known_(known) {}
  any_ref(const any_ref& other) noexcept : any_ref(other.to_, other.known_) {
    detail::retain(known_);
  }
  any_ref& operator=(const any_ref& other) noexcept {
    detail::retain(other.known_);
    detail::release(known_);
    to_ = other.to_;
    known_ = other.known_;
    return *this;
  }
  ~any_ref() { detail::release(known_); }

  [[nodiscard]] actor_path path() const {
    if (known_ == nullptr) {
      return actor_path(detail::path_of(to_));
    }
    detail::retain(known_);
    return actor_path(known_);
  }

  /// Equal if both refer to the same incarnation of the same actor, whatever the types of the refs.
  friend bool operator==(const any_ref& left, const any_ref& right) noexcept {
    return left.to_ == right.to_;
  }
  explicit operator detail::actor_handle() const noexcept { return to_; }

 private:
  friend terminated;

  detail::actor_handle to_;
  detail::path_text* known_;
};

namespace detail {

template <class Type>
inline constexpr bool is_ref_to_actor = false;
template <>
inline constexpr bool is_ref_to_actor<any_ref> = true;

// The part of a ref that `==` compares. Hash and order never read the actor's cell, so they do not
// change when the actor stops.
struct ref_identity {
  explicit ref_identity(const actor_handle& to) noexcept
      : generation(to.generation), address(reinterpret_cast<std::uintptr_t>(to.actor)) {}
  ref_identity(const any_ref& ref) noexcept : ref_identity(actor_handle(ref)) {}
  template <class Ref>
    requires is_ref_to_actor<Ref>
  ref_identity(const Ref& ref) noexcept : ref_identity(ref.to_) {}

  // The generation comes first, because a seeded system assigns generations in ascending order.
  [[nodiscard]] std::strong_ordering compare(const ref_identity& other) const noexcept {
    return generation != other.generation ? generation <=> other.generation
                                          : address <=> other.address;
  }
  [[nodiscard]] std::size_t hash() const noexcept {
    const std::uint64_t bits = (address ^ (std::uint64_t{generation} << 32)) * 0x9E3779B97F4A7C15U;
    return bits ^ (bits >> 32);
  }

  std::uint32_t generation;
  std::uintptr_t address;
};

}  // namespace detail

/// Orders `actor_ref` and `any_ref` in any combination, consistently with `==`. The order is
/// arbitrary, but does not change when an actor stops. In the test kit and in a simulation, the
/// same seed gives the same order.
// It is a template, and converts its arguments, so that a program's own operator is a better match.
template <class = void>
[[nodiscard]] std::strong_ordering operator<=>(detail::ref_identity left,
                                               detail::ref_identity right) noexcept {
  return left.compare(right);
}

}  // namespace casty

namespace std {

/// Hashes `actor_ref` and `any_ref`. Equal refs have equal hashes, whatever their types. Like the
/// hash of a pointer, the value differs between runs, even with the same seed.
// It selects the refs by a constraint, so that a program's own specialization is more specialized.
template <class Ref>
  requires casty::detail::is_ref_to_actor<Ref>
struct hash<Ref> {
  using is_transparent = void;

  [[nodiscard]] size_t operator()(casty::detail::ref_identity ref) const noexcept {
    return ref.hash();
  }
};

}  // namespace std
