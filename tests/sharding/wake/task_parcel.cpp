// The place of an operator's message in the mailbox of a busy entity.
#include "sharding/wake/task_parcel.hpp"

#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

#include <doctest/doctest.h>

#include "cluster/services/entity_orders.hpp"
#include "support/till_kit.hpp"

namespace task_parcel_test {

using namespace std::chrono_literals;
using casty::simulation::cluster;

struct Work {};
struct Count {
  casty::reply_to<std::int64_t> reply_to;
};
struct Freeze {
  casty::reply_to<std::int64_t> reply_to;
  static constexpr bool casty_urgent = true;
};
struct Shelf : casty::protocol<Work, Count, Freeze> {};
struct Worked {};
constexpr casty::entity_type<Shelf> shelves("shelves");
constexpr std::int64_t backlog = 3000;

casty::entity_behavior<Shelf> shelf() {
  return casty::behaviors::entity(
      std::int64_t{0}, casty::on_event<Worked>([](std::int64_t& count, Worked) { ++count; }),
      casty::on_command<Shelf>(
          [](casty::entity_context<Shelf, Worked>& ctx, Work) { ctx.persist(Worked{}); },
          [](const std::int64_t& count, const Count& /*m*/) { return count; },
          [](const std::int64_t& count, const Freeze& /*m*/) { return count; }));
}

// Returns how much of the backlog was handled before the message.
std::int64_t handled_before(const std::string& message, unsigned sender) {
  casty::detail::send_report ended;
  support::tills::till_cluster t;
  std::vector<casty::sharded_ref<Shelf>> hosted;
  t.program = [&](casty::simulation::node& node) {
    hosted.push_back(node.system().host(shelves, shelf()));
  };
  t.run([&](cluster& c) {
    const casty::entity_ref<Shelf> busy = hosted.at(0)["a"];
    (void)c[0].system().ask<Count>(busy).get();
    for (unsigned each = 0; each < 3; ++each) {
      c[each].set_disk_delay(20ms);
    }
    for (std::int64_t each = 0; each < backlog; ++each) {
      busy.tell(Work{});
    }
    c.run_for(10ms);

    casty::cluster::start_message_order(
        c[sender].system(),
        {"shelves", "a", message, "{}", true,
         [&ended](const casty::detail::send_report& report) { ended = report; }});
    c.eventually("a report", [&] { return !ended.outcome.empty(); }, 60s);
    hosted.clear();
  });
  REQUIRE(ended.outcome == "done");
  return std::stoll(ended.json);
}

TEST_CASE("sharding/wake/task_parcel: only an urgent message of an operator overtakes") {
  CHECK(handled_before("Count", 0) == backlog);
  for (unsigned sender = 0; sender < 3; ++sender) {
    CHECK(handled_before(std::string(sender == 0 ? casty::meta::type_name<Freeze> : "Freeze"),
                         sender) < backlog);
  }
}

}  // namespace task_parcel_test
