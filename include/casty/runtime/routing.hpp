/// @file
/// Routing strategies: how a router selects the routee for a message, and which messages it
/// broadcasts.
#pragma once

#include <cstdint>
#include <string_view>
#include <type_traits>
#include <utility>

#include "casty/core/detail/closure.hpp"
#include "casty/core/detail/diagnostics.hpp"
#include "casty/core/detail/shared_function.hpp"
#include "casty/core/protocol.hpp"
#include "casty/core/request.hpp"
#include "casty/meta/copyable.hpp"
#include "casty/runtime/timers.hpp"

namespace casty {

/// Routing strategies, and the selection of broadcast messages.
namespace routing {

struct round_robin_t {};
struct random_t {};
struct least_loaded_t {};
template <class... Keys>
struct consistent_hash_t {
  detail::held_handlers<std::make_integer_sequence<unsigned, sizeof...(Keys)>, Keys...> keys;
};
template <class... Messages>
struct broadcast_t {};

/// Selects the routees in turn.
inline constexpr round_robin_t round_robin{};
/// Selects a random routee, with equal probability.
inline constexpr random_t random{};
/// Selects the routee with the fewest waiting messages; among equals, in turn. With more than 16
/// routees, it compares only the next 16. Routees on dedicated threads appear idle, unless their
/// mailboxes have backpressure.
inline constexpr least_loaded_t least_loaded{};

/// Selects the same routee for the same key, as long as the routee runs. When a routee is added or
/// removed, only its keys move. The first function that accepts a message determines its key:
///
///     (const Message&) -> an integer | an enumerator | a type that converts to std::string_view
///
/// @source  Thaler & Ravishankar 1998, "Using name-based mappings to increase hit rates":
///          rendezvous hashing.
/// @cost    A few ns per routee.
template <class... Keys>
[[nodiscard]] constexpr consistent_hash_t<std::decay_t<Keys>...> consistent_hash(Keys&&... keys) {
  return {{{std::forward<Keys>(keys)}...}};
}

/// Sends copies of these messages to all routees: `.broadcast = routing::broadcast<Refresh>`.
template <class... Messages>
  requires detail::all_messages<Messages...>
inline constexpr broadcast_t<Messages...> broadcast{};

}  // namespace routing

// diagnostic
/// Diagnostic for a consistent hash without a function for the listed messages, or with one whose
/// result is neither a number nor a text.
template <class Protocol, class... Messages>
struct consistent_hash_lacks_a_key_for : detail::diagnostic {
  static_assert(detail::is_free_of<consistent_hash_lacks_a_key_for>,
                "casty::routing::consistent_hash: a message has no key; add a function that "
                "takes the message and returns an integer, an enumerator or a string");
};

// diagnostic
/// Diagnostic for a broadcast of messages that are not in the protocol, or that cannot be copied.
template <class Protocol, class... Messages>
struct broadcast_needs_copyable_messages_of : detail::diagnostic {
  static_assert(detail::is_free_of<broadcast_needs_copyable_messages_of>,
                "casty::routing::broadcast: a message cannot be copied or is not in the "
                "protocol; list only copyable messages of the protocol");
};

// diagnostic
/// Diagnostic for a group with `least_loaded`. The routees of a group may run on any thread, so the
/// router cannot read the load of their mailboxes.
template <class Protocol>
struct a_group_cannot_see_loads_use_a_pool : detail::diagnostic {
  static_assert(detail::is_free_of<a_group_cannot_see_loads_use_a_pool>,
                "casty::routing::least_loaded: a group cannot read the load of its routees; use "
                "a pool, or another strategy");
};

namespace detail {

enum class routing_kind : std::uint8_t { round_robin, random, least_loaded, consistent_hash };

using copy_function = envelope* (*)(const envelope* original);
using key_function = shared_function<std::uint64_t(envelope*)>;

// The routing options of a router, independent of its protocol.
struct routing_plan {
  const behavior_operations* serves;  // table for the number of messages in the protocol
  std::uint32_t messages;
  routing_kind kind;
  key_function key;             // for consistent_hash
  const copy_function* copies;  // by message; null if it is not broadcast
};

[[nodiscard]] std::uint64_t hash_of(std::uint64_t number) noexcept;
[[nodiscard]] std::uint64_t hash_of(std::string_view text) noexcept;

template <class Result>
inline constexpr bool is_routing_key = std::is_integral_v<Result> || std::is_enum_v<Result> ||
                                       std::is_convertible_v<Result, std::string_view>;

template <class Key, class Message>
concept takes_message = requires(const Key& key, const Message& message) { key(message); };

// The position of the first of `Keys` that accepts the message, or their number if there is none.
template <class Message, class... Keys>
consteval unsigned key_for() {
  return meta::first_true<takes_message<Keys, Message>...>();
}

template <class Message, class... Keys>
consteval bool has_key() {
  if constexpr (constexpr unsigned at = detail::key_for<Message, Keys...>(); at < sizeof...(Keys)) {
    using key = meta::at<meta::type_list<Keys...>, at>;
    return is_routing_key<std::remove_cvref_t<std::invoke_result_t<const key&, const Message&>>>;
  } else {
    return false;
  }
}

template <class Held, class Message, class... Keys>
std::uint64_t hash_message(const Held& held, envelope* incoming) {
  const auto& key = detail::handler_at<detail::key_for<Message, Keys...>()>(held);
  const Message& message = detail::payload_of<Message>(incoming);
  using result = std::remove_cvref_t<decltype(key(message))>;
  if constexpr (std::is_convertible_v<result, std::string_view>) {
    const auto& text = key(message);  // owns the text of the view
    return hash_of(std::string_view(text));
  } else {
    return hash_of(static_cast<std::uint64_t>(key(message)));
  }
}

// Instantiates the diagnostic.
template <template <class, class...> class Diagnostic, class Protocol, class... Messages>
void explain_routing(meta::type_list<Messages...>) {
  Diagnostic<Protocol, Messages...>::see();
}

template <class List, class... Keys>
struct hasher;

template <class... Messages, class... Keys>
struct hasher<meta::type_list<Messages...>, Keys...> {
  using held = decltype(routing::consistent_hash_t<Keys...>::keys);
  static constexpr std::uint64_t (*by_message[sizeof...(Messages) + 1])(const held&, envelope*) = {
      &hash_message<held, Messages, Keys...>...};

