// The main paths of casty, whose instructions `bench/run counts` compares with their limits.
//
//   bench_main_paths PATH SLOWDOWN [ADDRESS...]
//
// The program prepares the path, and then slows down its clocks by the factor SLOWDOWN. For each
// number in its input, it performs so many operations, checks their result, and prints a line.
// The path `job` needs an ADDRESS for each host, and creates files in the current folder.
#include <algorithm>
#include <chrono>
#include <cstdint>
#include <exception>
#include <future>
#include <iostream>
#include <memory>
#include <optional>
#include <stdexcept>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "casty/cluster.hpp"
#include "casty/persistence.hpp"
#include "casty/runtime/metrics.hpp"
#include "instructions/counted_path.hpp"
#include "support/require.hpp"

struct Add {};
struct GetSum {
  casty::reply_to<std::int64_t> reply_to;
};
struct Adder : casty::protocol<Add, GetSum> {};

struct Deposit {
  std::string note;
  casty::reply_to<std::int64_t> reply_to;
};
struct Account : casty::protocol<Deposit> {};
struct Deposited {
  std::string note;
};

namespace {

namespace behaviors = casty::behaviors;
using bench::arguments;
using bench::serve;
using bench::timeout;

struct Run {
  std::int64_t count;
  casty::reply_to<bool> reply_to;
};
struct Next {
  std::int64_t left;
};
struct Driver : casty::protocol<Run, Next> {};
using driver_context = casty::actor_context<Driver>;
using handling = casty::task<casty::behavior<Driver>>;

constexpr casty::entity_type<Adder> adders("adders");
constexpr casty::entity_type<Account> accounts("accounts");

// The sizes of the job, as in bench/support/service.py, but with fewer accounts.
constexpr std::int64_t job_accounts = 2000;
constexpr std::int64_t job_in_flight = 64;
constexpr std::size_t job_note_bytes = 200;

casty::behavior<Adder> adder() {
  return behaviors::with_state<Adder>(
      std::int64_t{0},
      [](std::int64_t& sum, Add /*m*/) {
        ++sum;
        return behaviors::same;
      },
      [](std::int64_t& sum, const GetSum& m) {
        m.reply_to.tell(sum);
        return behaviors::same;
      });
}

// The sum is outside of the state, so that no command stores an event.
auto hosted_adder() {
  const auto sum = std::make_shared<std::int64_t>(0);
  return behaviors::entity(
      std::int64_t{0},
      casty::on_event<Deposited>([](std::int64_t& /*state*/, const Deposited& /*event*/) {}),
      casty::on_command<Adder>([sum](const Add& /*m*/) { ++*sum; },
                               [sum](const GetSum& /*m*/) { return *sum; }));
}

/// As in bench/micro/entities.cpp, each turn sends a message to the target, and one to the teller.
template <class Ref>
casty::behavior<Driver> teller(const Ref& target) {
  const auto running = std::make_shared<std::optional<Run>>();
  return behaviors::receive<Driver>(
      [running](driver_context& ctx, const Run& m) {
        running->emplace(m);
        ctx.self().tell(Next{m.count});
        return behaviors::same;
      },
      [running, target](driver_context& ctx, Next m) {
        target.tell(Add{});
        if (m.left > 1) {
          ctx.self().tell(Next{m.left - 1});
        } else {
          std::exchange(*running, std::nullopt)->reply_to.tell(true);
        }
        return behaviors::same;
      });
}

template <class Ref>
casty::behavior<Driver> asker(const Ref& target) {
  return behaviors::receive<Driver>(
      [target](driver_context& ctx, Run m) -> handling {
        for (std::int64_t left = m.count; left > 0; --left) {
          auto asked = ctx.ask<GetSum>(target);
          const std::int64_t sum = co_await asked;
          bench::require(sum == 0, "a reply is wrong");
        }
        m.reply_to.tell(true);
        co_return behaviors::same;
      },
      behaviors::ignore<Next>);
}

/// Each child replies to one ask, and stops.
casty::behavior<Driver> spawner() {
  return behaviors::receive<Driver>(
      [](driver_context& ctx, Run m) -> handling {
        const auto reply_and_stop = [](const GetSum& request) {
          request.reply_to.tell(0);
          return behaviors::stopped;
        };
        for (std::int64_t left = m.count; left > 0; --left) {
          auto asked = ctx.ask<GetSum>(ctx.spawn(behaviors::receive<GetSum>(reply_and_stop)));
          (void)co_await asked;
        }
        m.reply_to.tell(true);
        co_return behaviors::same;
      },
      behaviors::ignore<Next>);
}

template <class System, class Ref>
[[noreturn]] void serve_calls(const arguments& given, System& system, const Ref& target) {
  const bool tells = given.path.ends_with("tell");
  const auto driver = system.spawn(tells ? teller(target) : asker(target));
  const auto sum = [&] { return system.template ask<GetSum>(target).within(timeout).get(); };
  std::int64_t expected = sum();  // starts an entity
  serve(given, [&](std::int64_t count) {
    (void)system.template ask<Run>(driver, count).within(timeout).get();
    expected += tells ? count : 0;
    bench::require(sum() == expected, "a tell is lost");
  });
}

[[noreturn]] void serve_plain(const arguments& given) {
  casty::actor_system system({.workers = 1, .log = casty::log_level::warning});
  if (given.path != "plain_spawn") {
    serve_calls(given, system, system.spawn(adder()));
  }
  const auto driver = system.spawn(spawner());
  serve(given,
        [&](std::int64_t count) { (void)system.ask<Run>(driver, count).within(timeout).get(); });
}

casty::cluster_options node_options() {
  return {.workers = 1, .log = casty::log_level::warning, .storage = "memory"};
}

[[noreturn]] void serve_entity(const arguments& given) {
  casty::clustered_actor_system node(node_options());
  const casty::sharded_ref<Adder> entities =
      given.path.starts_with("hosted")
          ? node.host(adders, hosted_adder())
          : node.spawn(behaviors::sharded([](const std::string& /*id*/) { return adder(); }),
                       "adders");
  node.started();
  serve_calls(given, node, entities["one"]);
}

[[noreturn]] void serve_remote(const arguments& given) {
  casty::clustered_actor_system callee({.workers = 1, .log = casty::log_level::warning});
  casty::clustered_actor_system caller({.workers = 1, .log = casty::log_level::warning});
  callee.spawn(adder(), "adder");
  serve_calls(given, caller,
              caller.lookup<Adder>("/user/adder", callee.address()).within(timeout).get());
}

auto account() {
  return behaviors::entity(
      std::int64_t{0},
      casty::on_event<Deposited>([](std::int64_t& balance, const Deposited&) { ++balance; }),
      casty::on_command<Account>([](casty::entity_context<Account, Deposited>& ctx,
                                    std::int64_t balance, const Deposit& m) {
        ctx.persist(Deposited{m.note});
        return balance + 1;
      }));
}

using job_host = std::unique_ptr<casty::clustered_actor_system>;

job_host start_host(const std::string& address, const std::vector<std::string>& seeds) {
  const std::size_t colon = address.find(':');
  const std::string port = address.substr(colon + 1);
  casty::cluster_options options = node_options();
  options.host = address.substr(0, colon);
  options.port = static_cast<std::uint16_t>(std::stoul(port));
  options.seed_nodes = seeds;
  options.required_quorum = static_cast<std::uint32_t>(seeds.size());
  options.data_dir = "cluster-" + port;
  options.storage = "sqlite:" + port + ".db";
  auto host = std::make_unique<casty::clustered_actor_system>(options);
  host->host(accounts, account());
  host->started();
  return host;
}

/// Returns when each host has a copy of each shard, and no shard has moved for a second.
void wait_until_settled(const std::vector<job_host>& hosts) {
  double moves = -1;
  for (int seconds = 0; seconds < 120; ++seconds) {
    std::this_thread::sleep_for(std::chrono::seconds(1));
    const casty::metrics_snapshot now = casty::metrics_of(*hosts.front());
    const double earlier = std::exchange(moves, now.value_of("casty_shard_moves_total"));
    if (moves == earlier && now.value_of("casty_shards_without_owner") == 0 &&
        now.value_of("casty_replication_copies_in_sync_min") == static_cast<double>(hosts.size())) {
      return;
    }
  }
  throw std::runtime_error("the shards have not settled within 120 s");
}

/// The deposits go to the accounts in turn, in waves. A load in which each reply causes the next
/// deposit would have batches of other sizes in each run.
[[noreturn]] void serve_job(const arguments& given) {
  std::vector<std::future<job_host>> starts;
  starts.reserve(given.addresses.size());
  for (const std::string& each : given.addresses) {
    starts.push_back(std::async(std::launch::async, start_host, each, given.addresses));
  }
  std::vector<job_host> hosts(starts.size());
  std::ranges::transform(starts, hosts.begin(), [](auto& each) { return each.get(); });
  casty::cluster_client client(
      {.seed_nodes = given.addresses, .workers = 1, .log = casty::log_level::warning});
  wait_until_settled(hosts);

  const std::string note(job_note_bytes, 'x');
  std::int64_t sent = 0;
  std::int64_t acknowledged = 0;
  std::vector<casty::future<std::int64_t>> wave;
  const auto deposit = [&](std::int64_t count) {
    for (const std::int64_t end = sent + count; sent < end; wave.clear()) {
      while (sent < end && std::ssize(wave) < job_in_flight) {
        wave.push_back(client.ask<Deposit>(accounts[std::to_string(sent++ % job_accounts)], note));
      }
      for (casty::future<std::int64_t>& each : wave) {
        bench::require(each.get() == (acknowledged++ / job_accounts) + 1, "a balance is wrong");
      }
    }
  };
  deposit(1);  // the client opens the type
  serve(given, deposit);
}

}  // namespace

int main(int count, char** words) try {
  if (count < 3) {
    throw std::runtime_error("arguments: PATH SLOWDOWN [ADDRESS...]");
  }
  const arguments given = {
      .path = words[1], .slowdown = std::stoll(words[2]), .addresses = {words + 3, words + count}};
  if (given.path.starts_with("plain_")) {
    serve_plain(given);
  }
  if (given.path.starts_with("sharded_") || given.path.starts_with("hosted_")) {
    serve_entity(given);
  }
  if (given.path.starts_with("remote_")) {
    serve_remote(given);
  }
  if (given.path == "job" && !given.addresses.empty()) {
    serve_job(given);
  }
  bench::serve_if_feature(given);
  throw std::runtime_error("'" + given.path + "' is not a path, or lacks its addresses");
} catch (const std::exception& failed) {
  std::cerr << failed.what() << '\n';
  return 1;
}
