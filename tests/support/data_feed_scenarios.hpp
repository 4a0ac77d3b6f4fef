/// @file
/// Subscribers and watchers start, stop and lag while shards move and nodes fail. Each function
/// runs one seed, and throws `testkit::unexpected` for a broken promise.
#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "support/data_listeners.hpp"
#include "support/data_scenarios.hpp"

namespace support::listeners {

using casty::duration;

struct subscriber_history {
  received log = {};
  std::size_t program = 0;  // that has subscribed it
  bool is_entity = false;
  bool is_stopped = false;
  std::int64_t first_due = INT64_MAX;  // the first line after the reply to `subscribe`
};

struct feed_history {
  struct sent_line {
    std::size_t program = 0;
    bool is_acknowledged = false;
  };

  bool watches = false;  // the lines are values of one key
  bool has_load = false;
  bool loses_shard = false;
  std::size_t padding = 0;
  std::size_t programs = 0;                      // one for each start of a node
  std::map<unsigned, std::size_t> running = {};  // by node
  std::vector<sent_line> lines = {{}};           // by number
  std::map<std::string, subscriber_history> subscribers = {};
  simulation::cluster* nodes = nullptr;
  data::history shared;  // for `checked_run`
};

/// Publishes lines, and changes the subscribers of one node. Its first subscriber stays.
struct feed_program {
  void step(casty::actor_context<Rest>& ctx) {
    const std::uint64_t choice = seen->nodes->below(60);
    const auto pause = static_cast<std::int64_t>(seen->nodes->below(3000));
    if (actors.empty() || choice < 2) {
      subscribe(ctx, !actors.empty() && choice == 0 && !seen->watches && !seen->loses_shard);
    } else if (choice < 4 && actors.size() > 1) {
      actors.back().first.tell(Rest{choice == 2 ? 0 : 1 + pause});
      actors.back().second->is_stopped |= choice == 2;
    }
    const Line line{std::ssize(seen->lines), std::string(seen->padding, 'x')};
    seen->lines.push_back({program});
    const auto note = [history = seen, number = line.number](const auto& reply) {
      history->lines[number].is_acknowledged = reply.has_value();
    };
    seen->watches ? map.put("key", line).then(note) : topic.publish(line).then(note);
  }

  void subscribe(casty::actor_context<Rest>& ctx, bool is_entity) {
    const std::string id = std::to_string(seen->subscribers.size());
    subscriber_history& added = seen->subscribers[id] = {{}, program, is_entity};
    if (!is_entity) {
      actors.emplace_back(ctx.spawn(listener(added.log)), &added);
    }
    (is_entity       ? topic.subscribe(rooms[id])
     : seen->watches ? map.watch("key", actors.back().first)
                     : topic.subscribe(actors.back().first))
        .then([&added, history = seen](const casty::result<bool>& reply) {
          added.first_due = reply ? std::ssize(history->lines) : INT64_MAX;
        });
  }

