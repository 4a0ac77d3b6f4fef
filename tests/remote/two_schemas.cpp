// One program, built twice: in the later build a message has another field. See two_schemas.py.
//
//     two_schemas            prints its address, then the schemas that it refuses
//     two_schemas HOST:PORT  sends all messages to an actor of the other process, and to an entity
//                            that runs there, and prints the results
#include <cstdint>
#include <cstdio>
#include <exception>
#include <semaphore>
#include <string>

#include "casty/cluster.hpp"
#include "casty/sharding/sharded.hpp"

namespace behaviors = casty::behaviors;

struct Deposit {
  std::int64_t amount_cents;
  casty::reply_to<std::int64_t> reply_to;
#ifdef CASTY_LATER_BUILD
  std::string purpose = {};
#endif
};
struct Withdraw {
  std::int64_t amount_cents;
};
struct GetBalance {
  casty::reply_to<std::int64_t> reply_to;
};
struct Account : casty::protocol<Deposit, Withdraw, GetBalance> {};

template <>
struct casty::schema<Deposit> {
  static constexpr bool is_exact = true;
};

casty::behavior<Account> account() {
  return behaviors::with_state<Account>(
      std::int64_t{0},
      [](std::int64_t& cents, const Deposit& m) {
        m.reply_to.tell(cents += m.amount_cents);
        return behaviors::same;
      },
      [](std::int64_t& cents, const Withdraw& m) {
        cents -= m.amount_cents;
        return behaviors::same;
      },
      [](std::int64_t& cents, const GetBalance& m) {
        m.reply_to.tell(cents);
        return behaviors::same;
      });
}

// The entities run on the called node.
casty::sharded_ref<Account> start_accounts(casty::clustered_actor_system& node) {
  return node.spawn(
      behaviors::sharded([](const std::string&) { return account(); }, {.role = "bank"}),
      "accounts");
}

void print(const casty::schema_mismatch& found) {
  std::printf("%s: %s\n", found.type.c_str(), found.field.c_str());
  std::fflush(stdout);
}

int serve() {
  casty::clustered_actor_system node(
      {.name = "schemas", .roles = {"bank"}, .log = casty::log_level::error});
  node.event_stream().subscribe([](const casty::schema_mismatch& found) { print(found); });
  node.spawn(account(), "account");
  start_accounts(node);
  std::printf("listening at %s\n", node.address().c_str());
  std::fflush(stdout);
  return node.run_until_signal() ? 0 : 1;
}

// `To` is an actor or an entity.
template <class To>
void send_all(casty::clustered_actor_system& node, const To& to,
              std::counting_semaphore<>& refused) {
  const auto print_balance = [&] {
    std::printf("%lld\n", static_cast<long long>(node.ask<GetBalance>(to).get()));
  };
  to.tell(Withdraw{1});
  print_balance();
  to.tell(Deposit{1000, casty::ignored});
  to.tell(Withdraw{10});
  refused.acquire();
  const std::string reason(casty::to_string(node.ask<Deposit>(to, 1000).wait().error()));
  std::puts(reason.c_str());
  to.tell(Withdraw{100});
  print_balance();
}

int call(const std::string& address) {
  std::counting_semaphore<> refused(0);
  casty::clustered_actor_system node({.name = "schemas",
                                      .seed_nodes = {address},
                                      .roles = {"customer"},
                                      .required_quorum = 2,
                                      .log = casty::log_level::error});
  node.event_stream().subscribe([&](const casty::schema_mismatch& found) {
    print(found);
    refused.release();
  });
  send_all(node, node.lookup<Account>("/user/account", address).get(), refused);
  send_all(node, start_accounts(node)["alice"], refused);
  return 0;
}

int main(int argument_count, char** arguments) {
  try {
    return argument_count == 1 ? serve() : call(arguments[1]);
  } catch (const std::exception& failed) {
    std::fprintf(stderr, "%s\n", failed.what());
    return 1;
  }
}
