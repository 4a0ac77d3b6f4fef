#include "ddata/conversion.hpp"

#include <algorithm>
#include <array>
#include <chrono>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

#include "cluster/services/node_services.hpp"
#include "ddata/client/structure.hpp"
#include "support/data_cluster.hpp"
#include "support/data_machine.hpp"
#include "support/seed_range.hpp"

namespace {
namespace conversion_test {

using namespace std::chrono_literals;
using namespace support;
using namespace support::data;
using casty::cluster::archived_shard;
using ddata::data_kind;
using ddata::encoded;

struct routed_operation {
  data_kind kind;
  std::string name;
  std::string bytes;
  std::string key = {};
  std::uint64_t shards = 0;
  std::string label = {};
};

/// The shards of an object, without a cluster. Each shard has its own time.
struct stored_object {
  explicit stored_object(std::uint32_t num_shards) : shards(num_shards) {}

  void set_wall(std::uint64_t now) {
    const casty::duration wall = ddata::time_in(1'000'000 + now);
    for (std::uint64_t offset = 0; const stored_shard& each : shards) {
      ddata::shard_state& state = each.current->state;
      const ddata::shard_time stored = state.stored_time();
      offset += 977;
      state.set_time(
          {state.has_seen_terms() ? stored.elapsed + (wall - stored.wall) : ddata::time_in(offset),
           wall},
          each.epoch, each.current->log.changes());
    }
  }

  std::string apply(const routed_operation& next) {
    const auto count = static_cast<std::uint32_t>(shards.size());
    const std::uint32_t home = ddata::home_of(next.name, count);
    stored_shard& shard = shards.at(
        next.key.empty()
            ? home
            : ddata::shard_of_key(next.key, home, ddata::parts_of(next.shards, count), count));
    const std::string id = static_cast<char>(next.kind) + next.name;
    const std::string bytes =
        ddata::selection_fields{id, next.label, next.shards, next.name}.bytes() + next.bytes;
    std::string replies;
    ++batches;
    REQUIRE(shard.current->state.apply({{1, 1}, batches, batches, 0, bytes}, shard.epoch, replies,
                                       shard.current->log.changes()));
    shard.write_all();
    return replies;
  }

  [[nodiscard]] std::vector<archived_shard> archived() const {
    std::vector<archived_shard> logs;
    for (const stored_shard& each : shards) {
      if (!each.events.empty()) {
        logs.emplace_back([&each](std::uint64_t previous) {
          const auto& [sequence, event] = *each.events.upper_bound(previous);
          return casty::event_page{
              .first = sequence, .events = {event}, .last = each.events.rbegin()->first};
        });
      }
    }
    return logs;
  }

  // The epochs stay low, as for data in memory.
  [[nodiscard]] stored_object converted(std::uint32_t num_shards, bool reverses = false) const {
    std::vector<archived_shard> logs = archived();
    if (reverses) {
      std::ranges::reverse(logs);
    }
    const auto result = ddata::convert_shards(logs, "data", num_shards);
    stored_object next(num_shards);
    next.archived_epoch = result.epoch;
    for (const auto& entity : result.entities) {
      stored_shard& shard = next.shards.at(entity.shard);
      for (std::uint64_t sequence = entity.previous; const auto& event : entity.events) {
        shard.events.emplace(++sequence, event);
      }
      shard.recover();
    }
    return next;
  }

