#include "cluster/admin/copy_status.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <tuple>
#include <utility>
#include <vector>

#include "cluster/services/kept_histories.hpp"
#include "cluster/state/copy_placement.hpp"
#include "cluster/state/shard_ranges.hpp"
#include "core/hex_text.hpp"
#include "observe/json_text.hpp"

namespace casty::cluster {

using observe::json_array, observe::json_bool, observe::json_object, observe::json_string;

namespace {

// A string, because many readers of JSON round large numbers.
std::string json_store_id(store_id id) { return json_string(detail::hex_of_number(id)); }

std::string describe_stores(const cluster_state& state, const std::string& name,
                            const member_contact& contact,
                            std::map<store_id, copy_reports::store_lag> lags) {
  const replicated_type& type = state.get().copies.at(name);
  std::map<store_id, std::size_t> copies;
  for (const copy_row& row : type.rows) {
    for (const store_id id : row.in_sync) {
      ++copies[id];
    }
  }
  std::vector<store_row> stores = type.stores;
  std::ranges::sort(stores, {},
                    [](const store_row& each) { return std::tie(each.address, each.id); });
  return json_array(stores, [&](const store_row& each) {
    const std::vector<shard_row>& owners = state.get().shards.at(name).rows;
    const auto owned =
        each.member == 0 ? 0 : std::ranges::count(owners, each.member, &shard_row::owner);
    const std::string obstacle = each.is_draining ? drain_obstacle(state, name, each.id) : "";
    return json_object({{"id", json_store_id(each.id)},
                        {"address", json_string(each.address)},
                        {"zone", json_string(each.zone)},
                        {"is_present", json_bool(each.member != 0)},
                        {"is_reachable", json_bool(!contact.unreachable.contains(each.member))},
                        {"lagging_shards", std::to_string(lags[each.id].shards)},
                        {"lag_max", std::to_string(lags[each.id].most)},
                        {"is_durable", json_bool(each.is_durable)},
                        {"is_draining", json_bool(each.is_draining)},
                        {"copies", std::to_string(copies[each.id])},
                        {"shards", std::to_string(owned)},
                        {"drain_obstacle", json_string(obstacle)}});
  });
}

// Shards with the same set are listed together.
std::string describe_sets(const replicated_type& type) {
  std::map<std::vector<store_id>, std::vector<std::uint32_t>> shards;
  for (std::uint32_t shard = 0; shard < type.rows.size(); ++shard) {
    shards[type.rows[shard].in_sync].push_back(shard);
  }
  return json_array(shards, [](const auto& each) {
    const auto& [set, numbers] = each;
    return json_object({{"stores", json_array(set, json_store_id)},
                        {"shard_numbers", json_string(ranges_text(numbers))}});
  });
}

std::string describe_lags(const replicated_type& type, const std::vector<shard_report>& reports) {
  std::vector<std::string> described;
  for (const shard_report& each : reports) {
    for (const auto& [id, lag] : each.lag) {
      if (find_store(type, id) != nullptr) {
        described.push_back(json_object({{"shard", std::to_string(each.shard)},
                                         {"store", json_store_id(id)},
                                         {"lag", std::to_string(lag)}}));
      }
    }
  }
  return json_array(described);
}

// Shards with the same reason are listed together.
std::string describe_waiting(const std::vector<shard_report>& reports) {
  std::map<std::pair<std::string, bool>, std::vector<std::uint32_t>> shards;
  for (const shard_report& each : reports) {
    if (!each.waits_for.empty() || each.needs_recover) {
      shards[{each.waits_for, each.needs_recover}].push_back(each.shard);
    }
  }
  return json_array(shards, [](const auto& each) {
    const auto& [reason, numbers] = each;
    return json_object({{"shard_numbers", json_string(ranges_text(numbers))},
                        {"reason", json_string(reason.first)},
                        {"needs_recover", json_bool(reason.second)}});
  });
}

// The hosts that still count, although they have no open store.
std::string describe_absent_hosts(const replicated_type& type, const store_records& records) {
  std::map<std::string, host_status> hosts;
  for (const auto& [id, record] : records) {
    for (const listed_host& each : record->list.hosts) {
      if (each.status >= host_status::left && store_of(type, id) != nullptr && !record->is_slow) {
        hosts[each.address] = each.status;
      }
    }
  }
  for (const store_row& each : type.stores) {
    if (each.member != 0) {
      hosts.erase(each.address);
    }
  }
  return json_array(hosts, [](const auto& each) {
    const auto& [address, status] = each;
    return json_object(
        {{"address", json_string(address)}, {"has_left", json_bool(status == host_status::left)}});
  });
}

std::string describe_histories(const std::map<std::uint64_t, kept_history>& histories) {
  return json_array(histories, [](const auto& each) {
    const auto& [number, kept] = each;
    return json_object({{"history", json_string(std::to_string(number))},
                        {"shard_numbers", json_string(ranges_text(kept.shards))},
                        {"records", std::to_string(kept.records)},
                        {"hosts", observe::json_strings(kept.hosts)},
                        {"stops_shards", json_bool(kept.stops_shards)}});
  });
}

}  // namespace

std::string describe_copies(const cluster_state& state, const std::string& type,
                            const member_contact& contact, const copy_reports& reports,
                            const member_answers& answers) {
  const replicated_type* const copies = find_copies(state.get().copies, type);
  if (copies == nullptr) {
    return "null";
  }
  std::uint64_t lost_at = 0;
  for (const copy_row& row : copies->rows) {
    lost_at = std::max(lost_at, row.lost_at);
  }
  const replication_rules& rules = copies->rules;
  const std::vector<shard_report> shards = reports.shards_of(type);
  return json_object({{"replicas", std::to_string(rules.replicas)},
                      {"min_acks", rules.min_acks ? std::to_string(*rules.min_acks) : "null"},
                      {"lost_at", std::to_string(lost_at)},
                      {"stores", describe_stores(state, type, contact, reports.lags_of(type))},
                      {"absent_hosts", describe_absent_hosts(*copies, answers.stores_of(type))},
                      {"histories", describe_histories(histories_of(state, type, answers))},
                      {"sets", describe_sets(*copies)},
                      {"lags", describe_lags(*copies, shards)},
                      {"waiting", describe_waiting(shards)}});
}

std::string drain_obstacle(const cluster_state& state, const std::string& type, store_id drained) {
  const replicated_type& copies = state.get().copies.at(type);
  std::vector<store_row> others = eligible_stores(state, copies);
  std::erase_if(others, [&](const store_row& each) { return each.id == drained; });
  const std::size_t needed = std::size_t{copies.rules.min_acks.value_or(0)} + 1;
  if (others.size() >= needed) {
    return {};
  }
  return "too few other nodes can keep the copies of '" + type +
         "': " + std::to_string(others.size()) + " of " + std::to_string(needed) +
         (needed > 1 ? " (min_acks + 1)" : "") + "; start another node" +
         (needed == 2
              ? ", or, if min_acks is not set, use casty cluster forget for a host that is gone"
              : "");
}

}  // namespace casty::cluster
