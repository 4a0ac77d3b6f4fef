/// @file
/// Protocols: a protocol is a type that lists the messages an actor accepts.
#pragma once

#include <type_traits>

#include "casty/core/deprecated.hpp"
#include "casty/core/detail/diagnostic.hpp"
#include "casty/meta/type_list.hpp"

namespace casty {

namespace detail {

// Compiler builtins come first: these checks run for each message of each protocol, and the traits
// of `<type_traits>` take five times as long.
template <class Type>
concept is_class_like = __is_class(Type) || __is_union(Type) || __is_enum(Type);
template <class Type>
concept is_unqualified = !__is_same(Type, const Type) && !__is_same(Type, volatile Type);

}  // namespace detail

/// A type whose values can be sent: an unqualified object type that can be moved or copied into an
/// envelope.
template <class Type>
concept message =
    detail::is_unqualified<Type> &&
    (detail::is_class_like<Type> ||
     (std::is_object_v<Type> && !std::is_pointer_v<Type> && !std::is_array_v<Type>)) &&
    __is_constructible(Type, Type);

// diagnostic
/// Diagnostic for a protocol that lists a message more than once.
template <class... Repeated>
struct protocol_repeats : detail::diagnostic {
  static_assert(detail::is_free_of<protocol_repeats>,
                "casty::protocol: a message is listed more than once; list it once, or combine "
                "protocols with casty::joined");
};

// diagnostic
/// Diagnostic for a protocol with types that cannot be sent: references, pointers, const types, or
/// types that cannot be moved.
template <class... NotMessages>
struct protocol_holds_what_is_no_message : detail::diagnostic {
  static_assert(detail::is_free_of<protocol_holds_what_is_no_message>,
                "casty::protocol: a listed type cannot be a message; list movable types that are "
                "not const, references, pointers or arrays");
};

namespace detail {

struct legal_protocol {};

template <class List, class Type, bool Add>
struct append_if {
  using type = List;
};

template <class... Types, class Type>
struct append_if<meta::type_list<Types...>, Type, true> {
  using type = meta::type_list<Types..., Type>;
};

// Collects the invalid types; instantiated only for an invalid protocol.
template <template <class...> class Diagnostic, class Found, class... Rest>
struct accuse_no_messages;

template <template <class...> class Diagnostic, class... Found>
struct accuse_no_messages<Diagnostic, meta::type_list<Found...>> {
  using type = Diagnostic<Found...>;
};

template <template <class...> class Diagnostic, class Found, class First, class... Rest>
struct accuse_no_messages<Diagnostic, Found, First, Rest...>
    : accuse_no_messages<Diagnostic, typename append_if<Found, First, !message<First>>::type,
                         Rest...> {};

template <class Found, class... Rest>
struct accuse_repeated;

template <class... Found>
struct accuse_repeated<meta::type_list<Found...>> {
  using type = protocol_repeats<Found...>;
};

template <class... Found, class First, class... Rest>
struct accuse_repeated<meta::type_list<Found...>, First, Rest...>
    : accuse_repeated<typename append_if<meta::type_list<Found...>, First,
                                         (std::is_same_v<First, Rest> || ...) &&
                                             !(std::is_same_v<First, Found> || ...)>::type,
                      Rest...> {};

// `used` instantiates the function with its class, which gives the warning.
template <class... Messages>
struct nesting_protocol : legal_protocol {
  [[gnu::used]] static void warn() { detail::warn<list_protocol_as_message<Messages...>>(); }
};

template <bool HoldsMessages, bool Distinct, class... Messages>
struct checked_protocol {
  using type = std::conditional_t<(__is_base_of(legal_protocol, Messages) || ...),
                                  nesting_protocol<Messages...>, legal_protocol>;
};

template <bool Distinct, class... Messages>
struct checked_protocol<false, Distinct, Messages...>
    : accuse_no_messages<protocol_holds_what_is_no_message, meta::type_list<>, Messages...> {};

template <class... Messages>
struct checked_protocol<true, false, Messages...>
    : accuse_repeated<meta::type_list<>, Messages...> {};

template <class... Messages>
inline constexpr bool all_messages = (message<Messages> && ...);

// Evaluated only if all types are valid messages, because the set cannot contain references.
template <bool AllMessages, class... Messages>
inline constexpr bool all_distinct = false;

template <class... Messages>
inline constexpr bool all_distinct<true, Messages...> =
    (meta::contains<meta::type_list<Messages...>, Messages> && ...);

}  // namespace detail

/// The list of messages that an actor accepts. Declare a protocol as an empty struct that derives
/// from `protocol<...>`: this keeps error messages short, and allows forward declarations. An alias
/// works, too.
///
/// @tparam Messages  Distinct message types. Their order has no meaning within a process.
template <class... Messages>
struct protocol
    : detail::checked_protocol<detail::all_messages<Messages...>,
                               detail::all_distinct<detail::all_messages<Messages...>, Messages...>,
                               Messages...>::type {};

namespace detail {

template <class... Messages>
meta::type_list<Messages...> listed(const volatile protocol<Messages...>*);

template <class Protocol>
struct protocol_messages {
  using type = meta::type_list<Protocol>;
};

// `sizeof` rejects a tag type that is only declared. Without it, an incomplete protocol would
// silently be treated as a single message.
template <class Protocol>
  requires std::is_class_v<Protocol> && (sizeof(Protocol) > 0) &&
           requires(const Protocol* tag) { detail::listed(tag); }
struct protocol_messages<Protocol> {
  using type = decltype(detail::listed(static_cast<const Protocol*>(nullptr)));
};

}  // namespace detail

/// The messages of `Protocol` as a `meta::type_list`. `Protocol` is a `protocol<...>` or a type
/// derived from one. Any other type is a protocol that contains only itself.
template <class Protocol>
using messages_of = typename detail::protocol_messages<Protocol>::type;

/// True if `Protocol` contains exactly the type `Message`, without conversions.
template <class Protocol, class Message>
concept accepts = meta::contains<messages_of<Protocol>, Message>;

/// The same as `accepts`, with the message first.
template <class Message, class Protocol>
concept accepted_by = accepts<Protocol, Message>;

namespace detail {

template <class From, class List>
inline constexpr bool accepts_all = false;

template <class From, class... Messages>
inline constexpr bool accepts_all<From, meta::type_list<Messages...>> =
    (accepts<From, Messages> && ...);

}  // namespace detail

/// True if `Whole` accepts every message of `Part`. An `actor_ref<Whole>` then converts to an
/// `actor_ref<Part>`.
template <class Part, class Whole>
concept part_of = detail::accepts_all<Whole, messages_of<Part>>;

}  // namespace casty
