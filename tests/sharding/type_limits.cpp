// The limits of a type. CASTY_FULL_SIZE=yes runs the test of `running_max` with a million ids.
#include "sharding/type_limits.hpp"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <cstdlib>
#include <string>

#include <doctest/doctest.h>

#include "support/backlog_scenarios.hpp"
#include "support/limit_scenarios.hpp"

namespace {

using namespace std::chrono_literals;
using namespace support::backlogs;
using simulation::cluster;

// Runs the scenario with the option in the code, and then with its key.
template <class Value>
void with_limit(Value casty::sharding_options::* option, const std::type_identity_t<Value>& value,
                const std::string& key, void (*scenario)(service&, cluster&)) {
  for (const bool is_configured : {false, true}) {
    CAPTURE(is_configured);
    service s;
    if (is_configured) {
      s.options.*option = {};
      s.configuration = "[actors.desks.sharding]\n" + key;
    } else {
      s.options.*option = value;
    }
    (void)s.run(1, [&](cluster& c) { scenario(s, c); });
  }
}

std::string refusal_of(service& s, Plan plan) {
  plan.job = s.numbered({}, plan.count);
  const auto reply = s.system().ask<Store>(s.desk("0"), plan).wait();
  CHECK((reply || reply.error() == errc::full));
  return support::error_text(reply);
}

bool is_refusal_of_sender(const casty::result<bool>& reply) {
  return support::error_text(reply).find("the sending node cannot keep up with its replies") !=
         std::string::npos;
}

TEST_CASE("sharding/type_limits: with wait_max, most failures of an overload are quick") {
  (void)run_standing_queue(1);
  (void)run_standing_queue(2);
}

TEST_CASE("sharding/type_limits: a sender that cannot keep up with its replies refuses asks") {
  service s;
  s.options.skips_late = true;
  s.options.wait_max = 200ms;
  (void)s.run(1, [&](cluster& c) {
    s.offer({300, 1s, {}, 30});
    c.run_for(2s);
    // Refusals are longer than replies, so they fill this link.
    c[0].set_bandwidth(150'000);
    const duration began = c.now();
    const tally& flood = s.offer({9000, 16s, {.work_ms = 10}, 30});
    bool has_refused = false;
    c.offer_load(50, 16s, [&] {
      s.system()
          .ask<Call>(s.desk(std::to_string(s.last_id() % 30)), Job{})
          .then([&](const casty::result<bool>& reply) {
            has_refused |= is_refusal_of_sender(reply);
          });
    });
    c.run_for(22s);

    CHECK(std::ranges::count(flood.requests, errc::timeout, &request::failure) < 5000);
    CHECK(flood.replies_per_second(began + 10s, began + 16s) > 2400);
    CHECK(std::ranges::none_of(flood.requests, [&](const request& each) {
      return each.failure == errc::overloaded && s.runs.contains(each.job.id);
    }));
    CHECK(has_refused);
    const tally& later = s.offer({300, 1s, {}, 30});
    c.run_for(2s);
    CHECK(later.share_of_replies({}) == 1);
  });
}

TEST_CASE("sharding/type_limits: a sender that refuses asks outlives bugs, a kill and a stop") {
  enum class ending : std::uint8_t { other_killed, other_stops, sender_stops };
  for (const ending end : {ending::other_killed, ending::other_stops, ending::sender_stops}) {
    CAPTURE(static_cast<int>(end));
    service s;
    s.options.skips_late = true;
    s.options.wait_max = 2s;
    (void)s.run(1, [&](cluster& c) {
      s.offer({300, 1s, {}, 30});
      c.run_for(2s);
      c[0].set_bandwidth(150'000);
      const auto break_some = [](Job& job) {
        job.has = job.id % 1000 == 0 ? bug::throws : bug::none;
      };
      // A node that has stopped cannot ask any more.
      const duration lasts = end == ending::sender_stops ? 11'990ms : 14'000ms;
      const tally& flood = s.offer({9000, lasts, {.work_ms = 10}, 30, 5s, false, 0, break_some});
      bool has_refused = false;
      c.offer_load(50, 11s, [&] {
        s.system()
            .ask<Call>(s.desk(std::to_string(c.below(30))), Job{})
            .then([&](const casty::result<bool>& reply) {
              has_refused |= is_refusal_of_sender(reply);
            });
      });
      c.run_for(12s);
      CHECK(has_refused);
      CHECK(std::ranges::any_of(flood.requests, [](const request& each) { return !each.ended; }));
      if (end == ending::sender_stops) {
        c[0].stop();
        s.caller = 2;
      } else {
        end == ending::other_killed ? c[1].kill() : c[1].stop();
      }
      c.run_for(40s);

      CHECK(std::ranges::all_of(flood.requests,
                                [](const request& each) { return each.ended.has_value(); }));
      CHECK(std::ranges::any_of(flood.requests, [&](const request& each) {
        return each.job.has == bug::throws && s.runs.contains(each.job.id);
      }));
      CHECK(std::ranges::none_of(flood.requests, [&](const request& each) {
        return each.failure == errc::overloaded && s.runs.contains(each.job.id);
      }));
      const tally& later = s.offer({300, 1s, {}, 30});
      c.run_for(3s);
      CHECK(later.share_of_replies({}) == 1);
    });
  }
}

TEST_CASE("sharding/type_limits: a type of behaviors::sharded refuses asks by default") {
  service s;
  s.options = {.num_shards = 6};
  (void)s.run(1, [&](cluster& c) {
    s.desk("0").tell(Told{s.numbered({.work_ms = 4000})});
    auto first = s.system().ask<Call>(s.desk("0"), Job{});
    c.run_for(2500ms);

    CHECK(s.system().ask<Call>(s.desk("0"), Job{}).wait().error() == errc::overloaded);
    CHECK(std::move(first).get());
  });
}

TEST_CASE("sharding/type_limits: a blocked entity collects only wait_max of asks") {
  (void)run_blocked_handler(1);
  with_limit(&casty::sharding_options::wait_max, 500ms, "wait_max_seconds = 0.5",
             [](service& s, cluster& c) {
               s.desk("0").tell(Told{s.numbered({.work_ms = 3000})});
               auto first = s.system().ask<Call>(s.desk("0"), Job{});
               c.run_for(700ms);
               const auto second = s.system().ask<Call>(s.desk("0"), Job{}).wait();

               CHECK(second.error() == errc::overloaded);
               CHECK(support::error_text(second).find("wait_max") != std::string::npos);
               CHECK(std::move(first).get());
             });
}

TEST_CASE("sharding/type_limits: exactly_once survives a failover in spite of wait_max") {
  for (std::uint64_t seed = 1; seed <= 3; ++seed) {
    service s;
    s.options.skips_late = true;
    s.options.wait_max = 2s;
    s.caller = std::nullopt;
    (void)s.run(seed, [&](cluster& c) {
      const tally& all = s.offer({30, 30s, {.persists = true}, 6, 30s, true});
      c.run_for(5s);
      c[static_cast<unsigned>(seed) - 1].cut_power();
      c.run_for(60s);

      CHECK(all.share_of_replies({}) == 1);
    });
  }
}

TEST_CASE("sharding/type_limits: many starts keep the goodput of the disks") {
  (void)run_many_starts(1, 2);
  (void)run_many_starts(2, 10);
}

TEST_CASE("sharding/type_limits: running_max holds, and each entity answers") {
  with_limit(&casty::sharding_options::running_max, 50, "running_max = 50",
             [](service& s, cluster& c) {
               // NOLINTNEXTLINE(concurrency-mt-unsafe)
               const int seconds = std::getenv("CASTY_FULL_SIZE") == nullptr ? 3 : 1000;
               const tally& all = s.offer({1000, duration::seconds(seconds), {}, UINT32_MAX});
               double most = 0;
               for (int looks = 0; looks < (seconds + 1) * 20; ++looks) {
                 c.run_for(50ms);
                 for (unsigned node = 0; node < s.members; ++node) {
                   most = std::max(most, s.metric("casty_entities", node));
                 }
               }

               CHECK(most == 50);
               CHECK(all.share_of_replies({}) == 1);
             });
}

TEST_CASE("sharding/type_limits: at running_max, an entity that is in use stays") {
  service s;
  s.options.running_max = 20;
  (void)s.run(1, [&](cluster& c) {
    (void)s.read("0");
    s.offer({200, 10s, {}, 1});
    const tally& others = s.offer({50, 10s, {}, UINT32_MAX});
    c.run_for(11s);

    CHECK(s.metric("casty_entity_starts_total") <= static_cast<double>(others.requests.size() + 3));
  });
}

TEST_CASE("sharding/type_limits: at running_max, busy entities do not stop the starts of others") {
  service s;
  s.options.running_max = 10;
  s.options.num_shards = 100;
  (void)s.run(1, [&](cluster& c) {
    for (int id = 0; id < 12; ++id) {
      s.desk("busy " + std::to_string(id)).tell(Told{s.numbered({.work_ms = 60'000})});
    }
    const tally& others = s.offer({20, 20s, {}, UINT32_MAX});
    c.run_for(30s);

    CHECK(others.share_of_replies({}) == 1);
  });
}

TEST_CASE("sharding/type_limits: a refusal and a finding name running_max") {
  service s;
  s.options.running_max = 1;
  s.options.num_shards = 1;
  s.options.wait_max = 1s;
  (void)s.run(1, [&](cluster& c) {
    s.desk("busy").tell(Told{s.numbered({.work_ms = 60'000})});
    s.desk("next").tell(Told{s.numbered({})});
    c.run_for(2s);
    const auto refused = s.system().ask<Call>(s.desk("late"), Job{}).wait();

    CHECK(support::error_text(refused).find("running_max") != std::string::npos);
    CHECK(s.findings().find("'late' of 'desks' waits for its start") != std::string::npos);
    c.run_for(60s);
    CHECK(s.runs.size() == 2);
  });
}

TEST_CASE("sharding/type_limits: waking_max limits the reminders that run at once") {
  with_limit(&casty::sharding_options::waking_max, 4, "waking_max = 4", [](service& s, cluster& c) {
    for (int id = 0; id < 60; ++id) {
      s.store(std::to_string(id), {.job = {.work_ms = 1000}, .delay_ms = 10'000});
    }
    c.run_for(60s);

    CHECK(s.runs.size() == 60);
    CHECK(s.handlers_max <= 4);
  });
}

TEST_CASE("sharding/type_limits: a slow wake-up gives its place to another entity") {
  service s;
  s.options.waking_max = 1;
  s.options.num_shards = 1;
  (void)s.run(1, [&](cluster& c) {
    const std::int64_t slow = s.store("slow", {.job = {.work_ms = 100'000}, .delay_ms = 1000});
    const std::int64_t next = s.store("next", {.delay_ms = 2000});
    c.run_for(9s);
    CHECK(s.runs[next] == 1);
    c.run_for(200s);
    CHECK(s.runs[slow] == 1);
  });
}

TEST_CASE("sharding/type_limits: `full` names the limit of reminders or deliveries") {
  using options = casty::sharding_options;
  with_limit(&options::reminders_max, 2000, "reminders_max = 2000", [](service& s, cluster& /*c*/) {
    CHECK(refusal_of(s, {.count = 2000, .delay_ms = 600'000}).empty());
    CHECK(refusal_of(s, {.delay_ms = 600'000}).find("2000 (reminders_max)") != std::string::npos);
  });
  with_limit(&options::deliveries_max, 5, "deliveries_max = 5", [](service& s, cluster& /*c*/) {
    CHECK(refusal_of(s, {.count = 6, .to = "1"}).find("5 (deliveries_max)") != std::string::npos);
    CHECK(refusal_of(s, {.count = 5, .to = "1"}).empty());
  });
  with_limit(
      &options::stored_bytes_max, 1000, "stored_bytes_max = 1000", [](service& s, cluster& /*c*/) {
        CHECK(refusal_of(s, {.count = 50}).find("1000 (stored_bytes_max)") != std::string::npos);
        CHECK(refusal_of(s, {}).empty());
      });
}

TEST_CASE("sharding/type_limits: options beyond their range are refused") {
  const auto failure_of = [](const casty::sharding_options& options) {
    service s;
    std::string text;
    (void)s.run(1, [&](cluster& c) {
      const auto entity = [](const std::string& /*id*/) {
        return casty::behaviors::receive<Told>([](Told /*m*/) { return casty::behaviors::same; });
      };
      try {
        (void)c[0].system().spawn(casty::behaviors::sharded(entity, options), "others");
      } catch (const casty::error& refused) {
        text = refused.what();
      }
    });
    return text;
  };

  CHECK(failure_of({.wait_max = -1s}).find("wait_max of 'others'") != std::string::npos);
  CHECK(failure_of({.reminders_max = 10'001}).find("up to 10000") != std::string::npos);
  CHECK(failure_of({.reminders_max = 10'000, .deliveries_max = 1'000'000}).empty());
}

TEST_CASE("sharding/type_limits: the messages that wait for a shard are limited in bytes") {
  (void)run_waiting_bytes(1);
}

TEST_CASE("sharding/type_limits: clients and members limit their open asks") {
  (void)run_client_limits(1);
  (void)run_full_sender_queue(1);
}

TEST_CASE("sharding/type_limits: a sender sheds a backlog that the owner cannot see") {
  (void)run_standing_sender_queue(1);
  (void)run_late_sender_queue(1);
}

}  // namespace
