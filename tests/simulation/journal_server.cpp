// The journals that simulated nodes share.
#include <cstdint>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

#include "casty/simulation.hpp"
#include "support/simulated_book.hpp"

namespace shared_journal_test {

namespace simulation = casty::simulation;
using casty::duration;
using casty::errc;
using casty::journal_status;
using simulation::database_state;

void no_program(simulation::node& /*node*/) {}

// Calls the shared journal "db" from a node.
template <class Reply, class Call>
casty::future<Reply> call_from(simulation::node& node, const Call& call,
                               const std::string& name = "db") {
  namespace detail = casty::detail;
  detail::ask_state* const ask = detail::open_ask_for<Reply>(detail::services_of(node.system()));
  auto reply = detail::ask_access::make<casty::future<Reply>>(ask);
  call(*node.shared_journal(name), detail::reply_access::make<Reply>(ask));
  return std::move(reply).within(duration::seconds(60));
}

casty::future<journal_status> append(simulation::node& node, std::uint64_t previous,
                                     std::uint64_t epoch = 1) {
  return call_from<journal_status>(node, [&](casty::event_journal& journal, auto done) {
    journal.persist_as({.group = "shard", .epoch = epoch}, "entity", previous,
                       {casty::stored_value::of(support::Noted{previous})}, std::move(done));
  });
}

errc admit(simulation::node& node, std::uint64_t epoch) {
  const auto call = [&](casty::event_journal& journal, auto done) {
    journal.admit({.group = "shard", .epoch = epoch, .may_move = true}, std::move(done));
  };
  return call_from<journal_status>(node, call).get().failure;
}

std::uint64_t stored_events(simulation::node& node, const std::string& name = "db") {
  const auto call = [](casty::event_journal& journal, auto done) {
    journal.load("entity", 0, 100, std::move(done));
  };
  return call_from<casty::event_page>(node, call, name).get().last;
}

TEST_CASE("simulation/journal_server: all nodes read a journal, also after the loss of a disk") {
  (void)simulation::run({.nodes = 2}, no_program, [](simulation::cluster& c) {
    c.partition({0});
    CHECK(!append(c[0], 0).get().failed());

    c[0].cut_power();
    c[0].wipe_disk();
    c[0].start();

    CHECK(stored_events(c[0]) == 1);
    CHECK(stored_events(c[1]) == 1);
    CHECK(stored_events(c[1], "another") == 0);
  });
}

TEST_CASE("simulation/journal_server: admit fences the write of a paused process") {
  (void)simulation::run({.nodes = 2}, no_program, [](simulation::cluster& c) {
    auto late = append(c[0], 0, 1);
    c[0].pause();
    c.run_for(duration::seconds(5));

    CHECK(admit(c[1], 2) == errc{});
    c[0].resume();

    CHECK(std::move(late).get().failure == errc::conflict);
    CHECK(admit(c[0], 1) == errc::conflict);
    CHECK(stored_events(c[1]) == 0);
  });
}

TEST_CASE("simulation/journal_server: none, some or all open calls of a killed node are executed") {
  std::set<std::uint64_t> counts;
  const auto scenario = [&counts](simulation::cluster& c) {
    for (std::uint64_t each = 0; each < 3; ++each) {
      (void)append(c[0], each);
    }
    c.run_for(duration::nanoseconds(700'000));
    c[0].kill();
    c.run_for(duration::seconds(1));
    counts.insert(stored_events(c[1]));
  };

  for (std::uint64_t seed = 1; seed <= 40; ++seed) {
    (void)simulation::run({.seed = seed, .nodes = 2, .twice = true}, no_program, scenario);
  }

  CHECK(counts == std::set<std::uint64_t>{0, 1, 2, 3});
}

TEST_CASE("simulation/journal_server: calls fail while the database is down") {
  (void)simulation::run({.nodes = 1}, no_program, [](simulation::cluster& c) {
    c.set_database(database_state::down);
    CHECK(append(c[0], 0).get().failure == errc::unavailable);
    CHECK(admit(c[0], 1) == errc::unavailable);

    c.heal();

    CHECK(!append(c[0], 0).get().failed());
  });
}

TEST_CASE("simulation/journal_server: a write that fails in an outage may have been executed") {
  std::set<std::uint64_t> counts;
  const auto scenario = [&counts](simulation::cluster& c) {
    auto written = append(c[0], 0);
    c.run_for(duration::nanoseconds(700'000));
    c.set_database(database_state::down);
    const bool has_failed = std::move(written).get().failed();
    c.set_database(database_state::good);
    if (has_failed) {
      counts.insert(stored_events(c[0]));
    }
  };

  for (std::uint64_t seed = 1; seed <= 40; ++seed) {
    (void)simulation::run({.seed = seed, .nodes = 1}, no_program, scenario);
  }

  CHECK(counts == std::set<std::uint64_t>{0, 1});
}

TEST_CASE("simulation/journal_server: calls take virtual time, and more in a slow database") {
  (void)simulation::run({.nodes = 1}, no_program, [](simulation::cluster& c) {
    const auto time_of_20_calls = [&c] {
      const duration start = c.now();
      for (unsigned each = 0; each < 20; ++each) {
        (void)stored_events(c[0]);
      }
      return c.now() - start;
    };

    const duration usual = time_of_20_calls();
    c.set_database(database_state::slow);
    const duration slow = time_of_20_calls();

    CHECK(usual > duration::milliseconds(10));
    CHECK(usual < duration::milliseconds(40));
    CHECK(slow > duration::seconds(1));
  });
}

}  // namespace shared_journal_test