  std::uint64_t operator()(envelope* message) const {
    return by_message[message->tag](keys, message);
  }

  held keys;
};

template <class Protocol, class... Keys, class... Messages>
[[nodiscard]] key_function make_key_function(const routing::consistent_hash_t<Keys...>& routing,
                                             meta::type_list<Messages...>) {
  if constexpr (meta::all_of<detail::has_key<Messages, Keys...>()...>) {
    return key_function(hasher<meta::type_list<Messages...>, Keys...>{routing.keys});
  } else {
    using lacking = meta::concat<meta::list_if<!detail::has_key<Messages, Keys...>(), Messages>...>;
    detail::explain_routing<consistent_hash_lacks_a_key_for, Protocol>(lacking{});
    return {};
  }
}

template <class Message, bool Broadcast>
consteval copy_function copy_of() {
  if constexpr (Broadcast) {
    return &copy_sealed<Message>;
  } else {
    return nullptr;
  }
}

template <class Wanted, class List>
inline constexpr copy_function copies_of[1] = {nullptr};
template <class Wanted, class... Messages>
inline constexpr copy_function
    copies_of<Wanted, meta::type_list<Messages...>>[sizeof...(Messages) + 1] = {
        detail::copy_of<Messages, meta::contains<Wanted, Messages>>()...};

template <class Protocol, class Message>
concept can_broadcast = accepts<Protocol, Message> && meta::is_copyable<Message>;

template <class Protocol, class... Messages>
[[nodiscard]] const copy_function* make_copies(routing::broadcast_t<Messages...>) {
  if constexpr (meta::all_of<can_broadcast<Protocol, Messages>...>) {
    return copies_of<meta::type_list<Messages...>, messages_of<Protocol>>;
  } else {
    using wrong = meta::concat<meta::list_if<!can_broadcast<Protocol, Messages>, Messages>...>;
    detail::explain_routing<broadcast_needs_copyable_messages_of, Protocol>(wrong{});
    return nullptr;
  }
}

struct routing_access;

}  // namespace detail

/// The routing strategy of a router of `Protocol`: one of those in `casty::routing`.
template <class Protocol>
class routing_strategy {
 public:
  routing_strategy(routing::round_robin_t) noexcept {}
  routing_strategy(routing::random_t) noexcept : routing_strategy(detail::routing_kind::random) {}
  template <class... Keys>
  routing_strategy(const routing::consistent_hash_t<Keys...>& routing)
      : kind_(detail::routing_kind::consistent_hash),
        key_(detail::make_key_function<Protocol>(routing, messages_of<Protocol>{})) {}

 protected:
  explicit routing_strategy(detail::routing_kind kind) noexcept : kind_(kind) {}

 private:
  friend detail::routing_access;
  detail::routing_kind kind_ = detail::routing_kind::round_robin;
  detail::key_function key_;
};

/// The routing strategy of a pool, which can read the load of its routees.
template <class Protocol>
class pool_strategy : public routing_strategy<Protocol> {
 public:
  using routing_strategy<Protocol>::routing_strategy;
  pool_strategy(routing::least_loaded_t) noexcept
      : routing_strategy<Protocol>(detail::routing_kind::least_loaded) {}
};

/// The routing strategy of a group, whose routees may run on any thread.
template <class Protocol>
class group_strategy : public routing_strategy<Protocol> {
 public:
  using routing_strategy<Protocol>::routing_strategy;
  // Gives a compile error.
  group_strategy(routing::least_loaded_t)
      : routing_strategy<Protocol>(detail::routing_kind::least_loaded) {
    a_group_cannot_see_loads_use_a_pool<Protocol>::see();
  }
};

/// The messages of `Protocol` that are sent to all routees: `routing::broadcast<…>`, or none.
template <class Protocol>
class routing_broadcast {
 public:
  routing_broadcast() noexcept = default;
  template <class... Messages>
  routing_broadcast(routing::broadcast_t<Messages...> routing) noexcept
      : copies_(detail::make_copies<Protocol>(routing)) {}

 private:
  friend detail::routing_access;
  const detail::copy_function* copies_ = nullptr;
};

}  // namespace casty
