// Entities with long histories and no snapshots, beside new entities.
#include "persistence/log/replay_turn.hpp"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

#include "casty/sharding/watching.hpp"
#include "runtime/services/system_services.hpp"
#include "support/faulty_journal.hpp"
#include "support/till_kit.hpp"

namespace replay_turn_test {

using namespace std::chrono_literals;
using namespace support::tills;
namespace simulation = casty::simulation;

using load_queue = std::deque<std::function<void()>>;

// The loads of tills wait in a queue, and return ten events.
class queued_loads final : public faulty_journal {
 public:
  queued_loads(const casty::journal& shared, simulation::node& node, load_queue& queue)
      : faulty_journal(shared), shared_(shared), node_(&node), queue_(&queue) {}

  void load(std::string_view entity, std::uint64_t previous, std::size_t count_max,
            casty::reply_to<casty::event_page> done) override {
    if (!entity.starts_with("tills/")) {
      shared_->load(entity, previous, count_max, std::move(done));
      return;
    }
    queue_->emplace_back([=, shared = shared_, node = node_, name = std::string(entity)] {
      if (node->is_up()) {
        shared->load(name, previous, std::min<std::size_t>(count_max, 10), done);
        node->wake();
      }
    });
  }

 private:
  casty::journal shared_;
  simulation::node* node_;
  load_queue* queue_;
};

// All nodes share a disk that takes 10 ms for a load.
struct old_tills {
  void run(const std::function<void(simulation::cluster&)>& scenario) {
    t.world.keeps_entries = false;
    t.hosted.num_shards = 12;
    t.hosted.walk_share = 0;  // the tests count the events that entities replay
    t.program = [this](simulation::node& node) {
      casty::entity_options options = t.hosted;
      options.journal = std::make_shared<queued_loads>(shared, node, loads);
      if (auto ref = host_tills(node.system(), t.world, options); node.number() == 0) {
        hosted.push_back(ref);
      }
    };
    t.run([&](simulation::cluster& c) {
      cluster = &c;
      c.offer_load(100, 150s, [this] { serve_one_load(); });
      scenario(c);
      loads.clear();
      CHECK_FALSE(has_stopped_late);
    });
  }

  void store(const std::string& id, std::size_t events) const {
    shared->persist("tills/" + id, 0,
                    std::vector(events, casty::stored_value::of(Entry{.cents = 1})),
                    casty::ignored);
  }
  void read(const std::string& id, duration limit = 600s) {
    (*cluster)[3]
        .system()
        .ask<Read>(tills[id].exactly_once(limit))
        .then([this, id](const casty::result<Books>& reply) {
          cents[id] = reply ? reply->cents : -1;
        });
  }
  void read_old(int count, std::size_t events) {
    for (int each = 0; each < count; ++each) {
      store(std::to_string(each), events);
      read(std::to_string(each));
    }
  }
  [[nodiscard]] std::ptrdiff_t replies_with(std::int64_t wanted) const {
    return std::ranges::count_if(cents, [&](const auto& each) { return each.second == wanted; });
  }
  // Stops a node that has many long replays.
  void leave_within(duration timeout) {
    simulation::cluster& c = *cluster;
    const auto meters =
        casty::detail::living(casty::detail::services_of(c[1].system())->measures.entity_types);
    REQUIRE(meters.size() == 1);
    CHECK(meters[0]->long_replays > 20);
    // A failed invariant would destroy the nodes while their loads are still served.
    c.always("a late stop is noted", [this, limit = c.now() + timeout, meter = meters[0]] {
      has_stopped_late |=
          cluster->now() >= limit && (meter->running != 0 || meter->long_replays != 0);
      return true;
    });
    c[1].stop();
  }
  void serve_one_load() {
    if (!loads.empty()) {
      const std::function<void()> first = std::move(loads.front());
      loads.pop_front();
      ++served_loads;
      first();
    }
  }

