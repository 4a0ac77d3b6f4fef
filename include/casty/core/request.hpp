/// @file
/// Requests: messages with exactly one `reply_to` among their fields.
#pragma once

#include <type_traits>
#include <utility>

#include "casty/core/detail/diagnostic.hpp"
#include "casty/core/field_numbers.hpp"
#include "casty/core/reply_to.hpp"
#include "casty/meta/argument_pack.hpp"
#include "casty/meta/bases.hpp"
#include "casty/meta/initializers.hpp"

namespace casty {

// diagnostic
/// Diagnostic for an ask with fewer arguments than there are fields before the `reply_to` of the
/// message.
template <class Message>
struct fields_before_reply_to_are_missing : detail::diagnostic {
  static_assert(detail::is_free_of<fields_before_reply_to_are_missing>,
                "casty::ask: the request has more fields before its reply_to than the ask has "
                "arguments; pass a value for each of them, or use a lambda if one is an array");
};

// diagnostic
/// Diagnostic for an ask whose message has fields that casty cannot count. The reasons are:
///
/// - more than 128 fields, where each element of a built-in array counts (`std::array` is one
///   field)
/// - a reference to a variable
template <class Message>
struct fields_cannot_be_counted : detail::diagnostic {
  static_assert(detail::is_free_of<fields_cannot_be_counted>,
                "casty::ask: a large built-in array or a reference hides the request's reply_to; "
                "ask with a lambda that takes a casty::reply_to<Reply>");
};

// diagnostic
/// Diagnostic for an ask whose lambda does not return a request of the protocol. The actor must
/// accept the message, and the message must have exactly one `reply_to`.
template <class Protocol, class Made>
struct lambda_makes_no_request_of : detail::diagnostic {
  static_assert(detail::is_free_of<lambda_makes_no_request_of>,
                "casty::ask: the lambda does not return a request of the actor's protocol; "
                "return one of its messages that has exactly one reply_to");
};

namespace detail {

template <class Field>
inline constexpr bool is_reply_to = false;
template <class Value>
inline constexpr bool is_reply_to<reply_to<Value>> = true;

// Initializes every field except a reply_to.
struct other_value {
  template <class Field>
    requires(!is_reply_to<Field>)
  operator Field() const&& noexcept {
    __builtin_unreachable();
  }
};

// Only the conversion that initializes a field learns the type of the field from the compiler.
// Therefore this conversion defines a function whose result names the type:
// `noted_reply(reply_note<Message>)`. Structured bindings would also give the type, but not for bit
// fields, base classes and arrays.
#if defined(__GNUC__) && !defined(__clang__)
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wnon-template-friend"
#endif
template <class Message>
struct reply_note {
  friend auto noted_reply(reply_note);
};
#if defined(__GNUC__) && !defined(__clang__)
#pragma GCC diagnostic pop
#endif
template <class Message, class Reply>
struct write_note {
  static constexpr bool done = true;
  friend auto noted_reply(reply_note<Message>) { return std::type_identity<Reply>{}; }
};
template <class Message, class Field>
inline constexpr bool notes_reply = false;
template <class Message, class Reply>
inline constexpr bool notes_reply<Message, reply_to<Reply>> = write_note<Message, Reply>::done;

// Initializes only a reply_to. For a reference to a constant reply_to, the deleted conversion is
// selected, because such a field would refer to a temporary.
template <class Message>
struct reply_value {
  template <class Field>
    requires std::is_const_v<Field>
  operator Field&() const&& = delete;
  template <class Field>
    requires notes_reply<Message, Field>
  operator Field&() const&& noexcept {
    __builtin_unreachable();
  }
};

struct reply_place {
  unsigned count = 0;     // number of reply_to fields
  unsigned position = 0;  // of the last reply_to, among the initializers
};

template <class Message, unsigned... Positions>
consteval reply_place find_reply(std::integer_sequence<unsigned, Positions...>) {
  reply_place place;
  ((meta::detail::refuses_at<Message, other_value, Positions>
        ? void(place = reply_place{place.count + 1, Positions})
        : void()),
   ...);
  return place;
}

template <class Message>
inline constexpr bool has_uncountable_fields = false;
template <class Message>
  requires std::is_aggregate_v<Message>
inline constexpr bool has_uncountable_fields<Message> =
    meta::initializer_count<Message> == meta::uncountable;

template <class Message>
inline constexpr reply_place reply_in{};
template <class Message>
  requires(std::is_aggregate_v<Message> && !has_uncountable_fields<Message>)
inline constexpr reply_place reply_in<Message> = detail::find_reply<Message>(
    std::make_integer_sequence<unsigned, meta::initializer_count<Message>>{});

// The class that declares the reply_to: the message itself, or else one of its bases. The braces
// around that base are elided, so its fields count among the initializers of the message.
template <class Message>
struct reply_owner {
  using type = Message;
  static constexpr reply_place place = reply_in<Message>;
};
template <class Bases>
struct inherited_reply;
template <class... Bases>
struct inherited_reply<meta::type_list<Bases...>> {
  static constexpr unsigned first =
      meta::first_true<(reply_owner<Bases>::place.count != 0)...>() % sizeof...(Bases);
  using base = reply_owner<meta::at<meta::type_list<Bases...>, first>>;
  using type = typename base::type;
  static constexpr reply_place place{(reply_owner<Bases>::place.count + ...),
                                     first + base::place.position};
};
template <class Message>
  requires(reply_in<Message>.count == 0 && std::is_aggregate_v<Message> &&
           !__is_trivially_copyable(Message) && !has_uncountable_fields<Message> &&
           meta::bases<Message>::size != 0)
struct reply_owner<Message> : inherited_reply<meta::bases<Message>> {};

template <class Message>
inline constexpr unsigned reply_at = reply_owner<Message>::place.position;

template <class Owner>
concept takes_reply_value = meta::detail::takes_at<Owner, reply_value<Owner>, reply_at<Owner>>;

}  // namespace detail

/// True if `Message` is an aggregate with exactly one `reply_to` field, at any position. A message
/// without such a field may inherit it from an aggregate.
template <class Message>
concept request = detail::reply_owner<Message>::place.count == 1 &&
                  detail::takes_reply_value<typename detail::reply_owner<Message>::type>;

/// The type of the reply to a request.
template <request Message>
using reply_of = typename decltype(noted_reply(
    detail::reply_note<typename detail::reply_owner<Message>::type>{}))::type;

namespace detail {

// Constructs a request in `storage`, and inserts the reply_to at its position among the other
// fields.
template <class Message, unsigned... Before, unsigned... After, class Pack, class Reply>
void build_request(void* storage, std::integer_sequence<unsigned, Before...>,
                   std::integer_sequence<unsigned, After...>, Pack& pack, Reply&& reply) {
  constexpr unsigned skipped = sizeof...(Before);
  detail::build_message<Message>(storage, meta::take<Before>(pack)..., std::forward<Reply>(reply),
                                 meta::take<skipped + After>(pack)...);
}

// Placeholder for the reply_to in `ask(ref, [](auto reply) { return Withdraw{50, reply}; })`.
// Converts to the `reply_to` type that the message declares.
class any_reply {
 public:
  explicit any_reply(ask_state* ask = nullptr) noexcept : ask_(ask) {}
  template <class Value>
  operator reply_to<Value>() const noexcept {
    add_reference(ask_);
    return reply_access::make<Value>(ask_);
  }

