// The functions of `admin` for an observer, and the list of clients.
#include <algorithm>
#include <array>
#include <cstddef>

#include "cluster/admin/admin.hpp"
#include "cluster/admin/refusal.hpp"
#include "consensus/voter_changes.hpp"
#include "observe/json_text.hpp"

namespace casty::cluster {

namespace {

// An election takes less time, so it does not withdraw all nodes from a load balancer.
constexpr duration lease_grace = duration::seconds(5);

// The reasons of `admin::obstacles`. Each one has a series from the start.
constexpr std::array<std::string_view, 16> obstacle_reasons{
    "left",         "removed", "seed_nodes",    "missing_founders", "forming",       "no_leader",
    "joining",      "journal", "lost_majority", "missing_quorum",   "missing_hosts", "copies",
    "lease_lapsed", "store",   "slow_store",    "disk_full"};

// The own vote is not enough: two voters of three survive no failure.
bool lacks_voters(const membership& core) {
  std::size_t staying = 0;
  std::size_t voting = 0;
  for (const auto& [id, each] : core.state()->members()) {
    if (each.status != member_status::leaving) {
      ++staying;
      voting += std::ranges::count(core.log().voters, each.node.log_id) == 0 ? 0U : 1U;
    }
  }
  return voting < consensus::wanted_voters(staying);
}

}  // namespace

std::optional<observe::finding> admin::unreadiness(duration now,
                                                   const std::vector<obstacle>& found) const {
  const membership* const core = driver_.core();
  const auto reported = [&](std::string_view reason) {
    const auto known = std::ranges::find(found, reason, &obstacle::reason);
    return observe::finding{std::string(reason), known == found.end() ? "" : known->text};
  };
  if (core == nullptr || core->self() == 0) {
    return reported(found.empty() ? "joining" : found.front().reason);
  }
  const member_status own = core->state()->members().at(core->self()).status;
  if (own != member_status::up) {
    return own == member_status::leaving
               ? observe::finding{"leaving", "This node leaves its cluster."}
               : observe::finding{"joining", "This node is not up yet."};
  }
  if (!has_met_quorum_) {
    return reported("missing_quorum");
  }
  if (now - lease_grace >= core->may_act_until()) {
    return reported("lease_lapsed");
  }
  if (std::string lacking = copies_.unreadiness(); !lacking.empty()) {
    return observe::finding{"copies", std::move(lacking)};
  }
  if (!was_ready_ && !driver_.has_store() && lacks_voters(*core)) {
    return observe::finding{"voters",
                            "The cluster has too few voters yet. If this lasts, check the disks "
                            "and links of the members that do not vote."};
  }
  was_ready_ = true;
  return std::nullopt;
}

observe::node_report admin::report(duration now) const {
  const membership* const core = driver_.core();
  const bool is_member = core != nullptr && core->self() != 0;
  const std::vector<obstacle> found = obstacles(now);
  observe::node_report made;
  made.unready = unreadiness(now, found);
  for (const obstacle& each : found) {
    made.findings.push_back({std::string(each.reason), each.text});
  }
  for (observe::finding& each : copies_.notes()) {
    made.findings.push_back(std::move(each));
  }
  for (const std::string_view reason : obstacle_reasons) {
    made.metrics.add({"cluster_waiting", "1 while this node or its cluster waits for this reason."},
                     {{"reason", std::string(reason)}},
                     std::ranges::find(found, reason, &obstacle::reason) != found.end());
  }
  made.metrics.add({"cluster_has_leader", "1 while this node is a member and knows a leader."}, {},
                   is_member && core->has_leader());
  const bool has_lease = is_member && core->may_act_until() > now;
  made.metrics.add(
      {"cluster_lease_seconds", "Time until the member lease of this node lapses."}, {},
      has_lease ? static_cast<double>((core->may_act_until() - now).count()) / 1e9 : 0);
  if (is_member) {
    cluster_report_.add_to(made, *core->state(), copies_.reports());
    add_projections(made, *core->state(), journals_);
  }
  return made;
}

std::optional<observe::entity_place> admin::place_of(const std::string& type,
                                                     std::uint32_t shard) const {
  const membership* const core = driver_.core();
  if (core == nullptr || core->self() == 0) {
    return std::nullopt;
  }
  const shard_table& types = core->state()->get().shards;
  const auto found = types.find(type);
  if (found == types.end() || shard >= found->second.rows.size()) {
    return std::nullopt;
  }
  const std::vector<shard_row>& rows = found->second.rows;
  const member* const owner = core->state()->find(rows[shard].owner);
  std::string problem = journals_.problem_of(type);
  for (const shard_report& each : copies_.reports().shards_of(type)) {
    if (problem.empty() && each.shard == shard && !each.waits_for.empty()) {
      problem = "its shard waits: " + each.waits_for;
    }
  }
  return observe::entity_place{.owner = owner == nullptr ? "" : owner->node.address,
                               .is_local = rows[shard].owner == core->self(),
                               .obstacle = problem.empty() ? copies_.obstacle_of(type) : problem};
}

std::string admin::describe_clients() const {
  const membership* const core = driver_.core();
  if (core == nullptr || core->self() == 0) {
    refuse("this node is not a member of a cluster; see casty cluster members");
  }
  std::vector<std::string> described;
  for (const auto& [id, each] : core->state()->get().clients.rows) {
    described.push_back(
        observe::json_object({{"id", std::to_string(id)},
                              {"label", observe::json_string(each.label)},
                              {"host", observe::json_string(each.host)},
                              {"started_at", std::to_string(each.started_us / 1'000'000)},
                              {"session", std::to_string(each.session)},
                              {"address", observe::json_string(each.address)}}));
  }
  return observe::json_array(described);
}

}  // namespace casty::cluster