  feed_history* seen;
  std::size_t program;
  casty::distributed_topic<Line> topic;
  casty::distributed_map<std::string, Line> map;
  casty::sharded_ref<Listener> rooms;
  std::vector<std::pair<casty::actor_ref<Listener>, subscriber_history*>> actors = {};
};

inline void start_feed_program(simulation::node& node, const casty::distributed_data& object,
                               feed_history& seen) {
  const auto room = [&seen](const std::string& id) { return listener(seen.subscribers[id].log); };
  feed_program program{
      &seen, seen.running[node.number()] = ++seen.programs, object.topic<Line>("lines"),
      object.map<std::string, Line>("lines", {.shards = 1}),
      node.system().spawn(casty::behaviors::sharded(room, {.num_shards = 3}), "rooms")};
  node.system()
      .spawn(casty::behaviors::receive<Rest>(
          [own = std::make_shared<feed_program>(std::move(program))](
              casty::actor_context<Rest>& ctx, Rest next) {
            if (own->seen->has_load) {
              own->step(ctx);
            }
            ctx.timers().once("step", next,
                              duration::milliseconds(1 + static_cast<std::int64_t>(
                                                             own->seen->lines.size() * 37 % 150)));
            return casty::behaviors::same;
          }))
      .tell(Rest{});
}

// After a gap, a watcher may get its last value again. A lost shard may apply a line again.
inline void expect_lines_of(std::size_t program, const subscriber_history& subscriber,
                            bool is_alive, const feed_history& seen) {
  std::int64_t last = 0;
  bool has_report = false;
  const auto expect_none_before = [&](std::int64_t end) {
    for (std::int64_t at = std::max(last + 1, subscriber.first_due); at < end; ++at) {
      seen.nodes->check("each gap is reported", has_report || seen.lines[at].program != program ||
                                                    !seen.lines[at].is_acknowledged);
    }
  };
  for (const std::int64_t each : subscriber.log) {
    has_report = has_report || each == (seen.watches ? follows_gap : missed);
    if (each > 0 && seen.lines[each].program == program) {
      seen.nodes->check(
          "lines arrive once and in order",
          each > last || (has_report && (seen.loses_shard || (seen.watches && each == last))));
      expect_none_before(each);
      last = each;
      has_report = false;
    }
  }
  expect_none_before(is_alive ? std::ssize(seen.lines) : 0);
}

// Between its gaps, each subscriber has a contiguous part of the lines of the witness.
inline void expect_order_of(const subscriber_history& witness, const feed_history& seen) {
  for (const auto& [id, each] : seen.subscribers) {
    std::optional<received::const_iterator> previous;
    for (const std::int64_t line : each.log) {
      const auto found = std::ranges::find(witness.log, line);
      const bool is_due = line >= witness.first_due;
      seen.nodes->check(
          "all subscribers see the same lines",
          !is_due || (found != witness.log.end() && (!previous || found == *previous + 1)));
      previous = is_due ? std::optional(found) : std::nullopt;
    }
  }
}

inline void expect_feed_history(const casty::distributed_data& object, feed_history& seen) {
  simulation::cluster& c = *seen.nodes;
  const Line last{std::ssize(seen.lines)};
  seen.lines.push_back({1, true});
  (void)object.map<std::string, Line>("lines", {.shards = 1}).put("key", last).get();
  (void)object.topic<Line>("lines").publish(last).get();
  c.run_for(duration::seconds(1));
  for (const auto& [id, each] : seen.subscribers) {
    const auto has_started_it = [program = each.program](const auto& node) {
      return node.second == program;
    };
    const bool is_alive = each.first_due != INT64_MAX && !each.is_stopped &&
                          (each.is_entity || std::ranges::any_of(seen.running, has_started_it));
    for (std::size_t program = 1; program <= seen.programs; ++program) {
      expect_lines_of(program, each, is_alive, seen);
    }
    c.check("each subscription continues",
            !is_alive || (!each.log.empty() && each.log.back() == last.number));
    if (std::ranges::count(each.log, missed) != 0) {
      c.reached(each.is_entity ? "an entity has a gap" : "an actor has a gap");
    } else if (is_alive) {
      expect_order_of(each, seen);
    }
  }
}

inline simulation::report run_feed(
    data::drawn_run drawn, const std::function<void(data::checked_run&, feed_history&)>& faults) {
  const bool watches = drawn.one_of({false, false, true});
  return simulation::run<feed_history>(
      drawn.options,
      [&](simulation::node& node, feed_history& seen) {
        seen.shared.program = drawn.program;
        seen.shared.objects.insert_or_assign(node.number(), data::open_data(node, drawn.program));
        start_feed_program(node, seen.shared.objects.at(node.number()), seen);
      },
      [&](simulation::cluster& c, feed_history& seen) {
        data::checked_run run(c, seen.shared);
        run.expect_recovery();
        seen.nodes = &c;
        seen.watches = watches;
        seen.loses_shard = drawn.program.options.replication.replicas == 1U;
        seen.has_load = true;
        c.run_for(duration::seconds(1) + run.up_to(2000));
        faults(run, seen);
        c.heal();
        run.expect_recovery();
        c.run_for(run.up_to(2000));
        seen.has_load = false;
        c.run_for(duration::seconds(16));
        expect_feed_history(seen.shared.objects.at(0), seen);
      });
}

/// A node, mostly the owner, is killed, paused or cut off, or it leaves.
inline simulation::report run_feed_with_failovers(std::uint64_t seed) {
  return run_feed(data::drawn_run(seed), [](data::checked_run& run, feed_history& seen) {
    const unsigned node = run.c.below(4) == 0 ? run.any_node() : run.owner_of("lines");
    seen.padding = run.c.below(2) * 1500;  // for checkpoints
    data::disturb_owner(run, node);
    run.c.run_for(run.up_to(14'000));
    for (const auto& [id, each] : seen.subscribers) {
      run.c.check("a failover causes no gap for the actors of other nodes",
                  each.is_entity || each.program == seen.running[node] ||
                      std::ranges::count(each.log, missed) == 0);
    }
  });
}

/// A link stalls under large lines, so that the feed drops entries.
inline simulation::report run_feed_with_slow_node(std::uint64_t seed) {
  data::drawn_run drawn(seed);
  drawn.program.store = data::data_settings::medium::database;
  return run_feed(drawn, [](data::checked_run& run, feed_history& seen) {
    const unsigned owner = run.owner_of("lines");
    run.c.hold(owner, run.other_than(owner));
    seen.padding = 200'000;
    run.c.run_for(duration::milliseconds(500) + run.up_to(1000));
    seen.padding = 0;
  });
}

/// Both copies of the shard die.
inline simulation::report run_feed_with_lost_shard(std::uint64_t seed) {
  data::drawn_run drawn(seed);
  drawn.options.nodes = 5;
  drawn.program.store = data::data_settings::medium::memory;
  drawn.program.options = {.num_shards = 1, .replication = {.replicas = 1}};
  return run_feed(drawn, [](data::checked_run& run, feed_history& /*seen*/) {
    const auto view = casty::detail::cluster_services_of(run.c[0].system()).copies.view_of("data");
    for (const casty::cluster::store_row& store : view->stores) {
      for (unsigned node = 0; node < run.c.size(); ++node) {
        if (run.c[node].address() == store.address &&
            is_in_sync(view->shards[0].copies, store.id)) {
          run.c[node].kill();
        }
      }
    }
    run.c.run_for(run.up_to(9000));
  });
}

}  // namespace support::listeners