  std::map<std::string, std::int64_t> cents;  // by id; -1 for a failure
  std::vector<casty::sharded_ref<Till>> hosted;
  int served_loads = 0;
  bool has_stopped_late = false;
  till_cluster t;
  casty::journal shared = casty::in_memory_journal();
  load_queue loads;
  simulation::cluster* cluster = nullptr;
};

TEST_CASE("persistence/log/replay_turn: long replays do not delay a new entity, and all end") {
  old_tills o;
  o.run([&](simulation::cluster& c) {
    o.read_old(300, 300);
    c.run_for(6s);
    CHECK(o.loads.size() <= 12);  // four of each node

    o.read("new");
    c.run_for(400ms);
    CHECK(o.replies_with(0) == 1);

    c.run_for(100s);
    CHECK(o.replies_with(300) == 300);
  });
}

TEST_CASE("persistence/log/replay_turn: the longest replays let a shorter one pass") {
  old_tills o;
  o.run([&](simulation::cluster& c) {
    o.read_old(30, 5000);
    c.run_for(2s);
    o.store("shorter", 300);

    o.read("shorter");
    c.run_for(25s);

    CHECK(o.replies_with(300) == 1);
    CHECK(o.replies_with(5000) == 0);
  });
}

TEST_CASE("persistence/log/replay_turn: a long replay leaves a snapshot, also without a write") {
  for (const duration patience : {duration(1s), duration(600s)}) {
    old_tills o;
    o.t.hosted.passivate_after = 20s;
    o.run([&](simulation::cluster& c) {
      o.store("a", 5000);
      o.read("a", patience);
      c.run_for(70s);
      REQUIRE(o.t.world.applied_events == 5000);
      o.served_loads = 0;

      o.read("a");
      c.run_for(1s);

      CHECK(o.replies_with(5000) == 1);
      CHECK(o.served_loads == 1);  // it has started again
    });
  }
}

TEST_CASE("persistence/log/replay_turn: a replay that outlasts passivate_after leaves a snapshot") {
  old_tills o;
  o.t.hosted.passivate_after = 1s;
  o.run([&](simulation::cluster& c) {
    o.store("a", 5000);
    o.read("a", 1s);
    c.run_for(10s);
    REQUIRE(o.t.world.applied_events == 5000);

    o.read("a");
    c.run_for(1s);

    CHECK(o.replies_with(5000) == 1);
  });
}

TEST_CASE("persistence/log/replay_turn: a request is refused at once if its deadline is too near") {
  old_tills o;
  o.run([&](simulation::cluster& c) {
    o.read_old(300, 500);
    c.run_for(15s);
    const auto waits = [&](int id) { return !o.cents.contains(std::to_string(id)); };
    int waiting = 0;
    int refused = 0;

    for (int id = 0; id < 300; ++id) {
      waiting += waits(id) ? 1 : 0;
      c[3].system()
          .ask<Read>(tills[std::to_string(id)].exactly_once(5s))
          .then([&refused](const casty::result<Books>& reply) {
            refused += !reply && reply.error() == casty::errc::overloaded ? 1 : 0;
          });
    }
    c.run_for(200ms);
    CHECK(refused > waiting / 2);

    c.run_for(134s);
    CHECK(refused < waiting);  // the next turns of the others were near enough
    CHECK(o.replies_with(500) > 200);
    CHECK(o.replies_with(-1) == 0);
  });
}

TEST_CASE("persistence/log/replay_turn: the length of its own replay also refuses a request") {
  old_tills o;
  o.run([&](simulation::cluster& c) {
    o.read_old(1, 60'000);  // it takes a minute
    c.run_for(3s);
    const duration began = c.now();

    const casty::result<Books> reply = c[3].system().ask<Read>(tills["0"]).wait();

    REQUIRE_FALSE(reply);
    CHECK(reply.error() == casty::errc::overloaded);
    CHECK(c.now() - began < 1s);
    c.run_for(80s);
    CHECK(o.replies_with(60'000) == 1);
  });
}

TEST_CASE("persistence/log/replay_turn: a leaving node returns requests, and handles its tells") {
  old_tills o;
  int tells = 0;
  SUBCASE("only requests") {}
  SUBCASE("in bounded mailboxes") { o.t.hosted.mailbox = {.capacity = 1}; }
  SUBCASE("with tells") { tells = 9; }
  o.run([&](simulation::cluster& c) {
    o.read_old(120, 500);
    for (int each = 0; each < tells; ++each) {
      const std::string id = "told" + std::to_string(each);
      o.store(id, 500);
      o.hosted.front()[id].tell(Book{{.id = each}, casty::ignored});
    }
    c.run_for(3s);

    o.leave_within(tells == 0 ? 1s : 15s);

    c.run_for(90s);
    CHECK(o.replies_with(500) == 120);
    CHECK(std::ssize(o.t.world.runs) == tells);
    CHECK(o.t.log.count("before the end of its backlog") == 0);
  });
}

TEST_CASE("persistence/log/replay_turn: a leaving node does not replay for deliveries") {
  old_tills o;
  o.run([&](simulation::cluster& c) {
    for (int each = 0; each < 120; ++each) {
      o.store(std::to_string(each), 300);
      o.hosted.front()["sender"].tell(Book{{.tells = std::to_string(each)}, casty::ignored});
    }
    c.run_for(3s);

    o.leave_within(1s);

    c.run_for(60s);
    for (int each = 0; each < 120; ++each) {
      const auto load = [&](auto done) {
        o.shared->load("tills/" + std::to_string(each), 300, 100, std::move(done));
      };
      const auto page =
          casty::testkit::detail::journal_reply<casty::event_page>(c[0].system(), load);
      CHECK(std::ranges::count(page.events, casty::stored_type::of<Entry>(),
                               &casty::stored_value::type) == 1);
    }
  });
}

TEST_CASE("persistence/log/replay_turn: a leaving node does not replay for watchers") {
  old_tills o;
  o.t.hosted.mailbox = {.capacity = 8};
  o.run([&](simulation::cluster& c) {
    for (int each = 0; each < 120; ++each) {
      const std::string id = std::to_string(each);
      o.store(id, 300);
      c[0].system().spawn(casty::behaviors::watching<Sum>(
          tills[id], [&o, id](std::int64_t sum) { o.cents[id] = sum; }, 1));
    }
    c.run_for(3s);

    o.leave_within(1s);

    c.run_for(60s);
    CHECK(o.replies_with(300) == 120);
  });
}

TEST_CASE("persistence/log/replay_turn: replays end after a crash, with keys and running_max") {
  old_tills o;
  o.t.hosted.running_max = 12;
  o.run([&](simulation::cluster& c) {
    for (int each = 0; each < 30; ++each) {
      const std::string id = std::to_string(each);
      o.store(id, 300);
      c[3].system()
          .ask<Book>(tills[id].once_for("key", 100s), Order{.cents = 1, .reminds = true})
          .then([&o, id](const casty::result<Verdict>& reply) {
            o.cents[id] = reply ? reply->value() : -1;
          });
    }
    c.run_for(2s);

    c[1].kill();

    c.run_for(45s);
    CHECK(o.replies_with(301) == 30);
  });
}

TEST_CASE("persistence/log/replay_turn: a hand-off lets a quick replay finish") {
  for (unsigned leaving = 0; leaving < 3; ++leaving) {
    old_tills o;
    o.run([&](simulation::cluster& c) {
      o.read_old(1, 700);
      c.run_for(200ms);
      REQUIRE(o.cents.empty());

      c[leaving].stop();
      c.run_for(5s);

      CHECK(o.replies_with(700) == 1);
      CHECK(o.t.world.applied_events == 700);
    });
  }
}

}  // namespace replay_turn_test
