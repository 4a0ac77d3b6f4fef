// A program that gets into trouble on request: observer_program CONFIG JOURNAL.
//
// With seed nodes in CONFIG, it is a node with replicated accounts. It prints the port of its
// observer. Each line on its standard input is a command, to which it replies with a line. An ID is
// in percent-encoding.
#include "casty/observe/observer.hpp"

#include <atomic>
#include <chrono>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <exception>
#include <functional>
#include <future>
#include <iostream>
#include <map>
#include <memory>
#include <optional>
#include <stdexcept>
#include <string>
#include <vector>

#include "casty/cluster.hpp"
#include "casty/config/load.hpp"
#include "casty/ddata.hpp"
#include "casty/persistence/calls.hpp"
#include "casty/persistence/sqlite_journal.hpp"
#include "observe/query.hpp"
#include "runtime/system/own_actors.hpp"
#include "support/counting_wallet.hpp"
#include "support/observed_account.hpp"

namespace trouble {

namespace behaviors = casty::behaviors;
using casty::duration;
using observed::Deposit;

struct Block {
  int seconds;
};
struct Break {
  std::string reason;
};
struct Ping {
  casty::reply_to<bool> reply_to;
};
struct Call {
  std::string partner;
};
struct Spawn {
  int children;
};
struct Trouble : casty::protocol<Block, Break, Ping, Call, Spawn> {};
using context = casty::actor_context<Trouble>;
using caller = std::function<casty::pending<bool>(context&, const std::string&)>;

casty::behavior<Trouble> troubled(const caller& call) {
  return behaviors::receive<Trouble>(
      [](Block m) {
        std::promise<void> never;
        never.get_future().wait_for(std::chrono::seconds(m.seconds));
        return behaviors::same;
      },
      [](const Break& m) -> casty::behavior<Trouble> { throw std::runtime_error(m.reason); },
      [](const Ping& m) {
        m.reply_to.tell(true);
        return behaviors::same;
      },
      [call](context& ctx, const Call& m) -> casty::task<casty::behavior<Trouble>> {
        co_await ctx.sleep(duration::seconds(1));  // until the partner waits, too
        (void)co_await call(ctx, m.partner).within(duration::seconds(3600));
        co_return behaviors::same;
      },
      [call](context& ctx, Spawn m) {
        ctx.spawn(troubled(call), "named");
        for (int count = 0; count < m.children; ++count) {
          ctx.spawn(troubled(call));
        }
        return behaviors::same;
      });
}

struct Tick {};

struct Charge {
  using reply = casty::done;
};
struct Order : casty::protocol<Tick, casty::answered<Charge>> {};
constexpr casty::entity_type<Order> orders("orders");

class program {
 public:
  program(casty::actor_system& system, const std::string& journal_path)
      : system_(system),
        journal_(std::make_shared<observed::held_journal>(casty::sqlite_journal(journal_path))),
        observer_(system) {
    const caller call = [this](context& ctx, const std::string& name) {
      return ctx.ask<Ping>(actors_.at(name));
    };
    for (const char* const name : {"alice", "bob", "blocker", "flaky", "sessions"}) {
      const casty::one_for_one_strategy always{.max_restarts = UINT32_MAX};
      actors_.emplace(name, system.spawn(behaviors::supervise(troubled(call), always), name));
    }
    observer_.add(journal_, "local");
    observer_.add_condition("journal", [this] { return observer_.responds(journal_); });
    std::cout << observer_.port() << '\n' << std::flush;
  }

  void join(casty::clustered_actor_system& node) {
    node_ = &node;
    const auto account = [journal = casty::in_memory_journal()](const std::string& id) {
      return observed::account(id, journal);
    };
    accounts_ =
        node.spawn(behaviors::sharded(
                       account, {.num_shards = 60, .replication = {.replicas = 2, .min_acks = 1}}),
                   "accounts");
    const auto agent = [this](const std::string& /*id*/) {
      return troubled(
          [this](context& ctx, const std::string& id) { return ctx.ask<Ping>(agents_.at(0)[id]); });
    };
    agents_.push_back(node.spawn(behaviors::sharded(agent, {.num_shards = 12}), "agents"));
  }

