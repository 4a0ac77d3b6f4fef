// The runner of outside calls, on real threads.
#include "persistence/entities/call_runner.hpp"

#include <atomic>
#include <chrono>
#include <future>
#include <memory>
#include <string>
#include <string_view>

#include <doctest/doctest.h>

#include "casty/actor.hpp"
#include "runtime/services/system_services.hpp"
#include "runtime/system/own_actors.hpp"
#include "support/thread_shortage.hpp"

namespace {

namespace detail = casty::detail;

class blocking_performer final : public detail::performer {
 public:
  blocking_performer() : performer("Charge", {}, true) {}

  void attempt(detail::system_services* /*system*/, const detail::stored_message& call,
               const std::string& /*key*/, detail::attempt_callback ended) const override {
    ended([&] { return call; });
  }
  [[nodiscard]] detail::stored_message unanswered_of(const detail::stored_message& call,
                                                     const std::string& /*key*/) const override {
    return call;
  }
  [[nodiscard]] bool performs(std::string_view /*name*/) const noexcept override { return true; }
};

TEST_CASE("persistence/entities/call_runner: calls wait while no thread can be started") {
  std::atomic<int> outcomes = 0;
  std::promise<void> finished;
  const auto count = [&](const std::string& /*id*/, const detail::open_task& outcome) {
    outcome.reply_to.tell({});
    if (++outcomes == 2) {
      finished.set_value();
    }
  };
  const auto meter = std::make_shared<detail::call_meter>();
  casty::actor_system system({.workers = 1, .log = casty::log_level::off});
  const detail::actor_handle runner = detail::spawn_own(
      detail::services_of(system),
      detail::call_runner({std::make_shared<blocking_performer>(), meter, "", count}));

  {
    const support::thread_shortage shortage;
    for (const char* key : {"1", "2"}) {
      detail::offer_call(runner, {std::string(detail::call_prefix) + key, "a", {}, 0, INT64_MAX});
    }
    REQUIRE(system.drain());
    CHECK(outcomes == 0);
  }

  CHECK(finished.get_future().wait_for(std::chrono::minutes(1)) == std::future_status::ready);
  CHECK(meter->failures == 0);
}

}  // namespace
