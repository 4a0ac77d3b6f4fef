// Real threads, each with a clock that only its handlers advance. So the speed of the build and the
// load of the machine do not change the measured times.
#include <algorithm>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <vector>

#include <doctest/doctest.h>

#include "casty/actor.hpp"
#include "runtime/services/default_platform.hpp"
#include "runtime/state/worker.hpp"

namespace {

namespace behaviors = casty::behaviors;

unsigned own_worker() { return casty::detail::worker::current()->number; }

thread_local std::int64_t worked_ns = 0;

struct WorkClock final : casty::clock {
  [[nodiscard]] casty::duration now() const noexcept override {
    return start + casty::duration::nanoseconds(worked_ns);
  }
  casty::duration start;
};

struct Player;
struct Ball {
  casty::actor_ref<Player> from;
  std::uint64_t number;
};
struct Player : casty::protocol<Ball> {};

bool is_on_own_worker(const casty::actor_ref<Player>& player) {
  return casty::detail::load(casty::detail::ref_access::get(player).actor->owner) ==
         casty::detail::current_inbox;
}

// Pairs that play until the system ends.
class Match {
 public:
  Match(unsigned workers, std::size_t pairs) : places(2 * pairs), threads_(workers) {
    // Deadlines are compared with the real clock.
    clock_.start = threads_.now() + casty::duration::seconds(3600);
    system_ =
        std::make_unique<casty::actor_system>(casty::system_options{.log = casty::log_level::error},
                                              casty::platform{&clock_, &threads_, &threads_});
  }
  Match(const Match&) = delete;
  Match& operator=(const Match&) = delete;
  ~Match() { is_over_ = true; }

  [[nodiscard]] casty::actor_system& system() { return *system_; }

  template <class Spawner>
  void start(Spawner& spawner, std::uint64_t balls) {
    for (std::size_t at = 0; at < places.size(); at += 2) {
      const auto first = spawner.spawn(player(at, 0));
      const auto second = spawner.spawn(player(at + 1, balls));
      second.tell(Ball{first, 0});
    }
  }
  void start_as_children(std::uint64_t balls) {
    system().spawn(behaviors::setup<Ball>([this, balls](casty::actor_context<Ball>& ctx) {
      start(ctx, balls);
      return behaviors::receive<Ball>(behaviors::ignore<Ball>);
    }));
  }

  /// False if the condition does not hold within some millions of messages.
  bool plays_until(const std::function<bool()>& holds) {
    for (int lap = 0; lap < 20'000; ++lap) {
      laps_.wait(laps_.load());
      if (holds()) {
        return true;
      }
    }
    return false;
  }
  [[nodiscard]] bool are_pairs_together() const {
    for (std::size_t at = 0; at < places.size(); at += 2) {
      if (places[at] == 0 || places[at] != places[at + 1]) {
        return false;
      }
    }
    return true;
  }
  [[nodiscard]] bool uses(unsigned worker) const {
    return std::ranges::any_of(places, [worker](const auto& each) { return each == worker + 1; });
  }

  std::vector<std::atomic<unsigned>> places;  // the number of the worker, plus one
  std::atomic<std::int64_t> message_ns = 20;
  std::atomic<unsigned> moves = 0;
  std::atomic<unsigned> out_of_order = 0;
  std::atomic<unsigned> crossings = 0;  // balls whose sender is on another worker

 private:
  struct Counts {
    std::uint64_t received = 0;
    std::uint64_t sent = 0;
  };

  // It serves `balls` for the ball with the number 0.
  casty::behavior<Player> player(std::size_t at, std::uint64_t balls) {
    return behaviors::with_state<Player>(
        Counts{},
        [this, at, balls](casty::actor_context<Player>& ctx, Counts& counts, const Ball& ball) {
          worked_ns += message_ns;
          if (const unsigned before = places[at]; before != own_worker() + 1) {
            places[at] = own_worker() + 1;
            moves += before == 0 ? 0 : 1;
          }
          if (!is_on_own_worker(ball.from)) {
            ++crossings;
          }
          if (ball.number != 0 && ball.number != ++counts.received) {
            ++out_of_order;
          }
          for (auto left = ball.number == 0 ? balls : 1; left != 0 && !is_over_; --left) {
            ball.from.tell(Ball{ctx.self(), ++counts.sent});
          }
          if (counts.received % 256 == 0) {
            ++laps_;
            laps_.notify_one();
          }
          return behaviors::same;
        });
  }

