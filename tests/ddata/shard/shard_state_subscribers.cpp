// Entities that subscribe to a topic, and are erased, renamed or full. Also the history in
// archives.
#include <algorithm>
#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

#include "casty/persistence.hpp"
#include "casty/sharding/projection.hpp"
#include "casty/simulation/entity_kit.hpp"
#include "support/data_cluster.hpp"
#include "support/folder.hpp"

namespace {

using namespace std::chrono_literals;
namespace behaviors = casty::behaviors;
namespace simulation = casty::simulation;

/// Each number gets a reminder.
struct Offer {
  int number;
};
struct Leave {
  casty::reply_to<bool> reply_to;
};
struct GetCounts {
  casty::reply_to<std::pair<int, int>> reply_to;  // offers and gaps
};
struct Shopper : casty::protocol<Offer, Leave, GetCounts, casty::messages_missed> {};
struct Heard {
  bool is_gap;
};

casty::behavior<Shopper> shopper(const casty::journal& journal, const std::string& id) {
  using counts = std::pair<int, int>;
  return behaviors::event_sourced(casty::event_sourcing{
      .entity_id = "shopper/" + id,
      .journal = journal,
      .initial_state = counts(),
      .on_event = casty::on_event<Heard>([](counts state, Heard e) {
        ++(e.is_gap ? state.second : state.first);
        return state;
      }),
      .on_command = casty::on_command<Shopper>(
          [](casty::command_context<Shopper>& ctx, Offer m) {
            ctx.reminders().once(std::to_string(m.number), Offer{0}, 24h);
            return behaviors::persisted(Heard{false});
          },
          [](casty::command_context<Shopper>& ctx, const Leave& m) {
            ctx.erase();
            m.reply_to.tell(true);
            return behaviors::same;
          },
          [](const counts& state, const GetCounts& m) {
            m.reply_to.tell(state);
            return behaviors::same;
          },
          [](const casty::messages_missed& /*m*/) { return behaviors::persisted(Heard{true}); })});
}

struct mall {
  void run(const std::function<void(support::data_cluster&)>& scenario) {
    const auto open = [this](simulation::node& node) {
      const casty::journal journal = node.journal("mall");
      const casty::sharding_options options{.num_shards = 3,
                                            .journal = journal,
                                            .replication = {.replicas = 2},
                                            .name_prefix = "shopper/"};
      shoppers.insert_or_assign(
          node.number(), node.system().spawn(
                             behaviors::sharded(std::bind_front(shopper, journal), options), type));
      return node.system().distributed({.journal = journal, .num_shards = 4});
    };
    simulation::options options = support::data_nodes();
    options.node.awaits_import = awaits_import;
    options.node.data_dir = "data";
    support::with_data(scenario, open, options);
  }
  [[nodiscard]] std::pair<int, int> counts_of(support::data_cluster& nodes,
                                              const std::string& id) const {
    nodes.c.run_for(3s);
    return nodes.c[0].system().ask<GetCounts>(shoppers.at(0)[id]).get();
  }

