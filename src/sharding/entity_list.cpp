#include "sharding/entity_list.hpp"

#include <map>
#include <set>
#include <utility>

#include "casty/persistence.hpp"

namespace casty::sharding {

namespace {

struct entity_added {
  std::string id;
};
struct entity_removed {
  std::string id;
};
struct list_change : protocol<entity_added, entity_removed> {};

using ids = std::set<std::string>;

}  // namespace

}  // namespace casty::sharding

template <>
struct casty::schema<casty::sharding::entity_added> {
  static constexpr std::string_view name = "casty.entity_added";
};
template <>
struct casty::schema<casty::sharding::entity_removed> {
  static constexpr std::string_view name = "casty.entity_removed";
};

namespace casty::sharding {

namespace {

// An edit is repeated if its outcome is unknown. Only the last edit of an id counts.
effect<list_change> events_of_edits(const ids& known, const edit_entities& m) {
  m.reply_to.tell(true);
  std::map<std::string, bool> last_edits;
  for (const list_edit& each : m.edits) {
    last_edits[each.id] = each.is_added;
  }
  std::vector<any_event<list_change>> events;
  for (const auto& [id, is_added] : last_edits) {
    if (is_added && !known.contains(id)) {
      events.emplace_back(entity_added{id});
    } else if (!is_added && known.contains(id)) {
      events.emplace_back(entity_removed{id});
    }
  }
  return events;
}

}  // namespace

void replay_list(ids& listed, const stored_value& stored) {
  constexpr std::string_view name = "a list of remembered entities";
  if (detail::is_stored_as<entity_added>(stored)) {
    listed.insert(detail::decode_event<entity_added>(stored, name, 0).id);
  } else if (detail::is_stored_as<entity_removed>(stored)) {
    listed.erase(detail::decode_event<entity_removed>(stored, name, 0).id);
  } else {
    listed = detail::decode_event<ids>(stored, name, 0);
  }
}

stored_value listing_event(const std::string& id) { return stored_value::of(entity_added{id}); }

behavior<entity_list> stored_entity_list(const std::string& name, const journal& journal) {
  return behaviors::event_sourced(event_sourcing{
      .entity_id = name,
      .journal = journal,
      .initial_state = ids(),
      .on_event = on_event<list_change>(
          [](ids known, entity_added&& added) {
            known.insert(std::move(added.id));
            return known;
          },
          [](ids known, const entity_removed& removed) {
            known.erase(removed.id);
            return known;
          }),
      .on_command = on_command<entity_list>(
          [](const ids& known, const edit_entities& m) { return events_of_edits(known, m); },
          [](const ids& known, const get_entities& m) {
            m.reply_to.tell({known.begin(), known.end()});
            return behaviors::same;
          }),
      .snapshots = {.events = 1000, .keep = 1, .deletes_events = true}});
}

}  // namespace casty::sharding