  std::atomic<bool> is_over_ = false;
  std::atomic<unsigned> laps_ = 0;
  WorkClock clock_;
  casty::detail::default_platform threads_;
  std::unique_ptr<casty::actor_system> system_;
};

TEST_CASE("runtime/scheduler/placement: a chatty pair comes to share a worker, and stays") {
  Match match(2, 1);
  match.start(match.system(), 1);

  REQUIRE(match.plays_until([&] { return match.are_pairs_together(); }));
  int laps = 0;
  (void)match.plays_until([&] { return ++laps == 10; });
  const unsigned moves = match.moves;
  (void)match.plays_until([&] { return ++laps == 300; });

  CHECK(match.are_pairs_together());
  CHECK(moves > 0);
  CHECK(match.moves == moves);
}

TEST_CASE("runtime/scheduler/placement: independent pairs spread over all workers, as pairs") {
  Match match(3, 12);
  match.start_as_children(1);

  CHECK(match.plays_until([&] {
    return match.are_pairs_together() && match.uses(0) && match.uses(1) && match.uses(2);
  }));
}

TEST_CASE("runtime/scheduler/placement: long turns of short messages do not separate partners") {
  Match match(2, 4);
  match.start_as_children(200);

  REQUIRE(match.plays_until([&] { return match.uses(0) && match.uses(1); }));

  CHECK(match.crossings == 0);
}

TEST_CASE("runtime/scheduler/placement: a crowd that is too large for samples still spreads") {
  Match match(2, 5000);
  match.message_ns = 100;
  match.start_as_children(30);

  CHECK(match.plays_until([&] { return match.uses(0) && match.uses(1); }));
}

TEST_CASE("runtime/scheduler/placement: messages keep their order while the load changes") {
  Match match(4, 8);
  match.start(match.system(), 5);

  int laps = 0;
  CHECK(match.plays_until([&] {
    match.message_ns = ++laps % 50 < 45 ? 20 : 3000;
    return laps >= 300 && match.moves != 0;
  }));

  CHECK(match.out_of_order == 0);
  CHECK(match.system().counts().dead == 0);
}

TEST_CASE("runtime/scheduler/placement: a worker that terminates waits for announced actors only") {
  casty::detail::worker_inbox inbox;
  REQUIRE(inbox.announce_actors());

  inbox.refuse_actors();

  CHECK(!inbox.announce_actors());
  CHECK(inbox.expects_actors());
  inbox.count_arrival();
  CHECK(!inbox.expects_actors());
}

struct Spawn {
  casty::reply_to<std::vector<unsigned>> reply_to;  // the first workers, relative to the spawner's
};

TEST_CASE("runtime/scheduler/placement: many actors of one handler start in blocks") {
  casty::actor_system system({.workers = 2});
  const auto spawner = system.spawn(behaviors::receive<Spawn>([&system](const Spawn& spawn) {
    std::vector<unsigned> workers;
    while (workers.size() < 2000) {
      const auto actor = system.spawn(behaviors::receive<Ball>(behaviors::ignore<Ball>));
      const auto* const owner =
          casty::detail::load(casty::detail::ref_access::get(actor).actor->owner);
      workers.push_back(owner == casty::detail::current_inbox ? 0 : 1);
    }
    spawn.reply_to.tell(workers);
    return behaviors::same;
  }));

  const auto workers = system.ask<Spawn>(spawner).within(casty::duration::seconds(60)).get();

  CHECK(std::count(workers.begin() + 32, workers.begin() + 512, 1U) == 0);
  CHECK(std::count(workers.begin() + 512, workers.end(), 1U) > 0);
}

}  // namespace
