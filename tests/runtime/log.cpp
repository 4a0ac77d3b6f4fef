#include "casty/runtime/log.hpp"

#include <cstdint>
#include <stdexcept>
#include <string>
#include <vector>

#include <doctest/doctest.h>

#include "casty/actor.hpp"
#include "casty/testkit/test_system.hpp"
#include "runtime/messaging/limited_log.hpp"

namespace {

namespace behaviors = casty::behaviors;

std::string text_of(const casty::log_value& value) {
  switch (value.type()) {
    case casty::log_value::kind::text:
      return std::string(value.text());
    case casty::log_value::kind::integer:
      return std::to_string(value.integer());
    case casty::log_value::kind::natural:
      return std::to_string(value.natural()) + "u";
    case casty::log_value::kind::truth:
      return value.natural() != 0 ? "true" : "false";
    case casty::log_value::kind::real:
      return std::to_string(value.real());
  }
  return "?";
}

std::string text_of(const casty::log_line& line) {
  std::string text = std::to_string(static_cast<int>(line.level)) + " ";
  text.append(line.system).append(" ").append(line.actor).append(" ").append(line.text);
  for (const casty::log_field& field : line.fields) {
    text.append(" ").append(field.key).append("=").append(text_of(field.value));
  }
  return text;
}

using Lines = std::vector<std::string>;

casty::system_options into(Lines& lines, casty::log_level least) {
  return {.name = "logged", .log = least, .log_to = [&lines](const casty::log_line& line) {
            lines.push_back(text_of(line));
          }};
}

struct Say {};
struct Fail {};
struct Speaker : casty::protocol<Say, Fail> {};

casty::behavior<Speaker> speaker() {
  return behaviors::receive<Speaker>(
      [](casty::actor_context<Speaker>& ctx, Say) {
        ctx.log().debug("too quiet");
        ctx.log().info("said", {{"text", "a b"}, {"count", 3U}, {"cents", -5}, {"fine", true}});
        return behaviors::same;
      },
      [](Fail) -> casty::outcome { throw std::runtime_error("boom"); });
}

TEST_CASE("runtime/log: lines contain the level, the system, the actor and typed fields") {
  Lines lines;
  casty::testkit::test_system system(1, into(lines, casty::log_level::info));
  auto ref = system.spawn(speaker(), "speaker");

  ref.tell(Say{});
  system.drain();
  system.log().warning("from outside");

  CHECK(lines == Lines{"2 logged /user/speaker said text=a b count=3u cents=-5 fine=true",
                       "3 logged  from outside"});
}

TEST_CASE("runtime/log: a failure is a line with the exception's type and text") {
  Lines lines;
  casty::testkit::test_system system(1, into(lines, casty::log_level::warning));

  system.spawn(speaker(), "speaker").tell(Fail{});
  system.drain();

  CHECK(lines == Lines{"4 logged /user/speaker actor failed, it stops "
                       "exception=std::runtime_error what=boom"});
}

TEST_CASE("runtime/log: dead letters are logged at once, and then once a second") {
  Lines lines;
  casty::testkit::test_system system(1, into(lines, casty::log_level::info));
  const auto gone = system.spawn(speaker(), "speaker");
  system.stop(gone);
  system.drain();
  const auto lose = [&](int count) {
    for (int each = 0; each < count; ++each) {
      gone.tell(Say{});
    }
    system.drain();
  };

  lose(3);
  system.advance(casty::duration::seconds(1));

  const std::string letter = "message=Say reason=no_such_actor count=";
  CHECK(lines == Lines{"2 logged /user/speaker a message became a dead letter " + letter + "1u",
                       "2 logged /user/speaker messages became dead letters " + letter + "2u"});
  lose(5);
  system.terminate();
  REQUIRE(lines.size() == 4);
  CHECK(lines[3] == "2 logged /user/speaker messages became dead letters " + letter + "4u");
}

TEST_CASE("runtime/log: lines below the level are not written, and none if the log is off") {
  Lines lines;
  casty::testkit::test_system system(1, into(lines, casty::log_level::off));

  system.spawn(speaker()).tell(Fail{});
  system.drain();
  system.log().error("no");

  CHECK(lines.empty());
}

TEST_CASE("runtime/log: a hook that throws does not affect actors") {
  int lines = 0;
  casty::testkit::test_system system(
      1, {.name = "logged", .log = casty::log_level::info, .log_to = [&](const casty::log_line&) {
            ++lines;
            throw std::runtime_error("full");
          }});
  auto ref = system.spawn(speaker());

  ref.tell(Say{});
  ref.tell(Say{});
  system.drain();

  CHECK(lines == 2);
  CHECK(system.counts().handled == 2);
}

[[noreturn]] void throw_with_causes(int causes) {
  if (causes == 0) {
    throw 1;
  }
  try {
    throw_with_causes(causes - 1);
  } catch (...) {
    std::throw_with_nested(std::runtime_error("step " + std::to_string(causes)));
  }
}

TEST_CASE("runtime/log: the line of a failure contains the nested causes") {
  const auto line_of = [](void (*fail)()) {
    Lines lines;
    casty::testkit::test_system system(1, into(lines, casty::log_level::error));
    system.spawn(behaviors::setup<Speaker>([fail](auto&) {
      fail();
      return speaker();
    }));
    system.drain();
    return lines.at(0);
  };

  CHECK(line_of([] { throw_with_causes(2); }).ends_with("what=step 2: step 1: int"));
  CHECK(line_of([] { throw_with_causes(20); }).ends_with("step 4: ..."));
  CHECK(line_of([] { std::throw_with_nested(std::runtime_error("a")); }).ends_with("what=a"));
}

TEST_CASE("runtime/log: a flood of restarts is counted, and hides no other exception") {
  struct Throw {
    std::string text;
  };
  Lines lines;
  casty::testkit::test_system system(1, into(lines, casty::log_level::error));
  const auto actor = system.spawn(behaviors::supervise(
      behaviors::receive<casty::protocol<Throw>>(
          [](const Throw& m) -> casty::outcome { throw std::runtime_error(m.text); }),
      casty::one_for_one_strategy{.max_restarts = 1000}));

  for (int order = 0; order < 100; ++order) {
    actor.tell(Throw{"order " + std::to_string(order)});
  }
  actor.tell(Throw{"another bug"});
  system.advance(casty::duration::seconds(11));
  actor.tell(Throw{"order 1"});
  system.drain();

  REQUIRE(lines.size() == 13);
  CHECK(lines[10].ends_with("what=another bug"));
  CHECK(lines[11].ends_with("line=actor failed, it restarts count=90u"));
  CHECK(lines[12].ends_with("what=order 1"));
}

TEST_CASE("runtime/log: a limited line is written once for each reason, up to 20 times") {
  Lines lines;
  casty::testkit::test_system system(1, into(lines, casty::log_level::error));
  casty::detail::log_limit limit;
  const auto write = [&](const std::string& reason) {
    casty::detail::log_limited(*casty::detail::services_of(system), limit, casty::log_level::error,
                               "failed", {{"reason", reason}});
  };

  for (const char* const each : {"status 404", "status 404", "status 500", "status 404"}) {
    write(each);
  }
  CHECK(lines == Lines{"4 logged  failed reason=status 404", "4 logged  failed reason=status 500"});

  for (std::string reason; reason.size() < 100;) {
    write(reason += 'x');
  }
  CHECK(lines.size() == 20);
}

}  // namespace
