#include "persistence/streams/kept_streams.hpp"

#include "persistence/streams/change_rules.hpp"
#include "persistence/streams/content_rules.hpp"

namespace casty::streams {

namespace {

// Simulated damage leaves all records readable.
stream_copy salvage(const stream_copy& damaged) {
  const copy_state state = salvaged(damaged.state());
  record_list records = damaged.read(0, SIZE_MAX).records;
  if (!records.empty() && records.front()->kind == record_kind::epoch) {
    const stream_position first = state.epochs.front();
    records.front() = std::make_shared<const stream_record>(
        stream_record{record_kind::epoch, first.index, first.epoch});
  }
  stream_copy made;
  made.apply({.end = state.end, .records = std::move(records), .confirmed = state.confirmed});
  return made;
}

}  // namespace

const stream_copy& kept_streams::copy(std::uint32_t shard) const noexcept {
  static const stream_copy empty;
  const auto found = copies_.find(shard);
  return found == copies_.end() ? empty : found->second;
}

journal_contents::replicated_type kept_streams::contents() const {
  journal_contents::replicated_type found{
      .name = type_, .num_shards = num_shards_, .has_peers = list_.stores.size() > 1};
  for (const auto& [shard, kept] : copies_) {
    for (stream_page page; !page.is_last && !found.has_entities;) {
      page = kept.read(page.end, 1);
      for (const record_ptr& record : page.records) {
        add_replicated_entity(found, record->entity);
      }
    }
  }
  return found;
}

journal_status kept_streams::check_num_shards(std::uint32_t num_shards) const {
  return id_ == 0 || num_shards == num_shards_ ? journal_status()
                                               : other_num_shards(type_, num_shards_, num_shards);
}

store_description kept_streams::describe(store_id new_id, std::uint32_t num_shards) {
  if (id_ == 0) {
    id_ = new_id;
    num_shards_ = num_shards;
  }
  if (journal_status status = id_ == 0 ? store_without_id() : check_num_shards(num_shards);
      status.failed()) {
    return {.status = std::move(status)};
  }
  store_description description{.id = id_, .list = list_};
  for (const auto& [shard, kept] : copies_) {
    description.copies.emplace(shard, kept.state());
  }
  for (const auto& [key, kept] : histories_) {
    description.histories[key.first][key.second] = kept.state();
  }
  for (const std::uint32_t shard : damaged_) {
    description.damaged[shard] = "the simulation has damaged it";
  }
  return description;
}

journal_status kept_streams::write(const store_write& write) {
  if (id_ == 0) {
    return store_without_id();
  }
  journal_status status =
      check_changes(write, num_shards_, [this](std::uint32_t shard, std::uint64_t history) {
        if (history == 0) {
          return &copy(shard).state();
        }
        const auto found = histories_.find({shard, history});
        return found == histories_.end() ? nullptr : &found->second.state();
      });
  if (status.failed()) {
    return status;
  }
  for (const stream_change& change : write.changes) {
    apply(change);
  }
  if (write.list) {
    list_ = *write.list;
  }
  return status;
}

void kept_streams::apply(const stream_change& change) {
  const std::pair history(change.shard, change.history);
  switch (change.kind) {
    case change_kind::append:
    case change_kind::truncate:
      copies_[change.shard].apply(change);
      break;
    case change_kind::set_aside:
      histories_[history] = std::move(copies_[change.shard]);
      [[fallthrough]];
    case change_kind::erase:
      copies_.erase(change.shard);
      damaged_.erase(change.shard);
      break;
    case change_kind::take_back:
      copies_[change.shard] = is_damaged_copy(change.history) ? salvage(histories_.at(history))
                                                              : std::move(histories_.at(history));
      [[fallthrough]];
    case change_kind::discard:
      histories_.erase(history);
      break;
  }
}

}  // namespace casty::streams
