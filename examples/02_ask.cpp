// Requests and replies: the ways to ask from a thread outside of actors, and an ask that fails.
#include <cstdint>
#include <cstdio>
#include <string>

#include "casty/actor.hpp"

namespace behaviors = casty::behaviors;
using casty::behavior;

struct Deposit {
  std::int64_t cents;
};
struct Withdraw {
  std::int64_t cents;
  casty::reply_to<std::string> reply_to;
};  // keep `casty::` here: g++ rejects a field named like its type
struct GetBalance {
  casty::reply_to<std::int64_t> reply_to;
};

struct Account : casty::protocol<Deposit, Withdraw, GetBalance> {};

struct Books {
  std::int64_t balance = 0;
};

behavior<Account> bank_account() {
  return behaviors::with_state<Account>(
      Books{},  // the first state
      [](Books& books, Deposit m) { books.balance += m.cents; },
      [](Books& books, const Withdraw& m) -> std::string {
        if (m.cents > books.balance) {
          return "insufficient funds (balance=" + std::to_string(books.balance) + ")";
        }
        books.balance -= m.cents;
        return "ok";
      },
      [](const Books& books, const GetBalance&) { return books.balance; });
}

void run(casty::actor_system& system) {
  auto account = system.spawn(bank_account(), "account");
  account.tell(Deposit{100});

  std::int64_t balance = system.ask<GetBalance>(account).get();  // typed by GetBalance's reply_to
  std::string answer = system.ask<Withdraw>(account, 200).within(casty::duration::seconds(2)).get();
  std::printf("Balance: %lld\nWithdraw: %s\n", static_cast<long long>(balance), answer.c_str());

  // The lambda constructs the request, and receives its reply_to.
  auto third = system.ask(account, [](auto reply) { return Withdraw{50, reply}; }).get();
  std::printf("Withdraw: %s\n", third.c_str());

  account.tell(Withdraw{10, casty::ignored});  // this reply is not needed

  casty::actor_ref<casty::protocol<Deposit>> till = account;  // narrows the protocol
  till.tell(Deposit{1});
  casty::actor_ref<Deposit> slot = till;  // a single message type is a protocol, too
  slot.tell<Deposit>(1);
  std::printf("Balance: %lld\n", static_cast<long long>(system.ask<GetBalance>(account).get()));

  system.stop(account);
  system.drain();
  auto late = system.ask<GetBalance>(account).wait();  // returns the error as a value
  std::printf("dead: %s\n", std::string(to_string(late.error())).c_str());
}

int main() {
  casty::actor_system system("bank");
  run(system);
}
// Balance: 100
// Withdraw: insufficient funds (balance=100)
// Withdraw: ok
// Balance: 42
// dead: dead_target
