/// @file
/// A simulated operator, who trusts readiness and follows the advice in the status, and the checks
/// that wait for the cluster.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "support/admin_request.hpp"
#include "support/copies_run.hpp"
#include "support/real_stack_checks.hpp"

namespace support::copies {

using namespace std::chrono_literals;
using condition = std::function<bool()>;

inline bool holds_within(promise_run& run, duration timeout, const condition& holds) {
  return real_stack::poll_until(run.c, holds, run.c.now() + timeout);
}

/// False if the node refuses the request.
inline bool command(promise_run& run, unsigned node, const std::string& request) {
  const std::string reply = admin_request(run.c, node, request);
  const bool is_refused = reply.starts_with(R"({"version":1,"error")");
  run.note(node, "gets '" + request + "' " + (is_refused ? reply : ""));
  return !is_refused;
}

/// The operator gives up only machines that are gone, and tries the milder command first.
inline void follow_advice(promise_run& run, unsigned node, duration waited) {
  const std::string waits = run.waits(node);
  const auto follows = [&](const std::string& advice, const std::string& arguments = "") {
    return contains(waits, "casty cluster " + advice) && command(run, node, advice + arguments);
  };
  for (const unsigned each : run.gone) {
    const std::string& address = run.c[each].address();
    if (follows("forget " + address) || follows("form", " " + address)) {
      return;
    }
  }
  if (waited < duration(15s) || follows("take-over") || contains(waits, "--keep")) {
    return;
  }
  if (run.accepts_loss || !run.gone.empty()) {
    run.has_recovered |= follows("recover " + type_name);
    run.has_recovered |= follows("recover data");
    for (const std::string& each : run.other_types) {
      run.has_recovered |= follows("recover " + each);
    }
  }
}

/// Waits with the operator, who looks at one node every 5 s.
inline void await(promise_run& run, const std::string& goal, const condition& holds,
                  duration timeout = 90s) {
  const duration begun = run.c.now();
  unsigned unexplained = 0;  // seconds
  for (unsigned second = 1; !holds_within(run, 1s, holds); ++second) {
    machines waiting = run.running();
    std::erase_if(waiting, [&](unsigned each) {
      return run.seen.lists.contains(each) && run.waits(each).empty();
    });
    unexplained = waiting.empty() ? unexplained + 1 : 0;
    run.check("promise 5: a wait above 10 s has a reason, until " + goal, unexplained <= 10);
    run.check("promise 5: the remedy ends the wait, and " + goal, run.c.now() - begun < timeout);
    if (second % 5 == 0 && !waiting.empty()) {
      follow_advice(run, run.any_of(waiting), run.c.now() - begun);
    }
  }
}

/// Holds when each list has replied to one of `nodes`. Each second, it asks the others again.
///
/// @param padding  Of the event that each list gets. Without it, the lists are only read.
inline condition all_reply(promise_run& run, const machines& nodes,
                           std::optional<std::uint32_t> padding = 0) {
  const auto replied = std::make_shared<std::set<unsigned>>();
  const auto ask = [&run, replied, padding](unsigned node, unsigned list) {
    replicated::history& seen = run.seen;
    const auto target = seen.list_at(node, list);
    if (!padding) {
      run.c[node].system().ask<replicated::Read>(target).then(
          [=](const casty::result<replicated::numbers>& values) {
            if (values) {
              replied->insert(list);
            }
          });
      return;
    }
    const std::uint64_t value = ++seen.last_value;
    const std::uint64_t size = seen.known_sizes.at(list);
    run.c[node]
        .system()
        .ask<replicated::Append>(target, value, *padding)
        .then([=, &seen](const casty::result<std::uint64_t>& position) {
          if (position) {
            seen.note_reply(list, size + 1, *position + 1, value);
            replied->insert(list);
          }
        });
  };
  return [&run, nodes, replied, ask, due = duration()]() mutable {
    if (run.c.now() >= due) {
      due = run.c.now() + duration(1s);
      for (unsigned list = 0; list < list_count; ++list) {
        const unsigned node = run.any_of(nodes);
        if (!replied->contains(list) && run.seen.lists.contains(node)) {
          ask(node, list);
        }
      }
    }
    return replied->size() == list_count;
  };
}

/// Waits until all running nodes are ready, all shards serve, and no node names a wait.
inline void settle(promise_run& run) {
  const machines nodes = run.running();
  const auto is_ready = [&](unsigned each) { return run.is_ready(each); };
  const auto is_quiet = [&](unsigned each) { return run.waits(each).empty(); };
  const auto all_vote = [&] {
    return run.drawn.has_outside_log() || has_all_voters(run.status(nodes.front()), nodes.size());
  };
  await(run, "all nodes are ready", [&] { return std::ranges::all_of(nodes, is_ready); }, 240s);
  await(run, "all shards serve", all_reply(run, nodes));
  run.check("promise 2: no reply lacks an acknowledged event",
            run.accepts_loss || !run.seen.had_outdated_reply);
  run.check("the running nodes are the members, and vote",
            holds_within(run, 90s, [&] { return is_whole(run.c) && all_vote(); }));
  run.c.run_for(1s);  // reports travel as gossip
  await(run, "no reason is left", [&] { return std::ranges::all_of(nodes, is_quiet); }, 240s);
}

/// Whether the journals have each of these events at its position. It ends the load.
inline bool has_events(promise_run& run, const std::vector<replicated::observation>& events) {
  run.seen.has_load = false;
  const unsigned node = run.running().front();
  std::vector<replicated::numbers> lists;
  lists.reserve(list_count);
  for (unsigned each = 0; each < list_count; ++each) {
    run.seen.list_at(node, each).tell(replicated::Unload{});
  }
  run.c.run_for(100ms);
  await(run, "all shards serve", all_reply(run, {node}, std::nullopt));
  for (unsigned each = 0; each < list_count; ++each) {
    lists.push_back(run.c[node].system().ask<replicated::Read>(run.seen.list_at(node, each)).get());
  }
  return std::ranges::all_of(events, [&](const replicated::observation& each) {
    const replicated::numbers& values = lists.at(each.list);
    return each.position < values.size() && values[each.position] == each.value;
  });
}

inline void expect_promises(promise_run& run) {
  const bool has_all = has_events(run, std::vector(run.seen.observed));
  if (run.accepts_loss) {
    run.check("promise 4: a loss is published", has_all || run.lost_types.contains(type_name));
    return;
  }
  run.check("promises 1 to 3: each acknowledged event is kept", has_all);
  run.check("promise 2: only an operator gives a shard up",
            run.lost_types.empty() || run.has_recovered);
  run.check("promise 2: no second history begins", run.saw_fork.empty());
}

/// Starts the hosts, runs the scenario, and checks the promises. The scenario ends its faults.
inline simulation::report run_scenario(const drawn_settings& settings,
                                       const std::function<void(promise_run&)>& scenario) {
  using state = std::optional<promise_run>;
  drawn_settings drawn = settings;
  return simulation::run<state>(
      drawn.options, [](simulation::node&, state&) {},
      [&](simulation::cluster& c, state& shared) {
        // A failed run is repeated, and must find the settings that the scenario has changed.
        const std::shared_ptr<void> restore(nullptr, [&](void*) { drawn = settings; });
        promise_run& run = shared.emplace(c, drawn);
        expect_both_forms(c, drawn.program.is_hosted);
        for (unsigned each = 0; each < drawn.hosts; ++each) {
          run.start(each);
        }
        settle(run);
        run.counts_copies = drawn.hosts >= 3;
        c.run_for(run.up_to(2s));

        scenario(run);

        settle(run);
        expect_promises(run);
      });
}

}  // namespace support::copies
