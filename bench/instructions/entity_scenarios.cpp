// The cost of a command to a durable entity on one node, in memory. With -DHOSTED, the entity has
// the short form; otherwise it is `event_sourced`, with the same options.
//
//   bench_hosted_instructions single|batched|memory COUNT
#include <cstdint>
#include <iostream>
#include <string>
#include <vector>

#include <malloc.h>

#include "casty/cluster.hpp"
#include "casty/persistence.hpp"

struct Deposit {
  std::int64_t cents;
  casty::reply_to<std::int64_t> reply_to;
};
struct GetBalance {
  casty::reply_to<std::int64_t> reply_to;
};
struct Account : casty::protocol<Deposit, GetBalance> {};
struct Deposited {
  std::int64_t cents;
};
struct Run {
  casty::reply_to<std::int64_t> reply_to;
};

namespace {

namespace behaviors = casty::behaviors;

constexpr casty::entity_type<Account> accounts("accounts");

std::int64_t deposited(std::int64_t balance, Deposited event) { return balance + event.cents; }

#ifdef HOSTED
casty::sharded_ref<Account> open_accounts(casty::clustered_actor_system& node) {
  const auto commands = casty::on_command<Account>(
      [](casty::entity_context<Account, Deposited>& ctx, std::int64_t balance, const Deposit& m) {
        ctx.persist(Deposited{m.cents});
        return balance + m.cents;
      },
      [](std::int64_t balance, const GetBalance& /*m*/) { return balance; });
  return node.host(
      accounts, behaviors::entity(std::int64_t{0}, casty::on_event<Deposited>(deposited), commands),
      {.journal = casty::in_memory_journal(), .snapshots = casty::snapshot_policy{}});
}
#else
casty::sharded_ref<Account> open_accounts(casty::clustered_actor_system& node) {
  const casty::journal journal = casty::in_memory_journal();
  const auto account = [journal](const std::string& id) {
    return behaviors::event_sourced(
        casty::event_sourcing{.entity_id = "accounts/" + id,
                              .journal = journal,
                              .initial_state = std::int64_t{0},
                              .on_event = casty::on_event<Deposited>(deposited),
                              .on_command = casty::on_command<Account>(
                                  [](std::int64_t balance, const Deposit& m) {
                                    m.reply_to.tell(balance + m.cents);
                                    return behaviors::persisted(Deposited{m.cents});
                                  },
                                  [](std::int64_t balance, const GetBalance& m) {
                                    m.reply_to.tell(balance);
                                    return behaviors::same;
                                  }),
                              .commands_per_write = 64});
  };
  return node.spawn(behaviors::sharded(account, {.journal = journal,
                                                 .replication = {.replicas = 2},
                                                 .name_prefix = "accounts/",
                                                 .skips_late = true,
                                                 .wait_max = casty::duration::seconds(2),
                                                 .waking_max = 64,
                                                 .running_max = 100'000}),
                    accounts);
}
#endif

casty::behavior<Run> caller(const casty::entity_ref<Account>& account, std::int64_t count) {
  return behaviors::receive<Run>(
      [=](casty::actor_context<Run>& ctx, Run m) -> casty::task<casty::behavior<Run>> {
        std::int64_t balance = 0;
        for (std::int64_t left = count; left > 0; --left) {
          auto asked = ctx.ask<Deposit>(account.exactly_once(), 1);
          balance = co_await asked;
        }
        m.reply_to.tell(balance);
        co_return behaviors::stopped;
      });
}

}  // namespace

int main(int words, char** arguments) try {
  if (words != 3) {
    std::cerr << "arguments: single|batched|memory COUNT\n";
    return 2;
  }
  const std::string scenario = arguments[1];
  const std::int64_t count = std::stoll(arguments[2]);
  // NOLINTNEXTLINE(concurrency-mt-unsafe): there is no other thread yet
  mallopt(M_ARENA_MAX, 1);  // `mallinfo2` then counts all threads
  casty::clustered_actor_system node({.workers = 1, .log = casty::log_level::error});
  const casty::sharded_ref<Account> shards = open_accounts(node);
  node.started();
  (void)node.ask<Deposit>(shards["one"].exactly_once(), 0).get();
  if (scenario == "memory") {
    const std::size_t at_first = mallinfo2().uordblks;
    for (std::int64_t id = 0; id < count; ++id) {
      (void)node.ask<Deposit>(shards[std::to_string(id)].exactly_once(), 1).get();
    }
    std::cout << (mallinfo2().uordblks - at_first) / static_cast<std::size_t>(count)
              << " bytes for each entity, with its events\n";
    return 0;
  }
  const std::int64_t callers = scenario == "batched" ? 50 : 1;
  std::vector<casty::future<std::int64_t>> ends;
  ends.reserve(static_cast<std::size_t>(callers));
  for (std::int64_t each = 0; each < callers; ++each) {
    ends.push_back(node.ask<Run>(node.spawn(caller(shards["one"], count / callers)))
                       .within(casty::duration::max()));
  }
  for (casty::future<std::int64_t>& each : ends) {
    (void)each.get();
  }
  return node.ask<GetBalance>(shards["one"]).get() == count ? 0 : 1;
} catch (const std::exception& failed) {
  std::cerr << failed.what() << '\n';
  return 1;
}
