/// @file
/// The types of two releases of a program, with each change of the table in docs/upgrading.md.
/// `CASTY_TESTED_RELEASE` is 1 or 2.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <variant>

#include "casty/cluster.hpp"
#include "casty/core/joined.hpp"
#include "casty/persistence.hpp"
#include "casty/wire/schema_lock.hpp"

// A `stage` is the number of the process that has stored the message.
// clang-format off
// NOLINTBEGIN(readability-identifier-naming): types of the user
using Reply = casty::reply_to<int>;

#if CASTY_TESTED_RELEASE == 1
struct Sum { int cents; };
struct Rest { int cents; int fee = 0; };
struct Gains { int cents; casty::reply_to<Sum> reply_to; };
struct Loses { int cents; casty::reply_to<Rest> reply_to; int fee = 0; };
struct Widens { std::int32_t cents; Reply reply_to; };
struct Keeps { int cents; Reply reply_to; };

struct Defaulted { int cents; casty::reply_to<Sum> reply_to; };
struct Required { int cents; Reply reply_to; };
struct Reworded { int cents; Reply reply_to; };

struct Charge { int stage; using reply = bool; };
struct Ring { int stage; };
struct Deliver { int stage; };
struct Shrinks { int stage; int fee = 0; };

enum class Status : std::uint8_t { none, open };
struct Extended { int cents; };
struct Chose { std::variant<int> means; };
struct Upcasted { int cents; };
struct Kept { int cents; };
struct Value { int cents; };

using NewMessages = casty::protocol<>;
using NewEvents = casty::protocol<>;
#else
struct Sum { int cents; int fee = 0; };
struct Rest { int cents; };
struct Gains { int cents; casty::reply_to<Sum> reply_to; int fee = 0; };
struct Loses { int cents; casty::reply_to<Rest> reply_to; };
struct Widens { std::int64_t cents; Reply reply_to; };
struct RenamedMessage { int cents; Reply reply_to; };
using Keeps = RenamedMessage;

struct Defaulted { int cents; casty::reply_to<Sum> reply_to; int factor = 1; };
struct Required { int cents; Reply reply_to; int factor = 1; };
struct Reworded { int amount; Reply reply_to; };

struct Charge { int stage; std::string currency = "EUR"; using reply = bool; };
struct Ring { int stage; int fee = 0; };
struct Deliver { int stage; int fee = 0; };
struct Shrinks { int stage; };

enum class Status : std::uint8_t { none, open, queued };
struct Extended { int cents; int factor = 1; };
struct Chose { std::variant<int, std::string> means; };
struct FormerUpcasted { int cents; };
struct Upcasted { double cents; };
struct RenamedEvent { int cents; };
using Kept = RenamedEvent;
struct Value { int cents; int fee = 0; };

struct NewMessage { int stage; };
struct NewEvent { int cents; };
using NewMessages = casty::protocol<NewMessage>;
using NewEvents = casty::protocol<NewEvent>;

template <> struct casty::schema<Keeps> { static constexpr std::string_view name = "Keeps"; };
template <> struct casty::schema<Kept> { static constexpr std::string_view name = "Kept"; };
template <> struct casty::schema<FormerUpcasted> {
  static constexpr std::string_view name = "Upcasted";
};
template <> struct casty::schema<Upcasted> {
  static constexpr std::uint32_t version = 2;
  static Upcasted upcast(const FormerUpcasted& older) { return {1.0 * older.cents}; }
};
#endif
// NOLINTEND(readability-identifier-naming)

struct State { int cents = 0; Status status = {}; };
struct Became { Status status; };
/// Stores a value of the named type. With `uses_additions`, release 2 stores what release 1 lacks.
struct Store { std::string type; bool uses_additions; casty::reply_to<casty::done> reply_to; };
struct Get { casty::reply_to<State> reply_to; };

using StoredMessages = casty::joined<casty::protocol<Ring, Deliver, Shrinks>, NewMessages>;
using Requests = casty::protocol<Store, Get, Gains, Loses, Widens, Keeps, Defaulted, Required,
                                 Reworded>;
struct Order : casty::joined<Requests, StoredMessages, casty::protocol<casty::answered<Charge>>> {};
using OrderEvents =
    casty::joined<casty::protocol<Extended, Became, Chose, Upcasted, Kept>, NewEvents>;

struct Add { int events; Reply reply_to; };
#if CASTY_TESTED_RELEASE == 1
struct Tally : casty::protocol<Add> {};
#else
struct RenamedTally : casty::protocol<Add> {};
using Tally = RenamedTally;
#endif
// clang-format on

/// The other requests have routes, too, but only so that the test can make a client send them.
inline int check_schemas(int count, const char* const* words) {
  using namespace casty::wire;
  return lock_main<sent<Order, Tally>, stored<OrderEvents, StoredMessages, Charge, Sum>,
                   stored_whole<Value>, exposed_with_defaults<Defaulted>,
                   exposed<Required, Reworded>>(count, words);
}
