// Replies that become messages of the asker: what becomes of them when it restarts or stops.
#include <chrono>
#include <cstdint>
#include <memory>
#include <set>
#include <stdexcept>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

#include "casty/actor.hpp"
#include "support/seeds.hpp"

namespace {

namespace behaviors = casty::behaviors;
using namespace std::chrono_literals;
using casty::behavior;
using casty::testkit::test_system;
using support::under_seeds;

struct Get {
  casty::reply_to<int> reply_to;
};
struct Keep {
  casty::reply_to<int> reply_to;
};
struct ReplyToKept {};
struct ForgetKept {};
struct Server : casty::protocol<Get, Keep, ReplyToKept, ForgetKept> {};
using Kept = std::vector<casty::reply_to<int>>;

behavior<Server> server() {
  return behaviors::with_state<Server>(
      Kept{},
      [](Kept&, const Get& m) {
        m.reply_to.tell(7);
        return behaviors::same;
      },
      [](Kept& replies, const Keep& m) {
        replies.push_back(m.reply_to);
        return behaviors::same;
      },
      [](Kept& replies, ReplyToKept) {
        for (const auto& each : std::exchange(replies, {})) {
          each.tell(7);
        }
        return behaviors::same;
      },
      [](Kept& replies, ForgetKept) {
        replies.clear();
        return behaviors::same;
      });
}

// Shared by all incarnations of the clients.
struct World {
  std::set<int> living;  // incarnations whose state exists
  int incarnations = 0;
  int mappers = 0;  // that exist
  int strays = 0;   // mappers that ran or ended after the state of their incarnation
  int mapped = 0;   // messages that mappers have made
};

class life {
 public:
  explicit life(World& world) : world_(&world), number_(++world.incarnations) {
    world_->living.insert(number_);
  }
  life(const life&) = delete;
  life& operator=(const life&) = delete;
  ~life() { world_->living.erase(number_); }
  [[nodiscard]] int number() const { return number_; }

 private:
  World* world_;
  int number_;
};
using Life = std::shared_ptr<life>;

struct Mapped {};

class mapper {
 public:
  mapper(World& world, const Life& incarnation, bool throws = false)
      : world_(&world), incarnation_(incarnation->number()), throws_(throws) {
    ++world_->mappers;
  }
  mapper(const mapper& other)
      : world_(other.world_), incarnation_(other.incarnation_), throws_(other.throws_) {
    ++world_->mappers;
  }
  mapper& operator=(const mapper&) = delete;
  ~mapper() {
    --world_->mappers;
    check();
  }
  Mapped operator()(const casty::result<int>&) const {
    check();
    if (throws_) {
      throw std::runtime_error("a mapper");
    }
    return {};
  }

 private:
  void check() const { world_->strays += world_->living.contains(incarnation_) ? 0 : 1; }

