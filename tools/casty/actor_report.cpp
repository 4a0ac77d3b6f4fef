#include "actor_report.hpp"

#include <algorithm>
#include <array>
#include <cmath>
#include <cstddef>
#include <cstdio>
#include <functional>
#include <map>
#include <vector>

#include <boost/json/array.hpp>
#include <boost/json/value_to.hpp>

#include "json.hpp"
#include "table.hpp"

namespace tool {

namespace {

namespace json = boost::json;

constexpr const char* incomplete = "A busy worker has not replied, so its actors are missing.\n";
constexpr double counted_max = 10'000;

double number_at(const json::value& from, const char* name) {
  return from.at(name).to_number<double>();
}

// One decimal below 10, and commas between thousands.
std::string amount(double number) {
  const long long tenths = std::llround(number * 10);
  if (tenths < 100 && tenths % 10 != 0) {
    return std::to_string(tenths / 10) + '.' + std::to_string(tenths % 10);
  }
  std::string digits = std::to_string(std::llround(number));
  for (std::size_t end = digits.size(); end > 3; end -= 3) {
    digits.insert(end - 3, ",");
  }
  return digits;
}
std::string amount_at(const json::value& from, const char* name) {
  return amount(number_at(from, name));
}
std::string queue_at(const json::value& from, const char* name) {
  return amount_at(from, name) + (number_at(from, name) >= counted_max ? "+" : "");
}
std::string load_of(const json::value& from) {
  return std::to_string(std::lround(number_at(from, "load") * 100)) + " %";
}

std::string time_text(double seconds) {
  constexpr std::array<std::pair<double, const char*>, 6> units{
      {{86400, " d"}, {3600, " h"}, {60, " min"}, {1, " s"}, {1e-3, " ms"}, {1e-6, " us"}}};
  for (const auto& [size, unit] : units) {
    if (seconds >= size) {
      return amount(seconds / size) + unit;
    }
  }
  return "0 s";
}

std::string activity_of(const json::value& actor) {
  const bool has_time = !actor.at("seconds").is_null();
  return text_at(actor, "activity") +
         (has_time ? ", for " + time_text(number_at(actor, "seconds")) : "") +
         (actor.at("is_in_cycle").as_bool() ? " [CYCLE]" : "");
}

// Empty if the list is.
std::string section(const row& heading, const json::value& list, std::size_t rows_max,
                    const std::function<row(const json::value&)>& row_of) {
  std::vector<row> rows{heading};
  for (const json::value& each : list.as_array()) {
    if (rows.size() <= rows_max) {
      rows.push_back(row_of(each));
    }
  }
  return rows.size() == 1 ? "" : '\n' + table(rows);
}

std::string title_text(const json::object& overview) {
  const json::value& program = overview.at("program");
  const json::value& unready = overview.at("not_ready");
  return text_at(program, "system") + "  " + text_at(program, "name") + "  up for " +
         time_text(number_at(program, "uptime_seconds")) + "  " +
         (unready.is_null() ? "ready" : "not ready (" + text_at(unready, "kind") + ')') + "\n\n";
}

// `findingsOf` of the page has the same rules.
std::string findings_text(const json::object& overview) {
  const std::string problem = "PROBLEM  ";
  const std::string note = "NOTE     ";
  const json::array& findings = overview.at("findings").as_array();
  const auto lacks = [&](const std::string& kind) {
    return std::ranges::none_of(
        findings, [&](const json::value& each) { return text_at(each, "kind") == kind; });
  };
  const json::value& death = overview.at("not_alive");
  std::string text = death.is_null() ? "" : problem + text_at(death, "text") + '\n';
  for (const json::value& each : findings) {
    text += (each.at("is_problem").as_bool() ? problem : note) + text_at(each, "text") + '\n';
  }
  if (const json::value& unready = overview.at("not_ready"); !unready.is_null()) {
    const std::string kind = text_at(unready, "kind");
    if (kind != "starting" && kind != "not_ready" && lacks(kind)) {
      text += note + text_at(unready, "text") + '\n';
    }
  }
  if (number_at(overview.at("activity").at("rates"), "ask_failures") > 0 && lacks("failing_asks")) {
    text += note + "Asks have failed since the last look.\n";
  }
  if (!overview.at("is_complete").as_bool()) {
    text += note + incomplete;
  }
  return text.empty() ? "Nothing is stuck, slow or failing.\n" : text;
}

std::string rates_text(const json::value& activity) {
  const json::value& rates = activity.at("rates");
  const json::value& totals = activity.at("totals");
  const auto times = [&](const char* name) -> std::string {
    const json::value& measured = activity.at("times").at(name);
    return measured.is_null() ? "-" : time_text(number_at(measured, "mean"));
  };
  return '\n' + table({{"ACTORS", "WAITING", "MESSAGES/S", "DEAD/S", "ASKS/S", "FAILED/S", "ASK",
                        "EVENTS/S", "JOURNAL"},
                       {amount_at(totals, "actors"), amount_at(totals, "waiting"),
                        amount_at(rates, "messages"), amount_at(rates, "dead_letters"),
                        amount_at(rates, "asks"), amount_at(rates, "ask_failures"), times("ask"),
                        amount_at(rates, "journal_events"), times("journal")}});
}

row worker_row(const json::value& worker) {
  const json::value& running = worker.at("running");
  return {amount_at(worker, "number"), load_of(worker),
          running.is_null() ? "" : text_at(running, "shown_path") + ' ' + activity_of(running)};
}

row entity_type_row(const json::value& type) {
  const json::array& busiest = type.at("busiest").as_array();
  return {text_at(type, "name"), amount_at(type, "entities"), amount_at(type, "waiting"),
          amount_at(type, "rate"),
          busiest.empty()
              ? ""
              : text_at(busiest[0], "id") + " (" + amount_at(busiest[0], "rate") + "/s)"};
}

std::string stored_work_text(const json::value& activity) {
  const auto row_of = [](const json::value& type) -> row {
    return {text_at(type, "name"),
            amount_at(type, "scheduled"),
            amount_at(type, "late"),
            amount_at(type, "open_deliveries"),
            amount_at(type, "poison_messages"),
            amount_at(type, "failing_lists")};
  };
  return section({"ENTITY TYPE", "SCHEDULED", "LATE", "OPEN DELIVERIES", "POISON", "FAILING LISTS"},
                 activity.at("stored_work"), SIZE_MAX, row_of);
}

std::string calls_text(const json::value& activity) {
  const auto row_of = [](const json::value& call) -> row {
    const double age = number_at(call, "oldest_seconds");
    return {text_at(call, "name"),
            text_at(call, "entity_type"),
            amount_at(call, "open"),
            amount_at(call, "queued"),
            amount_at(call, "hung"),
            age > 0 ? text_at(call, "oldest_entity") + " (" + time_text(age) + ')' : ""};
  };
  return section({"CALL", "ENTITY TYPE", "OPEN", "QUEUED", "HUNG", "OLDEST"}, activity.at("calls"),
                 SIZE_MAX, row_of);
}

row queue_row(const json::value& actor) {
  return {text_at(actor, "shown_path"), queue_at(actor, "mailbox"), activity_of(actor)};
}

std::string facts_of(const json::value& actor) {
  std::string facts;
  const auto add = [&](bool applies, const std::string& fact) {
    facts += !applies ? "" : facts.empty() ? "  " + fact : "; " + fact;
  };
  const std::string state = text_at(actor, "state");
  add(state == "restarting" || state == "starting" || state == "stopping", state);
  add(number_at(actor, "children") > 0, "children " + amount_at(actor, "children"));
  add(number_at(actor, "mailbox") > 0, "mailbox " + queue_at(actor, "mailbox"));
  add(number_at(actor, "stash") > 0, "stash " + queue_at(actor, "stash"));
  add(!text_at(actor, "activity").empty(), activity_of(actor));
  return facts;
}

struct tree_line {
  std::string text;
  std::string path = {};  // empty for a group
};
using lines_by_parent = std::map<std::string, std::vector<tree_line>>;

void add_level(std::string& to, lines_by_parent& lines, const std::string& parent,
               const std::string& indent) {
  const auto level = lines.extract(parent);
  for (std::size_t at = 0; !level.empty() && at < level.mapped().size(); ++at) {
    const tree_line& line = level.mapped()[at];
    const bool is_last = at + 1 == level.mapped().size();
    to += indent + (is_last ? "└─ " : "├─ ") + line.text + '\n';
    add_level(to, lines, line.path, indent + (is_last ? "   " : "│  "));
  }
}

}  // namespace

std::string top_text(const json::object& overview) {
  const json::value& activity = overview.at("activity");
  const auto message_row = [](const json::value& each) -> row {
    return {text_at(each, "name"), load_of(each), amount_at(each, "rate")};
  };
  const auto actor_row = [](const json::value& each) -> row {
    return {text_at(each, "shown_path"), load_of(each), text_at(each, "message")};
  };
  return title_text(overview) + findings_text(overview) + rates_text(activity) +
         section({"WORKER", "LOAD", "BLOCKED BY"}, activity.at("workers"), SIZE_MAX, worker_row) +
         section({"MESSAGE", "LOAD", "MESSAGES/S"}, activity.at("messages"), 5, message_row) +
         section({"BUSIEST ACTOR", "LOAD", "MESSAGE"}, activity.at("actors"), 5, actor_row) +
         section({"LONGEST WAIT", "MAILBOX", "ACTIVITY"}, overview.at("waiting"), 5, queue_row) +
         section({"LONGEST MAILBOX", "MAILBOX", "ACTIVITY"}, overview.at("mailboxes"), 5,
                 queue_row) +
         section({"ENTITY TYPE", "RUNNING", "WAITING", "MESSAGES/S", "BUSIEST"},
                 activity.at("entity_types"), SIZE_MAX, entity_type_row) +
         stored_work_text(activity) + calls_text(activity);
}

// A child on a dedicated thread may be listed although its parent is not.
std::string tree_text(const json::object& tree) {
  lines_by_parent lines;
  for (const json::value& each : tree.at("actors").as_array()) {
    const std::string path = text_at(each, "path");
    lines[path.substr(0, path.rfind('/'))].push_back(
        {text_at(each, "name") + facts_of(each), path});
  }
  for (const json::value& each : tree.at("groups").as_array()) {
    lines[text_at(each, "parent")].push_back(
        {amount_at(each, "count") + " × " + text_at(each, "name")});
  }
  const auto root = json::value_to<std::string>(tree.at("path"));
  std::string text = root + (tree.at("root").is_null() ? "" : facts_of(tree.at("root"))) + '\n';
  add_level(text, lines, root, "");
  while (!lines.empty()) {
    const std::string parent = lines.begin()->first;
    text += parent + '\n';
    add_level(text, lines, parent, "");
  }
  for (const json::value& each : tree.at("running").as_array()) {
    text += text_at(each, "shown_path") + facts_of(each) + '\n';
  }
  return text + (tree.at("is_complete").as_bool() ? "" : incomplete);
}

std::string entity_text(const json::object& entity) {
  const json::value place = entity;
  const json::value& actor = place.at("actor");
  const bool has_owner = !place.at("owner").is_null();
  std::vector<row> rows{{"entity", text_at(place, "id")},
                        {"type", text_at(place, "type")},
                        {"shard", std::to_string(std::lround(number_at(place, "shard")))},
                        {"owner", has_owner ? text_at(place, "owner") : "none"}};
  if (!actor.is_null()) {
    rows.push_back({"state", text_at(actor, "state")});
    if (text_at(actor, "state") != "running") {  // its worker cannot count now
      rows.push_back({"mailbox", queue_at(actor, "mailbox")});
      rows.push_back({"stash", queue_at(actor, "stash")});
    }
    if (!text_at(actor, "activity").empty()) {
      rows.push_back({"activity", activity_of(actor)});
    }
  } else if (place.at("is_local").as_bool()) {
    rows.push_back(
        {"state", place.at("is_complete").as_bool()
                      ? "does not run"
                      : "unknown, because a busy worker has not replied; see casty top"});
  } else if (has_owner) {
    rows.push_back(
        {"state", "unknown, because the owner runs on another machine or does not reply"});
  }
  if (!text_at(place, "obstacle").empty()) {
    rows.push_back({"obstacle", text_at(place, "obstacle")});
  }
  return table(rows);
}

}  // namespace tool
