// Topics, and the watches of keys, which share their implementation.
#include "casty/ddata/topic.hpp"

#include <algorithm>
#include <chrono>
#include <functional>
#include <map>
#include <memory>
#include <numeric>
#include <stdexcept>
#include <string>

#include <doctest/doctest.h>

#include "casty/persistence.hpp"
#include "casty/runtime/metrics.hpp"
#include "casty/runtime/routers.hpp"
#include "sharding/entity_places.hpp"
#include "sharding/wake/task_parcel.hpp"
#include "support/data_cluster.hpp"
#include "support/data_listeners.hpp"
#include "support/faulty_journal.hpp"

namespace {
namespace topic_test {

using namespace std::chrono_literals;
using namespace support;
using namespace support::listeners;
using casty::errc;
namespace behaviors = casty::behaviors;

/// It has the name of `Line`, but other fields.
struct OtherLine {
  std::string text;
};

}  // namespace topic_test
}  // namespace

template <>
struct casty::schema<topic_test::OtherLine> {
  static constexpr std::string_view name = wire::label_of<support::listeners::Line>.name;
};

namespace {
namespace topic_test {

struct chat {
  void run(const std::function<void(data_cluster&)>& scenario) {
    with_data(scenario, [this](simulation::node& node) {
      const auto room = [this](const std::string& id) { return listener(logs[id]); };
      rooms.insert_or_assign(
          node.number(), node.system().spawn(behaviors::sharded(room, {.num_shards = 3}), "rooms"));
      return open_in_memory(node);
    });
  }
  auto spawn(data_cluster& nodes, unsigned node, const std::string& name,
             casty::mailbox bound = {}) {
    return nodes.c[node].system().spawn(listener(logs[name]), name, {.mailbox = bound});
  }

