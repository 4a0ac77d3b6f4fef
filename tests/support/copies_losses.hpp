/// @file
/// Faults beyond the promise of replication: two histories, and the loss of all current copies.
/// Each `run_` function runs one seed.
#pragma once

#include <cstdint>
#include <memory>
#include <set>
#include <string>
#include <utility>

#include "support/copies_operator.hpp"

namespace support::copies {

/// The numbers of the histories that are set aside, once their reports have spread.
inline std::set<std::string> side_histories(promise_run& run) {
  run.c.run_for(5s);
  const std::string status = run.status(0);
  const std::string key = R"("history":")";
  std::set<std::string> numbers;
  for (auto at = status.find(key); at != std::string::npos; at = status.find(key, at)) {
    at += key.size();
    numbers.insert(status.substr(at, status.find('"', at) - at));
  }
  numbers.erase("running");
  return numbers;
}

/// Sends `keep` or `discard` for each history that is set aside.
inline void decide_histories(promise_run& run, const std::string& verb) {
  const std::set<std::string> numbers = side_histories(run);
  run.check("promise 4: both histories exist", !numbers.empty());
  const std::string request = verb + " " + type_name + " ";
  for (const std::string& each : numbers) {
    run.check("rule 3: the operator decides",
              command(run, run.any_of(run.running()), request + each));
  }
  run.c.run_for(5s);
}

/// One node grows to several, and spawns only after the others have begun without its file.
inline void fork_history(promise_run& run) {
  run.stop(0);
  const auto older = std::exchange(run.seen.observed, {});
  run.accepts_loss = true;
  run.drawn.set_founders(3);
  run.start(0, duration::max());
  run.c[0].system().started();
  for (unsigned each = run.one_in(2) ? 2 : 4; each != 0; --each) {
    run.start(each);
  }
  const machines others = without(run.running(), 0);
  const bool writes = !run.one_in(3);
  run.check("rule 2: a member that has called started() does not block a type",
            holds_within(run, 30s,
                         writes ? all_reply(run, others) : all_reply(run, others, std::nullopt)));
  run.c.run_for(1s);
  const auto newer = std::exchange(run.seen.observed, {});

  run.spawn(0);

  if (!writes) {
    run.c.run_for(10s);
    run.check("rule 3: the older history replaces one without events", has_events(run, older));
    return;
  }
  run.check("promise 4: all members publish shard_forked",
            holds_within(run, 20s, [&] { return run.saw_fork.size() == others.size() + 1; }));
  run.check("promise 5: a stopped shard advises --keep",
            holds_within(run, 10s, [&] { return contains(run.waits(0), "--keep"); }));
  if (run.one_in(3)) {
    run.check("rule 3: the operator decides", command(run, 0, "keep " + type_name + " running"));
  } else {
    decide_histories(run, "keep");
    run.check("promise 4: the older history is whole", has_events(run, older));
    run.check("promise 4: a switch is published", run.lost_types.contains(type_name));
    decide_histories(run, "keep");
  }
  run.check("promise 4: the newer history is whole", has_events(run, newer));
  decide_histories(run, "discard");
  run.check("rule 3: discard deletes only the other history",
            side_histories(run).empty() && has_events(run, newer));
}

/// Rule 3, after a node has called `started` too early.
inline simulation::report run_forks(std::uint64_t seed) {
  drawn_settings drawn(seed);
  drawn.hosts = 1;
  drawn.options.node.agreed_log = {};
  drawn.options.node.data_dir.clear();
  drawn.set_founders(1);
  drawn.program.is_durable = true;
  drawn.program.has_clients = false;
  drawn.program.replication.min_acks.reset();
  return run_scenario(drawn, fork_history);
}

/// Nodes 1 and 2 are lost while node 0 lacks changes. Afterwards the data serves again.
inline void lose_both_sources(promise_run& run) {
  run.lose(1);
  run.lose(2);
  for (unsigned each = 0; each < 3; ++each) {
    if (!run.c[each].is_up()) {
      run.start(each);
    }
  }
  run.c[0].set_bandwidth(0);
  settle(run);
  const auto serves = std::make_shared<bool>(false);
  await(run, "the data serves", [&] {
    run.data.at(0).map<int, int>("probe").put(0, 0).then(
        [serves](const casty::result<bool>& reply) { *serves |= static_cast<bool>(reply); });
    return *serves;
  });
}

/// The remaining file has a grant, but not its release. The former holder keeps its session.
inline void lose_release(promise_run& run) {
  run.drawn.options.node.roles = {"client"};
  run.start(3);
  run.drawn.options.node.roles = {"worker"};
  settle(run);
  const casty::distributed_lock lock = run.data.at(3).lock("lock", {.timeout = 60s});
  (void)lock.acquire(30s).get();
  run.c.run_for(1s);
  run.crash(0);
  (void)lock.release().get();
  run.c.run_for(run.up_to(2s));

  lose_both_sources(run);

  run.check("promise 4: a loss of data is published", run.lost_types.contains("data"));
  const casty::distributed_lock next = run.data.at(0).lock("lock", {.timeout = 60s});
  run.check("rule 7: a released lock is free",
            holds_within(run, 20s, [&] { return next.try_acquire().get(); }));
}

/// The remaining copy ends within a checkpoint of several writes, in most runs.
inline void lose_checkpoint(promise_run& run) {
  constexpr unsigned keys = 7;
  const auto map = [&] { return run.data.at(0).map<unsigned, std::string>("ballast"); };
  const std::string value(900'000, 'x');
  for (unsigned each = 0; each < (2 * keys) + 1; ++each) {
    (void)map().put(each % keys, value).get();
  }
  run.lose(0);
  await(run, "all shards serve", all_reply(run, run.running()));
  run.c[0].set_bandwidth(1'000'000);
  run.start(0);
  run.check("the node joins", holds_within(run, 60s, [&] { return is_whole(run.c); }));
  run.c.run_for(duration(3s) + run.up_to(4s));

  lose_both_sources(run);

  run.check("promise 4: a loss of data is published",
            map().size().get() == keys || run.lost_types.contains("data"));
}

/// Rule 7.
inline simulation::report run_accepted_loss(std::uint64_t seed) {
  drawn_settings drawn(seed);
  drawn.hosts = 3;
  drawn.has_data = true;
  drawn.program.has_clients = false;
  const auto scenario = drawn.one_of({lose_release, lose_checkpoint});
  if (scenario == lose_release) {
    drawn.program.is_durable = true;
    drawn.use_outside_log();  // the cluster outlives its three hosts
  }
  return run_scenario(drawn, [scenario](promise_run& run) {
    run.counts_copies = false;
    run.accepts_loss = true;
    scenario(run);
  });
}

}  // namespace support::copies
