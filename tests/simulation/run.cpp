#include "casty/simulation/run.hpp"

#include <cstdint>
#include <filesystem>
#include <stdexcept>
#include <string>

#include <doctest/doctest.h>

#include "support/captured_stderr.hpp"
#include "support/environment.hpp"
#include "support/simulated_book.hpp"

namespace {

using casty::duration;
using casty::testkit::unexpected;
using support::book_of;
using support::Count;
using support::Note;
using support::start_book;
namespace simulation = casty::simulation;
using simulation::fault_kind;

// Returns the error of a run.
template <class State, class Program, class Scenario>
std::string failure_of(std::uint64_t runs, const simulation::options& settings,
                       const Program& program, const Scenario& scenario) {
  try {
    (void)simulation::explore<State>(runs, settings, program, scenario);
  } catch (const unexpected& failed) {
    return failed.what();
  }
  return "none";
}

bool throw_seven() { throw 7; }

struct nothing {};
void start_nothing(simulation::node&, nothing&) {}

TEST_CASE("simulation/run: nodes exchange messages in virtual time") {
  const simulation::report report = simulation::run(
      {.nodes = 2, .length = duration::seconds(3600)}, start_book, [](simulation::cluster& c) {
        const auto remote = book_of(c, 1);
        for (std::uint64_t each = 0; each < 100; ++each) {
          remote.tell(Note{each});
        }
        CHECK(c[0].system().ask<Count>(remote).get() == 100);
        CHECK(c.now() < duration::seconds(2));
      });
  CHECK(report.runs == 1);
  CHECK(report.simulated >= duration::seconds(3600));
}

TEST_CASE("simulation/run: a seed repeats its run, and other seeds differ") {
  const simulation::options settings{
      .length = duration::seconds(20), .faults = simulation::fault_options::all(), .twice = true};
  const simulation::report made =
      simulation::explore(20, settings, start_book, [](simulation::cluster& c) {
        while (c.now() < duration::seconds(20)) {
          if (c[0].is_up() && c[1].is_up()) {
            auto remote = c[0].system().lookup<support::Book>("/user/book", c[1].address());
            (void)remote.is_ready_within(duration::milliseconds(c.below(2) == 0 ? 1 : 100));
          }
          c.run_for(duration::milliseconds(100));
        }
      });
  CHECK(made.distinct == made.runs);
}

TEST_CASE("simulation/run: a run that does not depend on its seed alone fails") {
  static std::uint64_t changes = 0;
  const std::string failure = failure_of<nothing>(
      1, {.nodes = 1, .length = duration::seconds(1), .twice = true},
      [](simulation::node& node, nothing&) {
        const auto own = node.system().spawn(support::book());
        for (std::uint64_t each = 0; each < 10 + changes % 2; ++each) {
          own.tell(Note{each});
        }
        ++changes;
      },
      [](simulation::cluster&, nothing&) {});
  CHECK(failure.find("two runs with the same seed differ") != std::string::npos);
}

TEST_CASE("simulation/run: a failure that does not repeat is reported as such") {
  unsigned runs = 0;
  unsigned unlucky = 1;
  simulation::options settings{.nodes = 1, .length = duration::seconds(1)};
  // Fails only at the end, so that the traces are equal.
  const auto scenario = [&](simulation::cluster& c, nothing&) {
    c.run();
    c.check("luck", ++runs != unlucky);
  };
  const std::string first = failure_of<nothing>(1, settings, start_nothing, scenario);
  CHECK(first.find("two runs with the same seed differ") != std::string::npos);
  CHECK(first.find("\n  first: luck does not hold, after ") != std::string::npos);
  CHECK(first.find("\n  then: no failure") != std::string::npos);
  CHECK(runs == 2);
  runs = 0;
  unlucky = 2;
  settings.twice = true;
  const std::string second = failure_of<nothing>(1, settings, start_nothing, scenario);
  CHECK(second.find("\n  first: no failure\n  then: luck does not hold") != std::string::npos);
}

// Counts the starts of the second node.
struct killed {
  unsigned times = 0;
};

TEST_CASE("simulation/run: a failure is reported with the fewest faults that cause it") {
  const std::string failure = failure_of<killed>(
      20,
      {.length = duration::seconds(60),
       .faults = {.kinds = {fault_kind::kill, fault_kind::reset, fault_kind::partition}}},
      [](simulation::node& node, killed& kills) { kills.times += node.number() == 1 ? 1U : 0U; },
      [](simulation::cluster& c, killed& kills) {
        c.always("it starts three times at most", [&kills] { return kills.times <= 3; });
      });
  CAPTURE(failure);
  CHECK(failure.find("\"it starts three times at most\" does not hold any more") !=
        std::string::npos);
  CHECK(failure.find("\n  3 of its ") != std::string::npos);
  CHECK(failure.find("node1 is killed, for ") != std::string::npos);
  CHECK(failure.find("CASTY_SEED=") != std::string::npos);
  CHECK(failure.find(" CASTY_FAULTS=") != std::string::npos);
  CHECK(failure.find("break") == std::string::npos);
  CHECK(failure.find("cut off") == std::string::npos);
}

TEST_CASE("simulation/run: a condition that is never reached is reported") {
  const support::environment_variable chosen("CASTY_SEED", nullptr);
  const support::environment_variable many("CASTY_SEEDS", nullptr);
  const auto scenario = [](simulation::cluster& c, nothing&) {
    c.sometimes("it rains", [] { return false; });
    c.reached("the sun shines");
  };
  const simulation::options settings{.nodes = 1, .length = duration::seconds(1)};
  const std::string failure = failure_of<nothing>(3, settings, start_nothing, scenario);
  CHECK(failure.find("\"it rains\" was never reached in 3 runs") != std::string::npos);
  const simulation::report report = simulation::run<nothing>(settings, start_nothing, scenario);
  CHECK(report.reached.at("it rains") == 0);
  CHECK(report.reached.at("the sun shines") == 1);
}

TEST_CASE("simulation/run: an exception is reported with the seed") {
  const simulation::options settings{.seed = 7, .nodes = 1, .length = duration::seconds(1)};
  const std::string by_scenario = failure_of<nothing>(
      1, settings, start_nothing,
      [](simulation::cluster&, nothing&) { throw std::runtime_error("no luck"); });
  CHECK(by_scenario.find("thrown: no luck") != std::string::npos);
  CHECK(by_scenario.find("(seed 7") != std::string::npos);
  const std::string by_program = failure_of<nothing>(
      1, settings, [](simulation::node&, nothing&) { throw std::runtime_error("no luck"); },
      [](simulation::cluster&, nothing&) {});
  CHECK(by_program.find("the program of node0:1: no luck") != std::string::npos);
  const std::string by_check =
      failure_of<nothing>(1, settings, start_nothing, [](simulation::cluster& c, nothing&) {
        c.always("known", []() -> bool { throw std::runtime_error("no luck"); });
      });
  CHECK(by_check.find("thrown by a check: no luck") != std::string::npos);
}

TEST_CASE(
    "simulation/run: a scenario that waits in a loop ends after a failure, which is printed") {
  const simulation::options settings{.seed = 7, .nodes = 2, .length = duration::seconds(1)};
  const support::captured_stderr output;
  std::string printed;
  const auto scenario = [&printed, &output](simulation::cluster& c) {
    const auto remote = book_of(c, 1);
    c.always("it is early", [&c] { return c.now() < duration::seconds(1); });
    while (c.now() < duration::seconds(2)) {
      (void)c[0].system().ask<Count>(remote).within(duration::seconds(1)).wait();
    }
    printed = output.text();
    c.cut(0, 1);
    auto never = c[0].system().ask<Count>(remote).within(duration::seconds(3));
    while (!never.is_ready_within(duration::milliseconds(100))) {
    }
    CHECK(c.now() > duration::seconds(5) - duration::milliseconds(1));
  };
  try {
    (void)simulation::run(settings, start_book, scenario);
    FAIL("it has not failed");
  } catch (const unexpected& failed) {
    CHECK(failed.after() >= duration::seconds(1));
    CHECK(failed.after() < duration::seconds(2));
  }
  CHECK(printed.find("\"it is early\" does not hold any more (seed 7, after 1") !=
        std::string::npos);
  CHECK(printed.find("CASTY_SEED=7 repeats it") != std::string::npos);
}

TEST_CASE(
    "simulation/run: an exception that is not a std::exception is thrown unchanged, and the seed "
    "is printed") {
  const simulation::options settings{.seed = 7,
                                     .nodes = 2,
                                     .length = duration::seconds(20),
                                     .faults = {.kinds = {fault_kind::reset}}};
  const auto text_of = [&settings](const auto& program, const auto& scenario) {
    const support::captured_stderr output;
    CHECK_THROWS_AS((void)simulation::run(settings, program, scenario), int);
    return output.text();
  };
  const std::string by_scenario = text_of(start_book, [](simulation::cluster&) { throw 7; });
  CHECK(by_scenario.find("thrown: an exception that is not a std::exception\n  0 of its") !=
        std::string::npos);
  CHECK(by_scenario.find("\n  CASTY_SEED=7 CASTY_FAULTS=none repeats it") != std::string::npos);
  const std::string by_program =
      text_of([](simulation::node&) { throw 7; }, [](simulation::cluster&) {});
  CHECK(by_program.find(
            "thrown by the program of node0:1: an exception that is not a std::exception") !=
        std::string::npos);
  const std::string by_check = text_of(start_book, [](simulation::cluster& c) {
    const auto remote = book_of(c, 1);
    c.always("it is early", [&c] { return c.now() < duration::seconds(1) || throw_seven(); });
    for (;;) {
      (void)c[0].system().ask<Count>(remote).get();
      c.check("it goes on", true);
    }
  });
  CHECK(by_check.find("thrown by a check: an exception that is not a std::exception") !=
        std::string::npos);
}

TEST_CASE("simulation/run: a check that waits fails, with an explanation") {
  const auto program = [](simulation::node& node, nothing&) { start_book(node); };
  const std::string failure = failure_of<nothing>(
      1, {.nodes = 2, .length = duration::seconds(1)}, program,
      [](simulation::cluster& c, nothing&) {
        const auto remote = book_of(c, 1);
        c.always("it is empty",
                 [&c, remote] { return c[0].system().ask<Count>(remote).get() == 0; });
      });
  CHECK(failure.find("the check \"it is empty\" waits: ") != std::string::npos);
  const std::string by_time = failure_of<nothing>(
      1, {.nodes = 2, .length = duration::seconds(1)}, program,
      [](simulation::cluster& c, nothing&) {
        c.sometimes("it is late", [&c] { return c.run_for(duration::seconds(1)), true; });
      });
  CHECK(by_time.find("the check \"it is late\" waits: ") != std::string::npos);
}

// Returns the error of a run that always fails, with this environment variable.
std::string refusal_of(const char* variable, const char* value) {
  const support::environment_variable output(variable, value);
  const simulation::options settings{
      .nodes = 2, .length = duration::seconds(5), .faults = {.kinds = {fault_kind::reset}}};
  try {
    (void)simulation::explore<nothing>(
        2, settings, start_nothing,
        [](simulation::cluster& c, nothing&) { c.check("nothing", false); });
  } catch (const casty::error& refused) {
    CHECK(refused.code() == casty::errc::bad_argument);
    return refused.what();
  } catch (const unexpected& failed) {
    return failed.what();
  }
  return "none";
}

TEST_CASE("simulation/run: an invalid number in the environment throws, with its name") {
  const support::environment_variable chosen("CASTY_SEED", nullptr);
  for (const char* value : {"", "abc", "-1", "0x11", "1x", " 1", "99999999999999999999"}) {
    CAPTURE(value);
    for (const std::string variable : {"CASTY_SEED", "CASTY_SEEDS", "CASTY_FAULTS"}) {
      CHECK(refusal_of(variable.c_str(), value).find(variable + "=\"" + value + '"') !=
            std::string::npos);
    }
  }
  for (const char* value : {"0;1", "0, 1", "0,", ",0", "none,1"}) {
    CHECK(refusal_of("CASTY_FAULTS", value).find("CASTY_FAULTS=\"") != std::string::npos);
  }
  CHECK(refusal_of("CASTY_FAULTS", "99").find("CASTY_FAULTS=99: seed 1 has") != std::string::npos);
  CHECK(refusal_of("CASTY_FAULTS", "1,0").find("CASTY_FAULTS=0,1 repeats") != std::string::npos);
  CHECK(refusal_of("CASTY_FAULTS", "none").find("CASTY_FAULTS=none") != std::string::npos);
  CHECK(refusal_of("CASTY_SEEDS", "0").find("CASTY_SEEDS=0") != std::string::npos);
  CHECK(refusal_of("CASTY_SEED", "17").find("(seed 17,") != std::string::npos);
}

TEST_CASE("simulation/run: explore runs the requested number of seeds, and refuses zero") {
  const support::environment_variable chosen("CASTY_SEED", nullptr);
  const support::environment_variable many("CASTY_SEEDS", "4");
  const auto leave = [](simulation::cluster&, nothing&) {};
  simulation::options settings{.nodes = 1, .length = duration::seconds(1)};
  CHECK(simulation::run<nothing>(settings, start_nothing, leave).runs == 1);
  CHECK(simulation::explore<nothing>(1, settings, start_nothing, leave).runs == 4);
  settings.seed = UINT64_MAX;
  CHECK(simulation::run<nothing>(settings, start_nothing, leave).runs == 1);
  CHECK(simulation::explore<nothing>(1, settings, start_nothing, leave).runs == 4);
  CHECK_THROWS_AS((void)simulation::explore<nothing>(0, settings, start_nothing, leave),
                  casty::error);
}

TEST_CASE("simulation/run: TLS is refused") {
  const simulation::options settings{.nodes = 1, .node = {.tls = casty::tls_files{}}};
  CHECK_THROWS_WITH_AS(
      (void)simulation::run(settings, start_book, [](simulation::cluster&) {}),
      doctest::Contains(
          "casty: bad_argument: a simulation does not support TLS: leave node.tls empty"),
      casty::error);
}

TEST_CASE("simulation/run: `data_dir` creates no folder") {
  const simulation::options settings{.nodes = 1, .node = {.data_dir = "simulated_data_dir"}};
  (void)simulation::run(settings, start_book, [](simulation::cluster& c) {
    c.eventually("a cluster of one", [&] { return c[0].system().members().size() == 1; },
                 duration::seconds(5));
  });
  CHECK(!std::filesystem::exists("simulated_data_dir"));
}

TEST_CASE("simulation/run: all allowed kinds of faults occur, and no others") {
  const simulation::options settings{.length = duration::seconds(120),
                                     .faults = simulation::fault_options::all()};
  const simulation::report report =
      simulation::explore(30, settings, start_book, [](simulation::cluster&) {});
  CHECK(report.faults.size() == simulation::fault_kinds);
  const simulation::report none =
      simulation::run(simulation::options{.length = duration::seconds(120)}, start_book,
                      [](simulation::cluster&) {});
  CHECK(none.faults.empty());
}

TEST_CASE("simulation/run: spared nodes are neither killed nor paused") {
  simulation::options settings{.nodes = 2, .length = duration::seconds(300)};
  settings.faults.kinds = {fault_kind::kill, fault_kind::pause, fault_kind::power_cut,
                           fault_kind::lost_disk};
  settings.faults.spared = {0};
  const simulation::report report = simulation::explore<nothing>(
      5, settings, start_nothing, [](simulation::cluster& c, nothing&) {
        c.always("it is left alone",
                 [&c] { return c[0].starts() == 1 && c[0].is_up() && !c[0].is_paused(); });
        c.sometimes("the other is not", [&c] { return c[1].starts() > 1; });
      });
  CHECK(report.reached.at("the other is not") > 0);
}

// CASTY_SEED turns the log on, and must repeat a run that had none.
TEST_CASE("simulation/run: the log level does not change a run") {
  struct Crash {};
  unsigned counts = 0;
  const auto trace_with = [&counts](casty::log_level level) {
    casty::simulation::options chosen{.nodes = 1, .length = {}};
    chosen.node.log = level;
    chosen.node.log_to = [&counts](const casty::log_line& line) {
      counts += line.text == "similar lines were left out" ? 1U : 0U;
    };
    const auto flood_log = [](casty::simulation::cluster& c) {
      const auto actor = c[0].system().spawn(casty::behaviors::supervise(
          casty::behaviors::receive<casty::protocol<Crash>>(
              [](Crash) -> casty::outcome { throw std::runtime_error("a bug"); }),
          casty::one_for_one_strategy{.max_restarts = 20}));
      for (int each = 0; each < 30; ++each) {  // the last ones become dead letters
        actor.tell(Crash{});
      }
      c.run_for(casty::duration::seconds(11));
    };
    const auto no_program = [](casty::simulation::node& /*node*/) {};
    return casty::simulation::run(chosen, no_program, flood_log).trace;
  };

  const std::uint64_t silent = trace_with(casty::log_level::off);

  CHECK(trace_with(casty::log_level::warning) == silent);
  CHECK(trace_with(casty::log_level::trace) == silent);
  CHECK(counts == 2);
}

}  // namespace
