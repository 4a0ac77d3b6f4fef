#include "casty/sources/sink.hpp"

#include <chrono>
#include <future>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include <doctest/doctest.h>

#include "casty/persistence.hpp"
#include "casty/runtime/metrics.hpp"
#include "casty/sources.hpp"
#include "observe/actor_survey.hpp"
#include "runtime/messaging/ask.hpp"
#include "runtime/messaging/ask_errors.hpp"
#include "runtime/system/engine.hpp"
#include "support/seeds.hpp"
#include "support/source_scenarios.hpp"

namespace sink_test {

using namespace std::chrono_literals;
using namespace streamed;
using casty::testkit::test_system;
namespace behaviors = casty::behaviors;

struct Tree {
  std::map<int, std::variant<int, std::optional<std::string>>> texts = {};
  std::vector<std::unique_ptr<Tree>> children = {};
};
struct Flags {
  unsigned bits : 3;
};
struct Exported {};
struct Fill {
  casty::sink<Row> rows;
};

static_assert(casty::wire::sendable<Export> && !casty::wire::serializable<Import>);
static_assert(!casty::wire::sendable<casty::source<int*>>);
static_assert(!std::is_constructible_v<casty::source<int>, casty::source<Row>>);

namespace {

// The number of writes that end without a reader.
template <class Make>
int writes_without_wait(const casty::sink_options& options, Make make, std::size_t bytes = 0) {
  test_system system;
  auto sink = casty::open_sink<decltype(make())>(system, options);
  int count = 0;
  while (error_of([&] { sink.write(make(), bytes).within(1s).get(); }) == errc{}) {
    ++count;
  }
  return count;
}

casty::task<casty::behavior<Fill>> fill(Fill m) {
  for (Row row; row.number < 10; ++row.number) {
    co_await m.rows.write(row);
  }
  m.rows.close();
  co_return behaviors::stopped;
}

casty::behavior<Export> event_sourced_exporter(std::size_t capacity, bool has_child) {
  return behaviors::event_sourced(casty::event_sourcing{
      .entity_id = "table",
      .journal = casty::in_memory_journal(),
      .initial_state = 0,
      .on_event = casty::on_event<Exported>([](int count, Exported) { return count + 1; }),
      .on_command =
          casty::on_command<Export>([=](casty::actor_context<Export>& ctx, const int&,
                                        const Export& m) -> casty::task<casty::effect<Exported>> {
            Fill work{casty::open_sink<Row>(ctx, {.capacity = capacity})};
            m.reply_to.tell(work.rows.source());
            if (has_child) {
              ctx.spawn(behaviors::receive<Fill>(&fill)).tell(std::move(work));
            } else {
              auto filling = fill(std::move(work));
              (void)co_await filling;
            }
            co_return behaviors::persisted(Exported{});
          })});
}

}  // namespace

TEST_CASE("sources/sink: a complete stream leaves no actor and no dead letter") {
  support::under_seeds<Transfer>(
      [](test_system& system, Transfer& transfer) {
        transfer.rows = system.seed() % 20;
        const auto rows = system.ask<Export>(system.spawn(exporter(transfer))).get();

        system.spawn(importer(transfer)).tell(Import{rows});

        system.expect_no_actors();
        CHECK(transfer.is_complete());
        CHECK(system.counts().dead == 0);
      },
      2);
}

TEST_CASE("sources/sink: write waits above capacity, and above capacity_bytes") {
  const auto tree = [] {
    Tree made;
    made.children.push_back(std::make_unique<Tree>());
    made.children[0]->texts[1] = std::string(100'000, 'x');
    return made;
  };
  const auto hidden = [] { return std::make_shared<int>(); };

  CHECK(writes_without_wait({.capacity = 7}, [] { return Flags(); }) == 7);
  CHECK(writes_without_wait({}, tree) == 10);
  CHECK(writes_without_wait({.capacity_bytes = 350'000}, tree) == 3);
  CHECK(writes_without_wait({.capacity_bytes = 2'500'000}, hidden) == 2);
  CHECK(writes_without_wait({}, hidden, 1024) == 1024);
}

TEST_CASE("sources/sink: a stream without a reader breaks after reader_timeout") {
  test_system system;
  auto sink = casty::open_sink<Row>(system, {.reader_timeout = 5s});
  sink.close();

  CHECK(error_of([&] { sink.drained().within(4900ms).get(); }) == errc::timeout);
  CHECK(error_of([&] { sink.drained().within(200ms).get(); }) == errc::dead_target);
  CHECK(error_of([&] { casty::read(system, sink.source()).next().get(); }) == errc::unavailable);
  system.expect_no_actors();
}

TEST_CASE("sources/sink: a local element is moved, and outlives its closed sink") {
  test_system system;
  auto element = std::make_unique<int*>();
  const auto* const address = element.get();
  std::optional sink(casty::open_sink<std::unique_ptr<int*>>(system));
  const auto source = sink->source();

  sink->write(std::move(element)).get();
  sink->close();
  sink.reset();

  auto reader = casty::read(system, source);
  CHECK(reader.next().get().value().get() == address);
  CHECK(!reader.next().get());
  CHECK(!reader.next().get());
}

TEST_CASE("sources/sink: the reader gets the elements, and then the reason of a break") {
  test_system system;
  auto sink = casty::open_sink<Row>(system, {.capacity_bytes = 1});
  const auto source = sink.source();
  auto writing = sink.write({7});
  const char* expected = "casty: corrupt: page 4";

  SUBCASE("fail") { sink.fail(errc::corrupt, "page 4"); }
  SUBCASE("no close") {
    sink = casty::open_sink<Row>(system);
    expected = "casty: unavailable: the sink was destroyed without close";
  }
  SUBCASE("timeout") {
    CHECK(error_of([&] { std::move(writing).within(1s).get(); }) == errc::timeout);
    expected = "casty: unavailable: a write has timed out, because the reader was too slow";
  }
  sink.close();

  auto reader = casty::read(system, source);
  CHECK(reader.next().get().value().number == 7);
  CHECK_THROWS_WITH(reader.next().get(), expected);
  CHECK_THROWS_WITH(reader.next().get(), expected);
}

TEST_CASE("sources/sink: a second reader, or a timeout of next, does not disturb the stream") {
  test_system system;
  auto sink = casty::open_sink<Row>(system);
  auto reader = casty::read(system, sink.source());

  CHECK(error_of([&] { reader.next().within(1h).get(); }) == errc::timeout);
  CHECK(error_of([&] { casty::read(system, sink.source()).next().get(); }) == errc::conflict);

  sink.write({7}).get();
  CHECK(reader.next().get().value().number == 7);
}

TEST_CASE("sources/sink: wrong calls throw") {
  test_system system;
  auto sink = casty::open_sink<Row>(system, {.capacity_bytes = 1});

  for (const casty::sink_options& each :
       {casty::sink_options{.capacity = 0}, {.capacity_bytes = 0}, {.reader_timeout = 0s}}) {
    CHECK(error_of([&] { return casty::open_sink<Row>(system, each); }) == errc::bad_argument);
  }
  CHECK(error_of([&] { sink.drained().get(); }) == errc::bad_argument);
  CHECK(error_of([&] { sink.fail(errc{}, ""); }) == errc::bad_argument);
  (void)sink.write({});
  CHECK(error_of([&] { return sink.write({}); }) == errc::full);
  sink.close();
  CHECK(error_of([&] { return sink.write({}); }) == errc::bad_argument);
  const auto close = [&] { sink.close(); };
  errc in_actor{};
  system
      .spawn(behaviors::receive<Fill>([&](Fill m) {
        in_actor = error_of([&] { m.rows.drained().get(); });
        return behaviors::same;
      }))
      .tell(Fill{std::move(sink)});
  system.run();
  CHECK(in_actor == errc::would_block);
  CHECK(error_of(close) == errc::already_taken);
}

TEST_CASE("sources/sink: both sides may outlive their system") {
  auto system = std::make_unique<test_system>();
  auto sink = casty::open_sink<Row>(*system, {.reader_timeout = duration::max()});
  auto reader = casty::read(*system, sink.source());

  system->terminate();
  CHECK(error_of([&] { return casty::open_sink<Row>(*system); }) == errc::system_terminated);
  system.reset();

  CHECK(error_of([&] { sink.write({}).get(); }) == errc::system_terminated);
  CHECK(error_of([&] { reader.next().get(); }) == errc::system_terminated);
}

TEST_CASE("sources/sink: the metrics count open streams, elements and breaks") {
  test_system system;
  const auto check = [&](const char* name, double value) {
    system.run();
    for (const char* side : {"sink", "reader"}) {
      CHECK(casty::metrics_of(system).value_of(name, {{"side", side}}) == value);
    }
  };
  auto sink = casty::open_sink<Row>(system);
  std::optional reader(casty::read(system, sink.source()));

  sink.write({}).get();
  sink.write({}).get();
  check("casty_sources_open", 1);
  check("casty_sources_broken_total", 0);
  reader.reset();

  check("casty_sources_open", 0);
  check("casty_source_elements_total", 2);
  check("casty_sources_broken_total", 1);
}

TEST_CASE("sources/sink: the wait of an actor names the actor on the other side") {
  Transfer transfer{.writer = {.pause = 1s}, .reader = {.pause = 1ms}};
  test_system system(1, {.log = casty::log_level::error});
  const auto awaited_by = [&](const auto& actor) {
    return describe_awaited(*casty::detail::services_of(system),
                            casty::detail::ref_access::get(actor).actor->rare->awaited)
        .text;
  };
  const auto writer = system.spawn(exporter(transfer), "writer");
  const auto reader = system.spawn(importer(transfer), "reader");
  reader.tell(Import{system.ask<Export>(writer).get()});

  system.advance(500ms);
  CHECK(awaited_by(reader) == "an element from /user/writer/$sink");
  transfer.reader.pause = 1h;
  system.advance(1min);
  CHECK(awaited_by(writer) == "capacity from /user/reader/$reader");
  CHECK_FALSE(system.terminate());  // both handlers are cut off
}

TEST_CASE("sources/sink: an event-sourced handler writes up to the capacity, and its child more") {
  for (const bool has_child : {false, true}) {
    Transfer transfer;
    test_system system;
    const auto table = system.spawn(event_sourced_exporter(has_child ? 2 : 10, has_child));

    system.spawn(importer(transfer)).tell(Import{system.ask<Export>(table).get()});
    system.run();

    CHECK(transfer.reader.end == errc{});
    CHECK(transfer.reader.rows == 10);
  }
}

TEST_CASE("sources/sink: an event-sourced handler fails at once if it waits for its own reply") {
  test_system system(1, {.log_to = [](const casty::log_line&) {}});
  const auto table = system.spawn(event_sourced_exporter(2, false));

  CHECK(system.ask<Export>(table).within(10ms).wait().error() == errc::no_reply);
}

TEST_CASE("sources/sink: a limited wait of an actor is freed before its deadline") {
  test_system system;
  auto sink = casty::open_sink<Row>(system);
  const auto reader = system.spawn(
      behaviors::receive<Import>([](casty::actor_context<Import>& ctx,
                                    const Import& m) -> casty::task<casty::behavior<Import>> {
        auto rows = casty::read(ctx, m.rows);
        (void)co_await rows.next().within(1h);
        co_return behaviors::same;
      }));
  reader.tell(Import{sink.source()});
  system.advance(1s);
  auto* const wait = const_cast<casty::detail::ask_state*>(
      casty::detail::ref_access::get(reader).actor->rare->awaited);
  add_holder(wait);

  sink.write({}).get();
  system.advance(1s);

  CHECK(wait->holders == 1);
  release_holder(wait);
}

TEST_CASE("sources/sink: awaiting the write of a converted temporary warns on g++ 12") {
  test_system system;
  auto sink = casty::open_sink<std::variant<int, Row>>(system);

  auto writing = sink.write(Row{7});
  writing.get();

  static_assert(std::is_same_v<decltype(writing),
                               casty::detail::awaitable_with<casty::pending_step<void>, Row>>);
  CHECK(std::get<Row>(casty::read(system, sink.source()).next().get().value()).number == 7);
}

TEST_CASE("sources/sink: two writers are a cycle only if they hold each other's readers") {
  casty::actor_system system({.workers = 2, .log = casty::log_level::off});
  std::vector<casty::sink<Row>> sinks;
  std::vector<casty::source<Row>> sources;
  sources.reserve(4);
  for (int count = 0; count < 4; ++count) {
    sources.push_back(sinks.emplace_back(casty::open_sink<Row>(system, {.capacity = 1})).source());
  }
  std::promise<casty::source_reader<Row>> moved;
  std::vector<casty::actor_ref<Fill>> writers;
  const auto start = [&](std::size_t at, const char* name) {
    const auto write = [&, at](casty::actor_context<Fill>& ctx,
                               Fill m) -> casty::task<casty::behavior<Fill>> {
      auto rows = casty::read(ctx, sources[at ^ 1U]);
      if (at == 0) {
        moved.set_value(std::move(rows));
      }
      auto filling = fill(std::move(m));
      co_return co_await filling;
    };
    writers.emplace_back(system.spawn(behaviors::receive<Fill>(write), name))
        .tell(Fill{std::move(sinks[at])});
  };
  start(0, "without_reader");
  start(1, "behind_thread");
  auto reader = moved.get_future().get();
  for (int count = 0; count < 3; ++count) {  // the sink has handled a pull of this thread
    (void)reader.next().get();
  }
  start(2, "a");
  start(3, "b");

  casty::observe::actor_survey survey;
  for (int count = 0; count < 200 && survey.cycles.empty(); ++count) {
    (void)system.drain(150ms);
    survey = casty::observe::survey_actors(engine_of(*casty::detail::services_of(system)));
  }

  REQUIRE(survey.cycles.size() == 1);
  CHECK(survey.cycles[0].at(0).path == "/user/a");
  CHECK(survey.cycles[0].at(1).path == "/user/b");
  for (const auto& each : writers) {
    system.stop(each);
  }
}

}  // namespace sink_test
