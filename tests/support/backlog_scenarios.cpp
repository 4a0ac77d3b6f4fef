#include "support/backlog_scenarios.hpp"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdio>
#include <cstdlib>
#include <memory>
#include <string>
#include <utility>
#include <vector>

namespace support::backlogs {

namespace {

using namespace std::chrono_literals;
using simulation::cluster;

void expect_recovery(service& s, cluster& c, load usual) {
  const duration began = c.now();
  usual.lasts = 30s;
  const tally& later = s.offer(usual);
  c.run_for(usual.lasts + usual.timeout + 1s);
  expect_share(c, "requests succeed 10 s after the overload", later.share_of_replies(began + 10s),
               0.99);
}

// With callers that wait for their replies.
double measure_capacity(service& s, cluster& c) {
  struct caller {
    service* all;
    duration ends_at;
    cluster* nodes;
    std::int64_t replies = 0;
    int open = 0;

    void ask() {
      const Job job = all->numbered({.persists = true});
      ++open;
      all->system()
          .ask<Call>(all->desk("first " + std::to_string(job.id)), job)
          .within(60s)
          .then([this](const casty::result<bool>& reply) {
            --open;
            if (nodes->now() < ends_at) {
              replies += reply ? 1 : 0;
              ask();
            }
          });
    }
  };
  const auto callers = std::make_shared<caller>(caller{&s, c.now() + 20s, &c});
  c.always("the callers outlive their asks", [callers] { return callers->open >= 0; });
  for (int each = 0; each < 60; ++each) {
    callers->ask();
  }
  c.eventually("the last reply", [&] { return callers->open == 0; }, 90s);
  return static_cast<double>(callers->replies) / 20;
}

}  // namespace

void expect_share(cluster& c, const char* promise, double share, double least) {
  if (share < least || std::getenv("CASTY_FIGURES") != nullptr) {  // NOLINT(concurrency-mt-unsafe)
    std::printf("%s: %.1f %%\n", promise, 100 * share);
  }
  c.check(promise, share >= least);
}

simulation::report run_overload(std::uint64_t seed, double times, bool is_once,
                                std::optional<unsigned> caller) {
  service s;
  s.options.skips_late = true;
  s.caller = caller;
  return s.run(seed, [&](cluster& c) {
    const duration began = c.now();
    const tally& all = s.offer({.per_second = times * capacity, .lasts = 40s, .is_once = is_once});
    c.run_for(40s);
    expect_share(c, "an overloaded entity keeps its goodput",
                 all.replies_per_second(began + 15s, c.now()) / capacity, 0.8);
    c.check("skips are counted",
            s.metric(uses_host ? "casty_asks_refused_total" : "casty_asks_skipped_total") > 0);
    expect_recovery(s, c, {.per_second = 0.6 * capacity, .lasts = {}, .is_once = is_once});
  });
}

simulation::report run_many_starts(std::uint64_t seed, double times) {
  service s;
  s.options.skips_late = true;
  s.options.num_shards = 24;
  s.kept_in = storage::pinned;
  return s.run(seed, [&](cluster& c) {
    for (unsigned each = 0; each < s.members; ++each) {
      c[each].set_disk_delay(6ms);
    }
    const double most = measure_capacity(s, c);
    const duration began = c.now();
    load starts{times * most, 40s, {.persists = true}, 100'000, 10s};
    const tally& all = s.offer(starts);
    c.run_for(40s);
    expect_share(c, "overloaded disks keep their goodput",
                 all.replies_per_second(began + 20s, c.now()) / most, 0.8);
    starts.per_second = 0.6 * most;
    expect_recovery(s, c, starts);
  });
}

simulation::report run_stall(std::uint64_t seed, bool is_once) {
  service s;
  s.options.skips_late = true;
  return s.run(seed, [&](cluster& c) {
    const tally& all =
        s.offer({.per_second = 0.6 * capacity, .lasts = 75s, .is_once = is_once, .retries = 2});
    c.run_for(5s);
    s.desk("0").tell(Told{s.numbered({.work_ms = 10'000})});
    const duration ends_at = c.now() + 10s;
    c.run_for(90s);
    expect_share(c, "requests succeed 30 s after a stall", all.share_of_replies(ends_at + 30s),
                 0.99);
  });
}

simulation::report run_standing_queue(std::uint64_t seed) {
  service s;
  s.options.skips_late = true;
  s.options.wait_max = 2s;
  return s.run(seed, [&](cluster& c) {
    const duration began = c.now();
    const tally& all =
        s.offer({.per_second = 2 * capacity, .lasts = 60s, .is_once = seed % 2 == 0});
    c.run_for(70s);
    double failures = 0;
    double quick = 0;
    for (const request& each : all.requests) {
      failures += each.has_reply() ? 0 : 1;
      if (each.failure == errc::overloaded) {
        quick += each.ended < each.began + 100ms ? 1 : 0;
        c.check("a refused request has not run", !s.runs.contains(each.job.id));
      }
    }
    expect_share(c, "failures take at most 0.1 s", quick / failures, 0.9);
    expect_share(c, "a refusing entity keeps its goodput",
                 all.replies_per_second(began + 10s, began + 60s) / capacity, 0.8);
    c.check("refusals are counted", s.metric("casty_asks_refused_total") >= quick);
  });
}

simulation::report run_blocked_handler(std::uint64_t seed) {
  service s;
  s.options.wait_max = 2s;
  return s.run(seed, [&](cluster& c) {
    (void)s.read("0");
    s.desk("0").tell(Told{s.numbered({.work_ms = 30'000})});
    const duration began = c.now();
    const tally& all = s.offer({.per_second = 100, .lasts = 25s, .timeout = 60s});
    c.run_for(90s);
    for (const request& each : all.requests) {
      c.check("the first asks wait", each.began > began + 2s || each.has_reply());
      // A hosted handler cannot wait, so it blocks its worker, and the shard that could refuse.
      c.check("each ask ends", each.has_reply() || each.failure == errc::overloaded);
      c.check("at most 2.5 s of asks wait",
              uses_host || each.began < began + 2500ms || each.failure == errc::overloaded);
    }
  });
}

// They are reads, so each repetition would run again.
simulation::report run_patient_requests(std::uint64_t seed) {
  service s;
  return s.run(seed, [&](cluster& c) {
    s.desk("0").tell(Told{s.numbered({.work_ms = 30'000})});
    const tally& all = s.offer({.per_second = 10, .lasts = 20s, .timeout = 120s, .is_once = true});
    c.run_for(60s);
    for (const request& each : all.requests) {
      c.check("a request that waits is not repeated", each.has_reply() && s.runs[each.job.id] == 1);
    }
  });
}

simulation::report run_delivery_flood(std::uint64_t seed) {
  service s;
  s.options.skips_late = true;
  return s.run(seed, [&](cluster& c) {
    constexpr std::int64_t count = 10'000;
    const std::int64_t first = s.last_id() + 1;
    for (int sender = 0; sender < 10; ++sender) {
      s.store("sender " + std::to_string(sender), {{.work_ms = 20}, count / 10, "0"});
    }
    const auto run_in = [&](duration span) {
      const std::int64_t before = s.count_run(first, count);
      c.run_for(span);
      return static_cast<double>(s.count_run(first, count) - before);
    };
    const double alone = run_in(30s);
    const tally& usual = s.offer({.per_second = 0.6 * capacity, .lasts = 30s});
    c.run_for(36s);
    expect_share(c, "requests succeed during a flood of deliveries", usual.share_of_replies({}),
                 0.99);
    s.offer({.per_second = 2 * capacity, .lasts = 30s});
    expect_share(c, "deliveries get a share of an overloaded entity", run_in(30s) / alone, 0.2);
    c.run_for(400s);
    c.check("each delivery has run once",
            s.count_run(first, count) == count &&
                std::all_of(s.runs.find(first), s.runs.lower_bound(first + count),
                            [](const auto& each) { return each.second == 1; }));
  });
}

simulation::report run_move(std::uint64_t seed, bool joins, bool occupies) {
  service s;
  s.members = joins ? 4 : 3;
  s.caller = std::nullopt;
  s.options.num_shards = 4;
  s.options.dispatcher = occupies ? casty::dispatcher::blocking : casty::dispatcher::as_configured;
  return s.run(seed, [&](cluster& c) {
    constexpr std::int64_t entities = 12;  // all shards have some
    constexpr std::int64_t tells = 150;
    const unsigned leaver = s.owner_of("0");
    const std::int64_t first = s.last_id() + 1;
    const auto tell_each = [&](std::int64_t work_ms) {
      for (std::int64_t id = 0; id < entities; ++id) {
        const bool shares_thread = occupies && !joins && id != 0;
        const Job job{.work_ms = shares_thread ? 0 : work_ms,
                      .occupies = occupies,
                      .persists = true,
                      .sender = 1};
        s.desk(std::to_string(id)).tell(Told{s.numbered(job)});
      }
    };
    for (std::int64_t each = 0; each < tells; ++each) {  // a write takes about 20 ms
      tell_each(!occupies ? 80 : each == 0 ? 12'000 : 0);
    }
    c.run_for(200ms);
    c.offer_load(2, 30s, [&] { tell_each(0); });
    joins ? c[3].start() : c[leaver].stop();
    c.run_for(120s);
    std::size_t stored = 0;
    for (std::int64_t id = 0; id < entities; ++id) {
      stored += s.read(std::to_string(id)).size();
    }
    c.check("a move loses no tell", std::cmp_equal(stored, s.last_id() + 1 - first));
    c.check("the shard has moved in the end", std::ranges::any_of(s.owners, [&](const auto& each) {
                                                return each.second == (joins ? 3 : leaver);
                                              }) == joins);
    // In the simulation, the shard actor may share the occupied worker.
    c.check("the log names a busy entity", occupies || s.log.count("busy") != 0);
  });
}

simulation::report run_throwing_commands(std::uint64_t seed) {
  service s;
  return s.run(seed, [&](cluster& c) {
    const auto break_some = [&c](Job& job) {
      job.has = c.has_bug(std::to_string(job.id), 10) ? bug::throws : bug::none;
    };
    const tally& all = s.offer({.per_second = 20,
                                .lasts = 30s,
                                .job = {.persists = true},
                                .is_once = seed % 2 == 0,
                                .change = break_some});
    c.run_for(40s);
    expect_share(c, "requests without a bug succeed", all.share_of_replies({}), 1);
    c.check("only they are stored",
            std::ssize(s.read("0")) == std::ranges::count_if(all.requests, &request::has_reply));
  });
}

// The bystanders are due at the same time, and still run when the process ends.
simulation::report run_crashes(std::uint64_t seed, bool is_delivery) {
  service s;
  s.caller = std::nullopt;
  return s.run(seed, [&](cluster& c) {
    constexpr int bystanders = 12;
    for (int each = 0; each < bystanders; ++each) {
      s.store(std::to_string(each), {.job = {.work_ms = 1500, .persists = true}, .delay_ms = 3000});
    }
    const Job crash{.work_ms = 500, .persists = true, .has = bug::kills};
    if (is_delivery) {
      c.run_for(3s);
    }
    s.store(is_delivery ? "sender" : "bad", {crash, 1, is_delivery ? "bad" : "", 3000});
    s.supervise(400s);
    c.check("a message is held after three deaths", s.deaths == 3);
    c.check("the log names it", s.log.count("is poison") == 1 && s.log.has_in_field("bad\n"));
    for (int each = 0; each < bystanders; ++each) {
      c.check("no bystander is held", s.read(std::to_string(each)).size() == 1);
    }
    c.check("its entity serves", s.read("bad").empty());
    s.has_bugs = false;
    c.run_for(3700s + (is_delivery ? 600s : 0s));
    c.check("it runs after its hold", s.read("bad").size() == 1);
  });
}

}  // namespace support::backlogs
