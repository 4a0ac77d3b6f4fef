#include "work_report.hpp"

#include <array>
#include <cctype>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <ctime>
#include <string>
#include <thread>
#include <vector>

#include <boost/json/serialize.hpp>
#include <boost/json/value_to.hpp>

#include "node_client.hpp"
#include "observe/query.hpp"
#include "output.hpp"
#include "table.hpp"

namespace tool {

namespace {

constexpr const char* delivery_hint =
    "An old delivery that is unconfirmed fails at its receiver, or is held there. See the log, "
    "and\n"
    "--work of that entity.\n";

std::string work_field(const boost::json::value& item, const char* name) {
  return boost::json::value_to<std::string>(item.at(name));
}

std::string utc_time(std::int64_t milliseconds) {
  const std::time_t seconds = milliseconds / 1000;
  std::tm parts{};
  std::array<char, 32> text{};
  return ::gmtime_r(&seconds, &parts) == nullptr
             ? "-"
             : std::string(text.data(), std::strftime(text.data(), text.size(), "%F %T", &parts));
}

std::string work_table(const boost::json::array& items) {
  std::vector<row> rows{{"ITEM", "MESSAGE", "STATE", "TIME (UTC)", "DETAIL"}};
  std::string left_out;
  bool has_deliveries = false;
  for (const boost::json::value& each : items) {
    if (const boost::json::value* const count = each.as_object().if_contains("left_out")) {
      left_out = "And " + boost::json::serialize(*count) + " more.\n";
      continue;
    }
    const auto interval = boost::json::value_to<std::int64_t>(each.at("interval_ms"));
    const std::string receiver = work_field(each, "receiver");
    has_deliveries = has_deliveries || !receiver.empty();
    rows.push_back({work_field(each, "item"), work_field(each, "message"),
                    work_field(each, "state"),
                    utc_time(boost::json::value_to<std::int64_t>(each.at("time_ms"))),
                    interval != 0       ? "every " + std::to_string(interval / 1000) + " s"
                    : !receiver.empty() ? "to " + receiver
                                        : ""});
  }
  return items.empty() ? "The entity has no reminders and no open deliveries.\n"
                       : table(rows) + left_out + (has_deliveries ? delivery_hint : "");
}

// An item is listed in percent-encoding, so its escapes stay.
std::string encoded_item(const std::string& item) {
  std::string encoded;
  const auto is_digit = [&item](std::size_t at) {
    return at < item.size() && std::isxdigit(static_cast<unsigned char>(item[at])) != 0;
  };
  for (std::size_t at = 0; at < item.size(); ++at) {
    const bool is_escape = item[at] == '%' && is_digit(at + 1) && is_digit(at + 2);
    encoded += is_escape ? "%" : casty::observe::percent_encoded(item.substr(at, 1));
  }
  return encoded;
}

}  // namespace

// The node stops waiting at its timeout.
int order_work(const arguments& asked) {
  using casty::observe::percent_encoded;
  const bool drops = !asked.dropped.empty();
  const std::string action = drops ? "drop" : asked.lists_work ? "list" : "retry";
  const node_client node(asked.node, false);
  const boost::json::object begun =
      node.send("work ?type=" + percent_encoded(asked.type) + "&id=" + percent_encoded(asked.id) +
                "&action=" + action + "&item=" + encoded_item(asked.dropped + asked.retried));
  boost::json::value page;
  while (page.is_null()) {
    std::this_thread::sleep_for(std::chrono::milliseconds(50));
    page = node.send("entities-page " + work_field(begun, "listing")).at("page");
  }
  const boost::json::array& items = page.at("entities").as_array();
  if (asked.is_json) {
    print(boost::json::serialize(boost::json::object{{"action", action}, {"items", items}}) + '\n');
  } else if (asked.lists_work) {
    print(work_table(items));
  } else {
    print((drops ? "Dropped " : "Retrying ") + work_field(items.at(0), "item") + ", a " +
          work_field(items.at(0), "message") + ".\n");
  }
  return exit_done;
}

}  // namespace tool
