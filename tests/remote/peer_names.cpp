// Two nodes whose messages have the same schemas, but other names.
#include "remote/peer_names.hpp"

#include <chrono>
#include <cstdint>
#include <functional>
#include <string_view>
#include <vector>

#include <doctest/doctest.h>

#include "casty/cluster.hpp"
#include "casty/remote/events.hpp"
#include "casty/simulation.hpp"
#include "support/changed_names.hpp"
#include "support/recorded_log.hpp"

namespace peer_names_test {

enum class weather : std::uint8_t { rain, sun, snow, fog, hail };

template <class Status>
struct Echo {
  Status status = {};
  bool cancels = false;
  casty::reply_to<Status> reply_to;
};
struct Move {
  int from = 0;
  int to = 0;
  casty::reply_to<int> reply_to;
};
struct SwappedMove {
  int to = 0;
  int from = 0;
  casty::reply_to<int> reply_to;
};

}  // namespace peer_names_test

template <class Status>
struct casty::schema<peer_names_test::Echo<Status>> {
  static constexpr std::string_view name = "Echo";
};
template <>
struct casty::schema<peer_names_test::Move> {
  static constexpr std::string_view name = "Move";
};
template <>
struct casty::schema<peer_names_test::SwappedMove> {
  static constexpr std::string_view name = "Move";
};

namespace peer_names_test {
namespace {

using namespace std::chrono_literals;
using namespace support::names;
namespace behaviors = casty::behaviors;
namespace simulation = casty::simulation;

// Node 1 has the actors of the later program, and node 0 sends to them.
struct TwoPrograms {
  void run(const std::function<void(simulation::cluster&)>& scenario) {
    const auto echo = [this](const Echo<inserted_status>& m) {
      received.push_back(m.status);
      return m.cancels ? inserted_status::cancelled : m.status;
    };
    const auto start = [&](simulation::node& node) {
      casty::actor_system& system = node.system();
      (void)system.spawn(behaviors::receive<Echo<inserted_status>>(echo), "later");
      (void)system.spawn(behaviors::receive<Echo<original_status>>(
                             [](const Echo<original_status>& m) { return m.status; }),
                         "earlier");
      (void)system.spawn(
          behaviors::receive<SwappedMove>([](const SwappedMove& m) { return m.from; }), "mover");
      (void)system.spawn(
          behaviors::receive<inserted_status>([this](inserted_status m) { received.push_back(m); }),
          "statuses");
      (void)system.spawn(behaviors::receive<weather>([this](weather m) { forecasts.push_back(m); }),
                         "weather");
    };
    (void)simulation::run(log.with({.nodes = 2, .length = {}}), start, scenario);
  }
  template <class Message>
  [[nodiscard]] static casty::actor_ref<Message> find(simulation::cluster& c, const char* path) {
    return c[0].system().lookup<Message>(path, c[1].address()).get();
  }

  support::recorded_log log;
  std::vector<inserted_status> received;
  std::vector<weather> forecasts;
};

TEST_CASE_FIXTURE(TwoPrograms,
                  "remote/peer_names: a request and its reply keep their enumerators") {
  run([this](simulation::cluster& c) {
    using OldEcho = Echo<original_status>;
    const auto later = find<OldEcho>(c, "/user/later");

    CHECK(c[0].system().ask<OldEcho>(later, original_status::paid, false).get() ==
          original_status::paid);

    CHECK(received == std::vector{inserted_status::paid});
    CHECK(c[0].system().ask<OldEcho>(later, original_status::paid, true).wait().error() ==
          casty::errc::schema_mismatch);
  });
}

TEST_CASE_FIXTURE(TwoPrograms,
                  "remote/peer_names: an enumerator that the receiver lacks is refused") {
  run([](simulation::cluster& c) {
    using NewEcho = Echo<appended_status>;
    const auto earlier = find<NewEcho>(c, "/user/earlier");

    CHECK(c[0].system().ask<NewEcho>(earlier, appended_status::cancelled, false).wait().error() ==
          casty::errc::schema_mismatch);
    CHECK(c[0].system().ask<NewEcho>(earlier, appended_status::paid, false).get() ==
          appended_status::paid);
  });
}

TEST_CASE_FIXTURE(TwoPrograms, "remote/peer_names: a moved field refuses the type, on both nodes") {
  run([this](simulation::cluster& c) {
    const auto mover = find<Move>(c, "/user/mover");

    for (int round = 0; round < 2; ++round) {
      CHECK(c[0].system().ask<Move>(mover, 1, 2).wait().error() == casty::errc::schema_mismatch);
    }

    CHECK(log.count("a message type has another schema") == 2);
    CHECK(log.has_in_field("'to' is field 1 of Move"));
  });
}

TEST_CASE_FIXTURE(TwoPrograms,
                  "remote/peer_names: two enums with one schema keep their own names") {
  run([this](simulation::cluster& c) {
    const auto statuses = find<original_status>(c, "/user/statuses");
    const auto station = find<weather>(c, "/user/weather");

    for (int round = 0; round < 2; ++round) {
      station.tell(weather::hail);
      statuses.tell(original_status::paid);
      c.run_for(1s);
    }

    CHECK(received == std::vector(2, inserted_status::paid));
    CHECK(forecasts == std::vector(2, weather::hail));
  });
}

TEST_CASE("remote/proxy: a burst of tells beyond the capacity arrives whole") {
  constexpr int burst = 100'000;
  int count = 0;
  const auto start = [&count](simulation::node& node) {
    const auto in_order = [&count](int number) { count += number == count ? 1 : 0; };
    (void)node.system().spawn(behaviors::receive<int>(in_order), "sink");
  };
  (void)simulation::run({.nodes = 2, .length = {}}, start, [&](simulation::cluster& c) {
    const auto sink = TwoPrograms::find<int>(c, "/user/sink");

    for (int number = 0; number < burst; ++number) {
      sink.tell(int{number});
    }
    CHECK_FALSE(sink.try_tell(int{burst}));
    c.run_for(30s);

    CHECK(count == burst);
  });
}

}  // namespace
}  // namespace peer_names_test
