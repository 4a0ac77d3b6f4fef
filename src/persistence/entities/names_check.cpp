#include "persistence/entities/names_check.hpp"

#include <algorithm>
#include <cstddef>
#include <string_view>

#include "persistence/entities/snapshot_cache.hpp"
#include "runtime/services/measures.hpp"
#include "wire/field_plan.hpp"
#include "wire/spelling.hpp"

namespace casty::detail {

namespace {

// The record that has the reminders, deliveries and calls of an entity.
constexpr std::string_view stored_work_name = "casty.messages";
// A program records up to two labels of default snapshots. Older snapshots count as unreadable.
constexpr std::ptrdiff_t recorded_caches_max = 16;

bool is_cache(const recorded_type& type) noexcept { return type.role == stored_role::cache; }

stored_type label_of_record(const recorded_type& type) {
  return stored_type({type.name, type.version, type.description});
}

std::vector<recorded_type> types_in(const std::optional<stored_value>& record) {
  try {
    bool has_skipped = false;
    return record ? wire::decode_stored<names_record>(record->type.label(), record->bytes,
                                                      &has_skipped)
                        .types
                  : std::vector<recorded_type>();
  } catch (const error&) {
    return {};
  }
}

bool has_label(const recorded_type& type, const wire::type_label& label) noexcept {
  return type.name == label.name && type.version == label.version &&
         type.description == label.description;
}

constexpr std::string_view remedy_for_unreadable =
    "keep that event and its handler, list its name in former_names if it was renamed or moved, or "
    "give the changed event a new version and an upcaster";

std::string_view remedy_for(stored_role role) noexcept {
  switch (role) {
    case stored_role::cache:
      return "add new names at the end, or give the type a new replay_version";
    case stored_role::message:
      return "add new names at the end, or add a new message; names_revision in its casty::schema "
             "accepts the change, but each open reminder, delivery or call is then misread";
    default:
      return "add new names at the end, or give the type a new version and an upcaster; if the "
             "stored values are right, raise names_revision in its casty::schema";
  }
}

}  // namespace

names_check::names_check(const entity_kind& kind, const std::optional<stored_value>& record)
    : kind_(&kind), stored_(types_in(record)) {
  const auto names = kind.code->names;  // the state, the events, the commands and the calls
  const std::size_t first_command =
      names.size() - kind.code->performers.size() - kind.code->messages;
  for (std::size_t at = 0; at < names.size(); ++at) {
    const wire::detail::named_value& type = names[at];
    if (type.label == nullptr) {
      continue;
    }
    if (at < first_command) {
      add_own(at == 0 ? stored_role::state : stored_role::event, type);
    } else {
      add_own(stored_role::message, type);
    }
  }
  // No other build loads the cache of a single actor.
  for (const std::optional<stored_type>& each : {kind.cache, kind.provisional_cache}) {
    if (each && kind.is_hosted) {
      own_.push_back({stored_role::cache, names.data(), without_mark(*each).label()});
    }
  }
  const bool is_update = has_new_event();
  for (std::size_t at = 0; at < stored_.size(); ++at) {
    const recorded_type& stored = stored_[at];
    if (stored.role == stored_role::event && is_update && !reads_event(stored)) {
      const std::string reason = "the program has no event that reads " + stored.description;
      conflicts_.push_back({at, reason, reason, true});
      continue;
    }
    conflict found = conflict_at(at);
    if (found.reason.empty()) {
      continue;
    }
    // Such a snapshot is outdated, so an entity loads it only if its events are deleted.
    if (stored.role == stored_role::state && !has_own_label(stored)) {
      snapshots_.emplace_back(label_of_record(stored), std::move(found.reason));
    } else {
      conflicts_.push_back(std::move(found));
    }
  }
}

// After a rollback, the storage has events that the program cannot read, and the other entities
// must start. But all events of such a program are in the record.
bool names_check::has_new_event() const {
  return std::ranges::any_of(own_, [this](const own_type& own) {
    return own.role == stored_role::event && !wire::names_in(*own.type).empty() &&
           std::ranges::none_of(
               stored_, [&own](const recorded_type& each) { return has_label(each, own.label); });
  });
}

bool names_check::reads_event(const recorded_type& stored) const {
  return std::ranges::any_of(own_, [&stored](const own_type& own) {
    return own.role == stored_role::event && own.label.version == stored.version &&
           (own.type->is_titled(stored.name) ||
            wire::respell({own.label.name, own.type->spelled}, stored.name).text ==
                own.label.name) &&
           (wire::extends(own.label.description, stored.description) ||
            wire::extends(stored.description, own.label.description) ||
            wire::field_plan(own.label.description, stored.description,
                             wire::detail::origin::storage)
                .fits());
  });
}

void names_check::add_own(stored_role role, const wire::detail::named_value& type) {
  for (const auto* each = &type; each != nullptr && each->label != nullptr; each = each->older) {
    own_.push_back({role, each, *each->label});
  }
}

// Messages may share their name. Then one that reads the values correctly is enough.
names_check::conflict names_check::conflict_at(std::size_t position) const {
  const recorded_type& stored = stored_[position];
  conflict found{position, {}};
  for (const own_type& own : own_) {
    const bool is_titled = own.role == stored_role::cache ? own.label.name == stored.name
                                                          : own.type->is_titled(stored.name);
    if (own.role != stored.role || !is_titled || own.label.version != stored.version ||
        own.type->names_revision != stored.revision) {
      continue;
    }
    // The schemas show alternatives that have one name in different namespaces.
    const wire::field_plan plan(own.label.description, stored.description,
                                wire::detail::origin::storage, own.type->names);
    const std::string& alternative = plan.names().refusal();
    found.reason =
        alternative.empty() ? wire::first_moved_name(*own.type, stored.names) : alternative;
    found.reason_with_mark =
        alternative.empty() ? wire::first_moved_field(*own.type, stored.names) : alternative;
    if (found.reason.empty()) {
      break;
    }
  }
  return found;
}

bool names_check::reads_cache(const recorded_type& stored) const {
  return std::ranges::any_of(own_, [&stored](const own_type& own) {
    return own.role == stored_role::state && own.label.version == stored.version &&
           wire::first_moved_name(*own.type, stored.names).empty();
  });
}

std::vector<stored_type> names_check::readable_caches() const {
  std::vector<stored_type> labels;
  if (kind_->provisional_cache) {  // another node may have saved such a snapshot already
    labels.push_back(without_mark(*kind_->provisional_cache));
  }
  for (const recorded_type& each : stored_) {
    if (is_cache(each) && reads_cache(each)) {
      labels.push_back(label_of_record(each));
    }
  }
  return labels;
}

bool names_check::has_new_cache() const {
  const auto is_present = [this](const recorded_type& each) {
    return kind_->cache && has_label(each, without_mark(*kind_->cache).label());
  };
  return kind_->cache && std::ranges::any_of(stored_, is_cache) &&
         std::ranges::none_of(stored_, is_present);
}

bool names_check::has_own_label(const recorded_type& stored) const {
  return std::ranges::any_of(own_, [&stored](const own_type& own) {
    return own.role == stored.role && own.label.version == stored.version &&
           own.label.description == stored.description;
  });
}

void names_check::note_stored(const stored_type& value) {
  const stored_type plain = without_mark(value);
  const wire::type_label& label = plain.label();
  for (const conflict& each : conflicts_) {
    const recorded_type& stored = stored_[each.position];
    const std::string& reason = plain == value ? each.reason : each.reason_with_mark;
    if (!reason.empty() && (stored.role == stored_role::message ? label.name == stored_work_name
                                                                : has_label(stored, label))) {
      refuse(each, reason);
      return;
    }
  }
}

void names_check::assume_all_stored() {
  if (is_undecided()) {
    refuse(conflicts_.front(), conflicts_.front().reason);
  }
}

void names_check::refuse(const conflict& found, const std::string& reason) {
  const recorded_type& stored = stored_[found.position];
  const stored_type label = label_of_record(stored);
  const std::string name(state_in_cache(label).value_or(label).label().name);
  refusal_ = "'" + kind_->meter->type +
             (found.is_unreadable ? "' cannot read" : "' would misread") + " its stored " + name +
             ": " + reason + "; ";
  refusal_.append(found.is_unreadable ? remedy_for_unreadable : remedy_for(stored.role));
}

names_record names_check::merged_record() const {
  if (!refusal_.empty()) {
    return {stored_};
  }
  names_record next;
  for (std::size_t at = 0; at < stored_.size(); ++at) {
    if (std::ranges::count(conflicts_, at, &conflict::position) == 0) {
      next.types.push_back(stored_[at]);
    }
  }
  for (const own_type& own : own_) {
    // Only release 0.7 records messages. They have marks now, and the record cannot tell whether
    // one is still open.
    if (own.role == stored_role::message) {
      continue;
    }
    const auto is_same = [&own](const recorded_type& each) {
      return each.role == own.role && has_label(each, own.label) &&
             each.revision == own.type->names_revision &&
             wire::first_moved_name(*own.type, each.names).empty();
    };
    wire::names_by_path names = wire::names_in(*own.type);
    if (const auto known = std::ranges::find_if(next.types, is_same); known != next.types.end()) {
      wire::update_names(known->names, names);
    } else if (!names.empty()) {
      next.types.push_back({own.role, std::string(own.label.name), own.label.version,
                            std::string(own.label.description), own.type->names_revision,
                            std::move(names)});
    }
  }
  while (std::ranges::count_if(next.types, is_cache) > recorded_caches_max) {
    next.types.erase(std::ranges::find_if(next.types, [this](const recorded_type& each) {
      return is_cache(each) && std::ranges::none_of(own_, [&each](const own_type& own) {
               return has_label(each, own.label);
             });
    }));
  }
  return next;
}

std::optional<stored_value> names_check::new_record() const {
  const names_record next = merged_record();
  return next.types == stored_ ? std::nullopt : std::optional(stored_value::of(next));
}

}  // namespace casty::detail
