// Actors that migrate between workers at moments that a seed selects.
#include <array>
#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include <doctest/doctest.h>

#include "casty/actor.hpp"
#include "runtime/state/worker.hpp"
#include "support/seeds.hpp"

namespace {

namespace behaviors = casty::behaviors;
using casty::behavior;
using casty::testkit::test_system;

constexpr unsigned workers = 3;

struct Step {
  std::size_t from;
  int number;
};
struct Get {
  casty::reply_to<int> reply_to;
};
struct Begin {};
struct Work {};
struct Parent : casty::protocol<Begin, Work> {};
struct Send {
  std::size_t from;
  int left;
};

constexpr std::size_t crew_size = 8;
constexpr std::size_t senders = 3;
constexpr int sends_max = 4000;
constexpr std::size_t sources = senders + workers;

using numbers = std::array<int, sources>;

unsigned worker_number() { return casty::detail::worker::current()->number; }

struct World {
  std::vector<casty::actor_ref<Step>> crew;
  std::vector<casty::actor_ref<Work>> gone;  // one a worker, or more
  std::vector<casty::actor_ref<Get>> echoes;
  std::array<std::array<int, crew_size>, sources> sent{};
  int out_of_order = 0;
  int handled = 0;
  std::array<int, workers> worker_turns{};

  void send(std::size_t from, std::size_t to) { crew[to].tell(Step{from, ++sent[from][to]}); }
  [[nodiscard]] int all_sent() const {
    int total = 0;
    for (const auto& each : sent) {
      for (const int to_one : each) {
        total += to_one;
      }
    }
    return total;
  }

  behavior<Step> member() {
    using context = casty::actor_context<Step>;
    return behaviors::with_state<Step>(numbers{}, [this](context& ctx, numbers& last, Step m) {
      if (!echoes.empty() && m.number % 3 == 0) {
        (void)ctx.ask<Get>(echoes[m.from % echoes.size()]);  // the reply is too late
      }
      out_of_order += m.number == ++last[m.from] ? 0 : 1;
      ++handled;
      ++worker_turns[worker_number()];
      return behaviors::same;
    });
  }
  behavior<Parent> parent() {
    using context = casty::actor_context<Parent>;
    return behaviors::receive<Parent>(
        [this](context& ctx, Begin) {
          for (std::size_t each = 0; each < crew_size; ++each) {
            crew.push_back(ctx.spawn(member()));
          }
          return behaviors::same;
        },
        behaviors::ignore<Work>);
  }
  // Sends to the living and to the dead.
  behavior<Send> sender() {
    return behaviors::receive<Send>([this](auto& ctx, Send m) {
      for (std::size_t each = 0; each < crew_size; ++each) {
        send(m.from, each);
        if (!gone.empty()) {
          gone[(each + static_cast<std::size_t>(m.left)) % gone.size()].tell(Work{});
        }
      }
      if (m.left > 1) {
        ctx.self().tell(Send{m.from, m.left - 1});
      }
      return behaviors::same;
    });
  }
  void start(test_system& system) {
    system.spawn(parent()).tell(Begin{});
    for (std::size_t each = 0; each < 2 * workers; ++each) {
      gone.push_back(system.spawn(behaviors::receive<Work>(behaviors::ignore<Work>)));
      system.stop(gone.back());
    }
    system.run();
  }
  void start_echoes(test_system& system) {
    for (unsigned each = 0; each < workers; ++each) {
      echoes.push_back(system.spawn(behaviors::receive<Get>([](const Get& m) {
        m.reply_to.tell(1);
        return behaviors::same;
      })));
    }
  }
  void work(test_system& system) {
    for (std::size_t each = 0; each < senders; ++each) {
      system.spawn(sender()).tell(Send{each, 12});
    }
    system.run();
    CHECK(handled == all_sent());
    CHECK(out_of_order == 0);
  }
};

void all_take_part(const std::array<int, workers>& turns) {
  for (const int each : turns) {
    CHECK(each > 1000);
  }
}

TEST_CASE("runtime/scheduler/migration_seeds: messages of each sender stay in order") {
  std::array<int, workers> turns{};
  support::under_seeds<World>(
      [&turns](test_system& system, World& world) {
        world.start(system);
        world.work(system);
        for (unsigned each = 0; each < workers; ++each) {
          turns[each] += world.worker_turns[each];
        }
      },
      workers);
  all_take_part(turns);
}

struct Visit {
  casty::reply_to<std::string> reply_to;
};

casty::task<behavior<Visit>> visit_children(casty::actor_context<Visit>& ctx, Visit visit) {
  const auto idle = [] { return behaviors::receive<Work>(behaviors::ignore<Work>); };
  std::vector<casty::actor_ref<Work>> children;
  for (const char* const name : {"a", "b", "c", "d", "e", "f"}) {
    children.push_back(ctx.spawn(idle(), name));
  }
  std::string visited;
  for (int round = 0; round < 2; ++round) {
    for (const casty::any_ref child : ctx.children()) {
      visited += child.path().view().back();
      for (const auto& each : children) {
        each.tell(Work{});
      }
      if (visited == "fe") {
        ctx.stop(child);
        ctx.stop(children[2]);
        children = {children[0], children[1], children[3], children[5]};
      }
      auto pause = ctx.sleep(casty::duration::milliseconds(1));
      co_await pause;
    }
  }
  visit.reply_to.tell(visited);
  co_return behaviors::same;
}

TEST_CASE("runtime/scheduler/migration_seeds: a loop over children may wait while they migrate") {
  support::under_seeds<int>(
      [](test_system& system, int& /*unused*/) {
        const auto parent = system.spawn(
            behaviors::receive<Visit>([](casty::actor_context<Visit>& ctx, Visit visit) {
              return visit_children(ctx, visit);
            }));

        CHECK(system.ask<Visit>(parent).get() == "fedbafdba");
      },
      workers);
}

// A subscriber that runs while a worker drains its inbox is a sender, too: its actors may arrive
// between two of its messages.
TEST_CASE(
    "runtime/scheduler/migration_seeds: messages of subscribers to dead letters stay in order") {
  std::array<int, workers> turns{};
  std::array<int, workers> sent_from{};
  support::under_seeds<World>(
      [&](test_system& system, World& world) {
        world.start(system);
        world.start_echoes(system);
        system.event_stream().subscribe([&world](const casty::dead_letter&) {
          if (world.all_sent() < sends_max) {
            for (std::size_t each = 0; each < crew_size; ++each) {
              world.send(senders + worker_number(), each);
            }
          }
        });
        world.work(system);
        for (unsigned each = 0; each < workers; ++each) {
          turns[each] += world.worker_turns[each];
          sent_from[each] += world.sent[senders + each][0];
        }
      },
      workers);
  all_take_part(turns);
  all_take_part(sent_from);
}

}  // namespace
