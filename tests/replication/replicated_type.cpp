// Replicated types as users see them: journals, singletons, projections, limits and messages.
#include "replication/replicated_type.hpp"

#include <cstdint>
#include <memory>
#include <string>

#include <doctest/doctest.h>

#include "casty/sharding/detail/shard_number.hpp"
#include "support/recorded_log.hpp"
#include "support/replicated_operations.hpp"

namespace {

using namespace support::replicated;
using support::error_text;

drawn_run quiet_run(settings program = {}, unsigned nodes = 3) {
  drawn_run drawn(1);
  drawn.options = support::three_founders(1, nodes);
  drawn.options.length = {};
  drawn.options.node.seed_nodes.resize(nodes < 3 ? 1 : 3);
  drawn.program = std::move(program);
  drawn.program.has_clients = false;
  return drawn;
}

template <class Ref>
casty::result<std::uint64_t> append(simulation::node& node, const Ref& target, std::uint64_t value,
                                    std::uint32_t padding = 0) {
  return node.system().ask<Append>(target, value, padding).wait();
}

std::uint32_t shard_of_first_list(const checked_run& run) {
  return casty::detail::shard_number("0", run.seen.program.num_shards);
}

bool contains(const std::string& text, const std::string& part) {
  return text.find(part) != std::string::npos;
}

TEST_CASE("replication/replicated_type: one node serves, unless min_acks needs a replica") {
  drawn_run alone = quiet_run({.replication = {.replicas = 2}}, 1);
  (void)run_drawn(alone,
                  [](checked_run& run) { CHECK(append(run.c[0], run.seen.list_at(0, 0), 1)); });

  support::recorded_log log;
  drawn_run strict = quiet_run({}, 1);
  strict.options = log.with(strict.options);
  (void)run_drawn(strict, [](checked_run& run) {
    const std::string text = error_text(append(run.c[0], run.seen.list_at(0, 0), 1));
    CHECK_MESSAGE(contains(text, "min_acks is 1, but the shard has 0 replicas in sync"), text);
  });
  CHECK(log.count("replicated shards of this node wait") == 1);
}

TEST_CASE("replication/replicated_type: a healthy cluster logs no warning, also when it ends") {
  support::recorded_log log;
  drawn_run drawn = quiet_run();
  drawn.options = log.with(drawn.options);
  drawn.program.has_clients = true;

  (void)run_drawn(drawn, [](checked_run& run) {
    run.c.run_for(duration::seconds(5));
    run.c[2].stop();
    run.c.run_for(duration::seconds(5));
    run.expect_history();
  });

  CHECK(log.count() == 0);
}

TEST_CASE("replication/replicated_type: with min_acks = 0, a reply does not wait for a replica") {
  for (const std::uint32_t min_acks : {0U, 1U}) {
    drawn_run drawn = quiet_run({.replication = {.replicas = 2, .min_acks = min_acks}});
    (void)run_drawn(drawn, [min_acks](checked_run& run) {
      run.expect_all_copies();
      const unsigned owner = run.owner_of(shard_of_first_list(run));
      REQUIRE(append(run.c[owner], run.seen.list_at(owner, 0), 1));
      run.c.hold(owner, owner == 1 ? 2 : 1);  // node 0 leads, and must hear of the smaller set
      const duration began_at = run.c.now();

      CHECK(append(run.c[owner], run.seen.list_at(owner, 0), 2));

      CHECK((run.c.now() - began_at < duration::seconds(1)) == (min_acks == 0));
    });
  }
}

TEST_CASE("replication/replicated_type: with min_acks = 0, a hand-off loses no event") {
  drawn_run drawn = quiet_run({.replication = {.replicas = 2, .min_acks = 0}});
  (void)run_drawn(drawn, [](checked_run& run) {
    run.expect_all_copies();
    const unsigned owner = run.owner_of(shard_of_first_list(run));
    const unsigned other = (owner + 1) % 3;
    run.c[other].set_disk(simulation::disk_state::slow);
    for (std::uint64_t value = 0; value < 5; ++value) {
      REQUIRE(append(run.c[owner], run.seen.list_at(owner, 0), value));
    }

    run.c[owner].stop();

    CHECK(run.c[other].system().ask<Read>(run.seen.list_at(other, 0)).get().size() == 5);
  });
}

TEST_CASE("replication/replicated_type: a write above 8 MiB fails, and a large one is copied") {
  drawn_run drawn = quiet_run();
  (void)run_drawn(drawn, [](checked_run& run) {
    run.expect_all_copies();
    const unsigned owner = run.owner_of(shard_of_first_list(run));
    const unsigned other = (owner + 1) % 3;

    const auto refused = append(run.c[other], run.seen.list_at(other, 0), 1, 8U << 20U);
    REQUIRE(append(run.c[other], run.seen.list_at(other, 0), 2, (8U << 20U) - 100));
    run.c[owner].kill();
    run.expect_service();

    CHECK(refused.error() == casty::errc::persist_failed);
    CHECK(run.stored_lists().at(0) == numbers{2});
  });
}

TEST_CASE("replication/replicated_type: an entity with another local journal cannot start") {
  drawn_run drawn = quiet_run();
  support::recorded_log log;
  drawn.options = log.with(drawn.options);
  (void)run_drawn(drawn, [](checked_run& run) {
    simulation::node& node = run.c[0];
    const auto with_journal = [&](const std::string& type, const casty::journal& own) {
      const auto entity = [&run, own](const std::string& id) {
        return list(id, own, {}, run.seen);
      };
      return node.system().spawn(behaviors::sharded(entity, {.replication = {.replicas = 1}}),
                                 type);
    };

    const auto in_file = append(node, with_journal("files", node.journal("other.db"))["1"], 1);
    const auto in_memory = append(node, with_journal("memory", casty::in_memory_journal())["1"], 1);
    const auto shared = append(node, with_journal("shared", node.shared_journal("all"))["1"], 1);

    CHECK(in_file.error() == casty::errc::start_failed);
    CHECK(in_memory);
    CHECK(shared);
  });
}

struct coordinated {
  history seen;
  std::map<unsigned, casty::actor_ref<List>> singletons;  // by node
  std::map<unsigned, casty::sharded_ref<List>> remembered;
  std::map<std::string, unsigned> hosts;  // of the last start, by id
};

void start_coordinated(simulation::node& node, coordinated& state) {
  const casty::journal journal = node.journal("all.db");
  const auto entity = [&state, journal, host = node.number()](const std::string& id) {
    state.hosts[id] = host;
    return list(id, journal, {}, state.seen);
  };
  const casty::replication_options copies{.replicas = 2, .min_acks = 1};
  state.singletons.insert_or_assign(
      node.number(),
      node.system().spawn(behaviors::singleton([entity] { return entity("one"); }, journal, copies),
                          "one"));
  const casty::sharding_options options{
      .num_shards = 1, .remember_in = journal, .journal = journal, .replication = copies};
  state.remembered.insert_or_assign(
      node.number(), node.system().spawn(behaviors::sharded(entity, options), "remembered"));
}

TEST_CASE("replication/replicated_type: singletons and remembered entities continue on a replica") {
  for (const std::string id : {"one", "kept"}) {
    support::on_formed_clusters<coordinated>(
        3, start_coordinated, [&](simulation::cluster& c, coordinated& state) {
          REQUIRE(append(c[0], state.singletons.at(0), 7));
          REQUIRE(append(c[0], state.remembered.at(0)["kept"], 8));
          const unsigned host = state.hosts.at(id);
          const unsigned other = (host + 1) % 3;

          c[host].kill();

          c.eventually(
              "a start without a message", [&] { return state.hosts.at(id) != host; },
              duration::seconds(10));
          casty::clustered_actor_system& system = c[other].system();
          CHECK(system.ask<Read>(state.singletons.at(other)).get() == numbers{7});
          CHECK(system.ask<Read>(state.remembered.at(other)["kept"]).get() == numbers{8});
        });
  }
}

TEST_CASE("replication/replicated_type: a projection continues after a failover") {
  drawn_run drawn = quiet_run({.is_durable = false});
  drawn.program.has_clients = true;
  (void)run_drawn(drawn, [](checked_run& run) {
    const auto model = std::make_shared<read_model>();
    project_lists(run, model);
    run.expect_all_copies();
    run.c.run_for(duration::seconds(3));

    run.c[1].kill();
    run.expect_service();

    run.seen.has_load = false;
    run.c.run_for(duration::seconds(16));
    const std::vector<numbers> lists = run.stored_lists();
    for (unsigned each = 0; each < list_count; ++each) {
      CHECK(model->lists["lists/" + std::to_string(each)] == lists[each]);
    }
  });
}

struct ReadEvents {
  casty::reply_to<casty::event_stream_page> reply_to;
};

TEST_CASE(
    "replication/replicated_type: events_of explains a wrong shard, and a type without replicas") {
  drawn_run drawn = quiet_run({.is_durable = false, .replication = {}}, 1);
  (void)run_drawn(drawn, [](checked_run& run) {
    const casty::sharded_ref<List>& lists = run.seen.lists.at(0);
    casty::clustered_actor_system& system = run.c[0].system();
    const auto reader = system.spawn(behaviors::receive<ReadEvents>([&](const ReadEvents& request) {
      lists.events_of(2)->read(0, 10, request.reply_to);
      return behaviors::same;
    }));

    CHECK_THROWS_WITH((void)lists.events_of(3), doctest::Contains("has the shards 0 to 2"));
    CHECK(contains(system.ask<ReadEvents>(reader).get().status.detail, "has no replicas"));
  });
}

TEST_CASE(
    "replication/replicated_type: copies in memory wait for their nodes, until these restart") {
  drawn_run drawn =
      quiet_run({.is_durable = false, .num_shards = 16, .replication = {.replicas = 1}}, 5);
  (void)run_drawn(drawn, [](checked_run& run) {
    run.c.run_for(duration::seconds(5));
    run.expect_all_copies();
    const std::vector<unsigned> hosts = run.in_sync(shard_of_first_list(run));
    const unsigned other = hosts[0] != 0 ? 0 : hosts[1] != 1 ? 1 : 2;
    REQUIRE(append(run.c[other], run.seen.list_at(other, 0), 1));
    run.c.partition(hosts);
    run.c.run_for(duration::seconds(20));
    CHECK_FALSE(append(run.c[other], run.seen.list_at(other, 0), 2));
    CHECK(run.seen.lost_shards.empty());

    run.copies.forget_confirmations();
    std::ranges::for_each(hosts, [&](unsigned each) { run.c[each].kill(); });
    run.c.heal();

    run.expect_service();
    CHECK(run.seen.lost_shards.contains(shard_of_first_list(run)));
  });
}

TEST_CASE(
    "replication/replicated_type: a file that is away for a minute is replaced, not earlier") {
  drawn_run drawn = quiet_run({.num_shards = 1, .replication = {.replicas = 2, .min_acks = 1}}, 4);
  (void)run_drawn(drawn, [](checked_run& run) {
    run.c.run_for(duration::seconds(5));
    run.expect_all_copies();

    run.c[run.in_sync(0).back()].kill();

    run.c.run_for(duration::seconds(55));
    CHECK(run.in_sync(0).size() == 2);
    run.expect_all_copies(duration::seconds(15));
  });
}

TEST_CASE(
    "replication/replicated_type: a file of another cluster keeps its events, and gives none") {
  simulation::disk_image foreign;
  drawn_run other_cluster = quiet_run({.replication = {.replicas = 2}}, 1);
  other_cluster.options.seed = 2;
  (void)run_drawn(other_cluster, [&](checked_run& run) {
    run.c[0].kill();
    run.c[0].set_wall_clock_error(duration::seconds(3600));  // its epochs are the greater ones
    run.c[0].start();
    REQUIRE(append(run.c[0], run.seen.list_at(0, 0), 99));
    run.c.run_for(duration::seconds(1));
    foreign = run.c[0].save_disk();
  });
  support::recorded_log log;
  drawn_run drawn = quiet_run();
  drawn.options = log.with(drawn.options);
  drawn.is_watched = false;

  (void)run_drawn(drawn, [&](checked_run& run) {
    run.expect_all_copies();
    REQUIRE(append(run.c[0], run.seen.list_at(0, 0), 1));
    run.c[2].kill();
    run.c[2].restore_disk(foreign);
    const copy_state before = store_of(run.c, run.seen, 2)->copy(shard_of_first_list(run)).state();
    run.c[2].start();
    run.expect_service();
    CHECK(run.stored_lists().at(0) == numbers{1});

    stop_all(run);
    run.c.heal();
    run.c.run_for(duration::seconds(5));

    CHECK(run.stored_lists().at(0) == numbers{1});
    const auto kept = kept_streams(*store_of(run.c, run.seen, 2)).describe(1, 3).histories;
    CHECK(kept.at(shard_of_first_list(run)).begin()->second == before);
  });
  CHECK(log.count("two histories") == 6);  // on each member, before and after the restart
}

TEST_CASE("replication/replicated_type: a log that is restored while no node runs loses nothing") {
  drawn_run drawn = quiet_run({.replication = {.replicas = 1}}, 4);
  drawn.options.node = {.required_quorum = 1,
                        .agreed_log = {.engine = casty::agreed_log_engine::etcd}};
  drawn.is_watched = false;

  (void)run_drawn(drawn, [&](checked_run& run) {
    run.expect_all_copies();
    REQUIRE(append(run.c[0], run.seen.list_at(0, 0), 1));
    run.c.run_for(duration::seconds(10));  // during a move, the backup would list a third copy
    const simulation::log_store_image backup = run.c.save_log_store();
    for (const unsigned node : run.in_sync(shard_of_first_list(run))) {
      run.c[node].kill();
      run.expect_all_copies(duration::seconds(120));
    }
    const unsigned survivor = run.running_nodes().front();
    REQUIRE(append(run.c[survivor], run.seen.list_at(survivor, 0), 2));
    run.c.run_for(duration::seconds(1));
    for (const unsigned node : run.running_nodes()) {
      run.c[node].kill();
    }
    run.c.restore_log_store(backup);
    run.c.heal();
    run.c.run_for(duration::seconds(30));

    CHECK(contains(error_text(append(run.c[0], run.seen.list_at(0, 0), 3)), "newer events"));
    (void)support::admin_request(run.c, 0, "recover " + type_name);
    run.expect_service();
    const numbers stored = run.stored_lists().at(0);
    CHECK(std::ranges::count(stored, 2U) == 1);
  });
}

TEST_CASE("replication/replicated_type: a node with weaker options does not weaken the cluster") {
  drawn_run drawn = quiet_run();
  (void)run_drawn(drawn, [](checked_run& run) {
    const auto rules_after_restart = [&](unsigned node) {
      run.c[node].stop();
      run.c[node].start();
      run.c.run_for(duration::seconds(3));
      return newest_view(run.c)->rules;
    };
    using rules = casty::cluster::replication_rules;
    run.expect_all_copies();
    run.seen.program.replication = {.replicas = 1};

    CHECK(rules_after_restart(0) == rules{2, 1});
    CHECK(rules_after_restart(1) == rules{2, 1});
    CHECK(rules_after_restart(2) == rules{1, std::nullopt});
    run.seen.program.replication = {.replicas = 2, .min_acks = 0};
    CHECK(rules_after_restart(0) == rules{2, std::nullopt});
  });
}

TEST_CASE("replication/replicated_type: a file that continues without a comparison is reported") {
  support::recorded_log log;
  drawn_run drawn = quiet_run({.replication = {.replicas = 1}}, 2);
  drawn.options.node.data_dir = "data";
  drawn.options = log.with(drawn.options);

  (void)run_drawn(drawn, [](checked_run& run) {
    run.expect_all_copies();
    run.c[1].kill();
    run.c[0].kill();
    run.c[0].start();
    run.expect_service(duration::seconds(25));
  });

  CHECK(log.count("the other in-sync copies are absent") == 1);
}

}  // namespace
