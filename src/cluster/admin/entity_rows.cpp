#include "cluster/admin/entity_rows.hpp"

#include <cstddef>

#include "observe/json_text.hpp"
#include "observe/query.hpp"
#include "persistence/commit_times.hpp"

namespace casty::cluster {

namespace {

std::string shown_json(const casty::detail::shown_value& shown, observe::known_names names) {
  if (shown.value.name.empty()) {
    return "null";
  }
  if (shown.value.description.empty()) {
    return observe::json_object({{"type", observe::json_string(shown.value.name)},
                                 {"left_out_bytes", std::to_string(shown.bytes)}});
  }
  return observe::value_json(shown.value.label(), shown.value.view(), names);
}

std::string entity_row(const casty::detail::work_listing& listing, observe::known_names names) {
  std::vector<std::string> events;
  for (const casty::detail::shown_value& each : listing.events) {
    const std::size_t at = events.size();
    const std::int64_t seconds = at < listing.event_times.size() ? listing.event_times[at] : 0;
    events.push_back(
        observe::json_object({{"sequence", std::to_string(each.sequence)},
                              {"time", casty::detail::time_json(casty::detail::time_at(seconds))},
                              {"event", shown_json(each, names)}}));
  }
  return observe::json_object({{"entity", observe::json_string(listing.entity)},
                               {"records", std::to_string(listing.records)},
                               {"is_blank", observe::json_bool(listing.is_blank)},
                               {"state", shown_json(listing.state, names)},
                               {"events", observe::json_array(events)}});
}

}  // namespace

std::vector<std::string> work_rows(const casty::detail::work_listing& listing,
                                   observe::known_names names) {
  using observe::json_string;
  std::vector<std::string> rows;
  for (const casty::detail::work_item& each : listing.items) {
    const std::size_t key_at = each.name.find(':') + 1;
    const std::string name =
        each.name.substr(0, key_at) + observe::percent_encoded(each.name.substr(key_at));
    rows.push_back(observe::json_object({{"item", json_string(name)},
                                         {"message", json_string(each.message)},
                                         {"state", json_string(each.state)},
                                         {"time_ms", std::to_string(each.time)},
                                         {"interval_ms", std::to_string(each.interval)},
                                         {"receiver", json_string(each.receiver)},
                                         {"reason", json_string(each.reason)},
                                         {"is_dropped", observe::json_bool(each.is_dropped)},
                                         {"content", shown_json(each.content, names)}}));
  }
  if (listing.left_out != 0) {
    rows.push_back(observe::json_object({{"left_out", std::to_string(listing.left_out)}}));
  }
  if (!listing.entity.empty() || !listing.state.value.name.empty()) {
    rows.push_back(entity_row(listing, names));
  }
  return rows;
}

std::vector<std::string> history_rows(const std::string& entity, const event_page& page,
                                      observe::known_names names) {
  std::vector<std::string> rows;
  rows.reserve(page.events.size() + 1);
  for (const stored_value& each : page.events) {
    rows.push_back(observe::event_json(entity, page.first + rows.size(), each, names));
  }
  rows.push_back(observe::json_object({{"last", std::to_string(page.last)}}));
  return rows;
}

}  // namespace casty::cluster