  std::string type = "shoppers";
  bool awaits_import = false;
  std::map<unsigned, casty::sharded_ref<Shopper>> shoppers;
  support::folder files;
};

TEST_CASE_FIXTURE(mall,
                  "ddata/shard/shard_state: an erasure ends all subscriptions of its entity") {
  run([&](support::data_cluster& nodes) {
    for (const char* const topic : {"books", "music", "toys"}) {
      for (const char* const id : {"alice", "bob", "carol"}) {
        CHECK(nodes[0].topic<Offer>(topic).subscribe(shoppers.at(0)[id]).get());
      }
    }

    CHECK_FALSE(shoppers.at(1)["alice"].erase().get());
    shoppers.at(1)["bob"].tell(Leave{casty::ignored});
    nodes.c.run_for(2s);
    for (unsigned each = 0; each < nodes.c.size(); ++each) {
      nodes.c[each].kill();
    }
    nodes.c.heal();
    nodes.c.run_for(15s);

    for (const char* const topic : {"books", "music", "toys"}) {
      CHECK(nodes[0].topic<Offer>(topic).publish({1}).get() == 1);
    }
    CHECK(counts_of(nodes, "carol").first == 3);
    CHECK(shoppers.at(0).ids().get().entries == std::vector<std::string>{"carol"});
    CHECK(nodes[0].topic<Offer>("toys").subscribe(shoppers.at(0)["alice"]).get());
    CHECK(nodes[0].topic<Offer>("toys").publish({2}).get() == 2);
    CHECK(counts_of(nodes, "alice").first == 1);
  });
}

TEST_CASE_FIXTURE(mall, "ddata/shard/shard_state: no message on its way undoes an erasure") {
  for (const bool kills : {false, true}) {
    run([&](support::data_cluster& nodes) {
      const auto books = nodes[0].topic<Offer>("books");
      for (int id = 0; id < 60; ++id) {
        CHECK(books.subscribe(shoppers.at(0)[std::to_string(id)]).get());
      }
      nodes.c.offer_load(100, 20s, [books] { (void)books.publish({1}); });
      nodes.c.run_for(1s);
      std::vector<casty::future<bool>> erasures;

      for (int id = 0; id < 60; id += 2) {
        erasures.push_back(shoppers.at(0)[std::to_string(id)].erase(60s));
        (void)nodes.c[0].system().ask<Leave>(
            shoppers.at(0)[std::to_string(id + 1)].exactly_once(60s));
        nodes.c.run_for(3ms);
      }
      if (kills) {
        nodes.c[2].kill();
      }
      nodes.c.run_for(40s);

      CHECK(std::ranges::all_of(erasures, [](casty::future<bool>& each) { return each.get(); }));
      CHECK(shoppers.at(0).ids().get().entries.empty());
      CHECK(books.publish({1}).get() == 0);
    });
  }
}

TEST_CASE_FIXTURE(mall,
                  "ddata/shard/shard_state: a subscription follows the new name of its type") {
  run([&](support::data_cluster& nodes) {
    CHECK(nodes[0].topic<Offer>("books").subscribe(shoppers.at(0)["alice"]).get());
    (void)nodes.c[0].system().export_archive(files.file("a")).get();
  });
  type = "customers";
  awaits_import = true;

  run([&](support::data_cluster& nodes) {
    const casty::import_options options{.renamed = {{"shoppers", "customers"}}};
    (void)nodes.c[0].system().import_archive({files.file("a")}, options).get();

    CHECK(nodes[0].topic<Offer>("books").publish({1}).get() == 1);
    CHECK(counts_of(nodes, "alice").first == 1);
  });
}

TEST_CASE_FIXTURE(mall, "ddata/shard/shard_state: a message that its entity refuses is a gap") {
  run([&](support::data_cluster& nodes) {
    const auto books = nodes[0].topic<Offer>("books");
    CHECK(books.subscribe(shoppers.at(0)["alice"]).get());

    for (int number = 1; number <= 1001; ++number) {
      (void)books.publish({number});
    }
    nodes.c.run_for(30s);

    CHECK(counts_of(nodes, "alice") == std::pair(1000, 1));
  });
}

TEST_CASE_FIXTURE(mall, "ddata/shard/shard_state: an archive has no value that was removed") {
  run([&](support::data_cluster& nodes) {
    const auto logins = nodes[0].map<std::string, std::string>("logins");
    CHECK(logins.put("alice", "a private token").get());
    CHECK(logins.put("bob", "a valid token").get());
    CHECK(logins.erase("alice").get());

    (void)nodes.c[0].system().export_archive(files.file("a")).get();
  });

  const std::string archive = support::folder::text_of(files.file("a"));
  CHECK(support::has(archive, "a valid token"));
  CHECK_FALSE(support::has(archive, "a private token"));
}

// part: a projection that awaits
void project_offers(const casty::sharded_ref<Shopper>& shoppers,
                    const casty::distributed_map<std::string, std::uint64_t>& last_events) {
  shoppers.project("last-events", [last_events](std::uint32_t /*part*/) {
    return casty::shard_projection{
        .on_event = casty::on_positioned_event<Heard>(
            [last_events](const casty::event_position& place, Heard /*e*/) -> casty::task<void> {
              auto putting = last_events.put(place.entity, place.sequence);
              co_await putting;
            })};
  });
}
// end of part

TEST_CASE_FIXTURE(mall, "ddata/shard/shard_state: a final export lets a projection fill its map") {
  run([&](support::data_cluster& nodes) {
    for (const auto& [node, own] : shoppers) {
      project_offers(own, nodes[node].map<std::string, std::uint64_t>("last"));
    }
    nodes.c.offer_load(500, 3s, [&] {
      shoppers.at(0)[std::to_string(nodes.c.below(20))].tell(casty::messages_missed{});
    });
    nodes.c.run_for(2s);
    const casty::duration began = nodes.c.now();

    CHECK(nodes.c[0]
              .system()
              .export_archive(files.file("a"), {.is_final = true})
              .get()
              .notes.empty());

    CHECK(nodes.c.now() - began < 15s);
    CHECK_FALSE(nodes[0].counter("closed").increment().wait());
  });
}

TEST_CASE("ddata/shard/shard_state: a read model in a map works in the test kit") {
  casty::testkit::entity_kit kit;
  const auto last_events = kit.system().distributed().map<std::string, std::uint64_t>("last");
  const auto shoppers =
      kit.spawn(behaviors::sharded(std::bind_front(shopper, kit.journal())), "shoppers");
  project_offers(shoppers, last_events);

  shoppers["alice"].tell(casty::messages_missed{});
  shoppers["alice"].tell(casty::messages_missed{});
  kit.advance(5s);

  CHECK(last_events.get("shopper/alice").get() == 2);
}

}  // namespace
