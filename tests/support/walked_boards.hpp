/// @file
/// A hosted type whose event handler, state and options differ between its versions.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <stdexcept>
#include <string>
#include <string_view>

#include "casty/persistence.hpp"
#include "casty/runtime/metrics.hpp"
#include "casty/simulation.hpp"

namespace support::walked {

struct Scored {
  std::int64_t player = 0;
};
struct Score {
  std::int64_t events;
  casty::reply_to<std::int64_t> reply_to;  // the number of all events
};
struct Ring {};
struct Remind {
  casty::reply_to<casty::done> reply_to;
};
struct View {
  std::int64_t events = 0;
  std::int64_t points = 0;
};
struct Look {
  casty::reply_to<View> reply_to;
  using access = casty::read_only;
};
struct Board : casty::protocol<Score, Ring, Remind, Look, casty::watched<Look>> {};
struct Mail {};

enum class grade : std::uint8_t { low, high };

struct Totals {
  std::int64_t events = 0;
  std::int64_t points = 0;
  grade level = grade::low;
};
struct LongerTotals {
  std::int64_t events = 0;
  std::int64_t points = 0;
  grade level = grade::low;
  bool is_closed = false;
};
struct MovedTotals {
  std::int64_t points = 0;
  std::int64_t events = 0;
  grade level = grade::low;
  bool is_closed = false;
};

}  // namespace support::walked

template <>
struct casty::schema<support::walked::Totals> {
  static constexpr std::string_view name = "walked.totals";
};
template <>
struct casty::schema<support::walked::LongerTotals> {
  static constexpr std::string_view name = "walked.totals";
};
template <>
struct casty::schema<support::walked::MovedTotals> {
  static constexpr std::string_view name = "walked.totals";
};

namespace support::walked {

inline constexpr casty::entity_type<Board> boards("boards");

enum class state_form : std::uint8_t { first, longer, moved };

/// One version of the program.
struct release {
  std::int64_t rate = 1;  ///< the points of an event; with 0, its handler throws
  state_form form = state_form::first;
  bool is_random = false;
  bool reads_clock = false;
  bool sends_mail = false;
  bool needs_flag =
      false;  ///< the first event sets the added field, and later ones throw without it
  casty::entity_options options = {.num_shards = 4};
};

/// Outlives the nodes.
struct world {
  std::map<std::string, release> releases;  ///< by the `version` of a node
  std::function<std::chrono::nanoseconds()> now;
  std::int64_t applied = 0;
  std::int64_t mails = 0;
  std::int64_t rings = 0;
};

template <class State>
void host_with(casty::simulation::node& node, world& shared, const release& own) {
  using context = casty::entity_context<Board, Scored>;
  const auto mailer =
      node.system().spawn(casty::behaviors::receive<Mail>([&shared](Mail) { ++shared.mails; }),
                          {.mailbox = {.capacity = 2, .overflow = casty::overflow::backpressure}});
  const auto apply = [&node, &shared, own, mailer](State& state, const Scored& /*event*/) {
    if (own.rate == 0) {
      throw std::runtime_error("no rate");
    }
    if constexpr (requires { state.is_closed; }) {
      state.is_closed = state.is_closed || state.events == 0;
      if (own.needs_flag && !state.is_closed) {
        throw std::runtime_error("no flag");
      }
    }
    if (own.reads_clock) {
      state.points = shared.now() / std::chrono::seconds(1);
    }
    ++shared.applied;
    ++state.events;
    state.points += own.is_random ? static_cast<std::int64_t>(node.random() % 1000) : own.rate;
    if (own.sends_mail) {
      (void)mailer.try_tell(Mail{});
    }
  };
  const auto score = [](context& ctx, const State& state, const Score& m) {
    for (std::int64_t each = 0; each < m.events; ++each) {
      ctx.persist(Scored{each});
    }
    return state.events + m.events;
  };
  const auto entity = casty::behaviors::entity(
      State{}, casty::on_event<Scored>(apply),
      casty::on_command<Board>(
          score, [&shared](Ring) { ++shared.rings; },
          [](context& ctx, const Remind& /*m*/) {
            ctx.reminders().once("ring", Ring{}, std::chrono::minutes(10));
          },
          [](const State& state, const Look& /*m*/) { return View{state.events, state.points}; }));
  (void)node.system().host(boards, entity, own.options);
  node.system().started();
}

inline void host(casty::simulation::node& node, world& shared) {
  const release& own = shared.releases[node.version()];
  switch (own.form) {
    case state_form::first:
      host_with<Totals>(node, shared, own);
      break;
    case state_form::longer:
      host_with<LongerTotals>(node, shared, own);
      break;
    case state_form::moved:
      host_with<MovedTotals>(node, shared, own);
      break;
  }
}

inline void restart(casty::simulation::node& node, const std::string& version) {
  node.stop();
  node.set_version(version);
  node.start();
}

/// The sum over the running nodes.
[[nodiscard]] inline double total_of(casty::simulation::cluster& nodes, std::string_view metric) {
  double sum = 0;
  for (unsigned each = 0; each < nodes.size(); ++each) {
    sum += nodes[each].is_up() ? casty::metrics_of(nodes[each].system()).value_of(metric) : 0;
  }
  return sum;
}

}  // namespace support::walked
