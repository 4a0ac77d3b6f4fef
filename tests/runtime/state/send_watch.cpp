// A watch still gets the sends of code that has changed the trace or the worker of its thread.
#include <chrono>
#include <optional>
#include <stdexcept>

#include <doctest/doctest.h>

#include "casty/cluster.hpp"
#include "casty/persistence.hpp"
#include "casty/runtime/trace.hpp"
#include "casty/simulation.hpp"
#include "casty/simulation/entity_kit.hpp"

namespace send_watch_test {

using namespace std::chrono_literals;
namespace behaviors = casty::behaviors;
namespace simulation = casty::simulation;

struct Notice {};
struct Subscribe {
  casty::actor_ref<Notice> subscriber;
};
struct Book {
  bool fails;
  casty::reply_to<bool> reply_to;
};
struct Booked {};

constexpr casty::entity_type<Book> books("books");

TEST_CASE("runtime/send_watch: a send with a ref that is new to the other node is confirmed") {
  int subscriptions = 0;
  const auto start = [&](simulation::node& node) {
    (void)node.system().spawn(
        behaviors::receive<Subscribe>([&](const Subscribe& /*m*/) { ++subscriptions; }), "news");
  };
  (void)simulation::run({.length = {}}, start, [&](simulation::cluster& nodes) {
    nodes.run_for(10s);
    casty::clustered_actor_system& sender = nodes[0].system();
    const auto news = sender.lookup<Subscribe>("/user/news", nodes[1].address()).get();
    const auto subscriber = sender.spawn(behaviors::receive<Notice>([](Notice /*m*/) {}));
    std::optional<casty::errc> outcome;

    news.send<Subscribe>(subscriber).then([&](casty::errc failure) { outcome = failure; });
    nodes.run_for(1s);

    CHECK(outcome == casty::errc{});
    CHECK(subscriptions == 1);
  });
}

TEST_CASE("runtime/send_watch: a tell behind a trace_scope waits for the commit of its command") {
  casty::testkit::entity_kit kit{1, casty::log_level::off};
  int notices = 0;
  const auto listener =
      kit.system().spawn(behaviors::receive<Notice>([&](Notice /*m*/) { ++notices; }));
  const auto book = [listener](casty::entity_context<Book, Booked>& ctx, const Book& m) {
    {
      const casty::trace_scope traced("00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01");
      ctx.persist(Booked{});
    }
    listener.tell(Notice{});
    if (m.fails) {
      throw std::runtime_error("the booking fails");
    }
    return true;
  };
  (void)kit.system().host(
      books,
      behaviors::entity(0, casty::on_event<Booked>([](int& count, Booked /*e*/) { ++count; }),
                        casty::on_command<Book>(book)));

  CHECK(!kit.ask<Book>(books["a"], true));
  CHECK(kit.ask<Book>(books["a"], false));

  CHECK(kit.system().drain());
  CHECK(notices == 1);
}

}  // namespace send_watch_test
