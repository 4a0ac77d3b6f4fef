// Nodes exchange messages while the network fails, and while nodes are paused, killed and
// restarted. No message arrives twice or out of order, and lost messages are reported.
#include <cstdint>
#include <map>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

#include "casty/simulation.hpp"

namespace {

using casty::actor_ref;
using casty::behavior;
using casty::duration;
namespace behaviors = casty::behaviors;
namespace simulation = casty::simulation;

struct Line {
  std::uint32_t pair;  // each new ref has a new number
  std::uint64_t number;
};
struct Ask {
  casty::reply_to<std::uint64_t> reply_to;
};
struct Hub : casty::protocol<Line, Ask> {};

// Counts of the lines that were sent to one ref.
struct line_counts {
  std::uint64_t sent = 0;
  std::uint64_t handled = 0;
  std::uint64_t last = 0;
};

// Sends the line from an actor of the node, so that dead letters are counted there.
struct Say {
  actor_ref<Hub> to;
  Line line;
};

struct storm {
  std::vector<line_counts> pairs;
  std::map<unsigned, std::pair<actor_ref<Hub>, std::size_t>> refs;  // by node, with their pairs
  std::uint64_t handled = 0;
  std::uint64_t unsent = 0;
  std::uint64_t unknown = 0;
  bool is_in_order = true;
};

behavior<Hub> hub(storm& results) {
  return behaviors::receive<Hub>(
      [&results](Line m) {
        line_counts& counts = results.pairs[m.pair];
        results.is_in_order = results.is_in_order && m.number > counts.last;
        counts.last = m.number;
        ++counts.handled;
        ++results.handled;
        return behaviors::same;
      },
      [&results](const Ask& m) {
        m.reply_to.tell(results.handled);
        return behaviors::same;
      });
}
behavior<Say> speaker() {
  return behaviors::receive<Say>([](const Say& m) {
    m.to.tell(m.line);
    return behaviors::same;
  });
}

void program(simulation::node& node, storm& results) {
  node.system().spawn(hub(results), "hub");
  node.system().event_stream().subscribe(
      [&results, number = node.number()](const casty::node_lost& lost) {
        results.unsent += number == 0 ? lost.unsent : 0;
        results.unknown += number == 0 ? lost.unknown : 0;
      });
}

// Sends a line to a random node, through the known ref or through a new lookup.
void send_line(simulation::cluster& c, storm& results, const actor_ref<Say>& local_speaker) {
  const auto to = static_cast<unsigned>(1 + c.below(c.size() - 1));
  if (!results.refs.contains(to) || c.below(200) == 0) {
    const auto found = c[0].system()
                           .lookup<Hub>("/user/hub", c[to].address())
                           .within(duration::milliseconds(500))
                           .wait();
    if (!found) {
      return;
    }
    if (!results.refs.contains(to) || !(results.refs.at(to).first == *found)) {
      results.refs.insert_or_assign(to, std::pair(*found, results.pairs.size()));
      results.pairs.emplace_back();
    }
  }
  const auto& [ref, pair] = results.refs.at(to);
  local_speaker.tell(Say{ref, Line{static_cast<std::uint32_t>(pair), ++results.pairs[pair].sent}});
}

// Dead letters of all nodes: for stopped actors, and from the mailboxes of killed nodes.
std::uint64_t dead_letters(simulation::cluster& c) {
  const auto dead = [](const casty::actor_system::message_counts& counts) {
    return counts.dead - counts.dead_of(casty::dead_letter_reason::late_reply);
  };
  std::uint64_t sum = 0;
  for (unsigned each = 0; each < c.size(); ++each) {
    sum += dead(c[each].system().counts()) + dead(c[each].ended_counts());
  }
  return sum;
}

// The first node is never killed, so all its messages can be accounted for.
void scenario(simulation::cluster& c, storm& results) {
  c.always("in order, once", [&results] { return results.is_in_order; });
  c.sometimes("never left", [&results] { return results.unsent > 0; });
  c.sometimes("may have arrived", [&results] { return results.unknown > 0; });
  const auto local_speaker = c[0].system().spawn(speaker());
  while (c.now() < duration::seconds(10)) {
    for (int each = 0; each < 20; ++each) {
      send_line(c, results, local_speaker);
    }
    c.run_for(duration::milliseconds(100));
  }
  c.run();
  c.run_for(duration::seconds(20));

  std::uint64_t sent = 0;
  for (const line_counts& each : results.pairs) {
    sent += each.sent;
  }
  // The remaining lines were lost on the way, and are part of `unknown`.
  const std::uint64_t dead = dead_letters(c);
  c.check("no more lines arrive than were sent", results.handled + results.unsent + dead <= sent);
  c.check("every lost line is reported",
          results.handled + results.unsent + results.unknown + dead >= sent);
  if (results.handled > 0) {
    c.reached("handled");
  }
  for (unsigned each = 1; each < c.size(); ++each) {
    const auto found = c[0].system().lookup<Hub>("/user/hub", c[each].address()).get();
    (void)c[0].system().ask<Ask>(found).get();
  }
}

void run_storm(unsigned nodes) {
#ifdef CASTY_SANITIZED
  constexpr std::uint64_t seeds = 20;
#else
  constexpr std::uint64_t seeds = 200;
#endif
  using enum simulation::fault_kind;
  simulation::options settings{.nodes = nodes,
                               .length = duration::seconds(10),
                               .faults = simulation::fault_options::of_network(),
                               .twice = true};
  for (const auto each : {pause, kill, power_cut, drift}) {
    settings.faults.kinds.push_back(each);
  }
  settings.faults.every = duration::milliseconds(500);
  settings.faults.spared = {0};
  settings.node.unreachable_timeout = duration::seconds(5);
  settings.node.workers = nodes == 2 ? 1 : 2;
  const simulation::report report = simulation::explore<storm>(seeds, settings, program, scenario);
  CHECK(report.reached.at("handled") > 0);
  CHECK(report.distinct == report.runs);
  MESSAGE(report.runs << " runs, " << report.steps << " steps, "
                      << report.simulated.count() / 1'000'000'000 << " s simulated");
}

TEST_CASE("remote/storm: two nodes lose no message unnoticed under random faults") { run_storm(2); }

TEST_CASE("remote/storm: five nodes lose no message unnoticed under random faults") {
  run_storm(5);
}

}  // namespace
