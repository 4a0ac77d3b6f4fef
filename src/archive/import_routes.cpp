#include "archive/import_routes.hpp"

#include <algorithm>
#include <tuple>

#include "persistence/messages/message_format.hpp"
#include "persistence/streams/content_rules.hpp"

namespace casty::archive {

namespace {

using stored_part = import_source::stored_part;
using route_action = import_route::action;

[[noreturn]] void refuse_import(const std::string& reason) {
  throw error(errc::bad_argument, reason);
}

// The program that imports may have the prefix, or the one that has exported.
std::optional<std::string_view> id_by_prefix(const stored_part& stored, std::string_view name) {
  if (stored.target != nullptr && stored.target->name_prefix) {
    return stored.target->id_in(name);
  }
  return stored.former == nullptr ? std::nullopt : stored.former->id_in(name);
}

// Whether all entities of the former part belong to one part of the target.
bool stays_together(const stored_part& stored) noexcept {
  return stored.target->parts == 1 ||
         (stored.former != nullptr && stored.former->num_shards == stored.target->num_shards &&
          (stored.former->parts == stored.former->num_shards ||
           stored.former->parts == stored.target->parts));
}

bool may_own_any_name(const stored_part& stored) noexcept {
  return stored.target != nullptr && !stored.target->is_data && !stored.target->name_prefix &&
         (stored.former == nullptr || !stored.former->name_prefix);
}

// Only a journal without replicas shows a name to all shards and actors.
bool takes_any_name(const stored_part& stored) noexcept {
  return stored.target != nullptr && stored.target->shares_names() && stays_together(stored);
}

}  // namespace

import_routes::import_routes(const cluster_parts& target, std::vector<std::size_t> journals,
                             const import_options& options)
    : target_(&target), journals_(std::move(journals)), options_(&options) {
  for (std::size_t at = 0; at < target.parts().size(); ++at) {
    first_parts_.try_emplace(target.parts()[at].layout, at);
    system_ = target.parts()[at].layout->system;
  }
}

std::uint32_t import_routes::former_parts(const storage_layout& type) const {
  std::ptrdiff_t count = 0;
  for (const import_source& source : sources_) {
    count += std::ranges::count(source.parts, &type, &stored_part::target);
  }
  return static_cast<std::uint32_t>(count);
}

std::set<std::string> import_routes::unknown_names() const {
  std::set<std::string> names(options_->skip.begin(), options_->skip.end());
  for (const auto& each : options_->renamed) {
    names.insert(each.first);
  }
  for (const import_source& source : sources_) {
    if (source.file->content() == nullptr) {
      return {};  // a plain journal does not list its types
    }
    for (const stored_part& each : source.parts) {
      names.erase(each.former->system);
      names.erase(each.former->type);
    }
  }
  std::erase_if(names, [this](const std::string& each) {
    return target_->types().contains(each) || unlisted_types_.contains(each);
  });
  return names;
}

bool import_routes::is_skipped(std::string_view type) const {
  return std::ranges::find(options_->skip, type) != options_->skip.end();
}

std::string import_routes::new_name(std::string_view former) const {
  const auto found = options_->renamed.find(std::string(former));
  return found == options_->renamed.end() ? std::string(former) : found->second;
}

std::pair<std::string, std::string> import_routes::new_address(std::string_view type,
                                                               std::string_view id) const {
  const std::string renamed = new_name(type);
  const auto found = target_->types().find(renamed);
  const bool is_singleton = found != target_->types().end() && found->second.layout.is_singleton;
  return {renamed, is_singleton && id == type ? renamed : std::string(id)};
}

stored_value import_routes::with_new_names(stored_value event) const {
  if (auto record = options_->renamed.empty() ? std::nullopt : detail::messages_in(event)) {
    for (detail::stored_delivery& each : record->deliveries) {
      std::tie(each.type, each.id) = new_address(each.type, each.id);
    }
    return detail::messages_event(*record);
  }
  return event;
}

// Receivers detect a repetition by the id of its sender, and the id of a singleton is its name.
void import_routes::check_sender(const import_source& source, const import_route& route,
                                 const std::string& name) const {
  for (const stored_part& each : source.parts) {
    const auto renames_it = [&](const auto& names) { return names.second == each.target->type; };
    if ((route.is_untyped ? may_own_any_name(each) : each.target == route.type) &&
        each.target->is_singleton && std::ranges::any_of(options_->renamed, renames_it)) {
      refuse_import("a singleton with open deliveries cannot become '" + each.target->type +
                    "'; keep its name, or export again when '" + name + "' has an empty outbox");
    }
  }
}

// The exporting cluster may have lacked the type, too. That must not prevent its restore.
std::optional<std::string> import_routes::check_receiver(const std::string& sender,
                                                         const std::string& former) const {
  const std::string type = new_name(former);
  const bool is_missing = !target_->types().contains(type);
  if (is_skipped(former) || is_skipped(type)) {
    if (is_missing) {
      refuse_import("'" + sender + "' has an open delivery to the skipped type '" + type +
                    "'; start that type, skip the sender, or export again after the delivery");
    }
    return "Open deliveries go to the skipped type '" + type +
           "'. Its former entities may have applied them, too.";
  }
  if (is_missing) {
    return "Open deliveries to '" + type + "' wait until the cluster has that type.";
  }
  return std::nullopt;
}

const storage_layout* import_routes::target_of(const storage_layout& former) const {
  const std::string type = new_name(former.type);
  if (is_skipped(former.type) || is_skipped(type)) {
    return nullptr;
  }
  const auto found = target_->types().find(type);
  if (found == target_->types().end() || found->second.layout.is_data != former.is_data) {
    refuse_import("the archive has " + std::string(former.is_data ? "the data '" : "the type '") +
                  type + "', which this cluster lacks; start it, or use --rename or --skip");
  }
  const storage_layout& target = found->second.layout;
  if (!target.stores_events() || (target.is_in_memory && !former.is_in_memory)) {
    refuse_import("'" + type +
                  "' has no journal that would keep the import; set its option journal");
  }
  if (former.name_prefix && target.name_prefix && former.name_prefix != target.name_prefix) {
    refuse_import("name_prefix of '" + type + "' is '" + *target.name_prefix + "', but '" +
                  *former.name_prefix + "' in the archive");
  }
  return &target;
}

// If this cluster lacks such a type too, its entities move like those of no type.
void import_routes::add_dormant_types(const manifest& content, std::size_t first_source) {
  for (const storage_layout& former : content.types) {
    const auto has_part = [&](const archived_source& source) {
      return std::ranges::count(source.parts, former.type, &archived_part::type) != 0;
    };
    if (former.parts != 1 || std::ranges::any_of(content.sources, has_part) ||
        (!is_skipped(former.type) && !target_->types().contains(new_name(former.type)))) {
      continue;
    }
    for (std::size_t at = first_source; at < sources_.size(); ++at) {
      if (!sources_[at].is_stream()) {
        sources_[at].parts.push_back({&former, 0, target_of(former)});
      }
    }
  }
}

void import_routes::add_file(archive_reader& file) {
  for (const std::string& type : file.copied_types()) {
    const std::string name = "casty.copies/" + type;
    if (std::ranges::count(options_->skip_names, name) == 0) {
      refuse_import(file.path() +
                    ": it has one node's copies of replicated data, which may be outdated; start "
                    "the nodes with their files, and run casty cluster export; to import only its "
                    "other events, use --skip-names " +
                    name);
    }
  }
  const std::size_t first = sources_.size();
  if (const manifest* const content = file.content()) {
    if (content->system != system_ && new_name(content->system) != system_) {
      refuse_import(file.path() + " is from the cluster '" + content->system +
                    "', but this one is '" + system_ + "'; if that is intended, use --rename " +
                    content->system + '=' + system_);
    }
    for (const archived_source& source : content->sources) {
      sources_.push_back({&file, source.label, {}});
      for (const archived_part& each : source.parts) {
        const auto former = std::ranges::find(content->types, each.type, &storage_layout::type);
        if (former == content->types.end() || former->parts == 0 || former->num_shards == 0) {
          throw error(errc::corrupt, file.path() + ": its manifest lacks '" + each.type + "'");
        }
        sources_.back().parts.push_back({&*former, each.part, target_of(*former)});
      }
    }
    add_dormant_types(*content, first);
  } else {
    sources_.push_back({&file, "", {}});
    for (const auto& [type, each] : target_->types()) {
      if (each.layout.is_durable() && !is_skipped(type)) {
        sources_.back().parts.push_back({nullptr, 0, &each.layout});
      }
    }
  }
  for (std::size_t at = first; at < sources_.size(); ++at) {
    by_label_[{&file, sources_[at].label}] = &sources_[at];
  }
}

void import_routes::check_pinned_files() const {
  std::map<std::string, std::size_t> given;
  std::map<std::string, std::set<std::string>> nodes;
  for (const import_source& source : sources_) {
    if (source.file->content() != nullptr) {
      continue;
    }
    for (auto& [name, addresses] : source.file->pinned_files()) {
      ++given[name];
      if (addresses.size() > nodes[name].size()) {
        nodes[name] = std::move(addresses);
      }
    }
  }
  for (const auto& [name, addresses] : nodes) {
    const std::string type = name.substr(name.find('/') + 1);
    if (given.at(name) < addresses.size() && !is_skipped(type) && !options_->allows_omissions) {
      refuse_import("'" + type + "' has pinned shards in the files of " +
                    std::to_string(addresses.size()) + " nodes, but the import has " +
                    std::to_string(given.at(name)) +
                    " of them; name all files in one command, or accept the loss with "
                    "--allow-omissions");
    }
  }
}

const import_source& import_routes::source_of(const archive_reader& file,
                                              std::string_view stored_name) const {
  const std::size_t size = file.content() == nullptr ? 0 : stored_name.find('/') + 1;
  const auto found = by_label_.find({&file, stored_name.substr(0, size)});
  if (found == by_label_.end()) {
    throw error(errc::corrupt,
                file.path() + ": its manifest lacks '" + std::string(stored_name) + "'");
  }
  return *found->second;
}

// The export of a database also has the records of a type that it has skipped.
void import_routes::note_skipped_types(std::string_view name) const {
  if (options_->skip.empty()) {
    return;
  }
  const std::optional<sharding::own_name> own = sharding::parse_own_name(name);
  if (const std::string_view type = own ? own->type : name.substr(0, name.find('/'));
      is_skipped(type)) {
    unlisted_types_.emplace(type);
  }
}

import_route import_routes::route(const import_source& source, std::string_view name) const {
  note_skipped_types(name);
  // A prefix such as "ca" is not meant for these names.
  const bool is_reserved =
      name.starts_with(streams::data_shard_prefix) || name.starts_with(streams::wake_prefix);
  const auto begins_name = [&](const std::string& prefix) {
    return name.starts_with(prefix) && (!is_reserved || prefix.starts_with("casty."));
  };
  if (is_journal_mark(name) || std::ranges::any_of(options_->skip_names, begins_name)) {
    return {};
  }
  const std::optional<sharding::own_name> own = sharding::parse_own_name(name);
  if (const std::optional<import_route> found = own ? route_own(source, *own) : std::nullopt) {
    return *found;
  }
  if (source.is_stream()) {
    return route_typed(source, source.parts.front(), name);
  }
  const stored_part* typed = nullptr;
  for (const stored_part& each : source.parts) {
    if (!is_reserved && id_by_prefix(each, name)) {
      if (typed != nullptr && typed->target != each.target) {
        refuse_import("'" + std::string(name) + "' begins with the name_prefix of two types");
      }
      typed = &each;
    }
  }
  const import_route found =
      typed != nullptr ? route_typed(source, *typed, name) : route_untyped(source, name);
  for (const stored_part& each : source.parts) {
    if (may_own_any_name(each) && found.next == route_action::copy &&
        (!takes_any_name(each) || journal_of(*each.target, each.part) != found.part)) {
      refuse_import("'" + each.target->type + "' needs the option name_prefix, which tells its " +
                    "entities from others; the first unclear name is '" + std::string(name) + "'");
    }
  }
  return found;
}

// Empty for the entity of another cluster or type in the same journal.
std::optional<import_route> import_routes::route_own(const import_source& source,
                                                     const sharding::own_name& name) const {
  using enum sharding::own_name::content;
  const manifest* const content = source.file->content();
  const bool is_of_cluster = content != nullptr
                                 ? name.system == content->system
                                 : name.system == system_ || new_name(name.system) == system_;
  for (const stored_part& each : source.parts) {
    const bool is_of_type = each.former != nullptr ? name.type == each.former->type
                                                   : new_name(name.type) == each.target->type;
    if (is_of_type && !is_of_cluster && content == nullptr) {
      refuse_import(source.file->path() + " has '" + each.target->type + "' of the cluster '" +
                    std::string(name.system) + "'; use --rename " + std::string(name.system) + '=' +
                    system_ + ", or --skip-names");
    }
    if (!is_of_type || (!is_of_cluster && !source.is_stream())) {
      continue;
    }
    if (each.target == nullptr || name.has == bookkeeping) {
      return import_route();
    }
    if (name.has == wake_list) {
      return import_route{route_action::merge_wakes, each.target};
    }
    return import_route{name.has == list ? route_action::merge_list : route_action::convert_data,
                        each.target};
  }
  return is_of_cluster && is_skipped(name.type) ? std::optional(import_route()) : std::nullopt;
}

import_route import_routes::route_typed(const import_source& source, const stored_part& stored,
                                        std::string_view name) const {
  if (stored.target == nullptr) {
    return {};
  }
  const storage_layout& type = *stored.target;
  const std::optional<std::string_view> id = id_by_prefix(stored, name);
  if (!id && stays_together(stored)) {
    return {route_action::copy, &type, journal_of(type, stored.part)};
  }
  if (!id && !type.name_prefix) {
    refuse_import("'" + type.type + "' needs sharding_options::name_prefix, because its entities " +
                  "get other shards; one has the name '" + std::string(name) + "'");
  }
  const auto has_had_it = [&](const stored_part& each) {
    return id && each.target == &type &&
           (each.former == nullptr || each.former->part_of(*id) == each.part);
  };
  if (!id || std::ranges::none_of(source.parts, has_had_it)) {
    refuse_import("the name '" + std::string(name) + "' does not fit the name_prefix of '" +
                  type.type +
                  "': without it, the id of an entity of the former shard must remain; for a " +
                  "descendant, set descendant_separator");
  }
  return {route_action::copy, &type, journal_of(type, type.part_of(*id))};
}

// The name may belong to each type without a prefix, or to an actor outside of shards.
import_route import_routes::route_untyped(const import_source& source,
                                          std::string_view name) const {
  const auto is_left_out = [](const stored_part& each) { return each.target == nullptr; };
  const auto leaves_out = [&](const auto& type) {
    return is_skipped(type.first) && type.second.layout.id_in(name);
  };
  auto found = std::ranges::find_if(source.parts, may_own_any_name);
  if (found == source.parts.end()) {
    if (std::ranges::all_of(source.parts, is_left_out) ||
        std::ranges::any_of(target_->types(), leaves_out)) {
      return {};
    }
    found = std::ranges::find_if(source.parts, takes_any_name);
  }
  if (found == source.parts.end()) {
    // The lists of a missing type have no data of their own, and its entities decide the import.
    if (const std::optional<sharding::own_name> own = sharding::parse_own_name(name);
        own && own->has != sharding::own_name::content::data_shard &&
        !target_->types().contains(new_name(own->type))) {
      return {};
    }
    refuse_import("'" + std::string(name) + "' begins with the name_prefix of no type; correct " +
                  "the prefix, or leave such entities out with --skip-names; a dormant type " +
                  "also needs --skip");
  }
  return {route_action::copy, found->target, journal_of(*found->target, found->part), true};
}

}  // namespace casty::archive
