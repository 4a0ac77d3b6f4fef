#include "casty/ddata/queue.hpp"

#include <chrono>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

#include "support/data_cluster.hpp"
#include "support/data_versions.hpp"

namespace {

using namespace std::chrono_literals;
using namespace support;
using casty::errc;

TEST_CASE("ddata/queue: a reserved element returns to its place, unless it is acknowledged") {
  with_data([](data_cluster& nodes) {
    const auto queue = nodes[0].queue<int>("q");
    for (int each = 1; each <= 4; ++each) {
      CHECK(queue.enqueue(each).get() == each);
    }
    const casty::reservation<int> first = reserved(queue.reserve());
    std::optional<casty::reservation<int>> second = queue.reserve().get();
    const casty::reservation<int> third = reserved(queue.reserve());
    CHECK(third.value() == 3);
    CHECK(queue.size().get() == 1);

    CHECK(first.nack().get());
    second.reset();
    CHECK(third.ack().get());

    CHECK_FALSE(third.nack().get());
    CHECK_FALSE(first.ack().get());
    for (const int expected : {1, 2, 4}) {
      CHECK(queue.dequeue().get() == expected);
    }
    CHECK(queue.peek().get() == std::nullopt);
  });
}

TEST_CASE(
    "ddata/queue: consumers that wait are served in order, and get nothing after their time") {
  with_data([](data_cluster& nodes) {
    CHECK(nodes[0].queue<int>("q").size().get() == 0);
    const casty::duration start = nodes.c.now();
    auto expiring = nodes[0].queue<int>("q").dequeue(1s);
    nodes.c.run_for(100ms);
    auto first = nodes[2].queue<int>("q").dequeue(60s);
    nodes.c.run_for(100ms);
    (void)nodes[0].queue<int>("q").dequeue(60s);  // a dropped future takes nothing
    auto second = nodes[1].queue<int>("q").reserve(60s);

    CHECK(expiring.get() == std::nullopt);
    CHECK(nodes.c.now() - start < 1040ms);  // the shard decides, in one more round trip
    nodes.c.run_for(30s);
    (void)nodes[0].queue<int>("q").enqueue(1);
    (void)nodes[0].queue<int>("q").enqueue(2);

    CHECK(first.get() == 1);
    CHECK(reserved(std::move(second)).value() == 2);
    CHECK(nodes[0].queue<int>("q").dequeue(1s).get() == 2);
  });
}

TEST_CASE("ddata/queue: the element of a consumer that dies goes to the next one") {
  with_data([](data_cluster& nodes) {
    CHECK(nodes[0].queue<int>("q").enqueue(1).get() == 1);
    const casty::reservation<int> job = reserved(nodes[2].queue<int>("q").reserve());

    nodes.c[2].cut_power();

    CHECK(nodes[1].queue<int>("q").dequeue(10s).get() == 1);
  });
}

TEST_CASE("ddata/queue: drops_unknown_fields lets a consumer take elements with added fields") {
  with_data([](data_cluster& nodes) {
    const auto dropping = nodes[1].queue<FirstProfile>("q", {.drops_unknown_fields = true});
    CHECK(nodes[0].queue<Profile>("q").enqueue({"Ada", 1}).get() == 1);
    CHECK(nodes[0].queue<Profile>("q").enqueue({"Bo", 1}).get() == 2);

    CHECK(nodes[1].queue<FirstProfile>("q").peek().get().value().name == "Ada");
    CHECK(dropping.dequeue().get().value().name == "Ada");
    CHECK(dropping.reserve().get().value().value().name == "Bo");
  });
}

TEST_CASE("ddata/queue: an element that a consumer cannot decode stays in the queue") {
  with_data([](data_cluster& nodes) {
    const auto newer = nodes[0].queue<Profile>("q");
    const auto older = nodes[1].queue<FirstProfile>("q");
    auto waiting = older.dequeue(10s);
    nodes.c.run_for(100ms);
    CHECK(newer.enqueue({"Ada", 1}).get() == 1);
    (void)older.enqueue({"Bo"});

    CHECK(waiting.wait().error() == errc::schema_mismatch);
    CHECK(older.dequeue().wait().error() == errc::schema_mismatch);
    CHECK(older.reserve().wait().error() == errc::schema_mismatch);

    CHECK(older.size().get() == 2);
    CHECK(newer.dequeue().get() == Profile{"Ada", 1});
    CHECK(newer.dequeue().get() == Profile{"Bo", 7});
    CHECK(older.size().get() == 0);
  });
}

TEST_CASE("ddata/queue: destroy also deletes reserved elements, and consumers keep waiting") {
  with_data([](data_cluster& nodes) {
    const auto queue = nodes[0].queue<int>("q");
    CHECK_FALSE(queue.destroy().get());
    (void)queue.enqueue(1);
    const casty::reservation<int> job = reserved(queue.reserve());
    auto waiting = queue.dequeue(10s);

    CHECK(queue.destroy().get());

    CHECK_FALSE(job.nack().get());
    (void)queue.enqueue(2);
    CHECK(waiting.get() == 2);
  });
}

TEST_CASE("ddata/queue: large elements return once, although they do not fit into one reply") {
  with_data([](data_cluster& nodes) {
    const auto queue = nodes[0].queue<std::string>("q");
    std::vector<casty::future<std::optional<std::string>>> taken;
    taken.reserve(20);
    for (char letter = 'a'; letter < 'a' + 20; ++letter) {
      CHECK(queue.enqueue(std::string(1'000'000, letter)).get() != 0);
    }

    for (int each = 0; each < 20; ++each) {
      taken.push_back(nodes[1].queue<std::string>("q").dequeue());
    }

    std::string letters;
    for (auto& each : taken) {
      letters += each.get().value_or("?").front();
    }
    CHECK(letters == "abcdefghijklmnopqrst");
  });
}

TEST_CASE("ddata/queue: an element that arrives at the end of a wait keeps its order") {
  with_data([](data_cluster& nodes) {
    const auto queue = nodes[1].queue<int>("q");
    int served = 0;
    int expired = 0;
    for (auto delay = 90'000us; delay < 110ms; delay += 500us) {
      auto waiting = nodes[0].queue<int>("q").dequeue(100ms);
      nodes.c.run_for(delay);
      (void)queue.enqueue(1);
      (void)queue.enqueue(2);

      const std::optional<int> next = queue.dequeue().get();
      const std::optional<int> waited = waiting.get();

      ++(waited ? served : expired);
      CHECK(next == (waited ? 2 : 1));
      CHECK(queue.destroy().get() == !waited);
    }
    CHECK(served > 0);
    CHECK(expired > 0);
  });
}

TEST_CASE("ddata/queue: a piped wait ends with its actor, and takes no element") {
  with_data([](data_cluster& nodes) {
    const auto queue = nodes[0].queue<int>("q");
    const auto consumer = nodes.c[0].system().spawn(casty::behaviors::setup<int>([&](auto& ctx) {
      ctx.pipe_to_self(queue.dequeue(1h), [](const auto& /*element*/) { return 0; });
      return casty::behaviors::receive<int>([](int /*any*/) { return casty::behaviors::stopped; });
    }));
    nodes.c.run_for(1s);

    consumer.tell(0);
    nodes.c.run_for(1ms);
    (void)queue.enqueue(1);

    CHECK(queue.dequeue(1s).get() == 1);
  });
}

}  // namespace
