// A member of a cluster, for the tests with processes: admin_node ADDRESS DATA_DIR [SEED...].
// With CASTY_TEST_FAST, it has the profile `fast`. CASTY_TEST_LOG has the keys of [cluster.log].
//
// For each line on its standard input, it asks 24 entities, and prints a line with the members that
// run them. "-" stands for an entity that does not reply within a second.
//
// With CASTY_TEST_JOURNAL, the entities count their requests in this PostgreSQL database, and the
// node asks them all the time. It appends a line to the file CASTY_TEST_HISTORY for each request
// ("ID sent") and for each reply ("ID COUNT").
#include "casty/sharding/detail/shard_number.hpp"
#include "cluster/admin/admin.hpp"

#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <exception>
#include <fstream>
#include <iostream>
#include <string>
#include <thread>
#include <vector>

#include "casty/cluster.hpp"
#include "casty/config/load.hpp"
#include "casty/persistence.hpp"
#include "casty/persistence/postgres_journal.hpp"

struct Place {
  std::string address;
  std::uint64_t count;
};
struct Count {
  casty::reply_to<Place> reply_to;
};
struct Entity : casty::protocol<Count> {};
struct Counted {
  std::uint64_t step;
};

casty::behavior<Entity> counter(const std::string& id, const casty::journal& journal,
                                const std::string& address) {
  return casty::behaviors::event_sourced(casty::event_sourcing{
      .entity_id = id,
      .journal = journal,
      .initial_state = std::uint64_t{0},
      .on_event = casty::on_event<Counted>(
          [](std::uint64_t count, const Counted& e) { return count + e.step; }),
      .on_command =
          casty::on_command<Entity>([address](const std::uint64_t& count, const Count& m) {
            m.reply_to.tell(Place{address, count + 1});
            return casty::behaviors::persisted(Counted{1});
          })});
}

constexpr std::uint32_t num_shards = 12;

// Each shard has two of the entities, so each owner of a shard appears among their places.
std::string name_of_entity(std::uint32_t number) {
  std::string name = std::to_string(number);
  while (casty::detail::shard_number(name, num_shards) != number % num_shards) {
    name += '+';
  }
  return name;
}

std::string ask_all(casty::clustered_actor_system& node,
                    const casty::sharded_ref<Entity>& entities) {
  const char* const path = std::getenv("CASTY_TEST_HISTORY");
  std::ofstream history(path == nullptr ? "/dev/null" : path, std::ios::app);
  std::vector<casty::future<Place>> asks;
  for (std::uint32_t id = 0; id < 2 * num_shards; ++id) {
    history << id << " sent" << std::endl;
    asks.push_back(
        node.ask<Count>(entities[name_of_entity(id)]).within(casty::duration::seconds(1)));
  }
  std::string places;
  for (std::size_t id = 0; id < asks.size(); ++id) {
    const auto place = asks[id].wait();
    if (place) {
      history << id << ' ' << place->count << std::endl;
    }
    places += place ? place->address + ' ' : "- ";
  }
  return places;
}

void reply_to_lines(casty::clustered_actor_system& node,
                    const casty::sharded_ref<Entity>& entities) {
  for (std::string line; std::getline(std::cin, line);) {
    std::puts(ask_all(node, entities).c_str());
    std::fflush(stdout);
  }
}

struct AskAll {};

casty::behavior<AskAll> load(casty::clustered_actor_system& node,
                             const casty::sharded_ref<Entity>& entities) {
  return casty::behaviors::receive<AskAll>(
      [&node, entities](casty::actor_context<AskAll>& ctx, AskAll) {
        (void)ask_all(node, entities);
        ctx.timers().once("again", AskAll{}, casty::duration::milliseconds(200));
        return casty::behaviors::same;
      });
}

casty::journal open_journal([[maybe_unused]] const char* conninfo) {
#ifdef CASTY_HAS_POSTGRES
  if (conninfo != nullptr) {
    return casty::postgres_journal(conninfo);
  }
#endif
  return casty::in_memory_journal();
}

int main(int argument_count, char** arguments) {
  try {
    const std::string address = arguments[1];
    const std::size_t colon = address.rfind(':');
    const char* const log_keys = std::getenv("CASTY_TEST_LOG");
    const casty::configuration config =
        casty::parse_config(std::string("[cluster.log]\n") + (log_keys == nullptr ? "" : log_keys));
    casty::clustered_actor_system node(
        {.name = "bank",
         .host = address.substr(0, colon),
         .port = static_cast<std::uint16_t>(std::stoul(address.substr(colon + 1))),
         .secret = "only for these tests",
         .seed_nodes = {arguments + 3, arguments + argument_count},
         .roles = {"worker"},
         .data_dir = arguments[2],
         .profile = std::getenv("CASTY_TEST_FAST") != nullptr ? casty::cluster_profile::fast
                                                              : casty::cluster_profile::standard,
         .workers = 1,
         .log = casty::log_level::error,
         .agreed_log = config.cluster.log});
    const char* const conninfo = std::getenv("CASTY_TEST_JOURNAL");
    const casty::journal journal = open_journal(conninfo);
    const auto entity = [=](const std::string& id) { return counter(id, journal, address); };
    const auto entities =
        node.spawn(casty::behaviors::sharded(entity, {.num_shards = num_shards}), "accounts");
    std::thread([&node, entities] { reply_to_lines(node, entities); }).detach();
    if (conninfo != nullptr) {
      node.spawn(load(node, entities), "load", {.dispatcher = casty::dispatcher::blocking})
          .tell(AskAll{});
    }
    return node.run_until_signal() ? 0 : 1;
  } catch (const std::exception& failed) {
    std::fprintf(stderr, "%s\n", failed.what());
    return 1;
  }
}