  [[noreturn]] void run() {
    for (std::string command, word; std::cin >> command >> word;) {
      const std::string text = casty::observe::query("?text=" + word).text("text");
      if (!run_locally(command, text)) {
        run_in_cluster(command, text);
      }
      std::cout << "done\n" << std::flush;
    }
    std::_Exit(0);  // handlers may still block
  }

 private:
  void repeat(duration interval, const std::function<void()>& work) {
    const auto repeater = system_.spawn(behaviors::receive<Tick>([work](Tick) {
      work();
      return behaviors::same;
    }));
    system_.tick(std::to_string(++repeaters_), repeater, Tick{}, interval);
  }

  bool run_locally(const std::string& command, const std::string& text) {
    if (command == "ready") {
      observer_.set_ready(text == "yes");
    } else if (command == "block") {
      actors_.at("blocker").tell(Block{std::stoi(text)});
    } else if (command == "fail") {
      repeat(duration::milliseconds(200),
             [to = actors_.at("flaky"), text] { to.tell(Break{text}); });
    } else if (command == "cycle") {
      actors_.at("alice").tell(Call{"bob"});
      actors_.at("bob").tell(Call{"alice"});
    } else if (command == "sessions") {
      actors_.at("sessions").tell(Spawn{std::stoi(text)});
    } else if (command == "hold") {
      journal_->hold(text == "yes");
    } else if (command == "save") {
      const auto account = system_.spawn(observed::account(text, journal_));
      for (int cents = 1; cents <= 3; ++cents) {
        (void)system_.ask<Deposit>(account, cents).get();
      }
      system_.stop(account);
      account.tell(Deposit{0, casty::ignored});
    } else if (command == "short-projections") {
      repeat(duration::milliseconds(20), [this] { system_.stop(system_.spawn(projection())); });
    } else if (command == "keep-saving") {
      repeat(duration::milliseconds(20),
             [to = system_.spawn(observed::account(text, journal_), text)] {
               to.tell(Deposit{1, casty::ignored});
             });
    } else {
      return false;
    }
    return true;
  }

  void run_in_cluster(const std::string& command, const std::string& text) {
    const casty::sharded_ref<Deposit> accounts = accounts_.value();
    const casty::sharded_ref<Trouble>& agents = agents_.at(0);
    if (command == "deposit") {
      (void)system_.ask<Deposit>(accounts[text].exactly_once(), 1).get();
    } else if (command == "load") {
      repeat(duration::milliseconds(10), [this, accounts, count = std::stoi(text)] {
        const std::string id = "account-" + std::to_string(++deposits_ % count);
        system_.ask<Deposit>(accounts[id], 1).then([](const auto& /*balance*/) {});
      });
    } else if (command == "hot") {
      repeat(duration::milliseconds(10), [agents, text] {
        for (int count = 0; count < 10; ++count) {
          agents[count == 0 ? "quiet" : text].tell(Ping{casty::ignored});
        }
      });
    } else if (command == "block-entity") {
      agents[text].tell(Block{3600});
    } else if (command == "block-routing") {
      namespace detail = casty::detail;
      detail::ref_access::make<Trouble>(
          detail::spawn_own(detail::services_of(system_), troubled({}), {},
                            {.home = detail::own_home::beside_network}))
          .tell(Block{std::stoi(text)});
    } else if (command == "overload") {
      for (int number = 0; number < std::stoi(text); ++number) {
        agents[std::to_string(number)].tell(Block{1});
      }
    } else if (command == "entity-cycle") {
      agents["left"].tell(Call{text});
      agents[text].tell(Call{"left"});
    } else if (command == "poison") {
      pay_broken_wallet();
    } else if (command == "call") {
      call_silent_bank(text);
    } else if (command == "replicate-in") {
      replicate_in(text);
    } else if (command == "subscribe") {
      const auto reader = system_.spawn(
          behaviors::receive<Break>([](const Break& /*news*/) { return behaviors::same; }));
      (void)node_->distributed().topic<Break>(text).subscribe(reader).get();
    } else if (command == "repair") {
      is_broken_ = false;
    } else if (command == "million") {
      for (int number = 0; number < std::stoi(text); ++number) {
        auto reply = system_.ask<Ping>(agents[std::to_string(number)]);
        if (number % 500 == 0) {
          (void)std::move(reply).within(duration::seconds(60)).get();
        }
      }
    } else {
      use_data(text);
    }
  }

