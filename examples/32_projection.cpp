// A projection into a table of another database, which restarts meanwhile.
#include <cstdint>
#include <cstdio>
#include <future>
#include <map>
#include <stdexcept>
#include <string>
#include <utility>

#include "casty/cluster.hpp"
#include "casty/persistence.hpp"

using namespace std::chrono_literals;
namespace behaviors = casty::behaviors;

struct Deposit {
  std::int64_t cents;
};
struct Withdraw {
  std::int64_t cents;
  casty::reply_to<bool> reply_to;
};
struct Account : casty::protocol<Deposit, Withdraw> {};

struct Deposited {
  std::int64_t cents;
};
struct Withdrawn {
  std::int64_t cents;
};
struct AccountEvent : casty::protocol<Deposited, Withdrawn> {};

constexpr casty::entity_type<Account> accounts("accounts");

casty::entity_behavior<Account> account() {
  using context = casty::entity_context<Account, AccountEvent>;
  const auto deposit = [](context& ctx, Deposit m) { ctx.persist(Deposited{m.cents}); };
  const auto withdraw = [](context& ctx, std::int64_t balance, const Withdraw& m) {
    if (m.cents > balance) {
      return false;
    }
    ctx.persist(Withdrawn{m.cents});
    return true;
  };
  return behaviors::entity(
      std::int64_t{0},
      casty::on_event<AccountEvent>([](std::int64_t& balance, Deposited e) { balance += e.cents; },
                                    [](std::int64_t& balance, Withdrawn e) { balance -= e.cents; }),
      casty::on_command<Account>(deposit, withdraw));
}

// Stands for a table in a database. Its first five commits fail.
class Table {
 public:
  // Drops the open transaction, and returns the position of the last commit.
  std::uint64_t begin() {
    open_ = balances_;
    return position_;
  }
  void add(const std::string& account, std::int64_t cents) { open_[account] += cents; }
  void commit(std::uint64_t position) {
    if (++commits_ <= 5) {
      throw std::runtime_error("the database is restarting");
    }
    balances_ = open_;
    if (std::exchange(position_, position) == 0) {
      first_commit_.set_value(balances_);
    }
  }
  std::map<std::string, std::int64_t> wait_for_commit() { return first_commit_.get_future().get(); }

 private:
  std::map<std::string, std::int64_t> balances_;
  std::map<std::string, std::int64_t> open_;
  std::uint64_t position_ = 0;
  int commits_ = 0;
  std::promise<std::map<std::string, std::int64_t>> first_commit_;
};

// part: a projection
void keep_balances(casty::actor_system& system, const casty::journal& journal, Table& table) {
  auto balances = behaviors::project(casty::projection{
      .journal = journal,
      .offset = [&] { return table.begin(); },  // at each start: rolls back, reads the position
      .on_event = casty::on_positioned_event<AccountEvent>(
          [&](const casty::event_position& at, Deposited e) { table.add(at.entity, e.cents); },
          [&](const casty::event_position& at, Withdrawn e) { table.add(at.entity, -e.cents); }),
      .on_page = [&](std::uint64_t position) { table.commit(position); },
  });
  // The projection restarts after each failure of the table or the journal, however many there are.
  const casty::one_for_one_strategy again{.max_restarts = UINT32_MAX,
                                          .backoff = {.min = 10ms, .max = 5s}};
  system.spawn(behaviors::supervise(std::move(balances), again), "balances",
               {.dispatcher = casty::dispatcher::blocking});  // the table blocks
}
// end of part

int main() {
  Table table;
  casty::clustered_actor_system node(
      {.name = "bank", .log = casty::log_level::off, .storage = "memory"});
  const auto hosted = node.host(accounts, account(), {.num_shards = 1});
  hosted["alice"].tell(Deposit{1000});
  (void)node.ask<Withdraw>(hosted["alice"], 300).get();

  // Each shard has its own events and offset. `hosted.project` would run a projection for each.
  keep_balances(node, hosted.events_of(0), table);

  for (const auto& [name, cents] : table.wait_for_commit()) {
    std::printf("%s: %s\n", name.c_str(), std::to_string(cents).c_str());
  }
}
// accounts/alice: 700
