// A projection into a table of another database, which restarts meanwhile.
#include <cstdint>
#include <cstdio>
#include <future>
#include <map>
#include <stdexcept>
#include <string>
#include <utility>

#include "event_sourced_account.hpp"

using namespace std::chrono_literals;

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
  const casty::journal journal = casty::in_memory_journal();
  Table table;
  casty::actor_system system({.name = "bank", .log = casty::log_level::off});
  const auto account = system.spawn(bank_account("alice", journal));
  account.tell(Deposit{1000});
  (void)system.ask<Withdraw>(account, 300).get();

  keep_balances(system, journal, table);

  for (const auto& [name, cents] : table.wait_for_commit()) {
    std::printf("%s: %s\n", name.c_str(), std::to_string(cents).c_str());
  }
}
// alice: 700
