#include "archive/import_plan.hpp"

#include <algorithm>
#include <functional>
#include <iterator>
#include <optional>

#include "cluster/state/shard_ranges.hpp"
#include "core/reject_if.hpp"
#include "persistence/messages/message_format.hpp"
#include "sharding/list_dealer.hpp"
#include "sharding/storage/journal_claims.hpp"

namespace casty::archive {

namespace {

constexpr std::size_t routed_at_once = 16'384;

void for_each_event(archive_reader& file, const entity_row& entity, std::uint64_t previous,
                    const std::function<void(const stored_value&)>& visit) {
  for (event_page page = file.load(entity, previous); !page.events.empty();
       page = file.load(entity, page.first + page.events.size() - 1)) {
    std::ranges::for_each(page.events, visit);
  }
}

std::set<std::string> remembered_in(archive_reader& file, const entity_row& list) {
  std::set<std::string> ids;
  const std::optional<stored_snapshot> snapshot = file.snapshot_of(list.name);
  if (snapshot) {
    sharding::replay_list(ids, snapshot->state);
  }
  for_each_event(file, list, snapshot ? snapshot->sequence : 0,
                 [&](const stored_value& event) { sharding::replay_list(ids, event); });
  return ids;
}

// The events before an erasure are no gap, also while some of them are left.
bool has_gap(archive_reader& file, const entity_row& entity) {
  if (entity.range.deleted == 0) {
    return false;
  }
  const event_page page = file.load(entity, 0);
  if (page.events.empty() || detail::is_erased_event(page.events.front())) {
    return page.events.empty();
  }
  const std::optional<stored_snapshot> snapshot = file.snapshot_of(entity.name);
  return !snapshot || !detail::is_erased_event(snapshot->state);
}

std::string text_of(const import_source& source) {
  const std::string& label = source.label;
  return (label.empty() ? "" : label.substr(0, label.size() - 1) + " in ") + source.file->path();
}

}  // namespace

import_plan::import_plan(const import_routes& routes) : routes_(&routes) {
  for (const import_source& source : routes.sources()) {
    enqueue({&source, source.label});
    if (const manifest* const content = source.file->content()) {
      epoch_ = std::max(epoch_, content->epoch);
      for (const import_source::stored_part& each : source.parts) {
        if (each.target != nullptr) {
          filled_.insert(each.target->type);
        }
      }
    }
  }
}

void import_plan::enqueue(cursor&& next) {
  if (next.rows.empty()) {
    const std::size_t count = std::max<std::size_t>(8, routed_at_once / routes_->sources().size());
    std::ranges::move(next.source->file->entities(next.from, count), std::back_inserter(next.rows));
  }
  if (!next.rows.empty() && next.rows.front().name.starts_with(next.source->label)) {
    std::string name = next.rows.front().name.substr(next.source->label.size());
    cursors_.emplace(std::move(name), std::move(next));
  }
}

bool import_plan::continue_routing() {
  for (std::size_t count = 0; count < routed_at_once && !cursors_.empty(); ++count, ++routed_) {
    auto least = cursors_.extract(cursors_.begin());
    if (std::exchange(last_name_, least.key()) != least.key()) {
      users_of_name_.clear();
    }
    take(*least.mapped().source, least.mapped().rows.front());
    least.mapped().rows.pop_front();
    enqueue(std::move(least.mapped()));
  }
  if (cursors_.empty()) {
    note_empty_shards();
  }
  return !cursors_.empty();
}

// The files of release 0.7 do not list each other, but a pinned file that is missing leaves its
// shards empty.
void import_plan::note_empty_shards() {
  for (const auto& [type, entities] : plain_entities_) {
    std::vector<std::uint32_t> empty;
    std::uint64_t sum = 0;
    for (std::uint32_t shard = 0; shard < entities.size(); ++shard) {
      sum += entities[shard];
      if (entities[shard] == 0) {
        empty.push_back(shard);
      }
    }
    if (!empty.empty()) {
      notes_.insert("No file has an entity of these shards of '" + type + "': " +
                    cluster::ranges_text(empty) + ". The other shards have " + std::to_string(sum) +
                    " in all. If the file of a node is missing, import all files again, into "
                    "empty journals.");
    }
  }
}

void import_plan::take(const import_source& source, const entity_row& row) {
  using enum import_route::action;
  if (last_name_.starts_with(detail::claims_prefix)) {
    for_each_event(*source.file, row, 0, [this](const stored_value& event) {
      epoch_ = std::max(epoch_, sharding::claim_in(event).ceiling);
    });
  }
  const import_route route = routes_->route(source, last_name_);
  if (route.next == drop) {
    return;
  }
  filled_.insert(route.type->type);
  if (route.next == copy) {
    take_copied(source, row, route);
    return;
  }
  gathered_type& gathered = gathered_[route.type->type];
  gathered.layout = route.type;
  if (route.next == merge_list) {
    gathered.remembered.merge(remembered_in(*source.file, row));
  } else if (route.next == merge_wakes) {
    merged_wakes list;
    for_each_event(*source.file, row, 0, [&](const stored_value& event) { list.replay(event); });
    gathered.wakes.merge(list);
  } else if (gathered.file == nullptr || gathered.file == source.file) {
    gathered.file = source.file;
    gathered.shards.emplace_back(std::bind_front(&archive_reader::load, source.file, row));
  } else {
    throw error(errc::bad_argument, "two files have the data '" + route.type->type + "'");
  }
}

void import_plan::take_copied(const import_source& source, const entity_row& row,
                              const import_route& route) {
  if (const auto [first, is_new] = users_of_name_.emplace(route.part, &source); !is_new) {
    throw error(errc::bad_argument, "both " + text_of(*first->second) + " and " + text_of(source) +
                                        " have an entity '" + last_name_ +
                                        "', and would share one journal");
  }
  if (route.type->has_streams() && source.file->oversized().contains(row.name)) {
    throw error(errc::too_large, "'" + last_name_ +
                                     "' has an event or a snapshot above the 8 MiB " +
                                     "that a replicated journal takes");
  }
  if (const auto open = source.file->outboxes().find(row.name);
      open != source.file->outboxes().end()) {
    routes_->check_sender(source, route, last_name_);
    for (const auto& [index, type] : open->second) {
      if (std::optional<std::string> note = routes_->check_receiver(last_name_, type)) {
        notes_.insert(std::move(*note));
      }
    }
  }
  std::string& characters = id_characters_[route.type->type];
  const std::string_view id = route.type->id_in(last_name_).value_or("");
  if (source.file->content() == nullptr && !id.empty()) {
    const std::uint32_t num_shards = route.type->num_shards;
    ++plain_entities_.try_emplace(route.type->type, num_shards)
          .first->second[detail::shard_number(id, num_shards)];
  }
  for (const char each : id) {
    if (characters.find(each) == std::string::npos) {
      characters += each;
    }
  }
  const bool is_first_gap = !gapped_.contains(route.type->type) && has_gap(*source.file, row);
  if (is_first_gap) {
    gapped_.insert(route.type->type);
  }
  for (const import_source::stored_part& each : source.parts) {
    if (route.is_untyped && each.target != nullptr && !each.target->is_data &&
        !each.target->name_prefix) {
      filled_.insert(each.target->type);
      if (is_first_gap) {
        gapped_.insert(each.target->type);
      }
    }
  }
}

void import_plan::convert(cluster::data_objects& objects) {
  for (const auto& [type, gathered] : std::exchange(gathered_, {})) {
    const storage_layout& layout = *gathered.layout;
    cluster::converted_data data;
    if (!gathered.shards.empty()) {
      const cluster::data_objects::object_ptr object = objects.find(type);
      reject_if(object == nullptr,
                "run the import on a node that has opened the data '" + type + "'");
      data =
          object->convert(gathered.shards, std::bind_front(&import_routes::new_address, routes_));
      epoch_ = std::max(epoch_, data.epoch);
    }
    std::map<std::uint32_t, std::vector<stored_value>> lists;
    for (const std::string& id : gathered.remembered) {
      lists[detail::shard_number(id, layout.num_shards)].push_back(sharding::listing_event(id));
    }
    for (auto& [shard, events] : lists) {
      const sharding::list_place place{layout.system + '/' + type, shard, layout.num_shards};
      data.entities.push_back({shard, place.name(), 0, std::move(events)});
    }
    std::ranges::move(gathered.wakes.split(layout), std::back_inserter(data.entities));
    for (cluster::converted_data::entity& each : data.entities) {
      const std::size_t part = routes_->journal_of(layout, each.shard);
      converted_.emplace_back(part, std::move(each));
    }
  }
}

}  // namespace casty::archive
