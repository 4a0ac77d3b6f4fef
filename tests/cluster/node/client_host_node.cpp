// The members and the clients of client_processes.py, with the default timing:
//
//   client_node member ADDRESS FOLDER VERSION CLIENTS_MAX SEED...
//   client_node client LABEL SEED...
//
// Each command on the standard input gets a number as its reply. The end of the input terminates
// the program in order.
#include <malloc.h>

#include <atomic>
#include <chrono>
#include <cstdint>
#include <exception>
#include <functional>
#include <future>
#include <iostream>
#include <map>
#include <optional>
#include <stdexcept>
#include <string>
#include <vector>

#include "casty/cluster.hpp"
#include "casty/ddata.hpp"
#include "casty/observe/observer.hpp"
#include "casty/persistence.hpp"
#include "runtime/memory/thread_cache.hpp"

struct Deposit {                            // of one cent
  casty::reply_to<std::uint64_t> reply_to;  // the balance before it
};
struct GetBalance {
  casty::reply_to<std::uint64_t> reply_to;
};
struct Account : casty::protocol<Deposit, GetBalance> {};
struct Deposited {};

namespace {

using namespace std::chrono_literals;
namespace behaviors = casty::behaviors;
using commands = std::map<std::string, std::function<std::uint64_t()>>;

constexpr int account_count = 12;

casty::behavior<Account> account(const std::string& id, const casty::journal& journal) {
  return behaviors::event_sourced(casty::event_sourcing{
      .entity_id = "account/" + id,
      .journal = journal,
      .initial_state = std::uint64_t{0},
      .on_event =
          casty::on_event<Deposited>([](std::uint64_t sum, Deposited /*e*/) { return sum + 1; }),
      .on_command = casty::on_command<Account>(
          [](const std::uint64_t& balance, const Deposit& m) {
            m.reply_to.tell(balance);
            return behaviors::persisted(Deposited{});
          },
          [](const std::uint64_t& balance, const GetBalance& m) {
            m.reply_to.tell(balance);
            return behaviors::same;
          })});
}

void obey(casty::actor_system& system, commands known) {
  std::optional<casty::observer> observer;
  known["observe"] = [&] {
    observer.emplace(system, casty::observer_options{.port = 0}).set_ready();
    return observer->port();
  };
  known["heap"] = [] {
    const auto heap = ::mallinfo2();
    return heap.uordblks + heap.hblkhd;
  };
  known["slabs"] = casty::detail::fresh_slabs;
  for (std::string command; std::cin >> command;) {
    std::cout << known.at(command)() << '\n' << std::flush;
  }
}

void run_member(const std::vector<std::string>& words) {
  const std::size_t colon = words.at(1).find(':');
  casty::cluster_options options;
  options.host = words[1].substr(0, colon);
  options.port = static_cast<std::uint16_t>(std::stoul(words[1].substr(colon + 1)));
  options.data_dir = words.at(2);
  options.version = words.at(3);
  options.clients_max = static_cast<std::uint32_t>(std::stoul(words.at(4)));
  options.seed_nodes = {words.begin() + 5, words.end()};
  options.secret = "the secret of the members";
  options.client_secret = "the secret of the clients";
  casty::clustered_actor_system node(options);
  const casty::journal journal = casty::sqlite_journal(words[2] + ".db");
  casty::sharding_options sharding{.journal = journal, .name_prefix = "account/"};
  sharding.replication.replicas = 2;
  (void)node.spawn(behaviors::sharded(
                       [journal](const std::string& id) { return account(id, journal); }, sharding),
                   "accounts");
  (void)node.distributed();
  obey(node, {});
}

// Each account must reply with this balance.
template <class Ask>
void ask_all(std::uint64_t expected, const Ask& ask) {
  std::vector<casty::future<std::uint64_t>> replies;
  replies.reserve(account_count);
  for (int id = 0; id < account_count; ++id) {
    replies.push_back(ask(std::to_string(id)));
  }
  for (auto& each : replies) {
    if (const std::uint64_t balance = each.get(); balance != expected) {
      throw std::runtime_error("the balance is " + std::to_string(balance) + " after " +
                               std::to_string(expected) + " deposits");
    }
  }
}

// The work of a short-lived client.
casty::held_lock visit(casty::cluster_client& client) {
  const auto accounts = client.sharded<Account>("accounts").get();
  ask_all(0, [&](const std::string& id) { return client.ask<GetBalance>(accounts[id]); });
  return client.distributed().get().lock(client.address()).hold(60s).get();
}

// A reply has the number of earlier deposits, so a lost or doubled one shows in the next round.
void deposit_until(const std::future<void>& end, casty::cluster_client& client,
                   std::atomic<std::uint64_t>& rounds) {
  const auto accounts = client.sharded<Account>("accounts").get();
  for (; end.wait_for(20ms) == std::future_status::timeout; ++rounds) {
    ask_all(rounds, [&](const std::string& id) {
      return client.ask<Deposit>(accounts[id].exactly_once());
    });
  }
  ask_all(rounds, [&](const std::string& id) { return client.ask<GetBalance>(accounts[id]); });
}

void run_client(const std::vector<std::string>& words) {
  const casty::client_options options{.seed_nodes = {words.begin() + 2, words.end()},
                                      .secret = "the secret of the clients",
                                      .label = words.at(1)};
  casty::cluster_client client(options);
  std::optional<casty::held_lock> held;
  std::atomic<std::uint64_t> rounds = 0;
  std::future<void> depositing;
  std::promise<void> end;
  commands known;
  known["visit"] = [&] { return held.emplace(visit(client)).token(); };
  known["visit_as_another"] = [&] {
    casty::cluster_client other(options);
    return visit(other).token();
  };
  known["deposit"] = [&] {
    depositing = std::async(std::launch::async, [&, ended = end.get_future()] {
      deposit_until(ended, client, rounds);
    });
    return 0;
  };
  known["rounds"] = [&] {
    if (depositing.wait_for(0s) == std::future_status::ready) {
      depositing.get();  // throws its failure
    }
    return rounds.load();
  };
  obey(client, known);
  end.set_value();
  if (depositing.valid()) {
    depositing.get();
  }
}

}  // namespace

int main(int count, char** arguments) try {
  const std::vector<std::string> words(arguments + 1, arguments + count);
  (words.at(0) == "member" ? run_member : run_client)(words);
} catch (const std::exception& failed) {
  std::cerr << failed.what() << '\n';
  return 1;
}
