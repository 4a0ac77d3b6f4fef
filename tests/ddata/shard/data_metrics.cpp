#include <chrono>
#include <cstdint>
#include <set>
#include <sstream>
#include <string>
#include <thread>
#include <vector>

#include <doctest/doctest.h>

#include "casty/runtime/metrics.hpp"
#include "ddata/shard/position_times.hpp"
#include "runtime/services/printable_text.hpp"
#include "support/data_cluster.hpp"

namespace {

using namespace std::chrono_literals;
using namespace support;

double metric_sum(data_cluster& nodes, const std::string& name,
                  const casty::metric_labels& labels = {},
                  const std::vector<unsigned>& numbers = {0, 1, 2}) {
  double sum = 0;
  for (const unsigned each : numbers) {
    sum += casty::metrics_of(nodes.c[each].system()).value_of("casty_data_" + name, labels);
  }
  return sum;
}

TEST_CASE("ddata/shard/data_metrics: the sum over the nodes has each element and waiter once") {
  with_data([](data_cluster& nodes) {
    const auto jobs = nodes[0].queue<int>("jobs", {.capacity = 10});
    for (int each = 0; each < 14; ++each) {
      (void)jobs.enqueue(each, {.delay = each < 3 ? 1h : 0h, .wait = 1h});
    }
    CHECK(jobs.fail_first().get());
    CHECK(jobs.fail_first().get());
    const auto reserved = jobs.reserve().get();
    const auto consumer = nodes[1].queue<int>("empty").dequeue(1h);
    const auto held = nodes[0].lock("l").hold().get();
    const auto waiting = nodes[1].lock("l").hold();
    const auto permit = nodes[0].semaphore("l", 1).hold().get();
    const auto next = nodes[2].semaphore("l", 1).hold();
    nodes.c.run_for(1s);

    CHECK(metric_sum(nodes, "queue_elements", {{"name", "jobs"}, {"state", "ready"}}) == 6);
    CHECK(metric_sum(nodes, "queue_elements", {{"state", "reserved"}}) == 1);
    CHECK(metric_sum(nodes, "queue_elements", {{"state", "delayed"}}) == 3);
    CHECK(metric_sum(nodes, "queue_elements", {{"state", "failed"}}) == 2);
    CHECK(metric_sum(nodes, "queue_waiters", {{"name", "jobs"}, {"role", "producer"}}) == 2);
    CHECK(metric_sum(nodes, "queue_waiters", {{"name", "empty"}, {"role", "consumer"}}) == 1);
    CHECK(metric_sum(nodes, "lock_waiters", {{"name", "l"}, {"kind", "lock"}}) == 1);
    CHECK(metric_sum(nodes, "lock_waiters", {{"name", "l"}, {"kind", "semaphore"}}) == 1);
  });
}

TEST_CASE("ddata/shard/data_metrics: the age follows the first ready element, without its delay") {
  with_data([](data_cluster& nodes) {
    const auto age = [&] { return static_cast<int>(metric_sum(nodes, "queue_age_seconds")); };
    const auto jobs = nodes[0].queue<int>("jobs");
    (void)jobs.enqueue(1).get();
    (void)jobs.enqueue(2, {.delay = 4s}).get();
    nodes.c.run_for(10300ms);
    CHECK(age() == 10);

    const auto reserved = jobs.reserve().get();
    CHECK(age() == 6);
    CHECK((reserved && reserved->nack().get()));
    CHECK(age() == 10);
    CHECK(jobs.destroy().get());
    CHECK(age() == 0);
  });
}

TEST_CASE("ddata/shard/data_metrics: a bounded number of samples gives each age within 1/16") {
  using casty::duration;
  constexpr std::int64_t count = 100'000;
  for (const std::int64_t step_ns : {1'000LL, 3'000'000LL, 1'000'000'000'000LL}) {
    casty::ddata::position_times times;
    for (std::int64_t each = 1; each <= count; ++each) {
      times.note(each, duration::nanoseconds(each * step_ns));
    }

    CHECK(times.size() <= casty::ddata::position_times::samples_max);
    for (std::int64_t each = 1; each <= count; each += 97) {
      const std::int64_t age = times.age_of(each, duration::nanoseconds(count * step_ns)).count();
      const std::int64_t lacking = ((count - each) * step_ns) - age;
      REQUIRE((lacking >= 0 && (lacking <= age / 16 || lacking <= 10'000'000)));
    }
  }
}

TEST_CASE("ddata/shard/data_metrics: untouched queues follow their shards, and their delays end") {
  const data_opener open_shared = [](simulation::node& node) {
    return node.system().distributed({.journal = node.shared_journal("db"), .num_shards = 4});
  };
  for (const data_opener& open : {data_opener(open_in_memory), open_shared}) {
    with_data(
        [](data_cluster& nodes) {
          for (int each = 0; each < 40; ++each) {
            (void)nodes[0].queue<int>(std::to_string(each)).enqueue(1, {.delay = 20s}).get();
          }
          CHECK(metric_sum(nodes, "queue_elements", {}, {2}) > 0);

          nodes.c.partition({2});
          nodes.c.run_for(25s);
          CHECK(metric_sum(nodes, "queue_elements", {}, {2}) == 0);
          CHECK(metric_sum(nodes, "queue_elements", {{"state", "ready"}}) == 40);

          nodes.c.heal();
          nodes.c.run_for(40s);
          CHECK(metric_sum(nodes, "queue_elements", {}, {2}) > 0);
          CHECK(metric_sum(nodes, "queue_elements") == 40);
        },
        open);
  }
}

TEST_CASE("ddata/shard/data_metrics: 3,000 names hide no long, old or failing queue") {
  with_data(
      [](data_cluster& nodes) {
        (void)nodes[0].queue<int>("old").enqueue(1);
        nodes.c.run_for(1s);
        for (int each = 0; each < 3000; ++each) {
          (void)nodes[0].queue<int>(std::to_string(each)).enqueue(1);
          (void)nodes[0].queue<int>(std::to_string(each)).failed().enqueue(1);
        }
        nodes.c.run_for(1s);
        for (int each = 0; each < 5; ++each) {
          (void)nodes[0].queue<int>("long").enqueue(1).get();
          (void)nodes[0].queue<int>("failing").failed().enqueue(1).get();
        }

        const casty::metrics_snapshot found = casty::metrics_of(nodes.c[0].system());

        CHECK(found.find("casty_data_queue_age_seconds")->series.size() == 49);
        CHECK(found.value_of("casty_data_queue_age_seconds", {{"name", "old"}}) > 1.5);
        CHECK(found.value_of("casty_data_queue_age_seconds", {{"name", "other"}}) < 1.5);
        CHECK(found.value_of("casty_data_queue_elements", {{"name", "long"}}) == 5);
        CHECK(found.value_of("casty_data_queue_elements", {{"name", "failing"}}) == 5);
        CHECK(found.value_of("casty_data_queue_elements") == 6011);
      },
      open_in_memory, data_nodes(1));
}

TEST_CASE("ddata/shard/data_metrics: any bytes in names give printable and distinct series") {
  with_data(
      [](data_cluster& nodes) {
        for (const char* const name : {"\xFF", "\\xFF", "\n", "\\n", "\"}", "other"}) {
          (void)nodes[0].queue<int>(name).enqueue(1).get();
        }

        std::istringstream text(casty::to_prometheus(casty::metrics_of(nodes.c[0].system())));

        std::set<std::string> series;
        for (std::string line; std::getline(text, line);) {
          if (has(line, "state=\"ready\"")) {
            CHECK((casty::detail::is_printable(line) && line.starts_with("casty_") &&
                   line.ends_with("} 1")));
            series.insert(line);
          }
        }
        CHECK(series.size() == 6);
      },
      open_in_memory, data_nodes(1));
}

TEST_CASE("ddata/shard/data_metrics: a thread reads the metrics while shards change and end") {
  casty::clustered_actor_system node({.workers = 2, .log = casty::log_level::warning});
  const auto jobs = node.distributed({.num_shards = 2}).queue<int>("jobs");
  const auto length = [&] { return casty::metrics_of(node).value_of("casty_data_queue_elements"); };
  const std::jthread reader([&](const std::stop_token& stop) {
    while (!stop.stop_requested()) {
      CHECK(length() <= 1);
    }
  });

  for (int each = 0; each < 200; ++each) {
    (void)jobs.dequeue().get();
    (void)jobs.enqueue(each).get();
  }
  node.terminate();

  CHECK(length() == 0);
}

}  // namespace
