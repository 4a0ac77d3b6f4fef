// The keys of `once_for`.
#include "persistence/detail/key_records.hpp"

#include <chrono>
#include <string>
#include <vector>

#include <doctest/doctest.h>

#include "casty/config/load.hpp"
#include "support/seed_search.hpp"
#include "support/till_audit.hpp"
#include "support/till_kit.hpp"

namespace {

using namespace std::chrono_literals;
using namespace support::tills;
using casty::simulation::cluster;

TEST_CASE("persistence/detail/key_records: callers repeat keys through other nodes under faults") {
  support::explore(run_keys, "repeated keys");
}

TEST_CASE("persistence/detail/key_records: a repetition gets the stored reply, also a rejection") {
  for (const bool is_hosted : {true, false}) {
    till_kit t;
    const auto start = [&] {
      t.kit.restart();
      is_hosted ? t.host()
                : (void)t.kit.spawn(older_tills("tills/", {.journal = t.kit.journal()}), tills);
    };
    start();
    CHECK(t.book_once("early", {.cents = -3}).value().is_rejected());
    CHECK(t.book_once("first", {.cents = 5}).value().value() == 5);
    CHECK(t.book_once("second", {.cents = 5}).value().value() == 10);

    start();

    CHECK(t.book_once("early", {.cents = -3}).value().is_rejected());
    CHECK(t.book_once("first", {.cents = 5}).value().value() == 5);
    CHECK(t.kit.ask<Book>(tills["b"].once_for("first"), Order{.cents = 1}).value().value() == 1);
    CHECK(t.read().cents == 10);
  }
}

TEST_CASE("persistence/detail/key_records: a repetition in the same batch shares the outcome") {
  till_cluster t;
  t.run([&](cluster& c) {
    std::vector<casty::future<Verdict>> replies;
    replies.reserve(12);
    for (unsigned each = 0; each < 12; ++each) {
      replies.push_back(
          c[each % 4].system().ask<Book>(tills["a"].once_for("key"), Order{.cents = 5}));
    }

    for (casty::future<Verdict>& each : replies) {
      CHECK(each.get().value() == 5);
    }
    CHECK(t.world.runs[0] == 1);
  });
}

TEST_CASE("persistence/detail/key_records: a key belongs to one message and its fields") {
  till_kit t;
  t.host();
  const auto keyed = tills["a"].once_for("tags");
  std::unordered_set<std::string> tags{"a", "b", "c", "d", "e"};
  CHECK(t.kit.ask<Tag>(keyed, tags).has_value());

  tags.rehash(1000);
  CHECK(t.kit.ask<Tag>(keyed, tags).has_value());
  tags.insert("f");
  CHECK(fails_with(t.kit.ask<Tag>(keyed, tags), errc::key_reused, "other fields"));
  CHECK(fails_with(t.book_once("tags", {}), errc::key_reused, "tills::Tag"));
  CHECK(t.read().cents == 1);
}

TEST_CASE("persistence/detail/key_records: a key has 1 to 255 bytes, of any value") {
  till_kit t;
  t.host();

  CHECK_THROWS_WITH((void)tills["a"].once_for(""), doctest::Contains("1 to 255"));
  CHECK_THROWS_WITH((void)tills["a"].once_for(std::string(256, 'x')), doctest::Contains("256"));
  const auto longest = tills[std::string(1024, '\xFF')].once_for(std::string(255, '\0'));
  CHECK(t.kit.ask<Book>(longest, Order{.cents = 1}).value().value() == 1);
  CHECK(t.kit.ask<Book>(longest, Order{.cents = 1}).value().value() == 1);
}

TEST_CASE("persistence/detail/key_records: a handler without the context runs once for a key") {
  till_kit t;
  t.host();
  CHECK(t.kit.ask<Sum>(tills["a"].once_for("read"), 1).value() == 0);
  CHECK(t.book_once("write", {.cents = 5}).has_value());

  t.restart();

  CHECK(t.kit.ask<Sum>(tills["a"].once_for("read"), 1).value() == 0);
  CHECK(fails_with(t.kit.ask<Sum>(tills["a"].once_for("read"), 2), errc::key_reused));
  CHECK(fails_with(t.kit.ask<Sum>(tills["a"].once_for("write"), 1), errc::key_reused));
  CHECK(fails_with(t.book_once("read", {}), errc::key_reused));
  CHECK(t.world.sums == 1);
}

TEST_CASE("persistence/detail/key_records: reads and writes have separate budgets of keys") {
  const casty::entity_options options{.keep_keys_for = 1h, .keys_max = 2};
  till_kit t;
  t.host(options);
  const auto read = [&](const char* key) { return t.kit.ask<Sum>(tills["a"].once_for(key), 1); };
  CHECK(read("read 1").has_value());
  CHECK(t.book_once("write 1", {.cents = 1}).has_value());
  CHECK(read("read 2").has_value());

  SUBCASE("in the same incarnation") {}
  SUBCASE("after a restart") { t.restart(options); }
  SUBCASE("after an erasure has stored the keys again") {
    CHECK(t.kit.system().erase(tills["a"]).get());
    t.restart(options);
  }

  CHECK(fails_with(read("read 3"), errc::full, "keys of reads"));
  CHECK(t.book_once("write 2", {.cents = 1}).has_value());
  CHECK(fails_with(t.book_once("write 3", {.cents = 1}), errc::full));
  t.kit.advance(61min);
  CHECK(read("read 3").has_value());
}

TEST_CASE("persistence/detail/key_records: a handler that throws stores no key") {
  till_kit t;
  t.host();

  CHECK(fails_with(t.book_once("key", {.has = flaw::throws}), errc::handler_failed));
  CHECK(t.book_once("key", {.cents = 1}).value().value() == 1);
}

TEST_CASE("persistence/detail/key_records: keys last for their time, and none is dropped early") {
  const casty::entity_options options{.keep_keys_for = 1h, .keys_max = 2};
  till_kit t;
  t.host(options);
  (void)t.book_once("first", {.cents = 1});
  t.kit.advance(30min);
  (void)t.book_once("second", {.cents = 1});

  t.kit.advance(29min);
  t.restart(options);
  CHECK(fails_with(t.book_once("third", {.id = 3}), errc::full, "keys_max"));
  CHECK(t.world.runs[3] == 0);
  CHECK(t.book_once("first", {.cents = 1}).value().value() == 1);

  t.kit.advance(2min);
  CHECK(t.book_once("first", {.cents = 1}).value().value() == 3);
  CHECK(t.book_once("second", {.cents = 1}).value().value() == 2);
}

TEST_CASE("persistence/detail/key_records: the configuration sets the limits, with a warning") {
  till_cluster t;
  t.options.node.config =
      casty::parse_config("[actors.tills.sharding]\nkeys_max = 4\nkeep_keys_for_seconds = 30");
  t.run([&](cluster& c) {
    const auto book = [&](int key) {
      return c[3].system().ask<Book>(tills["a"].once_for(std::to_string(key)), Order{}).wait();
    };
    for (int key = 0; key < 4; ++key) {
      CHECK(book(key).has_value());
    }

    CHECK(fails_with(book(4), errc::full, "keep_keys_for"));
    CHECK(t.log.count("half of the keys") == 1);
    c.run_for(31s);
    CHECK(book(4).has_value());
  });
}

TEST_CASE("persistence/detail/key_records: an erasure keeps only the hash, and a key lists no id") {
  till_kit t;
  const auto hosted = host_tills(t.kit.system(), t.world);
  CHECK(t.book_once("refused", {.cents = -1}).value().is_rejected());
  CHECK(hosted.ids().get().entries.empty());
  (void)t.book_once("key", {.cents = 5});
  CHECK(hosted.ids().get().entries.size() == 1);

  CHECK(hosted["a"].erase().get());
  CHECK(t.book_once("later", {.cents = -1}).value().is_rejected());
  CHECK(hosted.ids().get().entries.empty());
  t.restart();

  CHECK(fails_with(t.book_once("key", {.cents = 5}), errc::no_reply));
  CHECK(fails_with(t.book_once("refused", {.cents = -1}), errc::no_reply));
  CHECK(t.read().cents == 0);
}

TEST_CASE("persistence/detail/key_records: a client can send the first key of a cluster") {
  till_cluster t;
  t.run([&](cluster& c) {
    CHECK(c[3].system().ask<Book>(tills["a"].once_for("key"), Order{}).wait().has_value());
  });
}

TEST_CASE("persistence/detail/key_records: one entity takes 100 keys a second for 15 minutes") {
  constexpr int keys = 100'000;
  till_cluster t;
  t.world.keeps_entries = false;
  t.hosted.keep_keys_for = 15min;
  t.hosted.snapshots = {.events = 100};
  t.run([&](cluster& c) {
    int replies = 0;
    for (int key = 0; key < keys; ++key) {
      c[0].system()
          .ask<Book>(tills["a"].once_for(std::to_string(key)), Order{.cents = 1})
          .then([&replies](const casty::result<Verdict>& reply) { replies += reply ? 1 : 0; });
      if (key % 50 == 49) {
        c.run_for(500ms);
      }
    }
    c.run_for(5s);

    CHECK(replies == keys);
    double records = 0;
    for (unsigned each = 0; each < 3; ++each) {
      records += metric_of(c[each].system(), "casty_journal_events_total");
      c[each].kill();
    }
    CHECK(records <= 3 * keys);
    c.heal();
    const auto repeated = tills["a"].once_for("50000", 60s);
    CHECK(c[0].system().ask<Book>(repeated, Order{.cents = 1}).get().value() == 50'001);
  });
}

}  // namespace
