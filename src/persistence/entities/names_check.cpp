#include "persistence/entities/names_check.hpp"

#include <algorithm>
#include <cstddef>
#include <string_view>

#include "persistence/entities/snapshot_cache.hpp"
#include "runtime/services/measures.hpp"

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
  const std::size_t first_call = names.size() - kind.code->performers.size();
  const std::size_t first_command = first_call - kind.code->messages;
  for (std::size_t at = 0; at < names.size(); ++at) {
    const wire::detail::named_value& type = names[at];
    if (type.label == nullptr) {
      continue;
    }
    if (at < first_command) {
      add_own(at == 0 ? stored_role::state : stored_role::event, type);
    } else if (at >= first_call || is_stored_message(type.label->name)) {
      add_own(stored_role::message, type);
    }
  }
  // No other build loads the cache of a single actor.
  for (const std::optional<stored_type>& each : {kind.cache, kind.provisional_cache}) {
    if (each && kind.is_hosted) {
      own_.push_back({stored_role::cache, names.data(), each->label()});
    }
  }
  for (std::size_t at = 0; at < stored_.size(); ++at) {
    const recorded_type& stored = stored_[at];
    std::string reason = moved_name_in(stored);
    if (reason.empty()) {
      continue;
    }
    // Such a snapshot is outdated, so an entity loads it only if its events are deleted.
    if (stored.role == stored_role::state && !has_own_label(stored)) {
      snapshots_.emplace_back(label_of_record(stored), std::move(reason));
    } else {
      conflicts_.push_back({at, std::move(reason)});
    }
  }
}

void names_check::add_own(stored_role role, const wire::detail::named_value& type) {
  for (const auto* each = &type; each != nullptr && each->label != nullptr; each = each->older) {
    own_.push_back({role, each, *each->label});
  }
}

// Messages may share their name. Then one that reads the values correctly is enough.
std::string names_check::moved_name_in(const recorded_type& stored) const {
  std::string reason;
  for (const own_type& own : own_) {
    const bool is_titled = own.role == stored_role::cache ? own.label.name == stored.name
                                                          : own.type->is_titled(stored.name);
    if (own.role != stored.role || !is_titled || own.label.version != stored.version ||
        own.type->names_revision != stored.revision) {
      continue;
    }
    reason = wire::first_moved_name(*own.type, stored.names);
    if (reason.empty()) {
      break;
    }
  }
  return reason;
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
    labels.push_back(*kind_->provisional_cache);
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
    return kind_->cache && has_label(each, kind_->cache->label());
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
  const wire::type_label& label = value.label();
  for (const conflict& each : conflicts_) {
    const recorded_type& stored = stored_[each.position];
    if (stored.role == stored_role::message ? label.name == stored_work_name
                                            : has_label(stored, label)) {
      refuse(each);
      return;
    }
  }
}

void names_check::assume_all_stored() {
  if (is_undecided()) {
    refuse(conflicts_.front());
  }
}

void names_check::refuse(const conflict& found) {
  const recorded_type& stored = stored_[found.position];
  const stored_type label = label_of_record(stored);
  const std::string_view name = state_in_cache(label).value_or(label).label().name;
  refusal_ = ("'" + kind_->meter->type + "' would misread its stored ").append(name) + ": " +
             found.reason + "; ";
  refusal_.append(remedy_for(stored.role));
}

std::optional<stored_value> names_check::new_record() const {
  names_record next;
  for (std::size_t at = 0; at < stored_.size(); ++at) {
    if (std::ranges::count(conflicts_, at, &conflict::position) == 0) {
      next.types.push_back(stored_[at]);
    }
  }
  for (const own_type& own : own_) {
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
  return next.types == stored_ ? std::nullopt : std::optional(stored_value::of(next));
}

}  // namespace casty::detail
