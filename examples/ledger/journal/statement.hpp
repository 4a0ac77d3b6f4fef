/// @file
/// The transaction history of an account.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "casty/actor.hpp"
#include "casty/persistence/journal.hpp"

#include "ledger/journal/events.hpp"

namespace ledger {

struct statement_row {
  std::uint64_t id = 0;
  events::role as = events::role::depositor;
  std::int64_t amount_cents = 0;
  std::string other_account = {};
  bool settled = false;
  std::int64_t balance_cents = 0;  // after the transaction
};

/// Appends the next event of an account.
void add_row(std::vector<statement_row>& rows, const events::Settled& event);
void add_row(std::vector<statement_row>& rows, const events::Refused& event);

struct GetStatement {
  casty::reply_to<std::vector<statement_row>> reply_to;
};

/// Replays the events of an account into a list, ordered by id. The list contains the account's own
/// decisions and the money it has received.
[[nodiscard]] casty::behavior<GetStatement> statement(std::string account, casty::journal journal);

/// `id,kind,amount_cents,other_account,outcome,balance_cents`
[[nodiscard]] std::string row_text(const statement_row& row);

}  // namespace ledger
