// The messages of a shop, which its nodes and its clients share.
#pragma once

#include <array>
#include <chrono>
#include <cstdint>
#include <set>
#include <string>

#include "casty/cluster.hpp"
#include "casty/ddata.hpp"

namespace shop {

namespace behaviors = casty::behaviors;
using Cents = std::int64_t;
using Ids = std::set<std::string>;

// clang-format off
enum class Status : std::uint8_t { none, open, paying, paid, declined, expired };
inline constexpr std::array status_names{"none", "open", "paying", "paid", "declined", "expired"};

struct Place { Cents price; std::chrono::seconds valid_for; casty::reply_to<bool> reply_to; };
struct Pay { std::string wallet; casty::reply_to<bool> reply_to; };
struct Settle { bool is_paid; };
struct Expire {};
struct GetStatus { casty::reply_to<Status> reply_to; };
struct Order : casty::protocol<Place, Pay, Settle, Expire, GetStatus> {};

struct TopUp { Cents cents; casty::reply_to<Cents> reply_to; };
struct Charge { std::string order; Cents cents; };
struct GetBalance { casty::reply_to<Cents> reply_to; };
struct Wallet : casty::protocol<TopUp, Charge, GetBalance> {};

struct Add { std::string order; };
struct Remove { std::string order; };
struct GetOrders { casty::reply_to<Ids> reply_to; };
struct List : casty::protocol<Add, Remove, GetOrders> {};

struct OrderChanged { std::string order; Status status; };
// clang-format on

// part: types
inline constexpr casty::entity_type<Order> orders("orders");
inline constexpr casty::entity_type<Wallet> wallets("wallets");
inline constexpr casty::entity_type<List> lists("lists");
// end of part

}  // namespace shop
