// The state that the runners of outside calls share.
#include "runtime/services/node_calls.hpp"

#include <chrono>
#include <thread>

#include <doctest/doctest.h>

#include "casty/testkit/test_system.hpp"
#include "runtime/services/system_services.hpp"

namespace node_calls_test {

using namespace std::chrono_literals;
using casty::detail::node_calls;

TEST_CASE("runtime/services/node_calls: a suspect runs beside no other noted attempt") {
  const casty::platform unused{};
  node_calls calls(unused);

  node_calls::guard first = calls.try_noted_attempt(false);
  node_calls::guard second = calls.try_noted_attempt(false);
  CHECK((first && second));
  first.reset();
  CHECK(!calls.try_noted_attempt(true));
  second.reset();

  node_calls::guard suspect = calls.try_noted_attempt(true);
  CHECK(calls.has_noted_attempts());
  CHECK(!calls.try_noted_attempt(true));
  CHECK(!calls.try_noted_attempt(false));
  suspect.reset();
  CHECK(!calls.has_noted_attempts());
}

TEST_CASE("runtime/services/node_calls: a stop waits for its guards only until its deadline") {
  casty::testkit::test_system system;
  node_calls& calls = casty::detail::services_of(system)->calls;
  node_calls::guard attempt = calls.delay_stop();
  const casty::duration deadline = system.now() + 5s;

  calls.begin_stop();

  CHECK(!calls.wait_for_calls(deadline));
  CHECK(system.now() <= deadline);
  attempt.reset();
  CHECK(calls.wait_for_calls(deadline));
}

TEST_CASE("runtime/services/node_calls: the last guard wakes a stop without a deadline") {
  casty::actor_system system({.workers = 1, .log = casty::log_level::off});
  node_calls& calls = casty::detail::services_of(system)->calls;
  calls.begin_stop();

  for (int round = 0; round < 100; ++round) {
    const std::jthread runner([attempt = calls.delay_stop()]() mutable { attempt.reset(); });
    CHECK(calls.wait_for_calls(casty::duration::max()));
  }
}

}  // namespace node_calls_test
