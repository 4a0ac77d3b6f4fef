/// @file
/// An event-sourced account. Stored journals contain the names and
/// fields of its types, so these never change.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "casty/actor.hpp"
#include "casty/persistence/journal.hpp"

namespace bank {

struct Deposited {
  std::int64_t cents = 0;
  std::string note;
};
struct Statement {
  std::int64_t cents = 0;
  std::vector<std::string> notes;  // of all deposits, in their order
};

/// The reply is the new balance.
struct Deposit {
  std::int64_t cents;
  std::string note;
  casty::reply_to<std::int64_t> reply_to;
};
struct GetStatement {
  casty::reply_to<Statement> reply_to;
};
/// Stops the actor. The reply is the balance.
struct Close {
  casty::reply_to<std::int64_t> reply_to;
};
struct Account : casty::protocol<Deposit, GetStatement, Close> {};

/// Takes a snapshot after every fourth event, and deletes the events up to the older of two.
[[nodiscard]] casty::behavior<Account> account(const std::string& name,
                                               const casty::journal& journal);

/// @param place  The path of a SQLite file, or a PostgreSQL connection string with `host=` first.
[[nodiscard]] casty::journal open_journal(const std::string& place);

}  // namespace bank
