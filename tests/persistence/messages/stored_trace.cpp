// Traces through the reminders and outboxes of entities, on simulated nodes.
#include <algorithm>
#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <stdexcept>
#include <string>
#include <vector>

#include <doctest/doctest.h>

#include "casty/persistence.hpp"
#include "casty/sharding/entity_type.hpp"
#include "support/recorded_log.hpp"
#include "support/recorded_spans.hpp"
#include "support/simulated_members.hpp"

namespace {

using namespace std::chrono_literals;
namespace behaviors = casty::behaviors;
namespace simulation = casty::simulation;
using texts = std::vector<std::string>;

// The first letter is the action of the handler, and the others are the plan of the next step.
struct Step {
  std::string plan;
};
struct Stepped {};
struct Walker : casty::protocol<Step> {};
constexpr casty::entity_type<Walker> walker_type("walkers");

struct walkers {
  void act(casty::command_context<Walker>& ctx, const std::string& id, const std::string& plan) {
    const Step next{plan.substr(1)};
    if (plan[0] == 'd') {
      ctx.outbox().tell(walker_type[id + "+"], next);
    } else if (plan[0] == 'r' || plan[0] == 'l') {
      ctx.reminders().once(plan, next, plan[0] == 'l' ? 5000ms : 10ms);
    } else if (plan[0] == 'e') {
      ctx.reminders().every(plan, next, 1s);
    } else if (plan[0] == 'b' && is_broken) {
      throw std::runtime_error("broken");
    } else {
      ctx.after_commit([this, plan] { headers[plan].push_back(casty::current_traceparent()); });
    }
  }

  casty::behavior<Walker> walker(const std::string& id, const casty::journal& journal) {
    return behaviors::event_sourced(casty::event_sourcing{
        .entity_id = id,
        .journal = journal,
        .initial_state = 0,
        .on_event = casty::on_event<Stepped>([](int steps, Stepped) { return steps + 1; }),
        .on_command = casty::on_command<Walker>(
            [this, id](casty::command_context<Walker>& ctx, const Step& m) {
              act(ctx, id, m.plan);
              return behaviors::persisted(Stepped{});
            }),
        .snapshots = snapshots,
        .commands_per_write = commands_per_write});
  }

  void run(const std::function<void(simulation::cluster&)>& scenario) {
    const auto program = [this](simulation::node& node, int& /*state*/) {
      casty::set_tracing(node.system(), spans.options());
      const casty::journal journal =
          has_replicas ? casty::in_memory_journal() : node.shared_journal("walkers");
      casty::sharding_options options{.num_shards = 3};
      options.journal = journal;
      options.replication.replicas = has_replicas ? 2 : 0;
      const auto entity = [this, journal](const std::string& id) { return walker(id, journal); };
      refs.insert_or_assign(node.number(),
                            node.system().spawn(behaviors::sharded(entity, options), walker_type));
    };
    simulation::options options = log.with(support::three_founders(1));
    options.length = {};
    (void)simulation::run<int>(options, program, [&](simulation::cluster& c, int& /*state*/) {
      c.eventually("one cluster", [&] { return support::is_whole(c); }, 5s);
      c.run_for(3s);
      scenario(c);
    });
  }

  void tell(const std::string& id, const std::string& plan,
            const std::string& header = support::a_traceparent) const {
    const casty::trace_scope scope(header, casty::unsampled_trace::pass_on);
    refs.at(0)[id].tell(Step{plan});
  }

