// The command `casty journal`. It prints each page when it has arrived.
#include <csignal>
#include <cstdint>
#include <functional>
#include <stdexcept>
#include <string>

#include <boost/json/serialize.hpp>
#include <boost/json/value_to.hpp>

#include "inspect.hpp"
#include "journal_source.hpp"
#include "json.hpp"
#include "observe/query.hpp"
#include "output.hpp"

namespace tool {

namespace {

namespace json = boost::json;
using visitor = std::function<void(const json::value&)>;

void visit_entities(const journal_source& source, const visitor& visit) {
  for (std::string previous;;) {
    const json::object page = source("/journal/entities?after=" + previous);
    if (page.at("entities").as_array().empty()) {
      return;
    }
    for (const json::value& each : page.at("entities").as_array()) {
      visit(each);
      previous = text_at(each, "key");
    }
  }
}

struct history {
  std::uint64_t last = 0;
  std::string damage;  // the first one
};

// Events that a running program adds meanwhile are left out, so that the command ends.
history visit_events(const journal_source& source, const std::string& key, const visitor& visit) {
  history found;
  for (std::uint64_t previous = 0; previous == 0 || previous < found.last;) {
    const json::value page =
        source("/journal/events?entity=" + key + "&after=" + std::to_string(previous));
    found.last = previous == 0 ? page.at("last").to_number<std::uint64_t>() : found.last;
    found.damage = found.damage.empty() ? text_at(page, "damage") : found.damage;
    if (page.at("events").as_array().empty()) {
      break;
    }
    for (const json::value& each : page.at("events").as_array()) {
      visit(each);
      previous = each.at("sequence").to_number<std::uint64_t>();
    }
  }
  return found;
}

std::string event_line(const arguments& asked, const json::value& event) {
  if (asked.is_json) {
    return json::serialize(event) + '\n';
  }
  const std::string damage = text_at(event, "damage");
  return (asked.asked == command::journal_tail ? text_at(event, "entity") + "  " : "") +
         json::serialize(event.at("sequence")) + "  " + text_at(event, "type") + "  " +
         (event.at("bytes").is_null() ? json::serialize(event.at("fields"))
                                      : "bytes " + text_at(event, "bytes")) +
         (damage.empty() ? "" : "  DAMAGED: " + damage) + '\n';
}

void show_events(const arguments& asked, const journal_source& source) {
  const history found =
      visit_events(source, casty::observe::percent_encoded(asked.id),
                   [&](const json::value& each) { print(event_line(asked, each)); });
  if (!found.damage.empty()) {
    throw std::runtime_error("the entity is damaged: " + found.damage);
  }
  if (found.last == 0) {
    throw std::runtime_error(
        "the journal has no such entity, or its type is replicated; see casty journal entities");
  }
}

int check(const arguments& asked, const journal_source& source) {
  std::uint64_t entities = 0;
  std::uint64_t events = 0;
  std::uint64_t damaged = 0;
  visit_entities(source, [&](const json::value& entity) {
    std::string damage;
    const history found =
        visit_events(source, text_at(entity, "key"), [&](const json::value& each) {
          ++events;
          if (damage.empty() && !text_at(each, "damage").empty()) {
            damage =
                "event " + json::serialize(each.at("sequence")) + ": " + text_at(each, "damage");
          }
        });
    ++entities;
    damage = damage.empty() ? found.damage : damage;
    if (!damage.empty()) {
      ++damaged;
      print(asked.is_json
                ? json::serialize(json::object{{"entity", entity.at("id")}, {"damage", damage}}) +
                      '\n'
                : text_at(entity, "id") + ": " + damage + '\n');
    }
  });
  print(asked.is_json
            ? json::serialize(
                  json::object{{"entities", entities}, {"events", events}, {"damaged", damaged}}) +
                  '\n'
            : "entities: " + std::to_string(entities) + ", events: " + std::to_string(events) +
                  ", damaged entities: " + std::to_string(damaged) +
                  "\nThe events of replicated types are not checked.\n");
  return damaged == 0 ? exit_done : exit_failed;
}

}  // namespace

int show_journal(const arguments& asked) {
  if (!asked.path.empty()) {
    (void)std::signal(SIGPIPE, SIG_IGN);  // so that `| head` does not leave the copy behind
  }
  const journal_source source = open_journal(asked);
  if (asked.asked == command::journal_check) {
    return check(asked, source);
  }
  if (asked.asked == command::journal_events) {
    show_events(asked, source);
  } else if (asked.asked == command::journal_entities) {
    visit_entities(source, [&](const json::value& each) {
      print((asked.is_json ? json::serialize(each) : text_at(each, "id")) + '\n');
    });
  } else {
    const json::object page = source("/journal/tail?count=" + std::to_string(asked.count));
    for (const json::value& each : page.at("events").as_array()) {
      print(event_line(asked, each));
    }
  }
  return exit_done;
}

}  // namespace tool