  std::vector<stored_shard> shards;
  std::uint64_t batches = 0;
  std::uint64_t archived_epoch = 0;
};

routed_operation random_operation(casty::testkit::seeded_random& random, std::uint64_t claim,
                                  bool uses_terms) {
  using enum op_code;
  const auto below = [&](std::uint64_t bound) { return random.next() % bound; };
  const auto one_of = [&](const std::vector<op_code>& codes) {
    return code_of(codes[below(codes.size())]);
  };
  const std::uint64_t number = below(4);
  routed_operation next{
      .kind = data_kind::queue, .name = "name " + std::to_string(number), .bytes = {}};
  next.label = "type " + std::to_string(below(3));
  if (uses_terms && below(2) == 0) {
    next.bytes =
        ddata::terms_fields{ddata::time_in(below(400)), std::array{0U, 1U, 2U, 9U}.at(below(4))}
            .bytes();
  }
  const std::string value = std::to_string(claim);
  const std::uint64_t choice = below(16);
  if (choice < 5) {
    next.kind = choice == 0 ? data_kind::set : data_kind::map;
    next.shards = std::array{1U, 3U, 10U, 4096U}.at(number);
    next.key = std::to_string(below(8));
    next.bytes += encoded({one_of({put, put, get, get, get, erase}), 0, 0, 0, next.key, value});
  } else if (choice == 5) {
    next.kind = data_kind::counter;
    next.bytes += encoded({code_of(counter_add), claim});
  } else if (choice == 6) {
    next.kind = below(2) == 0 ? data_kind::lock : data_kind::semaphore;
    next.bytes += encoded({code_of(acquire), claim, next.kind == data_kind::lock ? 1U : 2U, 1});
  } else if (choice == 7) {
    next.kind = data_kind::barrier;
    next.bytes += encoded({code_of(arrive), claim, 3, 1, value});
  } else if (choice == 8 && !next.bytes.empty()) {
    next.kind = below(2) == 0 ? data_kind::queue : data_kind::failed_queue;
    next.bytes += encoded({code_of(next.kind == data_kind::queue ? fail_first : take), claim});
  } else {
    next.bytes +=
        encoded({one_of({enqueue, enqueue, take, take, size}), claim, 0, below(4), {}, value});
  }
  return next;
}

void compare_with_unconverted(std::uint64_t seed) {
  casty::testkit::seeded_random random(seed);
  const bool uses_terms = seed % 3 != 0;
  stored_object twin(8);
  stored_object moved(8);
  for (stored_shard& each : moved.shards) {
    each.epoch = 3 + (random.next() % 100);
    each.recover();
  }
  std::uint64_t step = 0;
  std::uint64_t last_token = 0;
  for (const std::uint32_t num_shards : {13U, 8U, 1U, 5U, 5U}) {
    const std::uint64_t archived_token = last_token;
    while (++step % 300 != 0) {
      twin.set_wall(step);
      moved.set_wall(step);
      const routed_operation next = random_operation(random, step, uses_terms);
      const std::string expected = twin.apply(next);
      const std::string reply = moved.apply(next);
      if ((next.kind == data_kind::lock || next.kind == data_kind::semaphore) &&
          ddata::record_reader(expected).next().number != 0) {
        const std::uint64_t token = ddata::record_reader(reply).next().number;
        REQUIRE(token > archived_token);
        last_token = std::max(last_token, token);
      } else {
        REQUIRE(reply == expected);
      }
    }
    std::uint64_t last_position = 0;
    for (stored_shard& each : moved.shards) {
      each.write_all();
      last_position = std::max(last_position, each.current->state.claims().last_position());
    }
    for (const stored_shard& each : twin.shards) {
      each.current->state.end_all_claims(0);
    }

    const stored_object reversed = moved.converted(num_shards, true);
    moved = moved.converted(num_shards);

    REQUIRE(moved.archived_epoch >= (last_token >> ddata::ticket_bits));
    for (std::uint32_t at = 0; at < num_shards; ++at) {
      const ddata::shard_state& state = moved.shards[at].current->state;
      REQUIRE(state.sessions().empty());
      REQUIRE(state.has_seen_terms() == uses_terms);
      REQUIRE(state.claims().last_position() >= last_position);
      REQUIRE(bool(moved.shards[at].events.at(2).bytes == reversed.shards[at].events.at(2).bytes));
    }
  }
}

TEST_CASE("ddata/conversion: an object replies like one whose claims have only ended") {
  const seed_range seeds = chosen_seeds();
  for (std::uint64_t seed = seeds.first; seed <= seeds.last; ++seed) {
    CAPTURE(seed);
    compare_with_unconverted(seed);
  }
}

routed_operation on_map(op_code code, const std::string& key, std::uint64_t shards = 64,
                        const std::string& value = {}) {
  return {data_kind::map, "m", encoded({code_of(code), 0, 0, 0, key, value}), key, shards};
}

TEST_CASE("ddata/conversion: a log may have checkpoints behind its events, but no gap") {
  stored_object object(1);
  for (const char key : {'a', 'b', 'c', 'd', 'e', 'f'}) {
    (void)object.apply(on_map(op_code::put, {key}, 64, std::string(1'000'000, key)));
  }
  stored_shard& shard = object.shards[0];
  auto earlier = shard.events;
  shard.current->log.add_checkpoint();
  shard.write_all();
  shard.events.merge(earlier);
  shard.current->log.add_checkpoint();
  shard.write();
  REQUIRE(shard.current->log.can_write());

  stored_object moved = object.converted(1);

  CHECK(moved.shards[0].events.size() > 1);
  shard.events.erase(shard.events.begin(), shard.events.upper_bound(7));
  CHECK_THROWS_WITH((void)object.converted(1), doctest::Contains("have a gap"));
  for (const char key : {'a', 'b', 'c', 'd', 'e', 'f'}) {
    CHECK(bool(moved.apply(on_map(op_code::get, {key})) ==
               object.apply(on_map(op_code::get, {key}))));
  }
}

TEST_CASE("ddata/conversion: the definition of an empty map replaces parts with another one") {
  stored_object object(8);
  (void)object.apply(on_map(op_code::define, "", 2));
  for (int key = 0; key < 20; ++key) {
    (void)object.apply(on_map(op_code::put, std::to_string(key)));
  }

  for (const std::uint32_t num_shards : {1U, 13U}) {
    CHECK(object.converted(num_shards).apply(on_map(op_code::size, "", 2)) ==
          encoded({code_of(ddata::reply_code::value)}));
  }
}

TEST_CASE("ddata/conversion: equal delays of queues from different shards all end") {
  stored_object object(8);
  const std::string delayed =
      ddata::terms_fields{10ns}.bytes() + encoded({code_of(op_code::enqueue)});
  object.set_wall(0);
  for (int name = 0; name < 8; ++name) {
    (void)object.apply({data_kind::queue, std::to_string(name), delayed});
  }

  stored_object moved = object.converted(1);

  for (const std::uint64_t size : {0U, 1U}) {
    moved.set_wall(9 + size);
    for (int name = 0; name < 8; ++name) {
      CHECK(moved.apply(
                {data_kind::queue, std::to_string(name), encoded({code_of(op_code::size)})}) ==
            encoded({code_of(ddata::reply_code::done), size}));
    }
  }
}

TEST_CASE("ddata/conversion: missing events, unknown events and a doubled counter are refused") {
  stored_object object(1);
  (void)object.apply({data_kind::counter, "c", encoded({code_of(op_code::counter_add), 2})});
  const auto refusal = [&](const std::vector<casty::stored_value>& events) {
    std::vector<archived_shard> logs = object.archived();
    logs.emplace_back([&](std::uint64_t /*previous*/) {
      return casty::event_page{.first = 1, .events = events, .last = 1};
    });
    return thrown_by([&] { (void)ddata::convert_shards(logs, "data", 2); });
  };

  CHECK(has(refusal({}), "are missing"));
  CHECK(has(refusal({casty::stored_value::of(1)}), "unknown_type"));
  CHECK(has(refusal({object.shards[0].events.at(1)}), "in two data shards"));
}

template <class Reply>
struct JournalCall {
  std::function<void(casty::reply_to<Reply>)> call;
  casty::reply_to<Reply> reply_to;
};

template <class Reply>
Reply reply_of(simulation::node& node, const std::function<void(casty::reply_to<Reply>)>& call) {
  using Call = JournalCall<Reply>;
  const auto caller = node.system().spawn(casty::behaviors::receive<Call>([](const Call& asked) {
    asked.call(asked.reply_to);
    return casty::behaviors::same;
  }));
  return node.system().ask(caller, [&](auto done) { return Call{call, done}; }).get();
}

// Copies the 8 shards of the object "old" into the object "new".
void import_object(simulation::node& node) {
  const casty::journal store = node.shared_journal("db");
  const auto& services = casty::detail::cluster_services_of(node.system());
  const auto old_entities = services.data.find("old")->convert({}, {}).entities;
  std::vector<archived_shard> logs(8);
  for (std::uint32_t at = 0; at < logs.size(); ++at) {
    logs[at] = [&, at](std::uint64_t previous) {
      return reply_of<casty::event_page>(
          node, [&](const auto& done) { store->load(old_entities[at].name, previous, 3, done); });
    };
  }
  for (auto& each : services.data.find("new")->convert(logs, {}).entities) {
    each.events.insert(each.events.begin(), each.previous, casty::stored_value::of(0));
    const auto store_events = [&](const auto& done) {
      store->persist(each.name, 0, each.events, done);
    };
    const auto skip = [&](const auto& done) { store->delete_to(each.name, each.previous, done); };
    REQUIRE(reply_of<casty::journal_status>(node, store_events).detail == "");
    REQUIRE(reply_of<casty::journal_status>(node, skip).detail == "");
  }
}

TEST_CASE("ddata/conversion: data shards recover from the result, and handles find their data") {
  std::uint32_t num_shards = 13;
  const auto scenario = [&](data_cluster& nodes) {
    simulation::node& node = nodes.c[0];
    const auto restart_with = [&](std::uint32_t shards) {
      node.stop();
      num_shards = shards;
      node.start();
    };
    std::uint64_t token = 0;
    {
      const auto old = node.system().distributed(
          {.name = "old", .journal = node.shared_journal("db"), .num_shards = 8});
      const auto jobs = old.queue<int>("q", {.attempts_max = 1});
      for (int key = 0; key < 40; ++key) {
        (void)old.map<int, int>("m", {.shards = 10}).put(key, -key, key < 30 ? 100s : 1h).get();
        (void)jobs.enqueue(key).get();
      }
      CHECK(reserved(jobs.reserve()).fail().get());
      const auto job = reserved(jobs.reserve());
      const auto lock = old.lock("l");
      token = lock.acquire().get();
      import_object(node);
    }
    const casty::duration imported_at = nodes.c.now();

    restart_with(8);
    CHECK(has(failure_of(nodes[0].counter("c").increment()), "the shard cannot start"));
    restart_with(13);

    const auto map = nodes[0].map<int, int>("m", {.shards = 10});
    for (int key = 0; key < 40; ++key) {
      CHECK(map.get(key).get() == -key);
    }
    CHECK(has(failure_of(nodes[0].map<int, int>("m", {.shards = 2}).get(0)), "shards = 10"));
    const auto jobs = nodes[0].queue<int>("q", {.attempts_max = 1});
    const auto job = reserved(jobs.reserve());
    CHECK(job.value() == 1);
    CHECK(job.attempt() == 1);
    CHECK(jobs.failed().dequeue().get() == 0);
    const auto lock = nodes[0].lock("l");
    CHECK(lock.acquire(1s).get() > token);
    nodes.c.run_for(imported_at + 95s - nodes.c.now());
    CHECK(map.size().get() == 40);
    nodes.c.run_for(5s);
    CHECK(map.size().get() == 10);
  };
  const auto open = [&](simulation::node& node) {
    return node.system().distributed(
        {.name = "new", .journal = node.shared_journal("db"), .num_shards = num_shards});
  };
  with_data(scenario, open, data_nodes(1));
}

TEST_CASE("ddata/conversion: a topic keeps its entities, and owes them the report of a gap") {
  using enum op_code;
  stored_object old(8);
  const std::string message = encoded({.code = code_of(publish), .value = "text"});
  old.apply({data_kind::map, "m", encoded({code_of(subscribe), 1, 0, 0, "key"}), "key", 1});
  for (const char* const name : {"a", "b", "c"}) {
    old.apply({data_kind::topic, name,
               encoded({code_of(subscribe), 2}) +
                   encoded({code_of(add_entity), 0, 0, 0, "rooms", name}) + message});
  }

  stored_object moved = old.converted(1);

  CHECK(moved.shards[0].current->state.subscriptions().undelivered().size() == 3);
  moved = moved.converted(5);
  for (const char* const name : {"a", "b", "c"}) {
    CHECK(moved.apply({data_kind::topic, name, message}) ==
          encoded({code_of(ddata::reply_code::done), 1}));
  }
}

}  // namespace conversion_test
}  // namespace
