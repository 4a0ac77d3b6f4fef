// The durable account of examples 26, 27, 28, 33 and 35. It has no code for its storage.
#pragma once

#include <cstdint>

#include "casty/cluster.hpp"
#include "casty/persistence.hpp"

namespace behaviors = casty::behaviors;
using Cents = std::int64_t;

struct Deposit {
  Cents cents;
  casty::reply_to<Cents> reply_to;  // the new balance
};
struct GetBalance {
  casty::reply_to<Cents> reply_to;
};
struct Account : casty::protocol<Deposit, GetBalance> {};

struct Deposited {
  Cents cents;
};

// clang-format off
// part: an account
inline constexpr casty::entity_type<Account> accounts("accounts");

inline casty::sharded_ref<Account> host_accounts(casty::clustered_actor_system& node) {
  using context = casty::entity_context<Account, Deposited>;
  return node.host(accounts, behaviors::entity(Cents{0},
      casty::on_event<Deposited>([](Cents& balance, Deposited e) { balance += e.cents; }),
      casty::on_command<Account>(
          [](context& ctx, Cents balance, const Deposit& m) {
            ctx.persist(Deposited{m.cents});
            return balance + m.cents;  // sent when the event is stored
          },
          [](Cents balance, const GetBalance&) { return balance; })));
}
// end of part
// clang-format on
