#include "sharding/compat/older_calls.hpp"

#include <cstdint>
#include <string>
#include <vector>

#include <doctest/doctest.h>

#include "persistence/messages/order_reports.hpp"
#include "persistence/messages/work_listing.hpp"

namespace older_calls_test {

namespace compat = casty::sharding::compat;
namespace detail = casty::detail;
using detail::call_result;
using detail::operator_action;

template <class Report>
Report through_older_node(const Report& report, operator_action action, bool reads_times = false) {
  const call_result older =
      compat::result_for_older_node({.report = detail::store_message(report)}, reads_times);
  CHECK(older.report.name.empty());
  return detail::report_in<Report>(compat::result_from_older_node(older, action));
}

TEST_CASE("sharding/compat/older_calls: the progress of an erasure is a sentence") {
  const call_result older = compat::result_for_older_node(
      {.failure = casty::errc::would_block, .records_left = 7}, false);

  CHECK(older.reason == "its history is long; records left: 7");
  CHECK(compat::result_from_older_node(older, operator_action::none).records_left == 7);
}

TEST_CASE("sharding/compat/older_calls: each report keeps its fields") {
  const auto sent =
      through_older_node(detail::send_report{"done", "", "5", 3}, operator_action::create);
  const auto state =
      through_older_node(detail::state_report{4, {"S", 1, "d", "b"}}, operator_action::state);

  CHECK(sent.json == "5");
  CHECK(sent.sequence == 3);
  CHECK(state.sequence == 4);
  CHECK(state.state.bytes == "b");
}

TEST_CASE("sharding/compat/older_calls: a listing has times only for a node that reads them") {
  const detail::work_listing listing{.items = {{.name = "call:1", .is_dropped = true}, {"call:2"}},
                                     .events = {{.sequence = 2}},
                                     .event_times = {9}};

  const auto timed = through_older_node(listing, operator_action::show, true);
  const auto untimed = through_older_node(listing, operator_action::show);

  CHECK(timed.event_times == std::vector<std::int64_t>{9});
  CHECK(untimed.event_times.empty());
  CHECK(untimed.events.at(0).sequence == 2);
  CHECK(untimed.items.at(0).is_dropped);
  CHECK_FALSE(untimed.items.at(1).is_dropped);
}

}  // namespace older_calls_test
