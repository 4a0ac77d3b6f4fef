// The command `casty journal`. It prints each page when it has arrived.
#include <csignal>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <set>
#include <stdexcept>
#include <string>
#include <utility>
#include <vector>

#include <boost/json/serialize.hpp>
#include <boost/json/value_to.hpp>

#include "cluster_history.hpp"
#include "inspect.hpp"
#include "journal_source.hpp"
#include "json.hpp"
#include "observe/query.hpp"
#include "output.hpp"
#include "persistence/sqlite/file_replacement.hpp"
#include "work_report.hpp"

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

std::uint64_t index_at(const json::value& object, const char* key) {
  return object.at(key).to_number<std::uint64_t>();
}

// The plain events of a journal, or one copy of a replicated shard.
struct journal_part {
  journal_source source;
  std::string name = {};  // of a copy: "TYPE:SHARD"
  std::uint64_t epoch = 0;
  std::uint64_t confirmed = 0;
  std::uint64_t end = 0;

  [[nodiscard]] std::string prefix() const { return name.empty() ? "" : name + '/'; }
};

// The copies of a running program belong to its replicators.
std::vector<journal_part> copies_in(const arguments& asked, const journal_source& source) {
  std::vector<journal_part> parts;
  if (asked.path.empty()) {
    return parts;
  }
  const json::object found = source("/journal/copies?");
  for (const json::value& each : found.at("copies").as_array()) {
    const auto of_copy = [source, parameters = text_at(each, "parameters")](
                             const std::string& target) { return source(target + parameters); };
    parts.push_back({of_copy, text_at(each, "name"), index_at(each, "epoch"),
                     index_at(each, "confirmed"), index_at(each, "end")});
  }
  return parts;
}

// Reads the records behind `previous`, and returns the number of unconfirmed ones.
std::uint64_t visit_unconfirmed(const journal_part& part, std::uint64_t previous,
                                const visitor& visit) {
  std::uint64_t records = 0;
  while (previous < part.end) {
    json::value page = part.source("/journal/records?after=" + std::to_string(previous) +
                                   "&confirmed=" + std::to_string(part.confirmed));
    for (json::value& each : page.at("events").as_array()) {
      each.as_object()["unconfirmed"] = true;
      visit(each);
    }
    records += index_at(page, "unconfirmed");
    previous = index_at(page, "end");
  }
  return records;
}

void print_row(const arguments& asked, const journal_part& part, json::object row,
               const std::string& text) {
  if (!part.name.empty()) {
    row["copy"] = part.name;
  }
  print((asked.is_json ? json::serialize(row) : text) + '\n');
}

void print_event(const arguments& asked, const journal_part& part, const json::value& event) {
  print_row(asked, part, event.as_object(),
            (asked.asked == command::journal_tail ? part.prefix() + text_at(event, "entity") + "  "
                                                  : "") +
                json::serialize(event.at("sequence")) + "  " + value_text(event) +
                time_column(event));
}

void show_entities(const arguments& asked, const journal_part& part) {
  const auto show = [&](const std::string& key, const std::string& id) {
    print_row(asked, part, {{"id", id}, {"key", key}}, part.prefix() + id);
  };
  std::map<std::string, std::string> unconfirmed;  // ids by key
  visit_unconfirmed(part, part.confirmed, [&](const json::value& each) {
    unconfirmed[text_at(each, "key")] = text_at(each, "entity");
  });
  visit_entities(part.source, [&](const json::value& each) {
    unconfirmed.erase(text_at(each, "key"));
    show(text_at(each, "key"), text_at(each, "id"));
  });
  for (const auto& [key, id] : unconfirmed) {
    show(key, id);
  }
}

void show_tail(const arguments& asked, const journal_part& part) {
  const json::object page = part.source("/journal/tail?count=" + std::to_string(asked.count));
  const json::array& confirmed = page.at("events").as_array();
  std::deque<json::value> events(confirmed.begin(), confirmed.end());
  visit_unconfirmed(part, part.confirmed, [&](const json::value& each) {
    events.push_back(each);
    if (events.size() > asked.count) {
      events.pop_front();
    }
  });
  for (const json::value& each : events) {
    print_event(asked, part, each);
  }
}

