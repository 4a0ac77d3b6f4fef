// A protocol that is built from parts, a narrowed ref, and generic code over all messages.
#include <exception>
#include <iostream>

#include <boost/hana/for_each.hpp>

#include "casty/actor.hpp"
#include "casty/core/joined.hpp"
#include "casty/wire/description.hpp"

namespace behaviors = casty::behaviors;

// part: the protocol
struct Deposit {
  long cents;
};
struct Withdraw {
  long cents;
  casty::reply_to<bool> reply_to;
};
struct GetBalance {
  casty::reply_to<long> reply_to;
};

struct Payments : casty::protocol<Deposit, Withdraw> {};
struct Account : casty::joined<Payments, GetBalance> {};
// end of part

// part: the behavior
struct Books {
  long balance = 0;
};

casty::behavior<Account> account() {
  return behaviors::with_state<Account>(
      Books{},  // the first state
      [](const Books& books, const GetBalance&) { return books.balance; },
      [](Books& books, const Deposit& m) { books.balance += m.cents; },
      [](Books& books, const Withdraw& m) {
        const bool is_covered = m.cents <= books.balance;
        books.balance -= is_covered ? m.cents : 0;
        return is_covered;
      });
}
// end of part

// part: a narrowed ref
void pay_salary(casty::actor_ref<Deposit> employee) { employee.tell<Deposit>(2'500); }
// end of part

// part: all messages
void print_schemas() {
  boost::hana::for_each(casty::message_types<Account>, [](auto type) {
    std::cout << casty::wire::description_of<typename decltype(type)::type> << '\n';
  });
}
// end of part

int main() try {
  casty::actor_system system;
  const casty::actor_ref<Account> savings = system.spawn(account());
  pay_salary(savings);

  const casty::actor_ref<Payments> card = savings;
  std::cout << (system.ask<Withdraw>(card, 400).get() ? "paid" : "declined") << '\n';
  std::cout << "balance: " << system.ask<GetBalance>(savings).get() << '\n';
  print_schemas();
} catch (const std::exception& failed) {
  std::cerr << failed.what() << '\n';
  return 1;
}
// paid
// balance: 2100
// Deposit/1{i64}
// Withdraw/1{i64,reply<bool>}
// GetBalance/1{reply<i64>}
