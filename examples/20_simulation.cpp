// Tests actors on two simulated nodes. A teller deposits money at a bank on the other node, and
// repeats each deposit until it is confirmed. Meanwhile the bank, its machine and the network fail.
// The test checks that each deposit is counted exactly once.
#include <chrono>
#include <cstdint>
#include <cstdio>

#include "casty/persistence.hpp"
#include "casty/simulation.hpp"
#include "casty/testkit/unexpected.hpp"

using namespace std::chrono_literals;
namespace behaviors = casty::behaviors;
namespace simulation = casty::simulation;

// The bank is an entity. If `is_careful` is false, it counts repeated deposits again.
struct Deposited {
  std::uint64_t number;
  std::int64_t cents;
};
struct Deposit {
  std::uint64_t number;
  std::int64_t cents;
  casty::reply_to<std::uint64_t> reply_to;
};
struct GetBalance {
  casty::reply_to<std::int64_t> reply_to;
};
struct Bank : casty::protocol<Deposit, GetBalance> {};
struct BankState {
  std::uint64_t last = 0;
  std::int64_t balance = 0;
};

casty::behavior<Bank> bank(const casty::journal& journal, bool is_careful) {
  const auto deposited = [](BankState& s, Deposited e) {
    s.last = e.number;
    s.balance += e.cents;
  };
  using context = casty::entity_context<Bank, Deposited>;
  const auto deposit = [is_careful](context& ctx, const BankState& s, const Deposit& m) {
    if (!is_careful || m.number > s.last) {
      ctx.persist(Deposited{m.number, m.cents});
    }
    return m.number;  // sent when the event is stored
  };
  const auto balance = [](const BankState& s, const GetBalance&) { return s.balance; };
  return behaviors::entity(BankState{}, casty::on_event<Deposited>(deposited),
                           casty::on_command<Bank>(deposit, balance))
      .stored_in(journal, "bank");
}

// The expected balance. The test keeps it outside of the nodes.
struct Books {
  std::uint64_t deposits = 0;  // confirmed
  std::int64_t cents = 0;
};

// Deposits 1, 2, 3, … cents, and repeats each deposit until it is confirmed.
struct Next {};
struct Teller : casty::protocol<Next> {};

casty::behavior<Teller> teller(casty::clustered_actor_system& system, Books& books) {
  return behaviors::receive<Teller>([&system, &books](casty::actor_context<Teller>& ctx,
                                                      Next) -> casty::task<void> {
    const auto found =
        co_await system.lookup<Bank>("/user/bank", simulation::address_of(0)).within(1s).outcome();
    if (found) {
      const std::uint64_t number = books.deposits + 1;
      const auto cents = static_cast<std::int64_t>(number);
      const auto confirmed =
          co_await ctx.ask<Deposit>(*found, number, cents).within(500ms).outcome();
      if (confirmed) {
        books.deposits = number;
        books.cents += cents;
      }
    }
    ctx.timers().once("next", Next{}, 50ms);
  });
}

void check(bool is_careful) {
  // part: the nodes
  const auto program = [=](simulation::node& at, Books& books) {
    if (at.number() == 0) {
      at.system().spawn(bank(at.journal("bank"), is_careful), "bank");
    } else {
      at.system().spawn(teller(at.system(), books), "teller").tell(Next{});
    }
  };
  // end of part
  // part: the test
  const auto scenario = [](simulation::cluster& c, Books& books) {
    c.sometimes("the bank is down", [&c] { return !c[0].is_up(); });
    c.sometimes("money is there", [&books] { return books.cents > 0; });
    c.run();  // 30 s with random faults

    const std::uint64_t deposits_before = books.deposits;
    c.eventually(
        "it goes on", [&] { return books.deposits > deposits_before + 5; }, 20s);
    c[1].stop();
    const auto bank = c[0].system().lookup<Bank>("/user/bank", c[0].address()).get();
    const auto more = c[0].system().ask<GetBalance>(bank).get() - books.cents;
    const auto next = static_cast<std::int64_t>(books.deposits + 1);  // sent, but not yet confirmed
    c.check("each deposit counts once", more == 0 || more == next);
  };
  using enum simulation::fault_kind;
  const simulation::options options{
      .nodes = 2,
      .length = 30s,
      .faults = {.kinds = {partition, one_way_cut, reset, kill, power_cut, slow_disk}, .every = 2s},
      .twice = true};
  const auto report = simulation::explore<Books>(100, options, program, scenario);
  // end of part
  std::printf("%u runs, and each deposit was counted once\n", report.runs);
}

int main() {
  check(true);
  try {
    check(false);
  } catch (const casty::testkit::unexpected& found) {
    std::fprintf(stderr, "%s\n", found.what());  // contains the smallest set of faults
    std::printf("a careless bank is found out\n");
  }
}
// 100 runs, and each deposit was counted once
// a careless bank is found out
