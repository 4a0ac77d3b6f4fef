#include "copy_report.hpp"

#include <algorithm>
#include <utility>
#include <vector>

#include <boost/json/array.hpp>
#include <boost/json/serialize.hpp>
#include <boost/json/value_to.hpp>

#include "core/utc_time.hpp"
#include "json.hpp"
#include "table.hpp"

namespace tool {

namespace {

namespace json = boost::json;

std::uint64_t count_at(const json::value& from, const char* name) {
  return json::value_to<std::uint64_t>(from.at(name));
}

// Null unless the type is replicated.
const json::object* copies_in(const json::value& type) { return type.at("copies").if_object(); }

// A node of release 0.7 does not tell whether a store is reachable.
std::string presence_of(const json::value& store) {
  const json::value* const is_reachable = store.as_object().if_contains("is_reachable");
  if (!store.at("is_present").as_bool()) {
    return "absent";
  }
  return is_reachable == nullptr || is_reachable->as_bool() ? "present" : "unreachable";
}

std::string store_name(const json::object& copies, const json::value& id) {
  for (const json::value& each : copies.at("stores").as_array()) {
    if (each.at("id") == id) {
      const std::string presence = presence_of(each);
      return text_at(each, "address") + (presence == "present" ? "" : " (" + presence + ')');
    }
  }
  return json::value_to<std::string>(id);
}

// The number of a history is an epoch, and a cluster begins its epochs with the time: see
// `epoch_at`.
std::string beginning_of(std::uint64_t history) {
  constexpr std::int64_t year_2020 = 1'577'836'800;
  return casty::detail::utc_text(year_2020 + static_cast<std::int64_t>(history / 1024),
                                 "{:%F %R} UTC");
}

row store_row(const json::object& /*copies*/, const json::value& store) {
  return {text_at(store, "id"),
          text_at(store, "address"),
          text_at(store, "zone"),
          store.at("is_durable").as_bool() ? "file" : "memory",
          presence_of(store) + (store.at("is_draining").as_bool() ? ", draining" : ""),
          json::serialize(store.at("copies"))};
}

row set_row(const json::object& copies, const json::value& set) {
  std::vector<std::string> names;
  for (const json::value& id : set.at("stores").as_array()) {
    names.push_back(store_name(copies, id));
  }
  std::ranges::sort(names);
  std::string listed;
  for (const std::string& each : names) {
    listed += (listed.empty() ? "" : ", ") + each;
  }
  return {listed.empty() ? "not known yet" : listed, text_at(set, "shard_numbers")};
}

row lag_row(const json::object& copies, const json::value& lag) {
  return {json::serialize(lag.at("shard")), store_name(copies, lag.at("store")),
          json::serialize(lag.at("lag"))};
}

row waiting_row(const json::object& /*copies*/, const json::value& waiting) {
  return {text_at(waiting, "shard_numbers"), waiting.at("needs_recover").as_bool() ? "yes" : "no",
          text_at(waiting, "reason")};
}

row host_row(const json::object& /*copies*/, const json::value& host) {
  return {text_at(host, "address"), host.at("has_left").as_bool() ? "left" : "failed"};
}

row history_row(const json::object& /*copies*/, const json::value& history) {
  std::string hosts;
  for (const json::value& each : history.at("hosts").as_array()) {
    hosts += (hosts.empty() ? "" : ", ") + json::value_to<std::string>(each);
  }
  return {text_at(history, "history"), beginning_of(std::stoull(text_at(history, "history"))),
          json::serialize(history.at("records")), hosts, text_at(history, "shard_numbers")};
}

// A row for each element of a list in the copies of each type. Empty if there is none.
std::string list_text(const json::object& status, const char* list, row heading,
                      row (*row_of)(const json::object& copies, const json::value& element)) {
  heading.insert(heading.begin(), "TYPE");
  std::vector<row> rows{std::move(heading)};
  for (const json::value& type : status.at("shards").as_array()) {
    const json::object* const copies = copies_in(type);
    if (copies == nullptr || is_dormant(type.as_object())) {
      continue;
    }
    std::string name = text_at(type, "type");
    for (const json::value& each : copies->at(list).as_array()) {
      rows.push_back(row_of(*copies, each));
      rows.back().insert(rows.back().begin(), std::exchange(name, ""));
    }
  }
  return rows.size() > 1 ? '\n' + table(rows) : "";
}

}  // namespace

bool is_dormant(const json::object& type) { return type.at("is_dormant").as_bool(); }

std::string copies_text(const json::object& status) {
  return list_text(status, "stores", {"STORE", "ADDRESS", "ZONE", "KIND", "STATUS", "COPIES"},
                   store_row) +
         list_text(status, "sets", {"IN SYNC", "NUMBERS"}, set_row) +
         list_text(status, "absent_hosts", {"ABSENT HOST", "STATUS"}, host_row) +
         list_text(status, "histories",
                   {"HISTORY SET ASIDE", "CLUSTER OF", "RECORDS", "HOSTS", "NUMBERS"},
                   history_row) +
         list_text(status, "lags", {"SHARD", "CATCHES UP", "LAG"}, lag_row) +
         list_text(status, "waiting", {"WAITING", "RECOVERABLE", "REASON"}, waiting_row);
}

const json::object* find_copies(const json::object& status, const std::string& type) {
  for (const json::value& each : status.at("shards").as_array()) {
    if (text_at(each, "type") == type) {
      return copies_in(each);
    }
  }
  return nullptr;
}

bool lists(const json::object& status, const std::string& type, const char* list, const char* field,
           const json::value& value) {
  return std::ranges::any_of(status.at("shards").as_array(), [&](const json::value& each) {
    const json::object* const copies = copies_in(each);
    return copies != nullptr && (type.empty() || text_at(each, "type") == type) &&
           std::ranges::any_of(copies->at(list).as_array(), [&](const json::value& element) {
             return element.at(field) == value;
           });
  });
}

own_stores own_stores_in(const json::object& status) {
  own_stores own;
  for (const json::value& type : status.at("shards").as_array()) {
    const json::object* const copies = copies_in(type);
    if (copies == nullptr) {
      continue;
    }
    const std::uint64_t earlier = own.count;
    std::uint64_t others = 0;
    for (const json::value& store : copies->at("stores").as_array()) {
      const bool is_draining = store.at("is_draining").as_bool();
      if (!store.at("is_present").as_bool()) {
        continue;
      }
      if (store.at("address") != status.at("node")) {
        others += is_draining ? 0 : 1;
        continue;
      }
      ++own.count;
      own.draining += is_draining ? 1 : 0;
      own.copies += count_at(store, "copies");
      own.shards += count_at(store, "shards");
      own.obstacle = own.obstacle.empty() ? text_at(store, "drain_obstacle") : own.obstacle;
    }
    const auto wanted = json::value_to<std::uint64_t>(copies->at("replicas")) + 1;
    if (own.count != earlier && others < wanted) {
      own.fewer_copies += " The other nodes can keep only " + std::to_string(others) + " of the " +
                          std::to_string(wanted) + " copies of '" + text_at(type, "type") + "'.";
    }
  }
  return own;
}

const json::object* find_backup(const json::object& status, const std::string& type) {
  for (const json::value& each : status.at("backups").as_array()) {
    if (text_at(each, "type") == type) {
      return &each.as_object();
    }
  }
  return nullptr;
}

}  // namespace tool
