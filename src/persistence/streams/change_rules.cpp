#include "persistence/streams/change_rules.hpp"

#include <algorithm>
#include <bitset>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "persistence/numbers.hpp"
#include "persistence/streams/record_codec.hpp"

namespace casty::streams {

namespace {

struct copy_bounds {
  std::uint64_t end = 0;
  std::uint64_t visible = 0;
};

journal_status refused_change(errc code, const stream_change& change, const std::string& reason) {
  return {code, "the copy of shard " + std::to_string(change.shard) + " " + reason};
}

bool has_ordered_records(const stream_change& change) {
  std::uint64_t previous = change.previous;
  for (const record_ptr& record : change.records) {
    if (record == nullptr || record->index <= previous || !is_possible(*record) ||
        (record->kind != record_kind::epoch &&
         record->number > detail::number_max - record->values.size())) {
      return false;
    }
    previous = record->index;
  }
  return previous <= change.end && change.end <= detail::number_max;
}

// Also sets `bounds` to the result of the change.
journal_status check_change(const stream_change& change, copy_bounds& bounds) {
  if (change.kind == change_kind::erase) {
    bounds = {};
    return {};
  }
  if (change.kind == change_kind::append && change.previous != bounds.end) {
    return refused_change(errc::conflict, change,
                          "ends at " + std::to_string(bounds.end) +
                              ", but an append begins after " + std::to_string(change.previous));
  }
  if (change.kind == change_kind::append && !has_ordered_records(change)) {
    return refused_change(errc::bad_argument, change,
                          "cannot store records that are not valid, or not in order from " +
                              std::to_string(change.previous) + " to " +
                              std::to_string(change.end));
  }
  bounds.end = change.kind == change_kind::append ? change.end : std::min(bounds.end, change.end);
  const std::uint64_t visible = std::min(bounds.end, change.confirmed.index);
  if (visible < bounds.visible) {
    return refused_change(errc::conflict, change,
                          "has confirmed records up to " + std::to_string(bounds.visible) +
                              ", and cannot go back to " + std::to_string(visible));
  }
  bounds.visible = visible;
  return {};
}

std::optional<copy_bounds> bounds_of(const copy_state* state) {
  return state == nullptr ? std::nullopt
                          : std::optional(copy_bounds{state->end, visible_end(*state)});
}

// Also sets `copy` and `history` to the result of the change.
journal_status check_history_change(const stream_change& change, copy_bounds& copy,
                                    std::optional<copy_bounds>& history) {
  const std::string name = "history " + std::to_string(change.history);
  if (change.history == 0) {
    return refused_change(errc::bad_argument, change, "cannot have a " + name);
  }
  if (change.kind == change_kind::set_aside) {
    if (history) {
      return refused_change(errc::conflict, change, "already has a " + name);
    }
    history = std::exchange(copy, {});
    return {};
  }
  if (change.kind == change_kind::take_back) {
    if (!history) {
      return refused_change(errc::conflict, change, "does not have a " + name);
    }
    if (copy.end != 0) {
      return refused_change(errc::conflict, change, "must be empty to take back " + name);
    }
    copy = *history;
  }
  history.reset();
  return {};
}

}  // namespace

journal_status check_changes(const store_write& write, std::uint32_t num_shards,
                             const state_finder& state_of) {
  // Most shards have one change, and need no entry in the table. Shards may share a bit.
  constexpr std::size_t filter_bits = 1024;
  std::bitset<filter_bits> is_changed;
  std::bitset<filter_bits> may_repeat;
  for (const stream_change& change : write.changes) {
    const std::size_t bit = change.shard % filter_bits;
    (is_changed[bit] ? may_repeat : is_changed)[bit] = true;
  }
  std::map<std::uint32_t, copy_bounds> changed;
  std::map<std::pair<std::uint32_t, std::uint64_t>, std::optional<copy_bounds>> histories;
  for (const stream_change& change : write.changes) {
    if (change.shard >= num_shards) {
      return refused_change(errc::bad_argument, change,
                            "does not exist: num_shards is " + std::to_string(num_shards));
    }
    copy_bounds stored = bounds_of(state_of(change.shard, 0)).value_or(copy_bounds());
    copy_bounds& bounds = may_repeat[change.shard % filter_bits]
                              ? changed.try_emplace(change.shard, stored).first->second
                              : stored;
    const auto history = [&]() -> std::optional<copy_bounds>& {
      const auto kept = bounds_of(state_of(change.shard, change.history));
      return histories.try_emplace({change.shard, change.history}, kept).first->second;
    };
    journal_status status = change.kind < change_kind::set_aside
                                ? check_change(change, bounds)
                                : check_history_change(change, bounds, history());
    if (status.failed()) {
      return status;
    }
  }
  return {};
}

void apply_to_state(copy_state& state, const stream_change& change) {
  if (change.kind == change_kind::truncate) {
    state.end = std::min(state.end, change.end);
    std::erase_if(state.epochs,
                  [&state](const stream_position& each) { return each.index > state.end; });
  } else {
    for (const record_ptr& record : change.records) {
      if (record->kind == record_kind::epoch) {
        state.epochs.push_back({record->number, record->index});
      }
    }
    state.end = change.end;
  }
  state.confirmed = change.confirmed;
}

copy_state salvaged(copy_state damaged) noexcept {
  if (!damaged.epochs.empty() && damaged.epochs.front().epoch > 1) {
    damaged.confirmed.epoch -= damaged.confirmed.epoch == damaged.epochs.front().epoch ? 1U : 0U;
    --damaged.epochs.front().epoch;
  }
  return damaged;
}

store_id id_in_backup(store_id new_id, std::string_view type) noexcept {
  return std::max<store_id>(new_id ^ wire::fingerprint_of_text(type), 1);
}

journal_status other_num_shards(std::string_view type, std::uint32_t stored, std::uint32_t wanted) {
  return {errc::bad_argument, "the journal has the events of '" + std::string(type) + "' in " +
                                  std::to_string(stored) + " shards, but num_shards is " +
                                  std::to_string(wanted) + "; set it to " + std::to_string(stored) +
                                  ", or move the data with an export and an import"};
}

journal_status store_in_use(std::string_view type) {
  return {errc::bad_argument, "the journal already keeps the copies of '" + std::string(type) +
                                  "' for a running node; give each node a file of its own"};
}

journal_status store_without_id() {
  return {errc::bad_argument, "the store has no id; call describe with an id that is not 0"};
}

journal_status entity_outside_streams(std::string_view entity) {
  return {errc::conflict, "the journal has events of '" + std::string(entity) +
                              "' that are not replicated; give the replicated type another "
                              "journal, or the entity another name"};
}

journal_status backup_exists(std::string_view path) {
  return {errc::bad_argument, std::string(path) + " exists; choose another path for the backup"};
}

}  // namespace casty::streams