  World* world_;
  int incarnation_;
  bool throws_;
};

struct Pipe {
  casty::actor_ref<Server> to;
  casty::duration timeout;
  bool throws = false;
};
struct PipeGet {
  casty::actor_ref<Server> to;
};
struct PipeFuture {
  casty::actor_ref<Server> to;
  casty::duration timeout;
};
struct Await {
  casty::actor_ref<Server> to;
};
struct Restart {};
struct Fail {};
struct Client : casty::protocol<Pipe, PipeGet, PipeFuture, Await, Restart, Fail, Mapped> {};
using Context = casty::actor_context<Client>;

behavior<Client> client(World& world, casty::restart_backoff backoff = {}) {
  return behaviors::supervise(
      behaviors::setup<Client>([&world](Context&) {
        return behaviors::with_state<Client>(
            std::make_shared<life>(world),
            [&world](Context& ctx, Life& self, const Pipe& m) {
              ctx.pipe_to_self(ctx.ask<Keep>(m.to).within(m.timeout),
                               mapper(world, self, m.throws));
              return behaviors::same;
            },
            [&world](Context& ctx, Life& self, const PipeGet& m) {
              ctx.pipe_to_self(ctx.ask<Get>(m.to), mapper(world, self));
              return behaviors::same;
            },
            [&world](Context& ctx, Life& self, const PipeFuture& m) {
              ctx.pipe_to_self(ctx.system().ask<Keep>(m.to).within(m.timeout), mapper(world, self));
              return behaviors::same;
            },
            [](Context& ctx, Life&, Await m) -> casty::task<behavior<Client>> {
              (void)co_await ctx.ask<Keep>(m.to).within(1s);
              co_return behaviors::same;
            },
            [](Life&, Restart) { return behaviors::restart; },
            [](Life&, Fail) -> casty::outcome { throw std::runtime_error("as asked"); },
            [&world](Life&, Mapped) {
              ++world.mapped;
              return behaviors::same;
            });
      }),
      casty::one_for_one_strategy{.max_restarts = UINT32_MAX, .backoff = backoff});
}

void check_all_accounted_for(test_system& system) {
  CHECK(system.drain());
  const auto counts = system.counts();
  CHECK(counts.waiting == 0);
  CHECK(counts.sent == counts.handled + counts.dead);
}

TEST_CASE("runtime/messaging/ask: a future piped before a restart is counted when it ends") {
  under_seeds<World>([](test_system& system, World& world) {
    const auto serves = system.spawn(server());
    const auto asks = system.spawn(client(world));
    asks.tell(PipeFuture{serves, 1h});
    asks.tell(Fail{});
    REQUIRE(system.drain());
    serves.tell(ReplyToKept{});

    check_all_accounted_for(system);
    CHECK(world.mapped == 0);
    CHECK(world.mappers == 0);
    CHECK(world.strays == 0);
  });
}

TEST_CASE("runtime/messaging/ask: a mapper that throws fails its actor, and is destroyed") {
  under_seeds<World>([](test_system& system, World& world) {
    const auto serves = system.spawn(server());
    const auto asks = system.spawn(client(world));
    asks.tell(Pipe{serves, 1s, true});
    REQUIRE(system.drain());
    SUBCASE("with a reply") { serves.tell(ReplyToKept{}); }
    SUBCASE("with a timeout") { system.advance(2s); }

    check_all_accounted_for(system);
    CHECK(world.incarnations == 2);
    CHECK(world.mappers == 0);
    CHECK(world.strays == 0);
  });
}

// The actors of a random test, and its random messages to them.
struct Crowd {
  explicit Crowd(test_system& host, World& world)
      : system(host),
        generator(host.seed()),
        serves(host.spawn(server())),
        gone(host.spawn(server())) {
    system.stop(gone);
    for (const casty::duration backoff : {0ms, 5ms, 0ms}) {
      clients.push_back(system.spawn(client(world, {.min = backoff, .max = 50ms})));
    }
  }
  std::uint64_t below(std::uint64_t most) { return generator.next() % most; }
  casty::duration span(std::uint64_t most) {
    return casty::duration::milliseconds(static_cast<std::int64_t>(below(most)));
  }
  void act() {
    const casty::actor_ref<Client> to = clients[below(clients.size())];
    switch (below(12)) {
      case 0:
        to.tell(Fail{});
        break;
      case 1:
        to.tell(Restart{});
        break;
      case 2:
        to.tell(Await{serves});
        break;
      case 3:
        to.tell(PipeGet{serves});
        break;
      case 4:
        to.tell(PipeGet{gone});
        break;
      case 5:
        to.tell(Pipe{serves, span(30), below(4) == 0});
        break;
      case 6:
        to.tell(Pipe{serves, 1h, below(4) == 0});
        break;
      case 7:
        to.tell(PipeFuture{serves, span(30)});
        break;
      case 8:
        to.tell(PipeFuture{serves, 1h});
        break;
      case 9:
        serves.tell(ReplyToKept{});
        break;
      case 10:
        serves.tell(ForgetKept{});
        break;
      default:
        system.advance(span(20));
        break;
    }
  }

  test_system& system;
  casty::testkit::seeded_random generator;
  casty::actor_ref<Server> serves;
  casty::actor_ref<Server> gone;
  std::vector<casty::actor_ref<Client>> clients;
};

TEST_CASE("runtime/messaging/ask: random pipes, timeouts and restarts leave no message uncounted") {
  unsigned workers = 1;
  SUBCASE("on one worker") {}
  SUBCASE("while actors move between workers") { workers = 3; }
  const auto body = [](test_system& system, World& world) {
    Crowd crowd(system, world);
    for (int step = 0; step < 80; ++step) {
      crowd.act();
      if (step == 60) {
        system.stop(crowd.clients[0]);
      }
    }
    system.advance(1min);
    check_all_accounted_for(system);
    crowd.serves.tell(ReplyToKept{});
    check_all_accounted_for(system);
    for (const auto& each : crowd.clients) {
      system.stop(each);
    }
    check_all_accounted_for(system);
    CHECK(world.mappers == 0);
    CHECK(world.strays == 0);
  };
  under_seeds<World>(body, workers);
}

struct Load {
  int messages;
  casty::actor_ref<Server> gone;
};
struct Break {};
struct Note {};
struct Loaded : casty::protocol<Load, Break, Note> {};

TEST_CASE("runtime/messaging/ask: a restart keeps 100,000 messages and drops the piped replies") {
  constexpr int messages = 100'000;
  test_system system;
  const auto gone = system.spawn(server());
  system.stop(gone);
  system.run();
  int notes = 0;
  const auto loaded = system.spawn(behaviors::supervise(
      behaviors::receive<Loaded>(
          [](casty::actor_context<Loaded>& ctx, const Load& m) {
            ctx.self().tell(Break{});
            for (int each = 0; each < m.messages; ++each) {
              ctx.self().tell(Note{});
            }
            for (int each = 0; each < m.messages; ++each) {
              ctx.pipe_to_self(ctx.ask<Get>(m.gone),
                               [](const casty::result<int>&) { return Note{}; });
            }
            return behaviors::same;
          },
          [](Break) -> casty::outcome { throw std::runtime_error("as asked"); },
          [&notes](Note) {
            ++notes;
            return behaviors::same;
          }),
      casty::one_for_one_strategy{}));

  loaded.tell(Load{messages, gone});
  system.run();

  CHECK(notes == messages);
  check_all_accounted_for(system);
}

}  // namespace