  std::map<std::string, received> logs;
  std::map<unsigned, casty::sharded_ref<Listener>> rooms;
};

received lines_up_to(std::size_t last, const received& further = {}) {
  received lines(last);
  std::iota(lines.begin(), lines.end(), 1);
  lines.insert(lines.end(), further.begin(), further.end());
  return lines;
}

double sum_of(data_cluster& nodes, const std::string& metric) {
  double sum = 0;
  for (unsigned each = 0; each < 3; ++each) {
    sum += casty::metrics_of(nodes.c[each].system()).value_of("casty_data_" + metric);
  }
  return sum;
}

TEST_CASE_FIXTURE(chat, "ddata/topic: actors and entities get the messages of their subscription") {
  run([&](data_cluster& nodes) {
    const auto lobby = nodes[0].topic<Line>("lobby");
    const auto actor = spawn(nodes, 0, "actor");
    const auto stopping = spawn(nodes, 1, "stopping");
    const auto entity = rooms.at(0)["entity"];
    CHECK(lobby.publish({99}).get() == 0);
    CHECK(nodes[1].topic<Line>("lobby").subscribe(stopping).get());
    for (const bool is_first : {true, false}) {
      CHECK(lobby.subscribe(actor).get() == is_first);
      CHECK(lobby.subscribe(entity).get() == is_first);
    }

    for (int each = 1; each <= 1000; ++each) {
      (void)nodes[2].topic<Line>("lobby").publish({each});
    }
    nodes.c.run_for(1s);

    CHECK(nodes[1].structures().get().entries ==
          std::vector<casty::structure_info>{{casty::structure_kind::topic, "lobby", 3}});
    CHECK(sum_of(nodes, "delivered_total") == 3000);
    CHECK(sum_of(nodes, "topic_subscribers") == 3);
    CHECK(sum_of(nodes, "subscriptions") == 2);
    CHECK(sum_of(nodes, "feed_bytes") > 64'000);
    stopping.tell(Rest{});
    for (const bool is_first : {true, false}) {
      CHECK(lobby.unsubscribe(actor).get() == is_first);
      CHECK(lobby.unsubscribe(entity).get() == is_first);
    }
    (void)nodes[1].topic<Line>("lobby").subscribe(stopping).get();
    nodes.c.run_for(1s);
    CHECK(lobby.publish({99}).get() == 0);
    CHECK(sum_of(nodes, "feed_bytes") + sum_of(nodes, "subscriptions") == 0);
    for (const char* const each : {"actor", "stopping", "entity"}) {
      CHECK(logs[each] == lines_up_to(1000));
    }
  });
}

TEST_CASE_FIXTURE(chat,
                  "ddata/topic: a slow subscriber has a bound and a report, with any mailbox") {
  run([&](data_cluster& nodes) {
    using enum casty::overflow;
    const auto lobby = nodes[0].topic<Line>("lobby");
    const std::map<std::string, casty::mailbox> bounds{{"default", {}},
                                                       {"new", {1, drop_new}},
                                                       {"oldest", {1, drop_oldest}},
                                                       {"throws", {1, throw_error}}};
    for (const auto& [name, bound] : bounds) {
      const auto slow = spawn(nodes, 0, name, bound);
      slow.tell(Rest{5000});
      CHECK(lobby.subscribe(slow).get());
    }
    rooms.at(0)["slow entity"].tell(Rest{5000});
    CHECK(lobby.subscribe(rooms.at(0)["slow entity"]).get());
    CHECK(lobby.subscribe(rooms.at(0)["entity"]).get());
    CHECK(lobby.subscribe(spawn(nodes, 0, "actor")).get());

    for (int each = 1; each <= 12; ++each) {
      (void)lobby.publish({each, std::string(1'000'000, 'x')}).get();
      nodes.c.run_for(100ms);
    }
    CHECK(logs["actor"] == lines_up_to(12));
    CHECK(logs["entity"] == lines_up_to(12));
    nodes.c.run_for(6s);
    (void)lobby.publish({13}).get();
    nodes.c.run_for(1s);

    for (const auto& each : bounds) {
      CHECK(logs[each.first] == lines_up_to(9, {missed, 13}));
    }
    CHECK(logs["slow entity"] == received{1, missed, 13});
    CHECK(sum_of(nodes, "gaps_total") == 5);
  });
}

TEST_CASE_FIXTURE(chat, "ddata/topic: a message that cannot be decoded is a gap") {
  run([&](data_cluster& nodes) {
    const auto lobby = nodes[0].topic<Line>("lobby");
    CHECK(lobby.subscribe(spawn(nodes, 0, "actor")).get());
    CHECK(lobby.subscribe(rooms.at(0)["entity"]).get());

    (void)lobby.publish({1});
    (void)nodes[0].topic<OtherLine>("lobby").publish({"text"});
    (void)lobby.publish({3});
    nodes.c.run_for(1s);

    CHECK(logs["actor"] == received{1, missed, 3});
    CHECK(logs["entity"] == received{1, missed, 3});
  });
}

TEST_CASE_FIXTURE(chat, "ddata/topic: an entity that stops with waiting messages has a gap") {
  run([&](data_cluster& nodes) {
    const auto entity = rooms.at(0)["entity"];
    CHECK(nodes[0].topic<Line>("lobby").subscribe(entity).get());
    entity.tell(Rest{1000});
    entity.tell(Rest{});
    nodes.c.run_for(100ms);

    (void)nodes[0].topic<Line>("lobby").publish({1});
    nodes.c.run_for(3s);

    CHECK(logs["entity"] == received{missed});
  });
}

TEST_CASE_FIXTURE(chat,
                  "ddata/topic: a new owner of a quiet topic reports no gap to its entities") {
  run([&](data_cluster& nodes) {
    CHECK(nodes[0].topic<Line>("lobby").subscribe(rooms.at(0)["entity"]).get());

    for (unsigned each = 0; each < 3; ++each) {
      CHECK(nodes[0].topic<Line>("lobby").publish({each + 1}).get() == 1);
      nodes.c.run_for(1s);
      nodes.c[each].kill();
      nodes.c.heal();
      nodes.c.run_for(20s);
    }

    CHECK(logs["entity"] == lines_up_to(3));
  });
}

TEST_CASE_FIXTURE(chat, "ddata/topic: a late message of a former owner does not reach an entity") {
  run([&](data_cluster& nodes) {
    for (const unsigned epoch : {1U, 3U, 2U}) {
      auto& shards = casty::detail::shards_of(nodes.c[epoch - 1].system());
      const auto line = casty::detail::store_message(Line{epoch});
      casty::sharding::send_task(
          casty::sharding::find_shard_actor(shards, "rooms", "entity"), "entity",
          {casty::detail::publication_task{.epoch = epoch, .label = line, .values = {line.bytes}}});
      nodes.c.run_for(100ms);
    }

    CHECK(logs["entity"] == received{1, 3});
  });
}

TEST_CASE("ddata/topic: an event-sourced entity confirms the messages after their write") {
  std::int64_t sum = 0;
  const auto disk = std::make_shared<faulty_journal>(casty::in_memory_journal());
  const casty::journal journal(disk);
  const auto archive = [&](const std::string& id) {
    return behaviors::event_sourced(casty::event_sourcing{
        .entity_id = id,
        .journal = journal,
        .initial_state = std::int64_t{0},
        .on_event = casty::on_event<Line>(
            [&sum](std::int64_t state, const Line& line) { return sum = state + line.number; }),
        .on_command = casty::on_command<Line>([](const std::int64_t& /*state*/, const Line& line) {
          return behaviors::persisted(line);
        }),
        .commands_per_write = 100});
  };
  with_data(
      [&](data_cluster& nodes) {
        const auto archives = nodes.c[0].system().spawn(behaviors::sharded(archive), "archives");
        CHECK(nodes[0].topic<Line>("lobby").subscribe(archives["all"]).get());

        for (int each = 1; each <= 1000; ++each) {
          (void)nodes[0].topic<Line>("lobby").publish({each});
        }
        nodes.c.run_for(3s);

        CHECK(sum == 500'500);
        CHECK(casty::metrics_of(nodes.c[0].system()).value_of("casty_data_delivered_total") ==
              1000);

        disk->hold();
        (void)nodes[0].topic<Line>("lobby").publish({1});
        for (const int delivered : {1000, 1001}) {
          nodes.c.run_for(1s);
          CHECK(casty::metrics_of(nodes.c[0].system()).value_of("casty_data_delivered_total") ==
                delivered);
          disk->go_on();
        }
      },
      open_in_memory, data_nodes(1));
}

casty::behavior<Listener> stored_listener(const casty::journal& journal, received& log,
                                          std::uint32_t commands_per_write) {
  return behaviors::event_sourced(casty::event_sourcing{
      .entity_id = "listener",
      .journal = journal,
      .initial_state = received(),
      .on_event = casty::on_event<Line>([&log](received state, const Line& line) {
        state.push_back(line.number);
        return log = state;
      }),
      .on_command = casty::on_command<Listener>(
          [](const received& /*state*/, const Line& line) {
            return line.padding.empty() ? behaviors::persisted(line)
                                        : throw std::runtime_error(line.padding);
          },
          [](const received& /*state*/, const casty::messages_missed& /*gap*/) {
            return behaviors::persisted(Line{missed});
          },
          [](const received& /*state*/, const Rest& /*rest*/) { return behaviors::same; },
          [](const received& /*state*/, const LineChanged& /*change*/) { return behaviors::same; }),
      .commands_per_write = commands_per_write});
}

TEST_CASE("ddata/topic: a failed write or handler of an entity is a gap, and its report is kept") {
  for (const std::uint32_t commands_per_write : {1U, 100U}) {
    CAPTURE(commands_per_write);
    received log;
    const auto disk = std::make_shared<faulty_journal>(casty::in_memory_journal());
    const auto entity = [&](const std::string& /*id*/) {
      return stored_listener(casty::journal(disk), log, commands_per_write);
    };
    const auto scenario = [&](data_cluster& nodes) {
      const auto lobby = nodes[0].topic<Line>("lobby");
      const auto publish = [&](const Line& line) {
        lobby.publish(line).get();
        nodes.c.run_for(20s);
      };
      CHECK(lobby.subscribe(nodes.c[0].system().spawn(behaviors::sharded(entity), "logs")["a"])
                .get());
      publish({1});

      disk->fail_with({errc::unavailable, "no disk"});
      publish({2});
      publish({3});
      publish({4, "a bad line"});
      publish({5});

      CHECK(log == received{1, missed, 3, missed, 5});
    };
    with_data(scenario, open_in_memory, data_nodes(1));
  }
}

TEST_CASE_FIXTURE(chat, "ddata/topic: limits, another type and a remote actor are refused") {
  run([&](data_cluster& nodes) {
    const auto lobby = nodes[0].topic<Line>("lobby");
    const auto actor = spawn(nodes, 0, "actor");
    const auto remote =
        nodes.c[1].system().lookup<Listener>("/user/actor", nodes.c[0].address()).get();
    const auto weak =
        nodes.c[0].system().distributed({.name = "weak", .replication = {.min_acks = 0}});
    for (int each = 0; each < 10'000; ++each) {
      (void)lobby.subscribe(rooms.at(0)[std::to_string(each)]);
    }

    CHECK(lobby.subscribe(rooms.at(0)["further"]).wait().error() == errc::full);
    CHECK_FALSE(lobby.subscribe(rooms.at(0)["9999"]).get());
    CHECK(lobby.publish({1, std::string(1U << 20U, 'x')}).wait().error() == errc::too_large);
    CHECK(has(failure_of(nodes[1].topic<Line>("lobby").subscribe(remote)), "the actor is remote"));
    CHECK(has(failure_of(weak.topic<Line>("t").publish({})), "min_acks = 0"));
    CHECK(has(failure_of(weak.topic<Line>("t").subscribe(rooms.at(0)["a"])), "min_acks = 0"));
    CHECK(has(failure_of(weak.map<std::string, Line>("m").watch("k", actor)), "min_acks = 0"));
    const auto other = nodes[0].topic<Rest>("lobby");
    CHECK(has(failure_of(other.publish({})), "publish of topic 'lobby': its messages are"));
    CHECK(other.subscribe(actor).wait().error() == errc::schema_mismatch);
    CHECK(lobby.publish({1}).get() == 10'000);
    nodes.c.run_for(3s);
    CHECK(sum_of(nodes, "delivered_total") == 10'000);
    CHECK(other.destroy().get());
    CHECK(other.subscribe(actor).get());
  });
}

TEST_CASE_FIXTURE(chat, "ddata/topic: a watch gets the current value, and then each change") {
  run([&](data_cluster& nodes) {
    const auto map = nodes[0].map<std::string, Line>("settings");
    const auto actor = spawn(nodes, 0, "actor");
    (void)map.watch("unwatched", actor);
    CHECK(map.unwatch("unwatched", actor).get());
    (void)map.put("key", {1});
    (void)map.watch("key", actor);

    (void)map.put("unwatched", {99});
    (void)map.compare_and_set("key", Line{1}, Line{2});
    (void)map.erase("key");
    (void)map.erase("key");
    (void)map.put("key", {3}, 1s);
    nodes.c.run_for(2s);
    CHECK(logs["actor"] == received{1, 2, absent, 3, absent});
    (void)map.put("key", {4});
    (void)map.destroy().get();
    (void)map.put("key", {5});
    nodes.c.run_for(1s);
    CHECK(map.unwatch("key", actor).get());
    (void)map.put("key", {6});
    nodes.c.run_for(1s);

    CHECK(logs["actor"] == received{1, 2, absent, 3, absent, 4, absent, 5});
    CHECK(sum_of(nodes, "feed_bytes") == 0);
    CHECK(has(
        failure_of(nodes[0].map<std::string, Line>("settings", {.shards = 2}).watch("key", actor)),
        "shards = 100"));
  });
}

TEST_CASE_FIXTURE(chat, "ddata/topic: a slow watcher gets the current value after its gap") {
  run([&](data_cluster& nodes) {
    const auto map = nodes[0].map<std::string, Line>("settings");
    const auto actor = spawn(nodes, 0, "actor");
    actor.tell(Rest{5000});
    (void)map.put("key", {1});
    CHECK(map.watch("key", actor).get());

    for (int each = 2; each <= 13; ++each) {
      (void)map.put("key", {each, std::string(1'000'000, 'x')}).get();
    }
    nodes.c.run_for(6s);

    CHECK(logs["actor"] == lines_up_to(10, {missed, follows_gap, 13}));
  });
}

TEST_CASE_FIXTURE(chat, "ddata/topic: a burst that is larger than the feed causes no gap") {
  run([&](data_cluster& nodes) {
    for (unsigned each = 0; each < 3; ++each) {
      const std::string name = std::to_string(each);
      CHECK(nodes[each].topic<Line>("lobby").subscribe(spawn(nodes, each, "actor" + name)).get());
      CHECK(nodes[each].topic<Line>("lobby").subscribe(rooms.at(each)[name]).get());
    }

    for (const unsigned bytes : {400'000U, 1'000'000U}) {
      for (unsigned each = 0; each < 18; ++each) {
        (void)nodes[each % 3].topic<Line>("lobby").publish({1, std::string(bytes, 'x')});
      }
      nodes.c.run_for(3s);
      CHECK(sum_of(nodes, "gaps_total") == 0);
    }

    CHECK(sum_of(nodes, "delivered_total") == 6 * 2 * 18);
  });
}

TEST_CASE_FIXTURE(chat, "ddata/topic: the bound covers all topics of an actor, and all routees") {
  run([&](data_cluster& nodes) {
    const auto actor = spawn(nodes, 0, "actor");
    const auto pool = nodes.c[0].system().spawn(behaviors::pool(2, listener(logs["pool"])));
    for (const auto& slow : {actor, pool, pool}) {
      slow.tell(Rest{5000});
      (void)nodes[0].topic<Line>("0").subscribe(slow).get();
      (void)nodes[0].topic<Line>("1").subscribe(slow).get();
    }

    for (int each = 1; each <= 12; ++each) {
      (void)nodes[0]
          .topic<Line>(std::to_string(each % 2))
          .publish({each, std::string(1'000'000, 'x')});
      nodes.c.run_for(100ms);
    }
    nodes.c.run_for(6s);

    CHECK(logs["actor"] == lines_up_to(9, {missed, missed}));
    CHECK(std::ranges::is_permutation(logs["pool"], logs["actor"]));
  });
}

TEST_CASE_FIXTURE(chat, "ddata/topic: a quiet shard drops its delivered entries, without a gap") {
  run([&](data_cluster& nodes) {
    const auto map = nodes[0].map<std::string, Line>("settings");
    CHECK(map.watch("key", spawn(nodes, 0, "actor")).get());
    CHECK(nodes[0].topic<Line>("lobby").subscribe(rooms.at(0)["entity"]).get());

    for (const int each : {1, 2}) {
      (void)map.put("key", {each}, 1s);
      (void)nodes[0].topic<Line>("lobby").publish({each});
      nodes.c.run_for(59s);
      CHECK(sum_of(nodes, "feed_bytes") > 3 * 64);
      nodes.c.run_for(63s);
      CHECK(sum_of(nodes, "feed_bytes") == 0);
    }

    CHECK(logs["actor"] == received{absent, 1, absent, 2, absent});
    CHECK(logs["entity"] == received{1, 2});
  });
}

}  // namespace topic_test
}  // namespace
