#include "work_report.hpp"

#include <cctype>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <iostream>
#include <stdexcept>
#include <string>
#include <vector>

#include <boost/json/serialize.hpp>
#include <boost/json/value_to.hpp>

#include "core/utc_time.hpp"
#include "node_client.hpp"
#include "observe/query.hpp"
#include "output.hpp"
#include "poll_pauses.hpp"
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
  const std::string text = casty::detail::utc_text(milliseconds / 1000, "{:%F %T}");
  return text.empty() ? "-" : text;
}

// The JSON has "unanswered" for an open call, which a reader would mistake for the outcome.
std::string shown_state(const boost::json::value& item) {
  const std::string state = work_field(item, "state");
  return state == "unanswered" ? "open" : state;
}

std::string work_table(const boost::json::array& items) {
  std::vector<row> rows{{"ITEM", "MESSAGE", "STATE", "TIME (UTC)", "DETAIL"}};
  std::string left_out;
  std::string contents;
  bool has_deliveries = false;
  for (const boost::json::value& each : items) {
    if (const boost::json::value* const count = each.as_object().if_contains("left_out")) {
      left_out = "And " + boost::json::serialize(*count) + " more.\n";
      continue;
    }
    if (const boost::json::value& content = each.at("content"); !content.is_null()) {
      contents += work_field(each, "item") + "  " + value_text(content) + '\n';
    }
    const std::string reason = work_field(each, "reason");
    const bool is_dropped = each.at("is_dropped").as_bool();
    const std::string ending = is_dropped ? reason : "unanswered at its time limit";
    if ((!reason.empty() && !is_dropped) || work_field(each, "state") == "failing") {
      contents += work_field(each, "item") + "  last failure: " +
                  (reason.empty() ? "the owner does not remember it; --retry repeats it" : reason) +
                  '\n';
    }
    const auto interval = boost::json::value_to<std::int64_t>(each.at("interval_ms"));
    const std::string receiver = work_field(each, "receiver");
    has_deliveries =
        has_deliveries || (work_field(each, "state") == "unconfirmed" && reason.empty());
    const std::string state = shown_state(each);
    rows.push_back({work_field(each, "item"), work_field(each, "message"), state,
                    utc_time(boost::json::value_to<std::int64_t>(each.at("time_ms"))),
                    interval != 0       ? "every " + std::to_string(interval / 1000) + " s"
                    : !receiver.empty() ? "to " + receiver
                    : state == "ended"  ? ending
                                        : ""});
  }
  return items.empty() ? "The entity has no reminders and no open deliveries or calls.\n"
                       : table(rows) + left_out + (contents.empty() ? "" : '\n' + contents) +
                             (has_deliveries ? delivery_hint : "");
}

int print_entity(const arguments& asked, boost::json::array items) {
  boost::json::object entity = items.at(items.size() - 1).as_object();
  items.pop_back();
  if (entity.at("records").to_number<std::uint64_t>() == 0) {
    throw std::runtime_error("'" + work_field(entity, "entity") +
                             "' has never stored anything; see casty entities " + asked.type +
                             (work_field(entity, "entity").find('%') == std::string::npos
                                  ? ""
                                  : ", or add --encoded for an encoded_id of casty dump"));
  }
  if (asked.is_json) {
    entity["items"] = items;
    print(boost::json::serialize(entity) + '\n');
    return exit_done;
  }
  const boost::json::value& state = entity.at("state");
  std::string text = "entity  " + work_field(entity, "entity") + "\nstate   " +
                     (state.is_null() ? "is not serializable" : value_text(state)) + "\n\n";
  text += entity.at("is_blank").as_bool() ? "It has no events, or was erased.\n" : "";
  for (const boost::json::value& each : entity.at("events").as_array()) {
    text += boost::json::serialize(each.at("sequence")) + "  " + value_text(each.at("event")) +
            time_column(each) + '\n';
  }
  print(text + '\n' + work_table(items));
  return exit_done;
}

// Otherwise an overdue item would look stuck.
void warn_of_pause(const boost::json::object& status) {
  for (const boost::json::value& each : status.at("notes").as_array()) {
    if (each.as_string().starts_with("An import has paused")) {
      std::cerr << "NOTE " << each.as_string().c_str() << '\n';
    }
  }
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

std::string value_text(const boost::json::value& value) {
  const std::string type = work_field(value, "type") + "  ";
  if (const boost::json::value* const size = value.as_object().if_contains("left_out_bytes")) {
    return type + "is too large to show: " + boost::json::serialize(*size) + " bytes";
  }
  const std::string damage = work_field(value, "damage");
  return type +
         (value.at("bytes").is_null() ? boost::json::serialize(value.at("fields"))
                                      : "bytes " + work_field(value, "bytes")) +
         (value.as_object().contains("unconfirmed") ? "  UNCONFIRMED" : "") +
         (damage.empty() ? "" : "  DAMAGED: " + damage);
}

std::string time_column(const boost::json::value& event) {
  return event.at("time").is_null() ? "" : "  " + work_field(event, "time");
}

// The node stops waiting at its timeout.
boost::json::array await_rows(const node_client& node, const std::string& request) {
  const std::string listing = work_field(node.send(request), "listing");
  boost::json::value page;
  const poll_pauses pauses;
  while (page.is_null()) {
    pauses.sleep();
    page = node.send("entities-page " + listing).at("page");
  }
  return page.at("entities").as_array();
}

int order_work(const arguments& asked) {
  using casty::observe::percent_encoded;
  const bool drops = !asked.dropped.empty();
  const std::string action = drops              ? "drop"
                             : asked.shows_data ? "show"
                             : asked.lists_work ? "list"
                                                : "retry";
  const node_client node(asked.node, asked.shows_data || asked.lists_work);
  warn_of_pause(node.status());
  const boost::json::array items = await_rows(
      node, "work ?type=" + percent_encoded(asked.type) + "&id=" + percent_encoded(asked.id) +
                "&action=" + action + "&item=" + encoded_item(asked.dropped + asked.retried));
  if (asked.shows_data) {
    return print_entity(asked, items);
  }
  if (asked.is_json) {
    print(boost::json::serialize(boost::json::object{{"action", action}, {"items", items}}) + '\n');
  } else if (asked.lists_work) {
    print(work_table(items));
  } else {
    print((drops ? "Dropped " : "Retrying ") + work_field(items.at(0), "item") + ", a " +
          work_field(items.at(0), "message") + ".\n");
    if (!work_field(items.at(0), "reason").empty()) {
      print(work_field(items.at(0), "reason") + '\n');
    }
  }
  return exit_done;
}

}  // namespace tool