 private:
  ask_state* ask_;
};

// Variables instead of concepts, because compilers explain a false variable in one line.
template <class Message, class Protocol>
inline constexpr bool can_ask =
    accepts<Protocol, Message> && (request<Message> || has_uncountable_fields<Message>);
template <class Message, class Protocol>
inline constexpr bool asks_no_request = accepts<Protocol, Message> && !can_ask<Message, Protocol>;
template <class Make>
inline constexpr bool takes_reply = std::is_invocable_v<Make&, any_reply>;
// clang explains these in fewer lines than constraints.
template <class Make>
using if_takes_reply = std::enable_if_t<takes_reply<Make>, int>;
template <class Ref>
using entity_protocol_of = typename Ref::entity_protocol;
template <class Message, class Protocol>
using if_whole_request = std::enable_if_t<accepts<Protocol, Message> && !takes_reply<Message>, int>;
template <class Message, class Protocol>
using if_can_ask = std::enable_if_t<can_ask<Message, Protocol>, int>;
template <class Message, class Protocol>
using if_no_request = std::enable_if_t<asks_no_request<Message, Protocol>, int>;
template <class Message, class Protocol>
using if_foreign = std::enable_if_t<!accepts<Protocol, Message>, int>;

// The reply type of a refused ask. It converts to any type, so that the user gets one error about
// the ask, and not another one about the use of the reply.
struct no_reply_type {
  template <class Type>
  operator Type() const;
};
template <class Message>
struct reply_or_none {
  using type = no_reply_type;
};
template <request Message>
struct reply_or_none<Message> {
  using type = reply_of<Message>;
};

}  // namespace detail

}  // namespace casty
