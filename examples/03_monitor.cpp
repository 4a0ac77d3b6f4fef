// An actor that asks without blocking: replies as its own messages, pipe_to_self, and a coroutine.
#include <cstdio>
#include <string>
#include <utility>

#include "casty/actor.hpp"

namespace behaviors = casty::behaviors;
using casty::behavior;

struct Deposit {
  int cents;
};
struct GetBalance {
  casty::reply_to<int> reply_to;
};
struct Open {
  std::string owner;
  int cents;
  casty::reply_to<std::string> reply_to;
};
struct Account : casty::protocol<Deposit, GetBalance, Open> {};

struct Books {
  int balance;
};

behavior<Account> bank_account(int balance) {
  return behaviors::with_state<Account>(
      Books{balance},  // the first state
      [](Books& books, Deposit m) { books.balance += m.cents; },
      [](const Books& books, const GetBalance&) { return books.balance; },
      [](Books& books, const Open& m) {
        books.balance = m.cents;
        return m.owner + " opened";
      });
}

struct CheckByReply {
  casty::actor_ref<Account> account;
};
struct CheckByPipe {
  casty::actor_ref<Account> account;
};
struct CheckByAwait {
  casty::actor_ref<Account> account;
  std::string note;
};
struct Seen {
  std::string text;
};
struct Monitor : casty::protocol<CheckByReply, CheckByPipe, CheckByAwait, int, Seen> {};

behavior<Monitor> monitor(int checks = 0) {
  return behaviors::receive<Monitor>(
      // 1. A ref to this actor as reply_to: the reply is an ordinary message.
      [](casty::actor_context<Monitor>& ctx, const CheckByReply& m) {
        m.account.tell(GetBalance{ctx.self()});
      },
      [=](int balance) {
        std::printf("1 balance %d\n", balance);
        return monitor(checks + 1);
      },
      // 2. The reply or the error is converted to a message.
      [](auto& ctx, const CheckByPipe& m) {
        ctx.pipe_to_self(ctx.template ask<GetBalance>(m.account), [](casty::result<int> r) {
          return Seen{"balance " + std::to_string(r.value_or(-1))};
        });
      },
      [=](Seen m) {
        std::printf("2 %s\n", m.text.c_str());
        return monitor(checks + 1);
      },
      // 3. A coroutine: until the reply arrives, the actor handles no other message, but its thread
      //    does not wait.
      [=](casty::actor_context<Monitor>& ctx,
          const CheckByAwait& m) -> casty::task<behavior<Monitor>> {
        int balance = co_await ctx.ask<GetBalance>(m.account);
        std::string text =
            co_await ctx.ask<Open>(m.account, std::string("a rather long name for an owner"), 5)
                .within(casty::duration::seconds(1));
        // A result<int> instead of an exception.
        auto maybe = co_await ctx.ask<GetBalance>(m.account).outcome();
        std::printf("3 balance %d, %s, then %d, note %s, checks %d\n", balance, text.c_str(),
                    maybe.value_or(-1), m.note.c_str(), checks);
        co_return monitor(checks + 1);
      });
}

void run(casty::actor_system& system) {
  auto account = system.spawn(bank_account(100), "account");
  auto mon = system.spawn(monitor(), "monitor");
  mon.tell(CheckByReply{account});
  mon.tell(CheckByPipe{account});
  mon.tell(CheckByAwait{account, "a longer note"});
  mon.tell(CheckByPipe{account});
  system.drain();
}

int main() {
  casty::actor_system system("bank");
  run(system);
}
// In any order:
// 1 balance 100
// 2 balance 100
// 2 balance 5
// 3 balance 100, a rather long name for an owner opened, then 5, note a longer note, checks *
