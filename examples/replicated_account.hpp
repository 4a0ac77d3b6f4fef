// The event-sourced account of examples 27 and 28. It has no code for replication.
#pragma once

#include <cstdint>
#include <string>

#include "casty/cluster.hpp"
#include "casty/persistence.hpp"

namespace behaviors = casty::behaviors;

struct Deposit {
  std::int64_t cents;
  casty::reply_to<std::int64_t> reply_to;  // the new balance
};
struct GetBalance {
  casty::reply_to<std::int64_t> reply_to;
};
struct Account : casty::protocol<Deposit, GetBalance> {};

struct Deposited {
  std::int64_t cents;
};

// part: an account
inline casty::behavior<Account> account(const std::string& id, const casty::journal& journal) {
  return behaviors::event_sourced(casty::event_sourcing{
      .entity_id = id,
      .journal = journal,
      .initial_state = std::int64_t{0},
      .on_event = casty::on_event<Deposited>(
          [](std::int64_t balance, const Deposited& e) { return balance + e.cents; }),
      .on_command = casty::on_command<Account>(
          [](const std::int64_t& balance, const Deposit& m) {
            m.reply_to.tell(balance + m.cents);  // sent when all in-sync copies have the event
            return behaviors::persisted(Deposited{m.cents});
          },
          [](const std::int64_t& balance, const GetBalance& m) {
            m.reply_to.tell(balance);
            return behaviors::same;
          }),
      .commands_per_write = 64,  // safe here, because the handlers send only replies
  });
}
// end of part
