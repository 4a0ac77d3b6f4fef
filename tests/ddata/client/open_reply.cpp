// The spans of operations on distributed data. Node 3 is a client.
#include <chrono>
#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include <doctest/doctest.h>

#include "casty/cluster/client.hpp"
#include "support/data_cluster.hpp"
#include "support/recorded_spans.hpp"

namespace {

using namespace std::chrono_literals;
namespace behaviors = casty::behaviors;
namespace simulation = casty::simulation;
using support::a_traceparent;
using texts = std::vector<std::string>;

struct traced_node {
  simulation::cluster& c;
  casty::actor_system& system;
  casty::distributed_data data;
  support::recorded_spans& spans;
};

void on_member_and_client(const std::function<void(traced_node&)>& scenario) {
  simulation::options options = support::data_nodes(4);
  options.clients = 1;
  options.client.seed_nodes = options.node.seed_nodes;
  support::recorded_spans spans;
  const auto program = [&](simulation::node& node, int& /*state*/) {
    casty::set_tracing(node.system(), spans.options());
    if (!node.is_client()) {
      (void)support::open_in_memory(node);
    }
  };
  (void)simulation::run<int>(options, program, [&](simulation::cluster& c, int& /*state*/) {
    c.run_for(5s);
    for (const unsigned number : {0U, 3U}) {
      CAPTURE(number);
      traced_node node{
          c, c[number].system(),
          number == 0 ? support::open_in_memory(c[0]) : c[3].client().distributed().get(), spans};
      scenario(node);
      spans.entries.clear();
    }
  });
}

TEST_CASE("ddata/client/open_reply: a span has the operation, its structure, time and error") {
  on_member_and_client([](traced_node& node) {
    const casty::held_lock held = node.data.lock("door").hold().get();
    const casty::trace_scope scope(a_traceparent);

    CHECK(!node.data.lock("door").hold(1s).wait().has_value());
    (void)node.data.counter("views").increment();
    node.c.run_for(1s);
    CHECK(!node.data.counter("views").expire(0s).wait().has_value());
    CHECK(held.release().get());
    CHECK(node.data.map<int, int>("prices").size().get() == 0);
    (void)node.data.structures().get();

    REQUIRE(node.spans.paths() == texts{"aa/counter expire", "aa/counter increment",
                                        "aa/data structures", "aa/lock hold", "aa/lock release",
                                        "aa/map size"});
    const auto& entries = node.spans.entries;
    CHECK(entries[0].structure == "door");
    CHECK(entries[0].actor.empty());
    CHECK(entries[0].took >= 1s);
    CHECK(entries[0].took < 2s);
    CHECK(entries[0].error.starts_with("timeout"));
    CHECK(entries[1].error.empty());
    CHECK(entries[2].error == "bad_argument: lifetime must be positive");
  });
}

TEST_CASE("ddata/client/open_reply: each callback of a batch runs in the trace of its caller") {
  on_member_and_client([](traced_node& node) {
    const texts sent{a_traceparent, "", "00-" + std::string(32, '7') + "-00000000000000bb-01", ""};
    texts seen;

    for (const std::string& header : sent) {
      const casty::trace_scope scope(header);
      node.data.counter("views").increment().then([&](const casty::result<std::int64_t>&) {
        seen.push_back(casty::current_traceparent());
      });
    }
    node.c.run_for(1s);

    CHECK(seen == sent);
    CHECK(node.spans.paths() == texts{"aa/counter increment", "bb/counter increment"});
  });
}

struct Visit {};
struct Counted {};
struct Visitor : casty::protocol<Visit, Counted> {};

TEST_CASE("ddata/client/open_reply: a handler stays in its trace after an operation") {
  on_member_and_client([](traced_node& node) {
    const auto visit = [views = node.data.counter("views")](
                           casty::actor_context<Visitor>& ctx,
                           Visit) -> casty::task<casty::behavior<Visitor>> {
      auto adding = views.increment();
      (void)co_await std::move(adding);
      ctx.pipe_to_self(views.get(), [](const casty::result<std::int64_t>&) { return Counted{}; });
      co_return behaviors::same;
    };
    const auto visitor = node.system.spawn(
        behaviors::receive<Visitor>(visit, behaviors::ignore<Counted>), "visitor");

    for (const char* const header : {"", a_traceparent, ""}) {
      const casty::trace_scope scope(header);
      visitor.tell(Visit{});
    }
    node.c.run_for(1s);

    REQUIRE(node.spans.paths() == texts{"aa/Visit", "aa/Visit/Counted", "aa/Visit/counter get",
                                        "aa/Visit/counter increment"});
    CHECK(node.spans.entries[0].actor == "/user/visitor");
  });
}

}  // namespace
