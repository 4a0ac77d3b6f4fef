// A bank account. Its behavior captures the balance, and each deposit returns a new behavior.
#include <cstdio>

#include "casty/actor.hpp"

namespace behaviors = casty::behaviors;

struct Deposit {
  long cents;
};
struct GetBalance {
  casty::reply_to<long> reply_to;
};
struct Account : casty::protocol<Deposit, GetBalance> {};

casty::behavior<Account> bank_account(long balance = 0) {
  return behaviors::receive<Account>(
      [=](Deposit m) { return bank_account(balance + m.cents); },  // the next behavior
      [=](const GetBalance&) { return balance; });                 // the reply
}

void run(casty::actor_system& system) {
  auto account = system.spawn(bank_account(), "account");
  account.tell(Deposit{100});
  account.tell(Deposit{50});
  std::printf("Balance: %ld\n", system.ask<GetBalance>(account).get());
}

int main() {
  casty::actor_system system("bank");
  run(system);
}
// Balance: 150
