#include "cluster/services/kept_histories.hpp"

#include <algorithm>

#include "cluster/state/list_text.hpp"

namespace casty::cluster {

std::map<std::uint64_t, kept_history> histories_of(const cluster_state& state,
                                                   const std::string& type,
                                                   const member_answers& answers) {
  const std::vector<copy_row>& rows = state.get().copies.at(type).rows;
  std::map<std::uint64_t, kept_history> histories;
  for (const auto& [id, record] : answers.stores_of(type)) {
    const member* const host = state.find(id);
    if (host == nullptr) {
      continue;
    }
    for (const side_history& each : record->histories) {
      kept_history& kept = histories[each.number];
      kept.records = std::max(kept.records, each.records);
      kept.hosts.push_back(host->node.address);
      for (std::uint32_t shard = 0; shard < rows.size(); ++shard) {
        if (has_shard_bit(each.shards, shard)) {
          kept.shards.push_back(shard);
          kept.stops_shards = kept.stops_shards || (each.stops_shards && rows[shard].lost_at == 0);
        }
      }
      std::ranges::sort(kept.shards);
      kept.shards.erase(std::ranges::unique(kept.shards).begin(), kept.shards.end());
    }
  }
  return histories;
}

bool has_last_history(const cluster_state& state, const std::string& type,
                      const member_answers& answers, member_id id) {
  return std::ranges::any_of(histories_of(state, type, answers), [&](const auto& each) {
    const member* const host = state.find_address(each.second.hosts.front());
    return each.second.hosts.size() == 1 && host->id == id;
  });
}

std::string fork_text(const std::string& type, std::uint64_t number, const kept_history& history) {
  const std::string name = std::to_string(number);
  return history.hosts.front() + " has set aside the history " + name + " of " +
         shards_text(history.shards.size()) +
         ", with acknowledged events that the running shards lack; casty cluster shards lists it. "
         "To switch to it, run: casty cluster recover " +
         type + " --keep " + name + ". To delete it: casty cluster discard " + type + ' ' + name;
}

}  // namespace casty::cluster
