#include "casty/core/joined.hpp"

#include <cstddef>
#include <type_traits>

#include <doctest/doctest.h>
#include <boost/hana/filter.hpp>
#include <boost/hana/for_each.hpp>

#include "casty/core/request.hpp"

namespace {

struct Pay {
  casty::reply_to<bool> reply_to;
};
struct Refund {};
struct Ship {};
struct Payments : casty::protocol<Pay, Refund> {};
struct Shipping : casty::protocol<Ship, Refund> {};
struct Order : casty::joined<Payments, Shipping, int, Pay> {};

static_assert(std::is_base_of_v<casty::protocol<Pay, Refund, Ship, int>, Order>);
static_assert(std::is_same_v<casty::joined<>, casty::protocol<>>);
static_assert(
    std::is_same_v<casty::protocol_of<decltype(boost::hana::tuple_t<Ship, Pay, Ship, int, Pay>)>,
                   casty::protocol<Ship, Pay, int>>);
static_assert(casty::part_of<Shipping, Order>);

constexpr auto is_request = [](auto type) {
  return boost::hana::bool_c<casty::request<typename decltype(type)::type>>;
};
using Requests =
    casty::protocol_of<decltype(boost::hana::filter(casty::message_types<Order>, is_request))>;
static_assert(std::is_same_v<Requests, casty::protocol<Pay>>);

TEST_CASE("core/joined: generic code visits each message of a protocol once") {
  std::size_t empty = 0;
  boost::hana::for_each(casty::message_types<Order>, [&](auto type) {
    empty += std::is_empty_v<typename decltype(type)::type> ? 1 : 0;
  });

  CHECK(empty == 2);
}

}  // namespace
