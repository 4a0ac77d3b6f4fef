// Performers that block real threads.
#include "persistence/entities/call_runner.hpp"

#include <atomic>
#include <chrono>
#include <future>
#include <latch>
#include <string>

#include <doctest/doctest.h>

#include "support/till_program.hpp"

namespace {

using namespace std::chrono_literals;
using namespace support::tills;

TEST_CASE("persistence/entities/call_runner: blocking attempts run together, on reused threads") {
  constexpr int at_once = 4;
  std::latch together(at_once);
  std::latch ended(10L * at_once);
  std::atomic<int> threads = 0;
  outside world;
  world.options.at_once = at_once;
  world.dig = [&](const Dig& /*call*/, const std::string& /*key*/) {
    thread_local bool is_known = false;
    if (!std::exchange(is_known, true)) {
      ++threads;
      together.arrive_and_wait();
    }
  };
  world.on_outcome = [&](std::int64_t /*id*/) { ended.count_down(); };
  casty::clustered_actor_system node(
      {.workers = 1, .log = casty::log_level::error, .storage = "memory"});
  (void)host_tills(node, world, {.num_shards = 1});

  for (int id = 0; id < 10 * at_once; ++id) {
    (void)node.ask<Book>(tills["a"], Order{.id = id, .digs = true}).get();
  }
  ended.wait();

  CHECK(threads == at_once);
}

TEST_CASE(
    "persistence/entities/call_runner: a hung performer is logged, and its node still leaves") {
  std::promise<void> released;
  std::promise<void> logged;
  outside world;
  world.options.timeout = 10ms;
  world.dig = [hangs = released.get_future().share()](const auto&... /*all*/) { hangs.wait(); };
  const auto note = [&logged](const casty::log_line& line) {
    if (line.text.starts_with("a call blocks its thread")) {
      logged.set_value();
    }
  };
  casty::clustered_actor_system stays(
      {.required_quorum = 1, .workers = 1, .log = casty::log_level::off});
  casty::clustered_actor_system leaves({.seed_nodes = {stays.address()},
                                        .required_quorum = 2,
                                        .workers = 1,
                                        .log = casty::log_level::warning,
                                        .log_to = note,
                                        .storage = "memory"});
  std::promise<void> left;
  const auto subscription =
      stays.subscribe_members([&left, address = leaves.address()](const casty::member_left& event) {
        if (event.member.address == address) {
          left.set_value();
        }
      });
  (void)subscription;
  (void)host_tills(leaves, world, {.num_shards = 1});
  (void)leaves.ask<Book>(tills["a"], Order{.digs = true}).get();
  logged.get_future().wait();

  auto ending = std::async(std::launch::async, [&leaves] { return leaves.terminate(); });

  CHECK(left.get_future().wait_for(60s) == std::future_status::ready);
  released.set_value();
  (void)ending.get();
}

}  // namespace