// False if the part does not have the entity. The id may begin with the name of the copy.
bool visit_history(const arguments& asked, const journal_part& part, const visitor& visit) {
  const std::string key = casty::observe::percent_encoded(
      asked.id.substr(asked.id.starts_with(part.prefix()) ? part.prefix().size() : 0));
  const history found = visit_events(part.source, key, visit);
  if (!found.damage.empty()) {
    throw std::runtime_error("the entity is damaged: " + found.damage);
  }
  bool exists = found.last != 0;
  visit_unconfirmed(part, part.confirmed, [&](const json::value& each) {
    if (text_at(each, "key") == key) {
      exists = true;
      visit(each);
    }
  });
  return exists;
}

// The names in a file begin with a prefix, and those in an archive also with "TYPE:SHARD/".
void show_events_by_id(arguments asked, const journal_source& source) {
  const std::string ending = casty::observe::percent_encoded('/' + asked.id);
  std::vector<journal_part> parts = copies_in(asked, source);
  parts.push_back({source});
  std::map<std::string, const journal_part*> found;  // by name
  for (const journal_part& part : parts) {
    visit_entities(part.source, [&](const json::value& each) {
      const std::string name = text_at(each, "id");
      if (text_at(each, "key").ends_with(ending) && name.find("casty.") == std::string::npos) {
        found[part.prefix() + name] = &part;
      }
    });
  }
  if (found.size() != 1) {
    throw std::runtime_error(found.empty()
                                 ? "the journal has no such entity; see casty journal entities"
                                 : "several entities have this id; give one of their names: " +
                                       found.begin()->first + ", " + found.rbegin()->first);
  }
  const journal_part& part = *found.begin()->second;
  asked.id = found.begin()->first;
  (void)visit_history(asked, part,
                      [&](const json::value& each) { print_event(asked, part, each); });
}

// A running node reads the events of its sharded types through the cluster.
void show_live_events(const arguments& asked) {
  const visitor print = [&asked](const json::value& each) { print_event(asked, {}, each); };
  bool has_begun = false;
  try {
    const visitor noting = [&](const json::value& each) { has_begun = true, print(each); };
    if (visit_history(asked, {open_journal(asked)}, noting)) {
      return;
    }
  } catch (const std::runtime_error& failed) {  // such as no added journal, or several nodes
    if (!has_begun && visit_cluster_history(asked, print)) {
      return;
    }
    const std::string reason = failed.what();
    const bool lacks_journal = reason.find("has added no journal") != std::string::npos;
    throw std::runtime_error((lacks_journal ? "no sharded type has such an entity, and " : "") +
                             reason);
  }
  if (!visit_cluster_history(asked, print)) {
    throw std::runtime_error("the journal has no such entity; see casty journal entities");
  }
}

void show_events(const arguments& asked, const journal_source& source) {
  const auto show = [&](const journal_part& part) {
    return visit_history(asked, part,
                         [&](const json::value& each) { print_event(asked, part, each); });
  };
  if (show({source})) {
    return;
  }
  std::vector<journal_part> parts = copies_in(asked, source);
  for (const journal_part& part : parts) {
    if (asked.id.starts_with(part.prefix()) && show(part)) {
      return;
    }
  }
  std::erase_if(parts, [&](const journal_part& part) {
    return !visit_history(asked, part, [](const json::value& /*event*/) {});
  });
  if (parts.empty()) {
    show_events_by_id(asked, source);
    return;
  }
  if (parts.size() > 1) {
    throw std::runtime_error("several copies have such an entity; begin its id with " +
                             parts[0].prefix() + " or " + parts[1].prefix());
  }
  show(parts.front());
}

struct check_totals {
  std::uint64_t entities = 0;
  std::uint64_t events = 0;
  std::uint64_t damaged = 0;
  std::uint64_t damaged_copies = 0;
};

// Keeps the first damage.
void check_event(const json::value& event, std::string& damage, check_totals& totals) {
  ++totals.events;
  if (damage.empty() && !text_at(event, "damage").empty()) {
    damage = "event " + json::serialize(event.at("sequence")) + ": " + text_at(event, "damage");
  }
}

