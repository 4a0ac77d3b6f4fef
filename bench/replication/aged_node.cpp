// A service with a long history, and its client. `bench/run aged` starts both.
//
//   bench_aged_node host ADDRESS FOLDER VERSION REPLAY_VERSION READ_US IDLE_MS
//                   IN_BACKGROUND WALK_SHARE WEIGHT HAS_FLAG SEED...
//   bench_aged_node client SEED...
//
// REPLAY_VERSION is "-" if it is not set. READ_US is the delay of slow_reads.hpp, and IDLE_MS is
// `passivate_after`; 0 leaves either out. IN_BACKGROUND and WALK_SHARE are options of the accounts;
// the latter is "-" for its default. WEIGHT changes their event handler, and HAS_FLAG their state.
//
// Each line of the input gets a line of JSON. A host replies with its state, and leaves the cluster
// at the end of the input. A client has these commands:
//
//   batch IDS COUNT EVENTS REMINDS IN_FLIGHT   sends COUNT commands, and sums up their replies
//   begin IDS RATE SENT                        starts an `open_load` of commands with one event
//   finish                                     ends all loads, and prints their outcomes
//   erase ID                                   erases an account, and waits for the deletion
//
// IDS is `TYPE PREFIX FIRST KEYS`: commands go to KEYS entities in turn, from the number FIRST.
// A load continues that order behind the SENT commands of earlier loads.
#include <malloc.h>

#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <exception>
#include <iostream>
#include <map>
#include <sstream>
#include <stdexcept>
#include <string>
#include <string_view>
#include <thread>
#include <utility>
#include <vector>

#include "casty/cluster.hpp"
#include "casty/observe.hpp"
#include "casty/persistence.hpp"
#include "casty/runtime/metrics.hpp"
#include "replication/open_load.hpp"
#include "support/slow_reads.hpp"

/// The reply is the number of all events of the entity.
struct Append {
  std::uint32_t events = 0;
  bool sets_reminder = false;
  casty::reply_to<std::int64_t> reply_to;
};
struct Renew {};
struct History : casty::protocol<Append, Renew> {};
struct Appended {
  std::string note;
};
struct Tally {
  std::int64_t points = 0;
};
struct FlaggedTally {
  std::int64_t points = 0;
  bool is_closed = false;
};
template <>
struct casty::schema<FlaggedTally> {
  static constexpr std::string_view name = "Tally";
};

namespace {

using namespace std::chrono_literals;

constexpr casty::entity_type<History> accounts("accounts");
constexpr casty::entity_type<History> carts("carts");
constexpr std::size_t event_bytes = 200;
constexpr auto reminder_delay = 24h * 365;  // kept data stays usable for this time
constexpr auto step_timeout = 5min;
constexpr auto retry_pause = 20ms;

// A state that another weight has computed gives a wrong number of events.
template <class State>
auto history(std::int64_t weight) {
  using context = casty::entity_context<History, Appended>;
  return casty::behaviors::entity(
      State{}, casty::on_event<Appended>([weight](State& state, const Appended&) {
        state.points += weight;
      }),
      casty::on_command<History>(
          [weight](context& ctx, const State& state, const Append& m) {
            for (std::uint32_t event = 0; event < m.events; ++event) {
              ctx.persist(Appended{std::string(event_bytes, 'x')});
            }
            if (m.sets_reminder) {
              ctx.reminders().once("renewal", Renew{}, reminder_delay);
            }
            return (state.points / weight) + m.events;
          },
          [](context& ctx, Renew) { ctx.persist(Appended{}); }));
}

void print_status(casty::clustered_actor_system& node, std::uint16_t http_port, bool is_leader) {
  const casty::metrics_snapshot now = casty::metrics_of(node);
  const auto heap = ::mallinfo2();
  std::cout << R"({"http_port":)" << http_port << R"(,"is_leader":)" << is_leader
            << R"(,"slow_reads":)" << bench::slow_reads() << R"(,"heap":)"
            << heap.uordblks + heap.hblkhd;
  for (const std::string name :
       {"replication_copies_in_sync_min", "shards_without_owner", "shard_moves_total", "entities",
        "entities_scheduled", "walk_shards_left", "walk_entities_total"}) {
    std::cout << ",\"" << name << "\":" << static_cast<std::int64_t>(now.value_of("casty_" + name));
  }
  std::cout << "}\n" << std::flush;
}

void host(const std::vector<std::string>& words) {
  const std::string& address = words.at(1);
  const std::string file = words.at(2) + "/events.db";
  casty::entity_options options;
  if (words.at(4) != "-") {
    options.replay_version = words.at(4);
  }
  if (const std::chrono::microseconds delay(std::stol(words.at(5))); delay != 0us) {
    bench::slow_down_reads(file, delay);
  }
  if (const std::chrono::milliseconds idle(std::stol(words.at(6))); idle != 0ms) {
    options.passivate_after = idle;
  }
  options.replays_in_background = words.at(7) == "1";
  if (words.at(8) != "-") {
    options.walk_share = std::stod(words.at(8));
  }
  const std::int64_t weight = std::stoll(words.at(9));
  const bool has_flag = words.at(10) == "1";

  std::atomic<bool> is_leader = false;
  const std::size_t colon = address.find(':');
  casty::clustered_actor_system node(
      {.host = address.substr(0, colon),
       .port = static_cast<std::uint16_t>(std::stoul(address.substr(colon + 1))),
       .seed_nodes = {words.begin() + 11, words.end()},
       .version = words.at(3),
       .data_dir = words.at(2) + "/cluster",
       .storage = "sqlite:" + file});
  (void)node.subscribe_members(
      [&](const casty::leader_changed& event) { is_leader = event.leader.address == address; });
  node.host(accounts, has_flag ? history<FlaggedTally>(weight) : history<Tally>(weight), options);
  node.host(carts, history<Tally>(1), {.replay_version = "1"});
  casty::observer health(node, {.port = 0});
  health.set_ready();

  for (std::string line; std::getline(std::cin, line);) {
    print_status(node, health.port(), is_leader);
  }
}

struct id_range {
  std::string type;
  std::string prefix;
  std::size_t first = 0;
  std::size_t keys = 0;

