/// @file
/// Protocols: a protocol is a type that lists the messages an actor accepts.
#pragma once

#include <cstddef>
#include <type_traits>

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

// diagnostic
/// Diagnostic for a protocol that lists other protocols in place of their messages.
template <class... Nested>
struct protocol_holds_a_protocol : detail::diagnostic {
  static_assert(detail::is_free_of<protocol_holds_a_protocol>,
                "casty::protocol: a listed type is a protocol, and not a message; combine "
                "protocols with casty::joined");
};

// diagnostic
/// Diagnostic for handlers of a protocol whose definition the source file lacks.
template <class Protocol>
struct protocol_is_only_declared : detail::diagnostic {
  static_assert(detail::is_free_of<protocol_is_only_declared>,
                "casty::protocol: the protocol is only declared, so its messages are unknown; "
                "include its definition");
};

namespace detail {

struct legal_protocol {};

template <template <class...> class Template, class List>
struct applied;
template <template <class...> class Template, class... Types>
struct applied<Template, meta::type_list<Types...>> {
  using type = Template<Types...>;
};

// `List` is one parameter, so that the compiler does not build it again for each message.
template <class List, class Wanted>
inline constexpr bool contains_all = false;
template <class List, class... Messages>
inline constexpr bool contains_all<List, meta::type_list<Messages...>> =
    meta::all_of<meta::contains<List, Messages>...>;

template <bool HoldsMessages, bool Distinct, class... Messages>
struct checked_protocol {
  using type = legal_protocol;
};

template <class... Messages>
  requires meta::any_of<__is_base_of(legal_protocol, Messages)...>
struct checked_protocol<true, true, Messages...>
    : applied<protocol_holds_a_protocol,
              meta::concat<meta::list_if<__is_base_of(legal_protocol, Messages), Messages>...>> {};

template <bool Distinct, class... Messages>
struct checked_protocol<false, Distinct, Messages...>
    : applied<protocol_holds_what_is_no_message,
              meta::concat<meta::list_if<!message<Messages>, Messages>...>> {};

template <class... Messages>
struct checked_protocol<true, false, Messages...> {
  using list = meta::type_list<Messages...>;
  using repeated = meta::merge<meta::list_if<!meta::contains<list, Messages>, Messages>...>;
  using type = typename applied<protocol_repeats, repeated>::type;
};

template <class... Messages>
inline constexpr bool all_messages = meta::all_of<message<Messages>...>;

// Evaluated only if all types are valid messages, because the set cannot contain references.
template <bool AllMessages, class... Messages>
inline constexpr bool all_distinct = false;

template <class... Messages>
inline constexpr bool all_distinct<true, Messages...> =
    contains_all<meta::type_list<Messages...>, meta::type_list<Messages...>>;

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

template <class Protocol, std::size_t Bytes>
struct protocol_messages {
  using type = meta::type_list<Protocol>;
};

template <class Protocol, std::size_t Bytes>
  requires std::is_class_v<Protocol> && requires(const Protocol* tag) { detail::listed(tag); }
struct protocol_messages<Protocol, Bytes> {
  using type = decltype(detail::listed(static_cast<const Protocol*>(nullptr)));
};

}  // namespace detail

/// The messages of `Protocol` as a `meta::type_list`. `Protocol` is a `protocol<...>` or a type
/// derived from one. Any other type is a protocol that contains only itself. For a type that is
/// only declared, this is a substitution failure.
template <class Protocol>
using messages_of =
    typename detail::protocol_messages<Protocol, sizeof(Protocol)>::type;  // needs its definition

namespace detail {

// The type of a template parameter that removes a conversion from overload resolution while one of
// its protocols is only declared. A constraint cannot do this: compilers remember its result, and
// would still refuse the conversion after the definition.
template <class First, class Second = First>
using if_defined = std::enable_if_t<(sizeof(First) + sizeof(Second) > 0), int>;
// The same, but `Protocol` needs no definition if it is `Message` itself.
template <class Protocol, class Message>
using if_defined_or = if_defined<std::conditional_t<__is_same(Protocol, Message), int, Protocol>>;

// diagnostic
template <class... Types>
struct inspect_declared_protocol : diagnostic {
  static_assert(is_free_of<inspect_declared_protocol>,
                "casty::protocol: a protocol is only declared where its messages are checked; "
                "include its definition before this use");
};

// Without a definition, a protocol is only known to match itself.
template <class First, class Second>
consteval bool match_declared() {
  if constexpr (!std::is_same_v<First, Second>) {
    (void)sizeof(inspect_declared_protocol<First, Second>);
  }
  return std::is_same_v<First, Second>;
}

template <class Protocol, class Message, class = int>
inline constexpr bool has_message = detail::match_declared<Protocol, Message>();
template <class Protocol, class Message>
inline constexpr bool has_message<Protocol, Message, if_defined<Protocol>> =
    meta::contains<messages_of<Protocol>, Message>;

template <class Whole, class Part, class = int>
inline constexpr bool accepts_all = detail::match_declared<Whole, Part>();
template <class Whole, class Part>
inline constexpr bool accepts_all<Whole, Part, if_defined<Whole, Part>> =
    contains_all<messages_of<Whole>, messages_of<Part>>;

}  // namespace detail

/// True if `Protocol` contains exactly the type `Message`, without conversions.
template <class Protocol, class Message>
concept accepts = detail::has_message<Protocol, Message>;

/// The same as `accepts`, with the message first.
template <class Message, class Protocol>
concept accepted_by = accepts<Protocol, Message>;

/// True if `Whole` accepts every message of `Part`. An `actor_ref<Whole>` then converts to an
/// `actor_ref<Part>`.
template <class Part, class Whole>
concept part_of = detail::accepts_all<Whole, Part>;

}  // namespace casty
