#include "report.hpp"

#include <algorithm>
#include <array>
#include <cstdint>
#include <ctime>
#include <utility>
#include <vector>

#include <boost/json/array.hpp>
#include <boost/json/serialize.hpp>
#include <boost/json/value_to.hpp>

#include "copy_report.hpp"
#include "core/utc_time.hpp"
#include "net/transport/host_and_port.hpp"
#include "table.hpp"

namespace tool {

namespace {

namespace json = boost::json;

std::string text(const json::object& from, const char* name) {
  return json::value_to<std::string>(from.at(name));
}

// 90 s, 12 min, 5 h, 3 days.
std::string span_text(const json::value& seconds) {
  const auto count = json::value_to<std::uint64_t>(seconds);
  if (count < 120) {
    return std::to_string(count) + " s";
  }
  if (count < std::uint64_t{2} * 3600) {
    return std::to_string(count / 60) + " min";
  }
  return count < std::uint64_t{48} * 3600 ? std::to_string(count / 3600) + " h"
                                          : std::to_string(count / 86400) + " days";
}

std::string utc_text(const json::value& unix_seconds) {
  return casty::detail::utc_text(json::value_to<std::int64_t>(unix_seconds));
}

// A node counts from the moment when it first sees a status. So it has only a lower bound for the
// members that have joined before it.
row member_row(const json::object& member, const std::string& leader, const json::object* self) {
  const bool is_earlier = self != nullptr && json::value_to<std::uint64_t>(member.at("id")) <
                                                 json::value_to<std::uint64_t>(self->at("id"));
  std::string roles;
  for (const json::value& each : member.at("roles").as_array()) {
    roles += (roles.empty() ? "" : ",") + json::value_to<std::string>(each);
  }
  // A node of release 0.7 knows who is reachable only while it has a leader.
  const json::value* const is_known = member.if_contains("is_reachable_known");
  const std::string reachable = !member.at("is_reachable").as_bool()
                                    ? "no, for " + span_text(member.at("is_reachable_seconds"))
                                : (is_known == nullptr ? leader.empty() : !is_known->as_bool())
                                    ? "not known"
                                    : "yes";
  const std::string address = text(member, "address");
  const std::string version = text(member, "version");
  return {address,
          roles.empty() ? "-" : roles,
          version.empty() ? "-" : version,
          text(member, "status") + (is_earlier ? " for at least " : " for ") +
              span_text(member.at("status_seconds")),
          reachable,
          member.at("votes").as_bool() ? "yes" : "no",
          address == leader ? "yes" : "no"};
}

std::string title(const json::object& status) {
  return "cluster " + text(status, "cluster") + ", seen from " + text(status, "node") + "\n";
}

// The first row of a type names it.
void add_rows(std::vector<row>& rows, const json::object& type) {
  std::string name = text(type, "type");
  const auto add = [&](const std::string& member, const json::value& shards, std::string moving,
                       const std::string& numbers) {
    rows.push_back({std::exchange(name, ""), member, json::serialize(shards), std::move(moving),
                    numbers.empty() ? "-" : numbers});
  };
  for (const json::value& each : type.at("hosts").as_array()) {
    const json::object& host = each.as_object();
    const std::string reason = text(host, "reason");
    add(text(host, "address"), host.at("shards"),
        json::serialize(host.at("moving")) + (reason.empty() ? "" : " (" + reason + ")"),
        text(host, "shard_numbers"));
  }
  if (const json::value& free = type.at("without_owner");
      json::value_to<std::uint64_t>(free) != 0) {
    add(is_dormant(type) ? "dormant" : "no owner", free, "-", text(type, "without_owner_numbers"));
  }
}

// Empty if no move is planned.
std::string moves_text(const json::object& status) {
  std::vector<row> rows{{"TYPE", "SHARD", "FROM", "TO", "REASON"}};
  for (const json::value& type : status.at("shards").as_array()) {
    std::string name = text(type.as_object(), "type");
    for (const json::value& each : type.as_object().at("moves").as_array()) {
      const json::object& move = each.as_object();
      rows.push_back({std::exchange(name, ""), json::serialize(move.at("shard")),
                      text(move, "from"), text(move, "to"), text(move, "reason")});
    }
  }
  return rows.size() > 1 ? '\n' + table(rows) : "";
}

// Empty if no member uses a journal.
std::string journals_text(const json::object& status) {
  std::vector<row> rows{{"TYPE", "MEMBER", "JOURNAL"}};
  for (const json::value& type : status.at("shards").as_array()) {
    std::string name = text(type.as_object(), "type");
    for (const json::value& host : type.at("hosts").as_array()) {
      for (const json::value& id : host.at("journals").as_array()) {
        rows.push_back({std::exchange(name, ""), text(host.as_object(), "address"),
                        json::value_to<std::string>(id)});
      }
    }
  }
  return rows.size() > 1 ? '\n' + table(rows) : "";
}

}  // namespace

bool is_replaced(const json::object& status, const std::string& type) {
  return std::ranges::any_of(status.at("shards").as_array(), [&](const json::value& each) {
    return text(each.as_object(), "type") == type && each.at("is_replaced").as_bool();
  });
}

const json::object* find_member(const json::object& status, const std::string& address) {
  for (const json::value& each : status.at("members").as_array()) {
    if (casty::net::is_same_address(text(each.as_object(), "address"), address)) {
      return &each.as_object();
    }
  }
  return nullptr;
}

bool has_member(const json::object& status, std::uint64_t id) {
  return std::ranges::any_of(status.at("members").as_array(), [&](const json::value& each) {
    return json::value_to<std::uint64_t>(each.as_object().at("id")) == id;
  });
}

std::string waiting_text(const json::object& status) {
  std::string result;
  for (const json::value& each : status.at("waiting").as_array()) {
    result += text(each.as_object(), "text") + '\n';
  }
  return result;
}

std::string members_text(const json::object& status) {
  std::string result = title(status);
  for (const json::value& each : status.at("notes").as_array()) {
    result += json::value_to<std::string>(each) + '\n';
  }
  const json::value& leading = status.at("leader");
  const std::string leader = leading.is_null() ? "" : json::value_to<std::string>(leading);
  std::vector<row> rows{{"MEMBER", "ROLES", "VERSION", "STATUS", "REACHABLE", "VOTES", "LEADS"}};
  const json::object* const self = find_member(status, text(status, "node"));
  for (const json::value& each : status.at("members").as_array()) {
    rows.push_back(member_row(each.as_object(), leader, self));
  }
  for (const json::value& each : status.at("missing").as_array()) {
    rows.push_back({text(each.as_object(), "address"), "-", "-",
                    "missing for " + span_text(each.at("seconds")), "no", "no", "no"});
  }
  if (rows.size() > 1) {
    result += '\n' + table(rows);
  }
  const std::string waiting = waiting_text(status);
  return waiting.empty() ? result : result + '\n' + waiting;
}

// The node has replaced control characters. The label is last, so it cannot shift other columns.
std::string clients_text(const json::array& clients) {
  std::vector<row> rows{{"ID", "HOST", "STARTED", "SESSION", "ADDRESS", "LABEL"}};
  for (const json::value& each : clients) {
    const json::object& client = each.as_object();
    rows.push_back({json::serialize(client.at("id")), text(client, "host"),
                    utc_text(client.at("started_at")), json::serialize(client.at("session")),
                    text(client, "address"), text(client, "label")});
  }
  return clients.empty() ? "The cluster has no clients.\n" : table(rows);
}

std::string client_count_text(const json::object& status) {
  const json::value& count = status.at("client_count");
  return count == 0 ? ""
                    : "\nClients: " + json::serialize(count) + "; see casty cluster clients.\n";
}

std::string shards_text(const json::object& status) {
  std::vector<row> rows{{"TYPE", "MEMBER", "SHARDS", "MOVING", "NUMBERS"}};
  for (const json::value& each : status.at("shards").as_array()) {
    add_rows(rows, each.as_object());
  }
  const std::string waiting = waiting_text(status);
  return title(status) + '\n' +
         (rows.size() > 1 ? table(rows) : "No member has started a type of entities.\n") +
         moves_text(status) + journals_text(status) + copies_text(status) +
         (waiting.empty() ? "" : '\n' + waiting);
}

}  // namespace tool
