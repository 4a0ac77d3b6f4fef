// The log entries for dropped messages, and for failures whose results are discarded.
#include "runtime/messaging/bounded_mailbox.hpp"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include <doctest/doctest.h>

#include "casty/actor.hpp"
#include "casty/config/load.hpp"
#include "casty/testkit/test_system.hpp"

namespace mailbox_reports_test {

using namespace std::chrono_literals;
using casty::errc;
using casty::overflow;
namespace behaviors = casty::behaviors;

struct Job {};
struct Refuse {
  casty::reply_to<int> reply_to;
};
struct Printer : casty::protocol<Job, Refuse> {};

namespace {

struct Office {
  explicit Office(const std::string& file = {})
      : system(1, {.log = casty::log_level::info,
                   .log_to =
                       [this](const casty::log_line& line) {
                         lines.push_back(std::string(line.actor).append(": ").append(line.text));
                       },
                   .config = casty::parse_config(file)}) {}

  casty::actor_ref<Printer> spawn(const casty::mailbox& bound) {
    const auto refuse = [](const Refuse& /*m*/) -> casty::result<int> {
      return casty::error(errc::conflict, "no paper");
    };
    return system.spawn(behaviors::receive<Printer>([this](Job /*m*/) { ++handled; }, refuse),
                        "printer", {.mailbox = bound});
  }
  void flood(const casty::actor_ref<Printer>& printer) {
    for (int each = 0; each < 100; ++each) {
      printer.tell(Job{});
    }
    system.run();
  }
  [[nodiscard]] std::ptrdiff_t count(std::string_view part) const {
    return std::ranges::count_if(
        lines, [part](const std::string& each) { return each.find(part) != std::string::npos; });
  }

  std::vector<std::string> lines;
  int handled = 0;
  casty::testkit::test_system system;
};

TEST_CASE("runtime/messaging/bounded_mailbox: each policy logs an overflow once, until it rests") {
  for (const overflow policy :
       {overflow::drop_new, overflow::drop_oldest, overflow::backpressure}) {
    Office office;
    const auto printer = office.spawn({.capacity = 10, .overflow = policy});

    office.flood(printer);
    office.flood(printer);
    CHECK(office.count("/user/printer: a mailbox is full") == 1);

    office.system.advance(30s);
    office.flood(printer);
    CHECK(office.count("/user/printer: a mailbox is full") == 2);
  }
}

TEST_CASE("runtime/system/spawn_config: a policy alone keeps the configured capacity") {
  Office office("actors.printer.mailbox.capacity = 10");

  office.flood(office.spawn({.overflow = overflow::drop_oldest}));

  CHECK(office.handled == 10);
}

TEST_CASE("runtime/log: a hook may read the text of each field") {
  CHECK(casty::log_value("ten").text() == "ten");
  CHECK(casty::log_value(10).text().empty());
  CHECK(casty::log_value(true).text().empty());
}

TEST_CASE("core/pending_send: a send to a stopped actor reports it") {
  Office office;
  const auto printer = office.spawn({.capacity = 10, .overflow = overflow::backpressure});
  std::vector<errc> outcomes;
  const auto send = [&] {
    printer.send<Job>().then([&outcomes](errc code) { outcomes.push_back(code); });
    office.system.run();
  };

  send();
  office.system.stop(printer);
  office.system.run();
  send();

  CHECK(outcomes == std::vector{errc{}, errc::dead_target});
}

TEST_CASE("runtime/messaging/ask_replies: a failure is logged if its result is discarded") {
  Office office;
  const auto printer = office.spawn({});

  CHECK(office.system.ask<Refuse>(printer).wait().error() == errc::conflict);
  CHECK(office.count("has discarded the result") == 0);

  (void)office.system.ask<Refuse>(printer);
  office.system.run();
  CHECK(office.count("has discarded the result") == 1);
}

}  // namespace

}  // namespace mailbox_reports_test
