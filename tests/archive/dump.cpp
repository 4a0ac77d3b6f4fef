#include "cluster/services/entity_dump.hpp"

#include <algorithm>
#include <chrono>
#include <functional>
#include <set>
#include <sstream>
#include <string>
#include <utility>

#include <doctest/doctest.h>

#include "support/till_kit.hpp"

namespace dump_test {

using namespace std::chrono_literals;
using namespace support::tills;
using casty::cluster::dump_page;
using casty::simulation::cluster;

enum class content : bool { events, states };

struct whole_dump {
  [[nodiscard]] auto count(const std::string& part) const {
    return std::ranges::count_if(
        lines, [&part](const std::string& each) { return each.find(part) != std::string::npos; });
  }

  std::set<std::string> lines;
  std::set<std::string> problems;
  std::set<std::string> notes;
  int pages = 0;
};

whole_dump dump(cluster& c, content wanted, const std::function<void(int pages)>& between = {}) {
  whole_dump whole;
  dump_page page;
  do {
    const int earlier = whole.pages;
    const auto take = [&](dump_page arrived) {
      page = std::move(arrived);
      ++whole.pages;
    };
    casty::cluster::start_dump(c[0].system(),
                               {"tills", wanted == content::states, page.next_cursor, take});
    c.eventually("a page", [&] { return whole.pages != earlier; }, 120s);
    CHECK(page.status.detail == "");
    std::istringstream text(page.lines);
    for (std::string line; std::getline(text, line);) {
      CHECK(whole.lines.insert(line).second);
    }
    whole.problems.insert(page.problems.begin(), page.problems.end());
    whole.notes.insert(page.notes.begin(), page.notes.end());
    if (between) {
      between(whole.pages);
    }
  } while (!page.next_cursor.empty());
  return whole;
}

void book(cluster& c, const std::string& id, const Order& order) {
  (void)c[0].system().ask<Book>(tills[id], order).get();
}

TEST_CASE("archive/dump: it has the data of one type, without erased and internal records") {
  for (const std::string storage : {"sqlite:events", "memory", "postgresql://simulated"}) {
    CAPTURE(storage);
    constexpr casty::entity_type<Till> others("others");
    till_cluster t;
    t.options.node.storage = storage;
    t.program = [&](casty::simulation::node& node) {
      (void)host_tills(node.system(), t.world, t.hosted);
      (void)node.system().host(others, till(t.world), t.hosted);
    };
    t.run([&](cluster& c) {
      CHECK(dump(c, content::events).lines.empty());
      CHECK(dump(c, content::states).lines.empty());
      for (const std::string id : {"a", "", "a/b", "erased"}) {
        book(c, id, {.id = 1, .cents = 5, .reminds = true});
      }
      (void)c[0].system().ask<Book>(others["a"], Order{}).get();
      (void)c[0].system().erase(tills["erased"]).get();
      c.run_for(10s);

      const whole_dump events = dump(c, content::events);
      const whole_dump states = dump(c, content::states);

      CHECK(events.lines.size() == 6);
      CHECK(events.count(R"({"id":"a/b","sequence":1,"time":"20)") == 1);
      CHECK(events.count(R"("type":"support::tills::Entry","value":{"is":"ticked",)") == 3);
      CHECK(events.notes.empty());
      CHECK(states.lines.size() == 3);
      CHECK(states.count(R"("type":"support::tills::Books","value":{"cents":5,)") == 3);
    });
  }
}

TEST_CASE("archive/dump: large values take several pages, which survive a failover") {
  for (const content wanted : {content::events, content::states}) {
    till_cluster().run([wanted](cluster& c) {
      for (int id = 0; id < 24; ++id) {
        book(c, std::to_string(id), {.padding = std::string(id == 0 ? 1'200'000 : 140'000, 'x')});
      }

      const whole_dump whole = dump(c, wanted, [&c](int pages) {
        if (pages == 1) {
          c[2].kill();
        }
      });

      CHECK(whole.pages > 2);
      CHECK(whole.lines.size() == 24);
      CHECK(whole.problems.empty());
    });
  }
}

TEST_CASE("archive/dump: it ends although entities write faster than its reader reads") {
  till_cluster t;
  t.hosted.num_shards = 1;
  t.run([](cluster& c) {
    const auto write = [&c](int pages) {
      REQUIRE(pages < 5);
      book(c, std::to_string(pages), {.padding = std::string(1'100'000, 'x')});
    };
    write(0);

    CHECK(dump(c, content::events, write).lines.size() == 1);
  });
}

TEST_CASE("archive/dump: two dumps can append their markers at the same time") {
  till_cluster t;
  t.options.node.storage = "postgresql://simulated";
  t.run([](cluster& c) {
    book(c, "a", {});
    std::string other;
    casty::cluster::start_dump(
        c[0].system(), {"tills", false, "", [&](const dump_page& page) { other = page.lines; }});

    CHECK(dump(c, content::events).lines.size() == 1);
    c.eventually("the other dump", [&] { return !other.empty(); }, 10s);
  });
}

TEST_CASE("archive/dump: it passivates the entities that it starts, and names unreadable ones") {
  till_cluster t;
  t.run([&](cluster& c) {
    for (const std::string id : {"a", "b", "c"}) {
      book(c, id, {});
    }
    c.run_for(300s);
    book(c, "a", {});

    CHECK(dump(c, content::states).lines.size() == 3);
    c.run_for(1s);
    t.world.has_broken_events = true;  // so only a running entity has its state
    const whole_dump second = dump(c, content::states);

    CHECK(second.count(R"({"id":"a")") == 1);
    REQUIRE(second.problems.size() == 2);
    CHECK(second.problems.begin()->starts_with("'b': the entity cannot start"));
    CHECK(dump(c, content::events).lines.size() == 4);
  });
}

TEST_CASE("archive/dump: deleted events are missing, but count in the state") {
  till_cluster t;
  t.hosted.snapshots = casty::snapshot_policy{.events = 4, .keep = 1, .deletes_events = true};
  t.run([](cluster& c) {
    for (int id = 1; id <= 10; ++id) {
      book(c, "a", {.id = id, .cents = 1});
    }
    c.run_for(30s);

    CHECK(dump(c, content::events).count(R"("id":1,)") == 0);
    CHECK(dump(c, content::states).count(R"("value":{"cents":10,)") == 1);
  });
}

TEST_CASE(
    "archive/dump: pinned entities of behaviors::sharded appear once, as arrays with a note") {
  for (const bool shares_database : {false, true}) {
    till_cluster t;
    t.program = [shares_database](casty::simulation::node& node) {
      casty::sharding_options options{.num_shards = 4, .name_prefix = "tills/"};
      options.journal = shares_database ? node.shared_journal("bank") : node.journal("bank");
      options.pinned_to = {casty::simulation::address_of(0), casty::simulation::address_of(1)};
      (void)node.system().spawn(older_tills("tills/", options), "tills");
    };
    t.run([](cluster& c) {
      for (int id = 0; id < 10; ++id) {
        book(c, std::to_string(id), {.cents = 5});
      }

      const whole_dump events = dump(c, content::events);

      CHECK(events.count(R"("value":[0,0,5,""])") == 10);
      CHECK(events.notes.size() == 1);
      CHECK(dump(c, content::states).count(R"("value":[5,)") == 10);
    });
  }
}

}  // namespace dump_test
