// A service as the tutorial writes it, and its client. `bench/run service` starts both.
//
//   bench_service_node host ADDRESS STORAGE WORKERS RUNNING SEED...
//   bench_service_node client WORKERS SEED...
//
// WORKERS is 0 for the default. So is RUNNING, the number of entities that a host keeps for an
// hour. Each line of the input gets a line of JSON. A host replies with the state of its shards.
// The commands of a client are:
//
//   load PLAN          runs a `load_plan`
//   read PREFIX KEYS   the sum of these balances
//
// With -DWITH_GATEWAY, this is bench_http_node for `bench/run http`. A host then also serves
// deposits through HTTP, and its reply has the port.
#include <algorithm>
#include <chrono>
#include <condition_variable>
#include <cstddef>
#include <cstdint>
#include <exception>
#include <iostream>
#include <mutex>
#include <sstream>
#include <stdexcept>
#include <string>
#include <utility>
#include <vector>

#include "casty/cluster.hpp"
#include "casty/persistence.hpp"
#include "casty/runtime/metrics.hpp"
#include "replication/load.hpp"
#ifdef WITH_GATEWAY
#include "casty/http.hpp"
#endif

struct Deposit {
  std::string note;
  casty::reply_to<std::int64_t> reply_to;
};
struct GetBalance {
  casty::reply_to<std::int64_t> reply_to;
};
struct Account : casty::protocol<Deposit, GetBalance> {};
struct Deposited {
  std::string note;
};

namespace {

constexpr casty::entity_type<Account> accounts("accounts");
constexpr std::size_t reads_in_flight = 256;

auto account() {
  using context = casty::entity_context<Account, Deposited>;
  return casty::behaviors::entity(
      std::int64_t{0},
      casty::on_event<Deposited>([](std::int64_t& balance, const Deposited&) { ++balance; }),
      casty::on_command<Account>(
          [](context& ctx, std::int64_t balance, const Deposit& m) {
            ctx.persist(Deposited{m.note});
            return balance + 1;
          },
          [](std::int64_t balance, const GetBalance&) { return balance; }));
}

unsigned number_in(const std::string& text) { return static_cast<unsigned>(std::stoul(text)); }

void host(const std::vector<std::string>& words) {
  const std::size_t colon = words.at(1).find(':');
  const std::string port = words.at(1).substr(colon + 1);
  casty::clustered_actor_system node({.host = words.at(1).substr(0, colon),
                                      .port = static_cast<std::uint16_t>(number_in(port)),
                                      .seed_nodes = {words.begin() + 5, words.end()},
                                      .data_dir = "cluster-" + port,
                                      .workers = number_in(words.at(3)),
                                      .storage = words.at(2)});
  casty::entity_options options;
  if (const unsigned running = number_in(words.at(4)); running != 0) {
    options = {.passivate_after = std::chrono::hours(1), .running_max = running};
  }
  node.host(accounts, account(), options);
#ifdef WITH_GATEWAY
  casty::http_gateway gateway(node, {.host = words.at(1).substr(0, colon)});
  gateway.expose<Deposit>(accounts);
  const std::uint16_t gateway_port = gateway.port();
#else
  const std::uint16_t gateway_port = 0;
#endif

  for (std::string line; std::getline(std::cin, line);) {
    const casty::metrics_snapshot now = casty::metrics_of(node);
    std::cout << R"({"copies":)" << now.value_of("casty_replication_copies_in_sync_min")
              << R"(,"ownerless":)" << now.value_of("casty_shards_without_owner") << R"(,"moves":)"
              << now.value_of("casty_shard_moves_total") << R"(,"gateway":)" << gateway_port
              << "}\n"
              << std::flush;
  }
}

/// Without a rate, the callback of each reply sends the next deposit.
class deposits {
 public:
  deposits(casty::cluster_client& client, const bench::load_plan& plan)
      : client_(&client), meter_(plan), note_(plan.bytes, 'x') {}

  [[nodiscard]] std::string run() {
    std::unique_lock lock(mutex_);
    const bench::load_plan& plan = meter_.plan();
    for (std::size_t slot = 0; plan.rate == 0 && slot < plan.in_flight; ++slot) {
      send(slot, lock);
      lock.lock();
    }
    while (plan.rate != 0 && meter_.needs_more()) {
      if (const auto slot = meter_.due_slot()) {
        send(*slot, lock);
        lock.lock();
      } else {
        ended_.wait_for(lock, meter_.pause());
      }
    }
    ended_.wait(lock, [this] { return !meter_.has_open_writes(); });
    return meter_.report();
  }

 private:
  // Unlocks, because the callback of an ask that fails at once runs within the call.
  // NOLINTNEXTLINE(misc-no-recursion)
  void send(std::size_t slot, std::unique_lock<std::mutex>& lock) {
    if (!meter_.needs_more()) {
      if (!meter_.has_open_writes()) {
        ended_.notify_one();
      }
      lock.unlock();
      return;
    }
    const std::string id = bench::key_name(meter_.plan().prefix, meter_.begin_write(slot));
    lock.unlock();
    client_->ask<Deposit>(accounts[id], note_)
        .then([this, slot](const casty::result<std::int64_t>& reply) {
          std::unique_lock ending(mutex_);
          meter_.end_write(slot, reply.has_value());
          if (meter_.plan().rate == 0 || !meter_.needs_more()) {
            send(slot, ending);
          }
        });
  }

  casty::cluster_client* client_;
  std::mutex mutex_;
  std::condition_variable ended_;
  bench::load_meter meter_;
  std::string note_;
};

std::string sum_of_balances(casty::cluster_client& client, const std::string& prefix,
                            std::size_t keys) {
  std::int64_t sum = 0;
  for (std::size_t first = 0; first < keys; first += reads_in_flight) {
    std::vector<casty::future<std::int64_t>> replies;
    for (std::size_t key = first; key < std::min(keys, first + reads_in_flight); ++key) {
      replies.push_back(client.ask<GetBalance>(accounts[bench::key_name(prefix, key)]));
    }
    for (casty::future<std::int64_t>& each : replies) {
      sum += std::move(each).get();
    }
  }
  return R"({"count":)" + std::to_string(sum) + "}";
}

void client(const std::vector<std::string>& words) {
  casty::cluster_client caller({.seed_nodes = {words.begin() + 2, words.end()},
                                .start_timeout = bench::silence_max,
                                .workers = number_in(words.at(1))});
  for (std::string line; std::getline(std::cin, line);) {
    std::istringstream command(line);
    std::string verb;
    std::string prefix;
    std::size_t keys = 0;
    if (command >> verb && verb == "load") {
      std::cout << deposits(caller, bench::read_plan(command)).run();
    } else if (verb == "read" && command >> prefix >> keys) {
      std::cout << sum_of_balances(caller, prefix, keys);
    } else {
      throw std::runtime_error("'" + line + "' is not a command");
    }
    std::cout << '\n' << std::flush;
  }
}

}  // namespace

int main(int count, char** arguments) try {
  const std::vector<std::string> words(arguments + 1, arguments + count);
  if (words.size() >= 6 && words[0] == "host") {
    host(words);
  } else if (words.size() >= 3 && words[0] == "client") {
    client(words);
  } else {
    throw std::runtime_error(
        "arguments: host ADDRESS STORAGE WORKERS RUNNING SEED... | client WORKERS SEED...");
  }
  return 0;
} catch (const std::exception& failed) {
  std::cerr << failed.what() << '\n';
  return 1;
}