  [[nodiscard]] casty::behavior<casty::projection_step> projection() const {
    return behaviors::project(casty::projection{
        .journal = casty::journal(journal_),
        .offset = [] { return std::uint64_t{0}; },
        .on_event = casty::on_positioned_event<observed::Deposited>(
            [](const casty::event_position& /*place*/, const observed::Deposited& /*e*/) {})});
  }

  void call_silent_bank(const std::string& id) {
    using order_context = casty::entity_context<Order, observed::Deposited>;
    const auto bank = [](const Charge& /*call*/, const std::string& /*key*/) {
      std::promise<casty::done> never;
      return never.get_future().get();
    };
    const auto order = behaviors::entity(
        0,
        casty::on_event<observed::Deposited>([](int& /*s*/, const observed::Deposited& /*e*/) {}),
        casty::on_command<Order>(
            [](order_context& ctx, Tick /*m*/) { ctx.call(Charge{}); },
            [](order_context& /*ctx*/, const casty::answered<Charge>& /*m*/) {}),
        casty::perform<Charge>(bank));
    const casty::entity_options options{.num_shards = 2, .journal = casty::in_memory_journal()};
    node_->host(orders, order, options)[id].tell(Tick{});
  }

  void pay_broken_wallet() {
    namespace counting = support::counting;
    const auto wallet = [this, journal = casty::in_memory_journal()](const std::string& id) {
      return counting::wallet(id, journal, [this] { return is_broken_.load(); });
    };
    const casty::sharding_options options{.num_shards = 2, .replication = {.replicas = 1}};
    const auto wallets = node_->spawn(behaviors::sharded(wallet, options), counting::wallets);
    wallets["alice"].tell(counting::Pay{"broken", 3});
    wallets["bob"].tell(counting::Pay{"broken", 4});
    wallets["broken"].tell(counting::Remind{"soon", 1});
    wallets["broken"].tell(counting::Remind{"again", 1});
  }

  void replicate_in(const std::string& path) {
    const casty::journal file = casty::sqlite_journal(path);
    const auto account = [file](const std::string& id) { return observed::account(id, file); };
    const casty::sharding_options options{
        .num_shards = 2, .journal = file, .replication = {.replicas = 1}};
    (void)node_->spawn(behaviors::sharded(account, options), "savings");
  }

  void use_data(const std::string& name) {
    const casty::distributed_data data = node_->distributed();
    (void)data.counter("visits").increment(42).get();
    (void)data.queue<std::string>(name).enqueue("first").get();
    (void)locks_.emplace_back(data.lock("nightly-report")).acquire().get();
  }

  casty::actor_system& system_;
  std::shared_ptr<observed::held_journal> journal_;
  casty::observer observer_;
  std::map<std::string, casty::actor_ref<Trouble>> actors_;
  casty::clustered_actor_system* node_ = nullptr;
  std::optional<casty::sharded_ref<Deposit>> accounts_;
  std::vector<casty::sharded_ref<Trouble>> agents_;
  std::vector<casty::distributed_lock> locks_;
  std::atomic<bool> is_broken_ = true;
  int repeaters_ = 0;
  int deposits_ = 0;
};

}  // namespace trouble

int main(int /*argument_count*/, char** arguments) {
  try {
    const casty::configuration config = casty::load_config(arguments[1]);
    if (config.cluster.seed_nodes.empty()) {
      casty::actor_system system(config);
      trouble::program(system, arguments[2]).run();
    }
    casty::clustered_actor_system node(casty::cluster_options_of(config));
    trouble::program observed(node, arguments[2]);
    observed.join(node);
    observed.run();
  } catch (const std::exception& failed) {
    std::fprintf(stderr, "%s\n", failed.what());
    return 1;
  }
}