  [[nodiscard]] casty::entity_name<History> operator[](std::size_t number) const {
    return (type == "carts" ? carts : accounts)[prefix + std::to_string(first + (number % keys))];
  }
  [[nodiscard]] bool read(std::istream& words) {
    return words >> type >> prefix >> first >> keys && keys != 0;
  }
};

/// A closed loop, which writes and verifies the data. It is not measured.
struct batch {
  id_range ids;
  std::size_t count = 0;
  std::uint32_t events = 0;
  bool sets_reminder = false;
  std::size_t in_flight = 0;

  [[nodiscard]] bool read(std::istream& words) {
    return ids.read(words) && words >> count >> events >> sets_reminder >> in_flight &&
           in_flight != 0;
  }

  [[nodiscard]] std::int64_t run(casty::cluster_client& client) const {
    std::deque<casty::future<std::int64_t>> open;
    std::int64_t sum = 0;
    for (std::size_t number = 0; number < count; ++number) {
      while (open.size() < in_flight && number + open.size() < count) {
        open.push_back(send(client, number + open.size()));
      }
      sum += await(client, number, std::move(open.front()));
      open.pop_front();
    }
    return sum;
  }

 private:
  [[nodiscard]] casty::future<std::int64_t> send(casty::cluster_client& client,
                                                 std::size_t number) const {
    return client.ask<Append>(ids[number], events, sets_reminder);
  }

  // Retries only commands that cannot have stored an event, so that the counts stay exact.
  [[nodiscard]] std::int64_t await(casty::cluster_client& client, std::size_t number,
                                   casty::future<std::int64_t> reply) const {
    const auto deadline = std::chrono::steady_clock::now() + step_timeout;
    while (true) {
      try {
        return std::move(reply).get();
      } catch (const casty::error& failed) {
        const bool may_retry = events == 0 || failed.code() == casty::errc::overloaded;
        if (!may_retry || std::chrono::steady_clock::now() > deadline) {
          throw;
        }
      }
      std::this_thread::sleep_for(retry_pause);
      reply = send(client, number);
    }
  }
};

class client_commands {
 public:
  explicit client_commands(std::vector<std::string> seeds)
      : client_({.seed_nodes = std::move(seeds), .start_timeout = step_timeout}) {}

  [[nodiscard]] std::string execute(const std::string& command) {
    std::istringstream words(command);
    std::string verb;
    std::size_t rate = 0;
    std::size_t sent = 0;
    words >> verb;
    if (batch plan; verb == "batch" && plan.read(words)) {
      return R"({"sum":)" + std::to_string(plan.run(client_)) + "}";
    }
    if (id_range ids; verb == "begin" && ids.read(words) && words >> rate >> sent && rate != 0) {
      begin(ids, rate, sent);
      return "{}";
    }
    if (verb == "finish") {
      return finish();
    }
    if (std::string id; verb == "erase" && words >> id) {
      const bool has_existed = client_.erase(accounts[id], step_timeout).get();
      return has_existed ? R"({"has_existed":true})" : R"({"has_existed":false})";
    }
    throw std::runtime_error("'" + command + "' is not a command");
  }

 private:
  void begin(const id_range& ids, std::size_t rate, std::size_t sent) {
    const auto send = [=, this](std::size_t number, const bench::open_load::completion& done) {
      client_.ask<Append>(ids[sent + number], 1U, false)
          .then([done](const casty::result<std::int64_t>& reply) {
            done(reply.has_value() ? std::string_view() : casty::to_string(reply.error()));
          });
    };
    loads_.try_emplace(ids.prefix, rate, send);
  }

  [[nodiscard]] std::string finish() {
    for (auto& [prefix, load] : loads_) {
      load.stop();
    }
    std::string fields;
    for (auto& [prefix, load] : loads_) {
      fields += (fields.empty() ? "\"" : ",\"") + prefix + "\":" + load.finish();
    }
    loads_.clear();
    return '{' + fields + '}';
  }

  casty::cluster_client client_;
  std::map<std::string, bench::open_load> loads_;  // by the prefix of their ids
};

}  // namespace

int main(int count, char** arguments) try {
  const std::vector<std::string> words(arguments + 1, arguments + count);
  if (words.size() >= 8 && words[0] == "host") {
    host(words);
  } else if (words.size() >= 2 && words[0] == "client") {
    client_commands client({words.begin() + 1, words.end()});
    for (std::string line; std::getline(std::cin, line);) {
      std::cout << client.execute(line) << '\n' << std::flush;
    }
  } else {
    throw std::runtime_error(
        "arguments: host ADDRESS FOLDER VERSION REPLAY_VERSION READ_US IDLE_MS "
        "IN_BACKGROUND WALK_SHARE WEIGHT HAS_FLAG SEED... | "
        "client SEED...");
  }
  return 0;
} catch (const std::exception& failed) {
  std::cerr << failed.what() << '\n';
  return 1;
}
