/// @file
/// Protocols that compose, and their messages as a tuple of Boost.Hana. No other header includes
/// this one, because Hana's algorithms take time to compile.
#pragma once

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

struct add_if_new {
  template <class Known, class Next>
  [[nodiscard]] constexpr auto operator()(Known known, Next next) const noexcept {
    return boost::hana::if_(boost::hana::contains(known, next), known,
                            boost::hana::append(known, next));
  }
};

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
    boost::hana::fold_left(Types{}, boost::hana::tuple<>{}, detail::add_if_new{}),
    boost::hana::template_<protocol>))::type;

/// A protocol with all messages of its parts, each one once. A part is a protocol or a message:
///
///     struct Order : casty::joined<Payments, Shipping, Expire> {};
template <class... Parts>
using joined =
    protocol_of<decltype(boost::hana::flatten(boost::hana::make_tuple(message_types<Parts>...)))>;

}  // namespace casty