  bool has_replicas = false;
  bool is_broken = true;
  std::uint32_t commands_per_write = 1;
  casty::snapshot_policy snapshots = {};
  support::recorded_log log;
  support::recorded_spans spans;
  std::map<std::string, texts> headers;  // of the last steps, by their plans
  std::map<unsigned, casty::sharded_ref<Walker>> refs;
};

bool is_traced(const std::string& header) { return header.starts_with("00-0123456789abcdef"); }

TEST_CASE("persistence/messages/stored_trace: a trace has its stored messages, and no other work") {
  walkers all;
  all.run([&](simulation::cluster& c) {
    all.tell("a", "dr1", "");
    all.tell("a", "dr2");
    all.tell("a", "dr3", "");
    c.run_for(3s);
  });

  CHECK(all.spans.paths() == texts{"aa/Step", "aa/Step/Step", "aa/Step/Step/Step",
                                   "aa/Step/Step/Step/journal persist",
                                   "aa/Step/Step/journal persist", "aa/Step/journal persist"});
  CHECK(all.headers["1"] == texts{""});
  CHECK(all.headers["2"].at(0).ends_with(all.spans.entries.back().span_id + "-01"));
  CHECK(all.headers["3"] == texts{""});
}

TEST_CASE("persistence/messages/stored_trace: a trace survives snapshots and killed nodes") {
  walkers all;
  all.snapshots = {.events = 1, .keep = 1, .deletes_events = true};
  SUBCASE("restart") { all.has_replicas = false; }
  SUBCASE("failover") { all.has_replicas = true; }
  all.run([&](simulation::cluster& c) {
    for (int id = 0; id < 9; ++id) {
      all.tell(std::to_string(id), "lb");
      all.tell(std::to_string(id), "db");
    }
    c.run_for(2s);
    c[1].kill();
    if (!all.has_replicas) {
      c[1].start();
    }
    all.is_broken = false;
    c.eventually("all steps", [&] { return all.headers["b"].size() == 18; }, 90s);
  });

  CHECK(std::ranges::all_of(all.headers["b"], is_traced));
}

TEST_CASE("persistence/messages/stored_trace: repetitions and cycles leave their trace") {
  walkers all;
  all.run([&](simulation::cluster& c) {
    const std::string longest = std::string(30, 'd') + "rr";
    all.tell("a", "e1");
    all.tell("b", longest + "2");
    all.tell("c", longest + "r3");
    c.run_for(5s);
  });

  CHECK(all.headers["1"].size() > 2);
  CHECK(is_traced(all.headers["1"].at(0)));
  CHECK(std::ranges::count_if(all.headers["1"], is_traced) == 1);
  CHECK(is_traced(all.headers["2"].at(0)));
  CHECK(all.headers["3"] == texts{""});
}

TEST_CASE("persistence/messages/stored_trace: a poison message gives failed spans for an hour") {
  walkers all;
  all.run([&](simulation::cluster& c) {
    const auto skip_to = [&](casty::duration offset) {
      for (unsigned each = 0; each < c.size(); ++each) {
        c[each].set_wall_clock_error(offset);
      }
      c.run_for(12s);
    };
    all.tell("a", "rb");
    all.tell("a", "db");
    c.run_for(700ms);
    CHECK(std::ranges::count(all.spans.entries, "broken", &support::recorded_spans::entry::error) ==
          2);

    skip_to(1h);
    all.is_broken = false;
    skip_to(2h);
  });

  CHECK(all.headers["b"] == texts(2));
}

TEST_CASE("persistence/messages/stored_trace: commands that share a write keep their own traces") {
  walkers all;
  all.commands_per_write = 4;
  all.run([&](simulation::cluster& c) {
    all.tell("a", "1");
    all.tell("a", "2", "");
    all.tell("a", "d2", "");
    all.tell("a", "1");
    c.run_for(2s);
  });

  CHECK(std::ranges::count_if(all.headers["1"], is_traced) == 2);
  CHECK(all.headers["1"].at(0) != all.headers["1"].at(1));
  CHECK(all.headers["2"] == texts(2));
}

TEST_CASE("persistence/messages/stored_trace: a shared write is a span of the first trace in it") {
  walkers all;
  all.commands_per_write = 4;
  all.run([&](simulation::cluster& c) {
    all.tell("a", "1", "");
    all.tell("a", "2");
    c.run_for(2s);
    all.tell("a", "3", "");
    c.run_for(2s);
  });

  CHECK(all.spans.paths() == texts{"aa/Step", "aa/Step/journal persist"});
}

TEST_CASE("persistence/messages/stored_trace: the flags pass nodes and journals") {
  const std::string ids(support::a_traceparent, 53);
  walkers all;
  all.run([&](simulation::cluster& c) {
    all.tell("a", "ddddr0", ids + "00");
    all.tell("a", "ddddr2", ids + "02");
    c.run_for(2s);
    CHECK(all.spans.entries.empty());
    all.tell("a", "ddddr3", ids + "ff");
    c.run_for(2s);
  });

  CHECK(all.headers["0"] == texts{ids + "00"});
  CHECK(all.headers["2"] == texts{ids + "02"});
  CHECK(all.headers["3"].at(0).ends_with("-03"));
}

}  // namespace
