/// @file
/// A slow and simple model of a `stream_store`, and random changes for it. Replies are compared as
/// texts, so that a failure shows the difference.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <random>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "persistence/commit_times.hpp"
#include "support/stream_client.hpp"

namespace support {

[[nodiscard]] inline std::string text_of(const casty::stored_value& value) {
  const std::string bytes(reinterpret_cast<const char*>(value.bytes.data()), value.bytes.size());
  return std::string(value.type.label().name) + "#" +
         std::to_string(std::hash<std::string>()(bytes) % 100'000) +
         (value.time ? casty::detail::time_json(value.time) : "") + " ";
}

[[nodiscard]] inline std::string text_of(const streams::record_list& records) {
  std::string text;
  for (const streams::record_ptr& record : records) {
    text += std::to_string(record->index) + ": kind " +
            std::to_string(static_cast<int>(record->kind)) + " '" + record->entity + "' " +
            std::to_string(record->number) + " keep " + std::to_string(record->keep) + " ";
    for (const casty::stored_value& value : record->values) {
      text += text_of(value);
    }
    text += "\n";
  }
  return text;
}

struct copy_model {
  streams::record_list history;  // without compaction
  std::uint64_t end = 0;
  streams::stream_position confirmed;

  void apply(const streams::stream_change& change) {
    history.insert(history.end(), change.records.begin(), change.records.end());
    end = change.end;
    confirmed = change.confirmed;
    std::erase_if(history, [this](const auto& each) { return each->index > end; });
  }

  [[nodiscard]] streams::copy_state state() const {
    streams::copy_state state{.end = end, .confirmed = confirmed};
    for (const auto& each : history) {
      if (each->kind == streams::record_kind::epoch) {
        state.epochs.push_back({each->number, each->index});
      }
    }
    return state;
  }
  [[nodiscard]] std::uint64_t visible_end() const { return std::min(end, confirmed.index); }
};

/// The visible content of a copy, and the records that its compaction leaves.
struct copy_view {
  struct entity {
    std::uint64_t last = 0;
    std::uint64_t deleted = 0;
    std::uint64_t deletion = 0;                              // its index
    std::map<std::uint64_t, streams::record_ptr> snapshots;  // by sequence number
  };

  explicit copy_view(const copy_model& copy) {
    for (const auto& record : copy.history) {
      if (record->index <= copy.confirmed.index) {
        learn(record);
      }
    }
    for (const auto& record : copy.history) {
      if (record->index > copy.confirmed.index || stays(record)) {
        records.push_back(record);
      }
    }
    std::erase_if(events, [this](const casty::positioned_event& each) {
      return each.sequence <= entities[each.entity].deleted;
    });
  }

  [[nodiscard]] streams::record_ptr without_deleted_events(streams::stream_record record) {
    while (record.kind == streams::record_kind::events &&
           record.number < entities[record.entity].deleted) {
      record.values.erase(record.values.begin());
      ++record.number;
    }
    return share(std::move(record));
  }

  std::map<std::string, entity> entities;
  streams::record_list records;
  std::vector<casty::positioned_event> events;

 private:
  void learn(const streams::record_ptr& record) {
    entity& owner = entities[record->entity];
    if (record->kind == streams::record_kind::events) {
      for (std::size_t at = 0; at < record->values.size(); ++at) {
        owner.last = record->number + at + 1;
        events.push_back({record->index - record->values.size() + at + 1, record->entity,
                          owner.last, record->values[at]});
      }
    } else if (record->kind == streams::record_kind::snapshot) {
      owner.snapshots[record->number] = record;
      while (owner.snapshots.size() > record->keep) {
        owner.snapshots.erase(owner.snapshots.begin());
      }
    } else if (record->kind == streams::record_kind::deletion && record->number >= owner.deleted) {
      owner.deleted = record->number;
      owner.deletion = record->index;
      owner.last = std::max(owner.last, owner.deleted);
    }
  }

  [[nodiscard]] bool stays(const streams::record_ptr& record) {
    const entity& owner = entities[record->entity];
    switch (record->kind) {
      case streams::record_kind::events:
        return record->number + record->values.size() > owner.deleted;
      case streams::record_kind::snapshot:
        return owner.snapshots.contains(record->number) &&
               owner.snapshots.at(record->number) == record;
      case streams::record_kind::deletion:
        return record->index == owner.deletion;
      default:
        return true;
    }
  }
};

struct store_model {
  std::vector<copy_model> copies = std::vector<copy_model>(stream_client::default_shards);
  streams::store_list list;
  std::map<std::uint32_t, std::map<std::uint64_t, copy_model>> histories;  // by shard and number

  void apply(const streams::stream_change& change) {
    copy_model& copy = copies[change.shard];
    switch (change.kind) {
      case streams::change_kind::set_aside:
        histories[change.shard][change.history] = std::exchange(copy, {});
        break;
      case streams::change_kind::take_back:
        copy = histories[change.shard].at(change.history);
        [[fallthrough]];
      case streams::change_kind::discard:
        histories[change.shard].erase(change.history);
        break;
      default:
        copy.apply(change);
    }
  }
  [[nodiscard]] std::map<std::uint32_t, streams::side_histories> history_states() const {
    std::map<std::uint32_t, streams::side_histories> states;
    for (const auto& [shard, kept] : histories) {
      for (const auto& [number, copy] : kept) {
        states[shard][number] = copy.state();
      }
    }
    return states;
  }
};

/// Makes the changes that a replicator could make, also those of a copy that catches up.
class random_changes {
 public:
  /// From this seed on, snapshots and deletions are rare, so that the index of a store may lag.
  static constexpr std::uint64_t mostly_events = 1'000'000;

  explicit random_changes(std::uint64_t seed)
      : random_(seed), compacts_rarely_(seed >= mostly_events) {}

  [[nodiscard]] std::uint64_t below(std::uint64_t limit) { return random_() % limit; }
  [[nodiscard]] std::string entity() {
    static const std::vector<std::string> names = {"alice", "al",       "bob",
                                                   "",      "\xff\xfe", {"a\0b", 3}};
    return names[below(names.size())];
  }

  /// Also applies the write to the model.
  [[nodiscard]] streams::store_write write(store_model& model) {
    streams::store_write made;
    for (std::uint64_t left = below(4); left != 0; --left) {
      const auto shard = static_cast<std::uint32_t>(below(model.copies.size()));
      if (below(15) == 0) {
        change_histories(shard, model, made);
        if (below(2) == 0) {
          continue;
        }
      }
      made.changes.push_back(change(shard, model.copies[shard]));
      model.copies[shard].apply(made.changes.back());
    }
    if (below(10) == 0) {
      made.list = model.list = {random_(),
                                {random_(), random_()},
                                {random_()},
                                std::string(below(3) * 100, static_cast<char>(below(3)))};
    }
    return made;
  }

 private:
  void change_histories(std::uint32_t shard, store_model& model, streams::store_write& write) {
    const auto add = [&](streams::change_kind kind, std::uint64_t history) {
      write.changes.push_back({.kind = kind, .shard = shard, .history = history});
      model.apply(write.changes.back());
    };
    const auto& kept = model.histories[shard];
    if (below(5) == 0) {
      add(streams::change_kind::discard, kept.empty() ? 1 : kept.begin()->first);
      return;
    }
    add(streams::change_kind::set_aside, kept.contains(UINT64_MAX) ? random_() | 1U : UINT64_MAX);
    if (below(3) != 0) {
      add(streams::change_kind::take_back,
          below(2) == 0 ? kept.begin()->first : kept.rbegin()->first);
    }
  }

  [[nodiscard]] streams::stream_change change(std::uint32_t shard, const copy_model& copy) {
    if (below(80) == 0) {
      return {streams::change_kind::erase, shard};
    }
    streams::stream_change made{.shard = shard, .previous = copy.end, .end = copy.end};
    if (below(10) == 0) {
      made.kind = streams::change_kind::truncate;
      made.end = copy.visible_end() + below(copy.end - copy.visible_end() + 1);
    } else {
      streams::record_list history = copy.history;
      for (std::uint64_t left = below(6); left != 0; --left) {
        made.end += below(12) == 0 ? below(5) : 0;
        made.records.push_back(record(history, made.end));
        history.push_back(made.records.back());
        made.end = made.records.back()->index;
      }
      made.end += below(12) == 0 ? below(5) : 0;
    }
    const std::uint64_t span = below(3) == 0 ? 1 : made.end - copy.visible_end() + 3;
    made.confirmed = {random_(), copy.visible_end() + below(span)};
    return made;
  }

  [[nodiscard]] streams::record_ptr record(const streams::record_list& history,
                                           std::uint64_t previous) {
    using enum streams::record_kind;
    streams::stream_record made{.index = previous + 1, .entity = entity()};
    std::uint64_t last = below(10) == 0 ? below(4) : 0;  // events that the primary has compacted
    std::uint64_t stored = 0;
    for (const auto& each : history) {
      if (each->entity == made.entity && (each->kind == events || each->kind == deletion)) {
        stored = std::max(stored, each->number + each->values.size());
      }
    }
    last += stored;
    const std::uint64_t kind = below(compacts_rarely_ && below(20) != 0 ? 12 : 20);
    if (kind == 0) {
      return share({.kind = epoch, .index = made.index, .number = (1ULL << 63U) + made.index});
    }
    made.kind = kind < 12 ? events : kind < 16 ? snapshot : deletion;
    made.number = made.kind == events ? last : last - below(std::min<std::uint64_t>(last, 4) + 1);
    made.keep = made.kind == snapshot ? static_cast<std::uint32_t>(below(4)) : 0;
    const std::uint64_t values = made.kind == events ? 1 + below(3) : made.kind == snapshot ? 1 : 0;
    while (made.values.size() < values) {
      made.values.push_back(below(2) == 0 ? casty::stored_value::of(std::uint64_t{random_()})
                                          : casty::stored_value::of(std::string(
                                                below(below(30) == 0 ? 6000 : 60), 'x')));
    }
    made.index = previous + std::max<std::uint64_t>(values, 1);
    if (made.kind == events && made.index % 3 != 0) {
      const auto seconds = static_cast<std::int64_t>(1'800'000'000 + made.index);
      casty::detail::set_time(made.values, casty::detail::time_at(seconds));
    }
    return share(std::move(made));
  }

  std::mt19937_64 random_;
  bool compacts_rarely_;
};

}  // namespace support
