// The paths of single features for `bench/run counts`: JSON, routers, listings and so on.
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <future>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "casty/cluster.hpp"
#include "casty/config/load.hpp"
#include "casty/persistence.hpp"
#include "casty/runtime/routers.hpp"
#include "casty/sharding/projection.hpp"
#include "casty/wire/json.hpp"
#include "instructions/counted_path.hpp"
#include "support/require.hpp"

namespace features {

struct Reading {
  std::string sensor;
  std::int64_t at;
  double value;
  bool is_valid;
};
struct Record {
  casty::reply_to<casty::done> reply_to;
};
struct Recorded {};
struct RecordAndShow {
  casty::reply_to<std::string> reply_to;
};
struct Perform {
  std::int64_t count;
  casty::reply_to<casty::done> reply_to;
};

namespace {

namespace behaviors = casty::behaviors;
using bench::arguments;
using performer = casty::actor_context<Perform>;

constexpr casty::entity_type<Record> sensors("sensors");
constexpr std::int64_t stored_sensors = 2000;

[[noreturn]] void serve_in_actor(const arguments& given, casty::actor_system& system,
                                 const std::function<void(performer&, std::int64_t)>& perform) {
  const auto actor =
      system.spawn(behaviors::receive<Perform>([perform](performer& ctx, const Perform& m) {
        perform(ctx, m.count);
        return casty::done();
      }));
  bench::serve(given, [&](std::int64_t count) {
    (void)system.ask<Perform>(actor, count).within(bench::timeout).get();
    bench::require(system.drain(bench::timeout), "the actors do not come to rest");
  });
}

// One operation writes or reads a list of 100 structs, which has about 7 KB.
[[noreturn]] void serve_json(const arguments& given) {
  std::vector<Reading> readings;
  readings.reserve(100);
  for (std::int64_t at = 0; at < 100; ++at) {
    readings.push_back({"hall " + std::to_string(at), 1'800'000'000 + (at * 60),
                        20 + (static_cast<double>(at) / 8), at % 7 != 0});
  }
  const std::string json = casty::to_json(readings);
  const bool reads = given.path == "json_read";
  casty::actor_system system({.workers = 1});
  serve_in_actor(given, system, [&](performer& /*ctx*/, std::int64_t count) {
    for (; count > 0; --count) {
      bench::require(reads ? casty::from_json<std::vector<Reading>>(json).back().sensor == "hall 99"
                           : casty::to_json(readings) == json,
                     "the JSON is wrong");
    }
  });
}

[[noreturn]] void serve_bytes(const arguments& given) {
  const std::vector<std::byte> image(10'000, std::byte{1});
  casty::wire::byte_buffer encoded;
  casty::actor_system system({.workers = 1});
  serve_in_actor(given, system, [&](performer& /*ctx*/, std::int64_t count) {
    for (; count > 0; --count) {
      encoded.clear();
      casty::wire::encode(encoded, image);
      bench::require(
          casty::wire::decode<std::vector<std::byte>>(encoded.view()).size() == image.size(),
          "bytes are lost");
    }
  });
}

casty::behavior<std::int64_t> idler() {
  return behaviors::receive<std::int64_t>([](std::int64_t /*m*/) {});
}

[[noreturn]] void serve_pool(const arguments& given) {
  casty::actor_system system({.workers = 1});
  const auto pool = system.spawn(behaviors::pool(
      500, idler(),
      {.strategy = casty::routing::consistent_hash([](std::int64_t key) { return key; })}));
  serve_in_actor(given, system, [&](performer& /*ctx*/, std::int64_t count) {
    for (; count > 0; --count) {
      pool.tell(count);
    }
  });
}

[[noreturn]] void serve_named_spawn(const arguments& given) {
  std::string toml;
  for (char letter = 'a'; letter < 'k'; ++letter) {
    toml += std::string("[actors.'") + letter + "-.+']\nmailbox = { capacity = 100 }\n";
  }
  casty::actor_system system({.workers = 1, .config = casty::parse_config(toml)});
  std::int64_t spawned = 0;
  serve_in_actor(given, system, [&](performer& ctx, std::int64_t count) {
    for (; count > 0; --count) {
      ctx.stop(ctx.spawn(idler(), "visitor-" + std::to_string(++spawned)));
    }
  });
}

using hosted_sensors = casty::sharded_ref<Record>;

// Lists so many ids, in whole rounds over all sensors.
void list_ids(const hosted_sensors& hosted, std::int64_t count) {
  for (casty::id_page page; count > 0; count -= std::ssize(page.entries)) {
    page = hosted.ids(page.next.is_at_end() ? casty::id_cursor() : page.next).get();
  }
}

// A new projection reads all events.
void project(const hosted_sensors& hosted, const std::string& name, std::int64_t events) {
  struct progress {
    std::atomic<std::int64_t> seen = 0;
    std::promise<void> end;
  };
  const auto made = std::make_shared<progress>();
  hosted.project(name, [made, events](std::uint32_t /*part*/) {
    const auto count = [made, events](const casty::event_position& /*at*/, Recorded /*e*/) {
      if (++made->seen == events) {
        made->end.set_value();
      }
    };
    return casty::shard_projection{.on_event = casty::on_positioned_event<Recorded>(count)};
  });
  made->end.get_future().get();
}

// The first round stores the events: one for each operation, spread over the sensors.
[[noreturn]] void serve_stored(const arguments& given) {
  casty::clustered_actor_system node(
      {.workers = 1, .log = casty::log_level::warning, .storage = "sqlite:sensors.db"});
  const auto record = [](casty::entity_context<Record, Recorded>& ctx, const Record& /*m*/) {
    ctx.persist(Recorded{});
    return casty::done();
  };
  const hosted_sensors hosted = node.host(
      sensors,
      behaviors::entity(0, casty::on_event<Recorded>([](int& count, Recorded /*e*/) { ++count; }),
                        casty::on_command<Record>(record)));
  node.started();
  int rounds = 0;
  bench::serve(given, [&](std::int64_t count) {
    std::vector<casty::future<casty::done>> wave;
    for (std::int64_t at = 0; rounds == 0 && at < count; ++at) {
      wave.push_back(node.ask<Record>(sensors[std::to_string(at % stored_sensors)]));
      if (wave.size() == 100 || at + 1 == count) {
        for (casty::future<casty::done>& each : std::exchange(wave, {})) {
          (void)each.get();
        }
      }
    }
    const std::string name = "round-" + std::to_string(++rounds);
    given.path == "listed_id" ? list_ids(hosted, count) : project(hosted, name, count);
  });
}

// A command stores an event, and replies with 20 KB.
[[noreturn]] void serve_large_reply(const arguments& given) {
  constexpr casty::entity_type<RecordAndShow> charts("charts");
  casty::clustered_actor_system node(
      {.workers = 1, .log = casty::log_level::warning, .storage = "sqlite:charts.db"});
  const auto show = [](casty::entity_context<RecordAndShow, Recorded>& ctx,
                       const RecordAndShow& /*m*/) {
    ctx.persist(Recorded{});
    return std::string(20'000, 'x');
  };
  node.host(charts, behaviors::entity(
                        0, casty::on_event<Recorded>([](int& count, Recorded /*e*/) { ++count; }),
                        casty::on_command<RecordAndShow>(show)));
  node.started();
  bench::serve(given, [&](std::int64_t count) {
    for (; count > 0; --count) {
      bench::require(node.ask<RecordAndShow>(charts["a"]).get().size() == 20'000,
                     "the reply is wrong");
    }
  });
}

}  // namespace

}  // namespace features

void bench::serve_if_feature(const arguments& given) {
  if (given.path == "json_read" || given.path == "json_write") {
    features::serve_json(given);
  }
  if (given.path == "byte_vector") {
    features::serve_bytes(given);
  }
  if (given.path == "hash_pool") {
    features::serve_pool(given);
  }
  if (given.path == "named_spawn") {
    features::serve_named_spawn(given);
  }
  if (given.path == "large_reply") {
    features::serve_large_reply(given);
  }
  if (given.path == "listed_id" || given.path == "projected_event") {
    features::serve_stored(given);
  }
}
