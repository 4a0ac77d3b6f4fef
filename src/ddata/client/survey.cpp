#include "ddata/client/survey.hpp"

#include <algorithm>

#include "cluster/state/shard_ranges.hpp"
#include "ddata/client/structure.hpp"
#include "observe/json_text.hpp"

namespace casty::ddata {

namespace {

using observe::json_array;
using observe::json_object;
using observe::json_string;

// Tokens are strings, because many readers of JSON round numbers above 2^53.
std::string claims_json(const std::vector<claim_summary>& claims,
                        const cluster::session_view& members) {
  std::vector<std::string> described;
  for (const claim_summary& each : claims) {
    const auto found = members.members.find(each.session.member);
    const bool is_member =
        each.session.cluster_id == members.cluster_id && found != members.members.end();
    described.push_back(
        json_object({{"node", is_member ? json_string(found->second) : "null"},
                     {"token", each.token == 0 ? "null" : json_string(std::to_string(each.token))},
                     {"party", each.party.empty() ? "null" : json_string(each.party)}}));
  }
  return json_array(described);
}

}  // namespace

void survey::add(std::uint32_t shard, std::string_view bytes) {
  --missing_;
  shard_summary summary;
  try {
    summary = wire::decode<shard_summary>(bytes_of(bytes));
  } catch (const error&) {
    silent_.insert(std::ranges::upper_bound(silent_, shard), shard);
  }
  std::map<data_kind, std::string> last_ids;
  for (structure_summary& each : summary.structures) {
    last_ids[kind_in(each.id)] = each.id;
    const auto [known, is_new] = structures_.try_emplace(each.id, each);
    known->second.size += is_new ? 0 : each.size;
  }
  for (const std::uint8_t each : summary.cut_kinds) {
    const std::string& last = last_ids[static_cast<data_kind>(each)];
    std::string& known =
        last_complete_.try_emplace(static_cast<data_kind>(each), last).first->second;
    known = std::min(known, last);
  }
}

std::string survey::json(const cluster::session_view& members) const {
  std::vector<std::string> described;
  for (const auto& [id, each] : structures_) {
    const auto cut = last_complete_.find(kind_in(id));
    if (id.empty() || (cut != last_complete_.end() && id > cut->second)) {
      continue;
    }
    described.push_back(json_object({{"kind", json_string(name_of(kind_in(id)))},
                                     {"name", json_string(id.substr(1))},
                                     {"size", std::to_string(each.size)},
                                     {"count", std::to_string(each.count)},
                                     {"holder_count", std::to_string(each.holder_count)},
                                     {"waiter_count", std::to_string(each.waiter_count)},
                                     {"holders", claims_json(each.holders, members)},
                                     {"waiters", claims_json(each.waiters, members)}}));
  }
  std::vector<std::string> cut_kinds;
  cut_kinds.reserve(last_complete_.size());
  for (const auto& [kind, id] : last_complete_) {
    cut_kinds.push_back(json_string(name_of(kind)));
  }
  return json_object({{"name", json_string(type_)},
                      {"structures", json_array(described)},
                      {"kinds_with_more", json_array(cut_kinds)},
                      {"silent_shards", json_string(cluster::ranges_text(silent_))}});
}

}  // namespace casty::ddata
