#include "replication/fork_rules.hpp"

#include <algorithm>
#include <cstddef>
#include <map>
#include <utility>

namespace casty::replication {

namespace {

using cluster::operator_order;

// All gossip records of a member together have at most 256 KiB.
constexpr std::size_t published_histories_max = 32;

bool is_ordered(const stream_context& context, operator_order::verb action, std::uint64_t history,
                std::uint64_t from_index = 0) {
  return std::ranges::any_of(context.view->orders, [&](const operator_order& each) {
    return each.action == action && each.subject == context.type && each.history == history &&
           each.index >= from_index;
  });
}

// A stray file comes without the other stores of its cluster, so it stops nothing.
bool stops_shards(const stream_context& context, std::uint64_t history) {
  const auto found = context.disputes.find(history);
  const auto is_absent = [&](store_id each) { return context.member_of(each) == 0; };
  return found != context.disputes.end() &&
         std::ranges::count_if(found->second.stores, is_absent) <=
             (found->second.may_lack_one ? 1 : 0);
}

}  // namespace

// A switch is a recovery, so an order that is older than the last one was carried out.
rival_history rival_of(const stream_context& context, std::uint32_t shard) {
  const std::uint64_t lost_at = context.view->shards[shard].copies.lost_at;
  rival_history rival;
  for (const auto& [member, record] : context.view->records) {
    for (const cluster::side_history& each : record->histories) {
      if (!cluster::has_shard_bit(each.shards, shard) || context.member_of(record->store) == 0) {
        continue;
      }
      if (is_ordered(context, operator_order::verb::keep, each.number, lost_at)) {
        return {each.number, true};
      }
      if (each.stops_shards && lost_at == 0) {
        rival.number = each.number;
      }
    }
  }
  return rival;
}

std::vector<cluster::side_history> review_histories(stream_context& context,
                                                    std::span<local_copy* const> copies) {
  std::map<std::uint64_t, cluster::side_history> kept;
  context.damaged_copies = 0;
  for (local_copy* const copy : copies) {
    for (const auto& [number, state] : streams::side_histories(copy->histories())) {
      const bool is_damaged = streams::is_damaged_copy(number);
      const bool is_discarded = is_ordered(context, operator_order::verb::discard, number);
      if (is_damaged && !is_discarded && !(copy->is_verified() && is_complete(copy->state()))) {
        ++context.damaged_copies;
      } else if (is_discarded || !is_other_history(state, copy->state())) {
        copy->discard(number);
        if (is_damaged && !is_discarded) {
          ++context.repaired_copies;
          context.log.info("a copy of a shard is repaired",
                           {{"type", context.type}, {"shard", copy->shard()}});
        }
      } else {
        cluster::set_shard_bit(kept[number].shards, copy->shard());
        kept[number].records += state.end - state.epochs.size();
      }
    }
  }
  std::erase_if(context.disputes, [&](const auto& each) {
    return !kept.contains(each.first) || is_ordered(context, operator_order::verb::keep, 0);
  });
  std::vector<cluster::side_history> histories;
  for (auto& [number, history] : kept) {
    history.number = number;
    history.stops_shards = stops_shards(context, number);
    histories.push_back(std::move(history));
  }
  histories.resize(std::min(histories.size(), published_histories_max));
  return histories;
}

}  // namespace casty::replication
