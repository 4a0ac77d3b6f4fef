/// @file
/// A parent that spawns, watches and stops thousands of idle actors, and measures each of these
/// steps.
#pragma once

#include <vector>

#include "support/meter.hpp"

namespace bench {

struct Get {
  casty::reply_to<std::int64_t> reply;
};

/// An actor that stores `Words` words, and is idle unless asked for the first one.
template <unsigned Words>
struct words {
  std::int64_t values[Words];
};
template <unsigned Words>
casty::behavior<Get> idle(std::int64_t number) {
  return casty::behaviors::with_state<Get>(words<Words>{{number}},
                                           [](const words<Words>& state, const Get& m) {
                                             m.reply.tell(state.values[0]);
                                             return casty::behaviors::same;
                                           });
}

struct Spawn {
  std::int64_t count;
  bool keep;  // keep their refs
  casty::reply_to<cost> reply;
};
struct Watch {
  casty::reply_to<cost> reply;
};
struct Stop {
  bool watched;  // if true, the measurement ends with the last `terminated`
  casty::reply_to<cost> reply;
};
struct Stopped {};
struct Last {
  casty::reply_to<casty::actor_ref<Get>> reply;
};
struct Parent : casty::protocol<Spawn, Watch, Stop, Stopped, Last, casty::terminated> {};

struct family {
  std::vector<casty::actor_ref<Get>> children;
  std::int64_t awaited = 0;  // `terminated` messages that have not arrived
  lap ending;
};

inline casty::behavior<Parent> parent(family& state, casty::behavior<Get> (*child)(std::int64_t)) {
  using context = casty::actor_context<Parent>;
  return casty::behaviors::receive<Parent>(
      [&state, child](context& ctx, const Spawn& m) {
        state.children.reserve(m.keep ? static_cast<std::size_t>(m.count) : 1);
        const meter measurement;
        for (std::int64_t number = 0; number < m.count; ++number) {
          const auto made = ctx.spawn(child(number));
          if (m.keep || number + 1 == m.count) {
            state.children.push_back(made);
          }
        }
        m.reply.tell(measurement.read());
        return casty::behaviors::same;
      },
      [&state](context& ctx, const Watch& m) {
        const meter measurement;
        for (const auto& each : state.children) {
          ctx.watch(each);
        }
        m.reply.tell(measurement.read());
        return casty::behaviors::same;
      },
      [&state](context& ctx, const Stop& m) {
        state.awaited = m.watched ? static_cast<std::int64_t>(state.children.size()) : 0;
        state.ending.begin(m.reply);
        for (const auto& each : state.children) {
          ctx.stop(each);
        }
        if (!m.watched) {
          ctx.self().tell(Stopped{});  // arrives after the turns of the stopped actors
        }
        return casty::behaviors::same;
      },
      [&state](Stopped) {
        state.ending.end();
        return casty::behaviors::same;
      },
      [&state](const Last& m) {
        m.reply.tell(state.children.back());
        return casty::behaviors::same;
      },
      [&state](const casty::terminated&) {
        if (--state.awaited == 0) {
          state.ending.end();
        }
        return casty::behaviors::same;
      });
}

/// Creates one family after the other in a system, each with its own parent.
class families {
 public:
  explicit families(casty::behavior<Get> (*child)(std::int64_t)) : child_(child) {}

  cost spawn(std::int64_t count, bool keep) {
    parent_.emplace(system_.spawn(parent(now_, child_)));
    const cost spent = system_.ask<Spawn>(*parent_, count, keep).within(timeout_max).get();
    require(system_.ask<Get>(now_.children.back()).get() == count - 1, "the last is missing");
    return spent;
  }
  cost watch() { return system_.ask<Watch>(*parent_).within(timeout_max).get(); }
  cost stop(bool watched) { return system_.ask<Stop>(*parent_, watched).within(timeout_max).get(); }

  /// Stops the parent, and with it all remaining children. Checks that none is left.
  void end() {
    system_.stop(*parent_);
    require(system_.drain(timeout_max), "the family does not end");
    const std::uint64_t dead_before = system_.counts().dead;
    for (const auto& each : now_.children) {
      each.tell(Get{casty::ignored});
    }
    require(
        system_.drain(timeout_max) && system_.counts().dead - dead_before == now_.children.size(),
        "a child lives on");
    now_.children.clear();
  }

 private:
  casty::behavior<Get> (*child_)(std::int64_t);
  family now_;
  casty::actor_system system_{one_worker()};
  std::optional<casty::actor_ref<Parent>> parent_;
};

}  // namespace bench
