#include "simulation/world.hpp"

#include <string>
#include <vector>

#include <doctest/doctest.h>

namespace {

using casty::duration;
using casty::simulation::process;
using casty::simulation::world;

// A process that has a number of turns left.
struct worker final : process {
  explicit worker(world& owner) : simulation(owner), number(owner.add(*this)) {}
  bool turn() noexcept override {
    if (left == 0) {
      return false;
    }
    --left;
    turns.push_back(simulation.now());
    return true;
  }
  [[nodiscard]] duration next_due() const noexcept override { return duration::max(); }

  world& simulation;
  casty::simulation::process_number number;
  unsigned left = 0;
  std::vector<duration> turns;
};

TEST_CASE("simulation/world: events run in the order of their times, then of their creation") {
  world simulation(1);
  std::string order;
  const duration soon = simulation.now() + duration::seconds(1);
  simulation.at(soon, [&] { order += 'b'; });
  simulation.at(soon, [&] { order += 'c'; });
  simulation.at(simulation.now(), [&] { order += 'a'; });
  simulation.at(soon + duration::seconds(1), [&] { order += 'd'; });
  simulation.run_for(duration::seconds(1));
  CHECK(order == "abc");
  CHECK(simulation.now() == soon);
}

TEST_CASE("simulation/world: wake runs a sleeping process, whose turns take time") {
  world simulation(1);
  worker one(simulation);
  simulation.run_for(duration::seconds(1));
  one.left = 100;
  simulation.run_for(duration::seconds(1));
  CHECK(one.turns.empty());
  simulation.wake(one.number);
  const duration begin = simulation.now();
  simulation.run_for(duration::seconds(1));
  REQUIRE(one.turns.size() == 100);
  CHECK(one.turns.back() > begin + duration::nanoseconds(99));
  CHECK(one.turns.back() < begin + duration::milliseconds(1));
}

TEST_CASE("simulation/world: slow_down makes a process slower") {
  world simulation(1);
  worker one(simulation);
  worker two(simulation);
  one.left = two.left = 1000;
  simulation.slow_down(two.number, 100);
  const duration begin = simulation.now();
  simulation.run_for(duration::seconds(10));
  CHECK((two.turns.back() - begin).count() > 50 * (one.turns.back() - begin).count());
}

TEST_CASE("simulation/world: events of a paused process wait until it resumes") {
  world simulation(1);
  worker one(simulation);
  std::string order;
  simulation.pause(one.number);
  simulation.at(simulation.now(), [&] { order += 'a'; }, one.number);
  simulation.at(simulation.now(), [&] { order += 'b'; }, one.number);
  simulation.at(simulation.now(), [&] { order += 'c'; });
  one.left = 1;
  simulation.run_for(duration::seconds(1));
  CHECK(order == "c");
  CHECK(one.left == 1);
  simulation.resume(one.number);
  simulation.run_for(duration::seconds(1));
  CHECK(order == "cab");
  CHECK(one.left == 0);
}

TEST_CASE("simulation/world: events of a removed process are dropped") {
  world simulation(1);
  worker one(simulation);
  bool has_happened = false;
  simulation.at(simulation.now() + duration::seconds(1), [&] { has_happened = true; }, one.number);
  simulation.remove(one.number);
  one.left = 1;
  simulation.wake(one.number);
  simulation.run_for(duration::seconds(2));
  CHECK(!has_happened);
  CHECK(one.left == 1);
}

TEST_CASE(
    "simulation/world: the first failure is kept with its time, and the simulation continues") {
  world simulation(1);
  const duration begin = simulation.now();
  unsigned looks = 0;
  unsigned notifications = 0;
  simulation.after_each_step([&] { ++looks; });
  simulation.when_failed([&] { ++notifications; });
  simulation.at(begin + duration::seconds(1), [&] { simulation.fail("why"); });
  bool goes_on = false;
  simulation.at(begin + duration::seconds(2), [&] { goes_on = true; });
  simulation.run_for(duration::seconds(10));
  simulation.fail("later");
  CHECK(simulation.failure() == "why");
  CHECK(simulation.failed_at() == begin + duration::seconds(1));
  CHECK(simulation.now() == begin + duration::seconds(10));
  CHECK(goes_on);
  CHECK(looks == 0);
  CHECK(notifications == 1);
}

TEST_CASE("simulation/world: a check cannot advance the simulation") {
  world simulation(1);
  const duration begin = simulation.now();
  simulation.at(begin, [] {});
  CHECK(simulation.evaluate("well", [] { return true; }));
  CHECK(!simulation.has_failed());
  CHECK(!simulation.evaluate("ill", [&] { return simulation.step(begin + duration::seconds(1)); }));
  CHECK(simulation.failure().find("the check \"ill\" waits") == 0);
  CHECK(simulation.now() == begin);
  CHECK(simulation.step(begin));
}

}  // namespace