// `unconfirmed` has the keys of entities with such events, which may have no others.
void check_entities(const arguments& asked, const journal_part& part, check_totals& totals,
                    std::set<std::string> unconfirmed = {}) {
  visit_entities(part.source, [&](const json::value& entity) {
    std::string damage;
    const history found =
        visit_events(part.source, text_at(entity, "key"),
                     [&](const json::value& each) { check_event(each, damage, totals); });
    ++totals.entities;
    unconfirmed.erase(text_at(entity, "key"));
    damage = damage.empty() ? found.damage : damage;
    if (!damage.empty()) {
      ++totals.damaged;
      print_row(asked, part, {{"entity", entity.at("id")}, {"damage", damage}},
                part.prefix() + text_at(entity, "id") + ": " + damage);
    }
  });
  totals.entities += unconfirmed.size();
}

// The store compares the checksum of each record, and of each row of its index, when it reads them.
void check_copy(const arguments& asked, const journal_part& part, check_totals& totals) {
  std::string damage;
  std::uint64_t beyond = 0;
  try {
    std::set<std::string> unconfirmed;
    beyond = visit_unconfirmed(part, 0, [&](const json::value& each) {
      unconfirmed.insert(text_at(each, "key"));
      check_event(each, damage, totals);
    });
    check_entities(asked, part, totals, std::move(unconfirmed));
  } catch (const std::runtime_error& failed) {
    damage = failed.what();
  }
  if (damage.empty() && part.end < part.confirmed) {
    damage = "the copy was still catching up, and ends at index " + std::to_string(part.end);
  }
  totals.damaged_copies += damage.empty() ? 0U : 1U;
  print_row(asked, part,
            {{"epoch", part.epoch},
             {"confirmed", part.confirmed},
             {"beyond", beyond},
             {"damage", damage}},
            part.name + ": confirmed to index " + std::to_string(part.confirmed) + " of epoch " +
                std::to_string(part.epoch) +
                (damage.empty() ? ", records beyond: " + std::to_string(beyond)
                                : "  DAMAGED: " + damage));
}

int check(const arguments& asked, const journal_source& source) {
  check_totals totals;
  check_entities(asked, {source}, totals);
  const std::vector<journal_part> parts = copies_in(asked, source);
  for (const journal_part& part : parts) {
    check_copy(asked, part, totals);
  }
  json::object row{
      {"entities", totals.entities}, {"events", totals.events}, {"damaged", totals.damaged}};
  std::string text = "entities: " + std::to_string(totals.entities) +
                     ", events: " + std::to_string(totals.events) +
                     ", damaged entities: " + std::to_string(totals.damaged);
  if (!parts.empty()) {
    row["damaged_copies"] = totals.damaged_copies;
    text += ", damaged copies: " + std::to_string(totals.damaged_copies);
  }
  if (asked.path.empty()) {
    text += "\nThe events of replicated types are checked only with --file.";
  } else if (index_at(source("/journal/copies?"), "histories") != 0) {
    text += "\nThe file has histories that are set aside, which are not checked.";
  }
  print_row(asked, {source}, row, text);
  return totals.damaged + totals.damaged_copies == 0 ? exit_done : exit_failed;
}

}  // namespace

int accept_loss(const arguments& asked) {
  const bool had_loss = casty::sqlite::accept_loss(asked.path);
  print_row(asked, {}, {{"had_loss", had_loss}},
            had_loss ? "The journal can be used again." : "The journal has no such loss.");
  return exit_done;
}

int show_journal(const arguments& asked) {
  if (!asked.path.empty()) {
    (void)std::signal(SIGPIPE, SIG_IGN);  // so that `| head` does not leave the copy behind
  }
  if (asked.asked == command::journal_events && asked.path.empty()) {
    show_live_events(asked);
    return exit_done;
  }
  const journal_source source = open_journal(asked);
  if (asked.asked == command::journal_check) {
    return check(asked, source);
  }
  if (asked.asked == command::journal_events) {
    show_events(asked, source);
    return exit_done;
  }
  const auto show = asked.asked == command::journal_entities ? &show_entities : &show_tail;
  show(asked, {source});
  for (const journal_part& part : copies_in(asked, source)) {
    show(asked, part);
  }
  return exit_done;
}

}  // namespace tool
