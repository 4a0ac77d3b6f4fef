// A node with one type of entities, which is hosted or has the form `event_sourced`. Each line of
// its input is `add ID`, which adds 1 and prints the sum, or `echoes ID`.
//
// usage: switching_node hosted|event_sourced HOST PORT FOLDER STORAGE
#include <chrono>
#include <cstdint>
#include <exception>
#include <iostream>
#include <string>

#include "casty/cluster.hpp"
#include "casty/persistence.hpp"
#include "casty/persistence/postgres_journal.hpp"
#include "casty/persistence/sqlite_journal.hpp"

namespace switching {

namespace behaviors = casty::behaviors;
using namespace std::chrono_literals;

struct Add {
  casty::reply_to<std::int64_t> reply_to;
};
struct Echo {};
struct GetEchoes {
  casty::reply_to<std::int64_t> reply_to;
};
struct Counter : casty::protocol<Add, Echo, GetEchoes> {};
struct Counted {
  bool is_echo;
};
struct Counts {
  std::int64_t added = 0;
  std::int64_t echoes = 0;
};

constexpr casty::entity_type<Counter> counters("counters");
constexpr std::uint32_t num_shards = 12;

Counts counted(Counts counts, Counted event) {
  ++(event.is_echo ? counts.echoes : counts.added);
  return counts;
}

// Each `Add` comes back twice: as a reminder, and as a delivery.
void send_echoes(auto& ctx, const std::string& id, const Counts& counts) {
  ctx.reminders().once(std::to_string(counts.added), Echo{}, 2s);
  ctx.outbox().template tell<Echo>(counters[id]);
}

casty::sharded_ref<Counter> host_counters(casty::clustered_actor_system& node) {
  using context = casty::entity_context<Counter, Counted>;
  const auto add = [](context& ctx, const Counts& counts, const Add& /*m*/) {
    send_echoes(ctx, ctx.id(), counts);
    ctx.persist(Counted{false});
    return counts.added + 1;
  };
  const auto commands = casty::on_command<Counter>(
      add, [](context& ctx, Echo /*m*/) { ctx.persist(Counted{true}); },
      [](const Counts& counts, const GetEchoes& /*m*/) { return counts.echoes; });
  return node.host(counters,
                   behaviors::entity(Counts{}, casty::on_event<Counted>(counted), commands),
                   {.name_prefix = "counter/", .num_shards = num_shards});
}

casty::behavior<Counter> counter(const std::string& id, const casty::journal& journal) {
  const auto add = [id](casty::command_context<Counter>& ctx, const Counts& counts, const Add& m) {
    send_echoes(ctx, id, counts);
    m.reply_to.tell(counts.added + 1);
    return behaviors::persisted(Counted{false});
  };
  const auto get_echoes = [](const Counts& counts, const GetEchoes& m) {
    m.reply_to.tell(counts.echoes);
    return behaviors::same;
  };
  return behaviors::event_sourced(casty::event_sourcing{
      .entity_id = "counter/" + id,
      .journal = journal,
      .initial_state = Counts{},
      .on_event = casty::on_event<Counted>(counted),
      .on_command = casty::on_command<Counter>(
          add, [](Echo /*m*/) { return behaviors::persisted(Counted{true}); }, get_echoes)});
}

casty::sharded_ref<Counter> spawn_counters(casty::clustered_actor_system& node,
                                           const std::string& storage) {
  const bool is_shared = storage.starts_with("postgresql:");
  const casty::journal journal = is_shared             ? casty::postgres_journal(storage)
                                 : storage == "memory" ? casty::in_memory_journal()
                                                       : casty::sqlite_journal(storage.substr(7));
  const auto entity = [journal](const std::string& id) { return counter(id, journal); };
  return node.spawn(behaviors::sharded(entity, {.num_shards = num_shards,
                                                .journal = journal,
                                                .replication = {.replicas = is_shared ? 0 : 2}}),
                    counters);
}

void serve(bool is_hosted, const std::string& host, const std::string& port,
           const std::string& folder, const std::string& storage) {
  casty::cluster_options options{.host = host,
                                 .port = static_cast<std::uint16_t>(std::stoi(port)),
                                 .seed_nodes = {host + ":25520", host + ":25521", host + ":25522"},
                                 .data_dir = folder};
  if (is_hosted) {
    options.storage = storage;
  } else {
  }
  casty::clustered_actor_system node(options);
  const casty::sharded_ref<Counter> shards =
      is_hosted ? host_counters(node) : spawn_counters(node, storage);
  node.started();
  for (std::string verb, id; std::cin >> verb >> id;) {
    const auto entity = shards[id].exactly_once();
    const auto reply = (verb == "add" ? node.ask<Add>(entity) : node.ask<GetEchoes>(entity)).wait();
    std::cout << (reply ? std::to_string(*reply) : reply.exception().what()) << '\n' << std::flush;
  }
}

}  // namespace switching

int main(int count, char** words) try {
  if (count == 6) {
    switching::serve(std::string(words[1]) == "hosted", words[2], words[3], words[4], words[5]);
  }
  return count == 6 ? 0 : 2;
} catch (const std::exception& failed) {
  std::cerr << failed.what() << '\n';
  return 1;
}
