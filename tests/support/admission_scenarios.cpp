#include "support/admission_scenarios.hpp"

#include <algorithm>
#include <chrono>
#include <string>
#include <utility>

#include "support/backlog_scenarios.hpp"

namespace support::backlogs {

namespace {

using namespace std::chrono_literals;
using simulation::cluster;

// The replies in a span of time that took less than `latency_max`.
double timely_replies(const tally& all, duration from, duration to, duration latency_max) {
  return static_cast<double>(std::ranges::count_if(all.requests, [&](const request& each) {
    return each.has_reply() && each.ended >= from && each.ended < to &&
           each.ended < each.began + latency_max;
  }));
}

std::string id_on_node(service& s, unsigned node) {
  int id = 0;
  while (id < 100 && s.owner_of(std::to_string(id)) != node) {
    ++id;
  }
  return std::to_string(id);
}

}  // namespace

simulation::report run_hot_entity(std::uint64_t seed, double times) {
  service s;
  const auto hosted = use_hosted_form(s);
  return s.run(seed, [&](cluster& c) {
    const duration began = c.now();
    load flood{times * 10, 30s, {.work_ms = 100, .persists = true}, 1, 15s, true};
    const tally& first = s.offer(flood);
    c.run_for(1s);
    flood.per_second = (times - 1) * 10 * 2;  // two retries of each request beyond the capacity
    const tally& retries = s.offer(flood);
    c.run_for(29s);
    const double served = timely_replies(first, began + 5s, c.now(), 5s) +
                          timely_replies(retries, began + 5s, c.now(), 5s);
    expect_share(c, "a hot entity works for callers that still wait", served / 250, 0.8);
  });
}

simulation::report run_busy_workers(std::uint64_t seed) {
  service s;
  const auto hosted = use_hosted_form(s);
  return s.run(seed, [&](cluster& c) {
    const auto offer = [&](double per_second, duration lasts) -> const tally& {
      const tally& all =
          s.offer({per_second, lasts, {.work_ms = 200, .persists = true}, 300, 15s, true});
      c.run_for(lasts);
      return all;
    };
    offer(6, 5s);
    const duration began = c.now();
    const tally& flood = offer(300, 30s);
    const tally& later = offer(6, 20s);
    c.run_for(5s);
    expect_share(c, "overloaded workers keep their goodput",
                 timely_replies(flood, began + 10s, began + 30s, 15s) / (20 * 30), 0.7);
    expect_share(c, "workers have recovered after 10 s", later.share_of_replies(began + 40s), 0.99);
  });
}

simulation::report run_spread_flood(std::uint64_t seed, std::uint64_t entities) {
  constexpr double total_capacity = 120;  // of six workers
  service s;
  const auto hosted = use_hosted_form(s);
  return s.run(seed, [&](cluster& c) {
    const duration began = c.now();
    const tally& flood =
        s.offer({3 * total_capacity, 30s, {.work_ms = 50, .persists = true}, entities, 15s, true});
    c.run_for(30s);
    expect_share(c, "overloaded workers work for callers that still wait",
                 timely_replies(flood, began + 10s, c.now(), 5s) / (20 * total_capacity), 0.7);
  });
}

simulation::report run_slow_batch(std::uint64_t seed) {
  service s;
  const auto hosted = use_hosted_form(s);
  return s.run(seed, [&](cluster& c) {
    (void)s.read("0");
    s.desk("0").tell(Told{s.numbered({.work_ms = 100})});  // so the burst arrives as a whole
    const tally& burst = s.offer({6000, 10ms, {.work_ms = 100, .persists = true}, 1, 15s, true});
    c.run_for(2s);
    c.check("a batch does not hold its replies for long",
            timely_replies(burst, {}, c.now(), 2s) >= 12);
  });
}

simulation::report run_slow_peer(std::uint64_t seed) {
  struct outcomes {
    bool has_sender_refused = false;
    int other_replies = 0;
    int other_failures = 0;
  } seen;
  service s;
  s.options.wait_max = 2s;
  s.kept_in = storage::pinned;
  return s.run(seed, [&](cluster& c) {
    seen = {};
    const auto flooded = s.desk(id_on_node(s, 1));
    const auto idle = s.desk(id_on_node(s, 2));
    const auto flood = [&s, &seen, flooded] {
      s.system()
          .ask<Call>(flooded, Job{.work_ms = 50})
          .within(90s)
          .then([&seen](const casty::result<bool>& reply) {
            seen.has_sender_refused |= error_text(reply).find("sending node") != std::string::npos;
          });
    };
    flooded.tell(Told{Job{.work_ms = 60'000}});
    c.offer_load(11'000, 1s, flood);
    c.run_for(3s);
    c[1].set_bandwidth(20'000);
    c.offer_load(1000, 4s, flood);
    c.offer_load(20, 4s, [&s, &seen, idle] {
      s.system().ask<Call>(idle, Job{}).then([&seen](const casty::result<bool>& reply) {
        ++(reply ? seen.other_replies : seen.other_failures);
      });
    });
    c.run_for(5s);
    c.check("the sender refuses asks to the slow peer", seen.has_sender_refused);
    c.check("asks to another peer succeed", seen.other_replies > 0 && seen.other_failures == 0);
  });
}

simulation::report run_waiting_start(std::uint64_t seed) {
  service s;
  s.options = {.num_shards = 1, .wait_max = 1s, .running_max = 1};
  return s.run(seed, [&](cluster& c) {
    s.desk("busy").tell(Told{s.numbered({.work_ms = 4000})});
    auto admitted = s.system().ask<Call>(s.desk("next").exactly_once(), Job{});
    s.desk("third").tell(Told{s.numbered({})});
    c.run_for(2s);
    const auto refused = s.system().ask<Call>(s.desk("late"), Job{}).wait();
    c.check("a further start is refused", !refused && refused.error() == errc::overloaded);
    c.check("an ask is not refused when it gets its place", std::move(admitted).wait().has_value());
  });
}

}  // namespace support::backlogs
