// `host`: its storage, its defaults, and asks by name.
#include "casty/sharding/hosting.hpp"

#include <array>
#include <chrono>
#include <memory>
#include <string>
#include <vector>

#include <doctest/doctest.h>

#include "casty/config/load.hpp"
#include "sharding/storage/type_storage.hpp"
#include "support/folder.hpp"
#include "support/till_kit.hpp"

namespace {

using namespace std::chrono_literals;
using namespace support::tills;
using casty::simulation::cluster;

constexpr std::array storages{"sqlite:events", "postgresql://simulated"};

std::shared_ptr<casty::sharding::type_storage> storage_of(casty::clustered_actor_system& node) {
  return casty::sharding::find_storage(casty::detail::shards_of(node), "tills");
}

void start_older(casty::simulation::node& node, const std::string& storage) {
  const casty::sharding_options options{
      .num_shards = 3,
      .journal = node.system().storage(),
      .replication = {.replicas = storage.starts_with("sqlite") ? 2 : 0}};
  (void)node.system().spawn(older_tills("till/", options), tills);
}

TEST_CASE("sharding/hosting: a node without a valid storage hosts nothing") {
  outside world;
  casty::clustered_actor_system node({.log = casty::log_level::off});

  CHECK_THROWS_WITH(host_tills(node, world), doctest::Contains("the node has no storage"));
  CHECK(fails_with(node.ask<Read>(tills["a"]).wait(), errc::unavailable, "has not hosted 'tills'"));
  CHECK(fails_with(node.erase(tills["a"]).wait(), errc::unavailable, "has not hosted"));
  for (const char* const wrong : {"a.db", "sqlite:", "sqlite://a.db", "mysql://me:secret@db"}) {
    CHECK_THROWS_WITH(casty::clustered_actor_system({.storage = wrong}),
                      doctest::Contains("storage is invalid; set"));
  }
  const auto config = casty::parse_config("cluster.storage = 'postgresql://me:secret@db'");
  CHECK(casty::to_toml(config).find("secret@") == std::string::npos);
}

TEST_CASE("sharding/hosting: one node serves from the file of its configuration") {
  const support::folder files;
  outside world;
  for (const std::int64_t cents : {5, 10}) {
    casty::cluster_options options = casty::cluster_options_of(
        casty::parse_config("[cluster]\nport = 0\nstorage = 'sqlite:" + files.file("a.db") + "'"));
    options.log = casty::log_level::error;
    casty::clustered_actor_system node(options);
    (void)host_tills(node, world, {.num_shards = 2});

    CHECK(node.ask<Book>(tills["a"], Order{.cents = 5}).get().value() == cents);
    CHECK(&*node.storage() == &*node.storage());
  }
}

TEST_CASE("sharding/hosting: the defaults are those of the manual") {
  for (const std::string storage : {"sqlite:events", "postgresql://simulated", "memory"}) {
    till_cluster t;
    t.options.node.storage = storage;
    t.hosted = {};
    t.run([&](cluster& c) {
      const auto type = storage_of(c[0].system());
      const casty::sharding::chosen_limits& limits = type->limits().chosen();

      CHECK(type->layout().name_prefix == "tills/");
      CHECK(type->layout().num_shards == 100);
      CHECK(type->layout().has_streams() != storage.starts_with("postgres"));
      CHECK((limits.skips_late && limits.wait_max == 2s));
      CHECK((limits.waking_max == 64 && limits.running_max == 100'000));
      CHECK((limits.messages.keys_max == 100'000 && limits.messages.keep_keys_for == 24h));
    });
  }
}

TEST_CASE("sharding/hosting: the code overrides the configuration, and that the defaults") {
  for (const bool has_code : {false, true}) {
    till_cluster t;
    t.options.node.storage = "memory";
    t.options.node.config = casty::parse_config(
        "[actors.tills]\nreplication.replicas = 0\n[actors.tills.sharding]\nnum_shards = 4\n"
        "skips_late = true\nwait_max_seconds = 7\nwaking_max = 8\nrunning_max = 9");
    t.hosted = {};
    if (has_code) {
      t.hosted = {.num_shards = 100,
                  .replication = {.replicas = 1},
                  .skips_late = false,
                  .wait_max = 0s,
                  .waking_max = 0,
                  .running_max = 0};
    }
    t.run([&](cluster& c) {
      const auto type = storage_of(c[0].system());
      const casty::sharding::chosen_limits& limits = type->limits().chosen();

      CHECK(type->layout().num_shards == (has_code ? 100 : 4));
      CHECK(type->layout().has_streams() == has_code);
      CHECK(limits.skips_late != has_code);
      CHECK(limits.wait_max == (has_code ? 0s : 7s));
      CHECK(limits.waking_max + limits.running_max == (has_code ? 0 : 17));
    });
  }
}

TEST_CASE("sharding/hosting: host refuses a file without replicas, where no entity could start") {
  for (const bool is_configured : {false, true}) {
    till_cluster t;
    t.options.node.storage = "sqlite:events";
    if (is_configured) {
      t.options.node.config = casty::parse_config("defaults.replication.replicas = 0");
      t.hosted.replication = {};
    } else {
      t.hosted.replication = {.replicas = 0};
    }

    CHECK_THROWS_WITH(t.run([](cluster& /*c*/) {}),
                      doctest::Contains("replication.replicas of 'tills' is 0"));
  }
}

TEST_CASE("sharding/hosting: a node warns if only [defaults] turns off the replicas of a type") {
  const auto warnings = [](const std::string& storage, const std::string& file,
                           const casty::replication_options& code) {
    till_cluster t;
    t.options.node.storage = storage;
    t.options.node.config = casty::parse_config(file);
    t.hosted.replication = code;
    t.run([](cluster& /*c*/) {});
    return t.log.count("[defaults.replication] has replicas = 0");
  };
  const std::string copied = "defaults.replication.replicas = 0\n";

  CHECK(warnings("memory", copied, {}) == 3);
  CHECK(warnings("postgresql://simulated", copied, {}) == 0);
  CHECK(warnings("memory", copied, {.replicas = 0}) == 0);
  CHECK(warnings("memory", copied + "actors.tills.replication.replicas = 0", {}) == 0);
  CHECK(warnings("memory", "defaults.replication.replicas = 1", {}) == 0);
  CHECK(warnings("memory", "", {}) == 0);
}

TEST_CASE("sharding/hosting: the remaining options reach the entities") {
  till_kit t;
  CHECK_THROWS_WITH(t.host({.commands_per_write = 0}), doctest::Contains("commands_per_write"));
  CHECK_THROWS_WITH(t.host({.journal = casty::in_memory_journal()}), doctest::Contains("another"));
  t.host({.name_prefix = "", .passivate_after = 1s, .deliveries_max = 1, .stored_bytes_max = 150});

  CHECK(t.book({.cents = 1}).has_value());
  CHECK(!t.records("a").empty());
  CHECK(fails_with(t.book({.calls = true}), errc::full, "stored_bytes_max"));
  t.kit.advance(3s);
  CHECK(t.metric("casty_entities") == 0);

  till_cluster others;
  others.hosted.role = "absent";
  others.run([&](cluster& c) {
    CHECK(fails_with(c[0].system().ask<Read>(tills["a"]).wait(), errc::timeout));
  });
}

TEST_CASE("sharding/hosting: a busy entity writes its commands together") {
  const auto time_of_burst = [](std::uint32_t commands_per_write) {
    till_cluster t;
    t.hosted.commands_per_write = commands_per_write;
    duration lasted;
    t.run([&](cluster& c) {
      (void)c[0].system().ask<Read>(tills["a"]).get();
      lasted = duration() - c.now();
      std::vector<casty::future<Verdict>> replies;
      while (replies.size() < 50) {
        replies.push_back(c[0].system().ask<Book>(tills["a"], Order{}));
      }
      (void)replies.back().get();
      lasted = lasted + c.now();
    });
    return lasted.count();
  };

  CHECK(5 * time_of_burst(casty::entity_options().commands_per_write) < time_of_burst(1));
}

TEST_CASE("sharding/hosting: a client opens a type at its first asks, and keeps their order") {
  till_cluster t;
  t.options.node.clients_may_erase = true;
  t.run([&](cluster& c) {
    constexpr casty::entity_type<Till> misspelled("tils");
    std::vector<casty::future<Verdict>> replies;
    while (replies.size() < 40) {
      replies.push_back(c[3].system().ask<Book>(tills["a"], Order{.cents = 1}));
      c.run_for(100us);
    }

    for (std::size_t at = 0; at < replies.size(); ++at) {
      CHECK(replies[at].get().value() == at + 1);
    }
    CHECK(fails_with(c[3].system().ask<Read>(misspelled["a"]).wait(), errc::unknown_type, "tils"));
    c[3].kill();
    c[3].start();
    CHECK(c[3].system().erase(tills["a"]).get());
  });
}

TEST_CASE("sharding/hosting: an actor asks by name, and the ask survives a failover") {
  till_cluster t;
  t.run([&](cluster& c) {
    std::int64_t got = 0;
    const auto ask = [&](casty::actor_context<Tick>& ctx,
                         Tick /*m*/) -> casty::task<casty::behavior<Tick>> {
      auto asked = ctx.ask<Book>(tills[std::string(40, 'w')], Order{.cents = 7});
      const Verdict verdict = co_await asked;
      got = verdict.value();
      co_return casty::behaviors::stopped;
    };
    c[3].system().spawn(casty::behaviors::receive<Tick>(ask)).tell(Tick{});

    c.eventually("the handler runs", [&] { return t.world.runs[0] != 0; }, 5s);
    for (unsigned each = 0; each < 3; ++each) {
      if (metric_of(c[each].system(), "casty_entities") != 0) {
        c[each].kill();
      }
    }

    c.eventually("the reply", [&] { return got == 7; }, 15s);
  });
}

TEST_CASE("sharding/hosting: a type switches in a rolling update, and back") {
  for (const std::string storage : storages) {
    till_cluster t;
    t.options.node.storage = storage;
    t.program = [&](casty::simulation::node& node) {
      node.version() == "new"
          ? (void)host_tills(node.system(), t.world, {.name_prefix = "till/", .num_shards = 3})
          : start_older(node, storage);
    };
    t.run([&](cluster& c) {
      std::array<std::int64_t, 2> sums = {};
      for (unsigned step = 0; step < 10; ++step) {
        for (unsigned order = 0; order < 60; ++order) {
          const auto to = tills[std::to_string(order % 2)];
          CHECK(c[3].system().ask<Book>(to, Order{.cents = 1}).get().value() ==
                ++sums.at(order % 2));
          c.run_for(100ms);
        }
        c[step % 3].stop();
        c[step % 3].set_version(step / 3 == 1 ? "old" : "new");
        c[step % 3].start();
      }
    });
  }
}

TEST_CASE("sharding/hosting: a type that forgets its former prefix never reads as empty") {
  for (const std::string storage : storages) {
    CAPTURE(storage);
    till_cluster t;
    std::string refusal;
    t.options.node.storage = storage;
    t.program = [&](casty::simulation::node& node) {
      try {
        node.version().empty() ? start_older(node, storage)
                               : (void)host_tills(node.system(), t.world, t.hosted);
      } catch (const casty::error& refused) {
        refusal = refused.what();
      }
    };
    t.run([&](cluster& c) {
      const auto restart_all = [&] {
        for (unsigned each = 0; each < 3; ++each) {
          c[each].kill();
          c[each].set_version("new");
        }
        c.heal();
        c.run_for(30s);
        return c[0].system().ask<Read>(tills["a"]).wait();
      };
      (void)c[0].system().ask<Book>(tills["a"], Order{.cents = 5}).get();

      const casty::result<Books> forgotten = restart_all();
      CHECK(!forgotten);
      refusal += support::error_text(forgotten);
      CHECK(refusal.find("set name_prefix") != std::string::npos);
      CHECK(refusal.find("'till/a'") != std::string::npos);

      t.hosted.name_prefix = "till/";
      CHECK(restart_all().value().cents == 5);
    });
  }
}

TEST_CASE("sharding/storage/prefix_check: a changed prefix is refused in both forms") {
  for (const std::string storage : storages) {
    for (const bool is_hosted : {true, false}) {
      CAPTURE(storage);
      CAPTURE(is_hosted);
      till_cluster t;
      std::string prefix = "tills/";
      std::string refusal;
      t.options.node.storage = storage;
      t.program = [&](casty::simulation::node& node) {
        const casty::sharding_options older{
            .num_shards = 3,
            .journal = node.system().storage(),
            .replication = {.replicas = storage.starts_with("sqlite") ? 2 : 0},
            .name_prefix = prefix};
        t.hosted.name_prefix = prefix;
        try {
          is_hosted ? (void)host_tills(node.system(), t.world, t.hosted)
                    : (void)node.system().spawn(older_tills(prefix, older), tills);
        } catch (const casty::error& refused) {
          refusal = refused.what();
        }
      };
      t.run([&](cluster& c) {
        const auto restart_with = [&](const std::string& next) {
          prefix = next;
          for (unsigned each = 0; each < 3; ++each) {
            c[each].kill();
          }
          c.heal();
          c.run_for(30s);
          return c[0].system().ask<Read>(tills["a"]).wait();
        };
        (void)c[0].system().ask<Book>(tills["a"], Order{.cents = 5}).get();

        for (const char* const changed : {"till-", "till"}) {
          refusal.clear();
          const casty::result<Books> books = restart_with(changed);
          REQUIRE(!books);
          CHECK((refusal + support::error_text(books)).c_str() ==
                doctest::Contains("the storage has 'tills/a'"));
        }
        CHECK(restart_with("tills/").value().cents == 5);
      });
    }
  }
}

TEST_CASE("sharding/hosting: a new node with a forgotten prefix serves none of the older data") {
  till_cluster t;
  t.program = [&](casty::simulation::node& node) {
    node.version().empty() ? start_older(node, "sqlite")
                           : (void)host_tills(node.system(), t.world, t.hosted);
  };
  t.run([&](cluster& c) {
    for (int id = 0; id < 20; ++id) {
      (void)c[0].system().ask<Book>(tills[std::to_string(id)], Order{.cents = 5}).get();
    }
    c[2].stop();
    c[2].wipe_disk();
    c[2].set_version("new");
    c[2].start();
    c.run_for(40s);
    c[1].stop();
    c.run_for(20s);

    for (int id = 0; id < 20; ++id) {
      const auto books = c[0].system().ask<Read>(tills[std::to_string(id)].exactly_once(2s)).wait();
      CHECK((!books || books->cents == 5));
    }
    CHECK(t.log.has_in_field("set name_prefix"));
  });
}

TEST_CASE("sharding/hosting: a new type passes beside the entities of others, also when unused") {
  till_kit t;
  const auto start = [&] {
    t.kit.restart();
    const auto others = t.kit.spawn(older_tills("other/", {.journal = t.kit.journal()}), "others");
    (void)t.kit.ask<Book>(others["a"], Order{.cents = 5}).value();
    t.host();
  };
  start();
  start();

  CHECK(t.book({.cents = 1}).value().value() == 1);
}

TEST_CASE("sharding/hosting: starts_empty accepts a new prefix") {
  till_kit t;
  t.host({.name_prefix = "till/"});
  (void)t.book({.cents = 5});

  CHECK_THROWS_WITH(t.restart(), doctest::Contains("set name_prefix"));
  t.restart({.starts_empty = true});
  CHECK(t.read().cents == 0);
}

TEST_CASE("sharding/hosting: a sender refuses new asks while its own queue stands") {
  till_cluster t;
  t.program = [&](casty::simulation::node& node) {
    const auto own = t.kept.emplace_back(std::make_shared<outside>());
    own->keeps_entries = false;
    own->on_order = [&node](const Order& /*order*/) { node.occupy(1ms); };
    (void)host_tills(node.system(), *own, t.hosted);
  };
  std::map<errc, int> ends;
  t.run([&](cluster& c) {
    ends.clear();
    (void)c[3].system().ask<Read>(tills["a"]).get();
    c.offer_load(2000, 20s, [&] {
      c[3].system().ask<Book>(tills["a"], Order{}).then([&](const casty::result<Verdict>& reply) {
        ++ends[reply ? errc{} : reply.error()];
      });
    });
    c.run_for(30s);

    CHECK(ends[errc{}] + ends[errc::overloaded] > 39'000);
    CHECK(ends[errc{}] > 18'000);
    CHECK(ends[errc::overloaded] > 10'000);
    CHECK(ends.size() == 2);
  });
}

TEST_CASE("sharding/hosting: a flood over many entities is refused, and ends by itself") {
  till_cluster t;
  t.hosted = {.num_shards = 30};
  t.program = [&](casty::simulation::node& node) {
    const auto own = t.kept.emplace_back(std::make_shared<outside>());
    own->keeps_entries = false;
    own->on_order = [&node](const Order& /*order*/) { node.occupy(20ms); };
    (void)host_tills(node.system(), *own, t.hosted);
  };
  t.options.node.workers = 1;  // so the cluster handles 150 orders a second
  std::map<errc, int> ends;
  int slow_refusals = 0;
  int sent = 0;
  t.run([&](cluster& c) {
    const auto order = [&] {
      auto asked = c[3].system().ask<Book>(tills[std::to_string(++sent % 2000)], Order{});
      std::move(asked).then([&, began = c.now()](const casty::result<Verdict>& reply) {
        ++ends[reply ? errc{} : reply.error()];
        slow_refusals += fails_with(reply, errc::overloaded) && c.now() - began > 200ms ? 1 : 0;
      });
    };
    c.offer_load(75, 5s, order);
    c.run_for(7s);
    CHECK(ends == std::map<errc, int>{{errc{}, sent}});

    ends.clear();
    c.offer_load(300, 30s, order);
    c.run_for(40s);
    CHECK(ends[errc{}] > 4200);
    CHECK(ends[errc::overloaded] > 3500);
    CHECK(ends[errc{}] + ends[errc::overloaded] > 8500);
    CHECK(slow_refusals < 200);

    ends.clear();
    sent = 0;
    c.offer_load(75, 2s, order);
    c.run_for(4s);
    CHECK(ends == std::map<errc, int>{{errc{}, sent}});
  });
}

TEST_CASE("sharding/hosting: snapshots do not store a backlog of requests again and again") {
  till_kit t;
  t.world.keeps_entries = false;
  t.host();
  for (int round = 0; round < 5; ++round) {
    for (int each = 0; each < 1000; ++each) {
      (void)t.kit.system().ask<Book>(tills["a"], Order{.cents = 1});
    }
    t.kit.run();
  }

  CHECK(t.read().cents == 5000);
  CHECK(t.records().size() < 3 * 5000);
}

}  // namespace
