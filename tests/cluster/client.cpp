// The functions of a client, in the simulation. Nodes 0 to 2 are members, and 3 and 4 are clients.
#include "casty/cluster/client.hpp"

#include <array>
#include <functional>
#include <string>
#include <vector>

#include <doctest/doctest.h>

#include "casty/config/load.hpp"
#include "support/clients_program.hpp"
#include "support/data_cluster.hpp"

namespace {

using namespace std::chrono_literals;
using namespace support::clients;
using casty::errc;

TEST_CASE("cluster/client: a singleton is reached, also after it has moved") {
  with_clients([](client_run& run) {
    casty::cluster_client& client = run.c[3].client();
    const auto clerk = client.singleton<Recorder>("clerk").get();
    const unsigned first = client.ask<Locate>(clerk).get();

    run.c[first].stop();

    CHECK(client.ask<Locate>(clerk).get() != first);
    CHECK((client.singleton<Recorder>("clerk").get() == clerk));
  });
}

TEST_CASE("cluster/client: sharded with the name of a singleton starts no second one") {
  with_clients([](client_run& run) {
    casty::cluster_client& client = run.c[3].client();
    const unsigned starts = run.seen.singleton_starts;
    const auto clerks = client.sharded<Recorder>("clerk").get();

    CHECK(!client.ask<Locate>(clerks["second"]).wait().has_value());
    CHECK(!client.ask<Locate>(clerks["second"].exactly_once()).wait().has_value());
    (void)clerks["second"].erase(1s).wait();

    CHECK(run.seen.singleton_starts == starts);
  });
}

TEST_CASE("cluster/client: entities are found where the members find them, also after a restart") {
  run_settings chosen;
  SUBCASE("pinned") { chosen.recorders.pinned_to = {"node1:1", "node2:1"}; }
  SUBCASE("4096 shards") { chosen.recorders.num_shards = 4096; }
  const auto scenario = [&](client_run& run) {
    CHECK(run[3].recorders.num_shards() == chosen.recorders.num_shards);
    CHECK(run.locate(3, run.recorder_on(1)).value() == 1);

    run.c[1].kill();
    run.c[1].start();
    run.expect_recovery();
    run.c.run_for(5s);

    CHECK(run.locate(3, run.recorder_on(1)).value() == 1);
    for (unsigned id = 0; id < 50; ++id) {
      CHECK(run.locate(3, std::to_string(id)).has_value());
    }
  };
  with_clients(scenario, chosen);
}

TEST_CASE("cluster/client: an unknown type and a wrong protocol fail at once") {
  with_clients([](client_run& run) {
    casty::cluster_client& client = run.c[3].client();
    const duration start = run.c.now();

    CHECK(client.sharded<Wallet>("recorders").wait().error() == errc::schema_mismatch);
    CHECK(client.sharded<Wallet>("clerk").wait().error() == errc::schema_mismatch);
    CHECK(client.sharded<Wallet>("data").wait().error() == errc::schema_mismatch);
    CHECK(client.singleton<Recorder>("recorders").wait().error() == errc::schema_mismatch);
    CHECK(client.distributed("wallets").wait().error() == errc::schema_mismatch);

    CHECK(run.c.now() - start < duration(100ms));

    CHECK(client.sharded<Wallet>("walets").wait().error() == errc::unknown_type);
    CHECK(support::has(support::failure_of(client.sharded<Wallet>("walets")), "'wallets'"));
    CHECK(client.singleton<Recorder>("clock").wait().error() == errc::unknown_type);
    CHECK(client.distributed("other").wait().error() == errc::unknown_type);
    CHECK(run.c.now() - start < duration(4 * 800ms));  // each one waits for a second reply

    CHECK(client.singleton<Recorder>("clerk").wait().has_value());
  });
}

TEST_CASE("cluster/client: a client beyond clients_max fails at once, until another one leaves") {
  run_settings chosen;
  chosen.options.node.clients_max = 1;
  (void)run_program(chosen, [](client_run& run) {
    run.c[4].kill();
    run.expect_recovery();
    const duration start = run.c.now();

    run.c[4].start();
    CHECK(run.c[4].client().sharded<Wallet>("wallets").wait().error() == errc::full);
    CHECK(run.c.now() - start < duration(500ms));

    run.c[3].stop();
    run.expect_service();
  });
}

TEST_CASE("cluster/client: an ask beyond requests_max fails, and exactly_once tries it again") {
  run_settings chosen;
  chosen.options.client.requests_max = 3;
  const auto scenario = [](client_run& run) {
    casty::cluster_client& client = run.c[3].client();
    const auto await = [&] { return client.ask<Await>(run[3].recorders["a"]); };
    std::array open{await(), await(), await()};
    run.c.run_for(100ms);

    CHECK(run.locate(3, "a").error() == errc::mailbox_full);
    CHECK(run[3].data.counter("hits").increment().get() == 1);
    auto booking = client.ask<Book>(run[3].wallets["a"].exactly_once(), 7U, 1);
    CHECK(!booking.is_ready_within(1s));

    SUBCASE("the open asks time out") {}
    SUBCASE("the open asks get replies") {
      run[3].recorders["a"].tell(Note{1, 1});
      CHECK(open.back().wait().has_value());
    }
    CHECK(booking.get() == 7);
    CHECK(client.ask<Audit>(run[3].wallets["a"]).get().size() == 1);
  };
  with_clients(scenario, chosen);
}

TEST_CASE("cluster/client: a member sends to a ref of the client, even if it was never asked") {
  unsigned received = 0;
  with_clients([&](client_run& run) {
    const auto listener = run.c[3].client().spawn(casty::behaviors::receive<Note>([&](Note /*m*/) {
      ++received;
      return casty::behaviors::same;
    }));
    const unsigned asked = (run.seen.leader + 1) % 3;
    const unsigned other = (run.seen.leader + 2) % 3;
    const auto entity = run[3].recorders[run.recorder_on(asked)];
    entity.tell(Introduce{listener, ""});
    entity.tell(Introduce{listener, run.recorder_on(other)});
    run.c.run_for(1s);
    SUBCASE("at once") {}
    SUBCASE("after a long silence") { run.c.run_for(200s); }
    SUBCASE("after a broken connection") { run.c.reset(3, other); }

    run.seen.listeners.at(asked).tell(Note{});
    run.seen.listeners.at(other).tell(Note{});
    run.c.run_for(2s);

    CHECK(received == 2);
  });
}

TEST_CASE("cluster/client: a ref to a client that has gone ends on a member that never met it") {
  bool has_ended = false;
  with_clients([&](client_run& run) {
    const auto listener = run.c[3].client().spawn(
        casty::behaviors::receive<Note>([](Note /*m*/) { return casty::behaviors::same; }));
    const unsigned asked = (run.seen.leader + 1) % 3;
    const unsigned late = (run.seen.leader + 2) % 3;
    run.c[late].stop();
    run.c.cut(3, late);
    run.c[late].start();
    run.c.run_for(20s);
    run[3].recorders[run.recorder_on(asked)].tell(Introduce{listener, run.recorder_on(late)});
    run.c.run_for(1s);
    const casty::actor_ref<Note> relayed = run.seen.listeners.at(late);
    (void)run.c[late].system().event_stream().subscribe(
        [&has_ended, relayed](const casty::actor_stopped& e) { has_ended |= e.ref == relayed; });

    run.c[3].cut_power();
    run.c.run_for(60s);

    CHECK(has_ended);
  });
}

TEST_CASE("cluster/client: a client reads a source, and each side notices the end of the other") {
  with_clients([](client_run& run) {
    casty::cluster_client& client = run.c[3].client();
    auto reader =
        casty::read(client, client.ask<Export>(run[3].recorders[run.recorder_on(1)]).get());
    casty::sink<int> sink = std::move(run.seen.sinks.back());
    sink.write(7).get();
    CHECK(reader.next().get() == 7);

    SUBCASE("the member dies") {
      run.c[1].cut_power();
      CHECK_THROWS_WITH(reader.next().within(20s).get(), doctest::Contains("unavailable"));
    }
    SUBCASE("the member erases the client, whose session outlasts a cluster without a leader") {
      run.c.run_for(1s);
      for (const unsigned each : {0U, 2U, 3U}) {
        run.c[each].pause();
      }
      run.c.run_for(40s);
      run.c.heal();
      CHECK_THROWS_WITH(reader.next().within(30s).get(), doctest::Contains("unavailable"));
    }
    SUBCASE("the client dies") {
      run.c[3].cut_power();
      sink.close();
      CHECK_THROWS_WITH(sink.drained().within(20s).get(), doctest::Contains("dead_target"));
    }
  });
}

TEST_CASE("cluster/client: a subscriber gets the current members, and then their changes") {
  std::vector<std::string> events;
  with_clients([&](client_run& run) {
    (void)run.c[3].client().subscribe_members(
        [&](const casty::member_up& e) { events.push_back("+" + e.member.address); },
        [&](const casty::member_removed& e) { events.push_back("-" + e.member.address); });

    run.c[1].stop();
    run.c[1].start();
    run.expect_recovery();
    run.c[4].stop();
    run.c[2].cut_power();
    run.c.run_for(15s);

    CHECK(events == std::vector<std::string>{"+node0:1", "+node1:1", "+node2:1", "-node1:1",
                                             "+node1:1", "-node2:1"});
  });
}

TEST_CASE("cluster/client: the functions of members throw through node_of") {
  with_clients([](client_run& run) {
    casty::clustered_actor_system& node = casty::node_of(run.c[3].client());
    const auto is_refused = [](const std::function<void()>& call) {
      return support::has(support::thrown_by(call), "only for members");
    };

    CHECK(is_refused([&] { (void)node.spawn(casty::sharded_behavior<Recorder>{}, "own"); }));
    CHECK(is_refused([&] { (void)node.spawn(casty::singleton_behavior<Recorder>{}, "own"); }));
    CHECK(is_refused([&] { (void)node.barrier("start", 1); }));
    CHECK(is_refused([&] { (void)node.distributed({.name = "own"}); }));
    CHECK(is_refused([&] { (void)node.export_archive("never-written").get(); }));
    CHECK(is_refused([&] { (void)node.import_archive({"never-read"}).get(); }));
    CHECK(is_refused([&] { (void)node.resume_after_export().get(); }));
    CHECK(is_refused([&] { (void)run[3].wallets.ids().get(); }));
    CHECK(is_refused([&] { (void)run[3].wallets.events_of(0); }));
    CHECK_THROWS_AS((void)run.c[0].client(), casty::error);

    node.started();
    run.expect_service();
  });
}

TEST_CASE("cluster/client: an erasure names its client in the log, and needs a key") {
  for (const bool may_erase : {true, false}) {
    std::string origins;
    run_settings chosen;
    chosen.options.node.clients_may_erase =
        casty::cluster_options_of(
            casty::parse_config(may_erase ? "cluster.clients_may_erase = true" : ""))
            .clients_may_erase;
    chosen.options.node.log = casty::log_level::info;
    chosen.options.node.log_to = [&](const casty::log_line& line) {
      origins += line.text == "an entity is erased" ? std::rbegin(line.fields)->value.text() : "";
    };
    const auto scenario = [&](client_run& run) {
      casty::cluster_client& client = run.c[3].client();
      (void)client.ask<Book>(run[3].wallets["a"], 1U, 1).get();

      const std::string failure = support::failure_of(run[3].wallets["a"].erase());

      CHECK(support::has(failure, "set clients_may_erase") != may_erase);
      CHECK(client.ask<Audit>(run[3].wallets["a"]).get().empty() == may_erase);
      CHECK(origins == (may_erase ? run.c[3].system().address() : ""));
      origins.clear();
      CHECK(run[1].wallets["a"].erase().get());
      CHECK((may_erase || origins == run.c[1].address()));
    };
    with_clients(scenario, chosen);
  }
}

TEST_CASE("cluster/client: erasure, lifetimes, queues, barriers and lists work as on a member") {
  with_clients([](client_run& run) {
    casty::cluster_client& client = run.c[3].client();
    (void)client.ask<Book>(run[3].wallets["a"], 1U, 1).get();
    CHECK(run[3].wallets["a"].erase().get());
    CHECK(client.ask<Audit>(run[3].wallets["a"]).get().empty());

    const auto cache = run[3].data.map<int, int>("cache");
    CHECK(cache.put(1, 1, 1s).get());
    CHECK(run[4].data.structures().get().entries.size() == 1);
    run.c.run_for(2s);
    CHECK(!cache.contains(1).get());

    auto arriving = run[3].data.barrier("start").arrive(2);
    CHECK(run[4].data.barrier("start").arrive(2, 1s).wait().has_value());
    CHECK(arriving.wait().has_value());

    auto taking = run[3].data.queue<int>("jobs").dequeue(5s);
    (void)run[0].data.queue<int>("jobs").enqueue(7).get();
    CHECK(taking.get() == 7);
  });
}

}  // namespace
