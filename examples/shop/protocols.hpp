// The messages of a shop, which its nodes and its clients share.
#pragma once

#include <array>
#include <chrono>
#include <cstdint>
#include <set>
#include <string>

#include "casty/cluster.hpp"
#include "casty/http/caller.hpp"
#include "casty/persistence.hpp"

namespace shop {

namespace behaviors = casty::behaviors;
using namespace std::chrono_literals;
using casty::answered;
using casty::unanswered;
using Cents = std::int64_t;
using Ids = std::set<std::string>;

// clang-format off
enum class Status : std::uint8_t { none, open, paying, paid, declined, expired };
inline constexpr std::array status_names{"none", "open", "paying", "paid", "declined", "expired"};
enum class Means : std::uint8_t { wallet, card };

// part: calls
struct ChargeCard { std::string card; Cents cents; using reply = bool; };  // false: declined
struct CancelCharge { std::string key; using reply = casty::done; };
// end of part

// part: the protocol of an order
enum class Refusal : std::uint8_t { exists, not_open, bad_price, not_found, forbidden };
using Verdict = casty::verdict<casty::done, Refusal>;

struct Place { casty::caller caller; Cents price; std::chrono::seconds valid_for;
               casty::reply_to<Verdict> reply_to; std::string note = {}; };
struct Pay { casty::caller caller; Means means; std::string card;
             casty::reply_to<Verdict> reply_to; };
struct Settle { bool is_paid; };
struct Expire {};

struct Details { Status status; Cents price; std::string note; };
using Lookup = casty::verdict<Details, Refusal>;
struct GetDetails { casty::caller caller; casty::reply_to<Lookup> reply_to;
                    using access = casty::read_only; };
struct GetStatus { casty::reply_to<Status> reply_to; using access = casty::read_only; };

struct Order : casty::protocol<Place, Pay, Settle, Expire, GetStatus, casty::watched<GetStatus>,
                               GetDetails, casty::watched<GetDetails>,
                               answered<ChargeCard>, unanswered<ChargeCard>,
                               answered<CancelCharge>> {};
// end of part

struct TopUp { std::uint32_t cents; casty::reply_to<Cents> reply_to; };
struct Charge { std::string order; Cents cents; };
// part: a read
struct GetBalance { casty::reply_to<Cents> reply_to; using access = casty::read_only; };
// end of part
struct Wallet : casty::protocol<TopUp, Charge, GetBalance> {};

struct Add { std::string order; };
struct Remove { std::string order; };
struct GetOrders { casty::reply_to<Ids> reply_to; using access = casty::read_only; };
struct List : casty::protocol<Add, Remove, GetOrders, casty::watched<GetOrders>> {};
// clang-format on

// part: types
inline constexpr casty::entity_type<Order> orders("orders");
inline constexpr casty::entity_type<Wallet> wallets("wallets");
inline constexpr casty::entity_type<List> lists("lists");
// end of part

}  // namespace shop
