/// @file
/// Protocols that compose, and their messages as a tuple of Boost.Hana. No other header includes
/// this one, because Hana's algorithms take time to compile.
#pragma once

#include <type_traits>

#include <boost/hana/append.hpp>
#include <boost/hana/contains.hpp>
#include <boost/hana/flatten.hpp>
#include <boost/hana/fold_left.hpp>
#include <boost/hana/if.hpp>
#include <boost/hana/tuple.hpp>
#include <boost/hana/type.hpp>
#include <boost/hana/unpack.hpp>

#include "casty/core/protocol.hpp"

namespace casty {

namespace detail {

template <class... Messages>
[[nodiscard]] constexpr auto as_types(meta::type_list<Messages...> /*messages*/) noexcept {
  return boost::hana::tuple_t<Messages...>;
}

// The lists are merged without Hana, whose `flatten`, `contains` and `append` would instantiate
// templates for each pair of messages.
template <class... Lists>
struct merged_protocol : applied<protocol, meta::merge<Lists...>> {};

template <class... Messages>
struct distinct_protocol
    : std::conditional_t<all_distinct<true, Messages...>, std::type_identity<protocol<Messages...>>,
                         merged_protocol<meta::type_list<Messages>...>> {};

template <class List, class Removed>
struct reduced_protocol;
template <class... Messages, class Removed>
struct reduced_protocol<meta::type_list<Messages...>, Removed>
    : applied<protocol,
              meta::concat<meta::list_if<!meta::contains<Removed, Messages>, Messages>...>> {};

}  // namespace detail

/// The messages of a protocol, as a tuple of `boost::hana::type_c`, for your own generic code:
///
///     boost::hana::for_each(casty::message_types<Order>, [](auto type) {
///       using Message = typename decltype(type)::type;
///     });
template <class Protocol>
inline constexpr auto message_types = detail::as_types(messages_of<Protocol>{});

/// The protocol of a tuple like `message_types`, such as the result of `boost::hana::filter`. A
/// message that the tuple repeats keeps its first place.
template <class Types>
using protocol_of = typename decltype(boost::hana::unpack(
    Types{}, boost::hana::metafunction<detail::distinct_protocol>))::type;

/// A protocol with all messages of its parts, each one once. A part is a protocol or a message:
///
///     struct Order : casty::joined<Payments, Shipping, Expire> {};
template <class... Parts>
using joined = typename decltype(boost::hana::metafunction<detail::merged_protocol>(
    boost::hana::type_c<messages_of<Parts>>...))::type;

/// A protocol with the messages of `Protocol` that none of the parts contains:
///
///     behaviors::stash<casty::without<Orders, Cancel>>
template <class Protocol, class... Parts>
using without = typename detail::reduced_protocol<messages_of<Protocol>,
                                                  meta::merge<messages_of<Parts>...>>::type;

}  // namespace casty
