// The functions of `admin` for an observer, and the list of clients.
#include <algorithm>
#include <array>
#include <cstddef>
#include <iterator>
#include <set>
#include <utility>

#include "cluster/admin/admin.hpp"
#include "cluster/admin/link_findings.hpp"
#include "cluster/admin/refusal.hpp"
#include "cluster/state/list_text.hpp"
#include "consensus/voter_changes.hpp"
#include "net/transport/host_and_port.hpp"
#include "observe/json_text.hpp"

namespace casty::cluster {

using observe::json_array, observe::json_object, observe::json_string;

namespace {

// An election takes less time, so it does not withdraw all nodes from a load balancer.
constexpr duration lease_grace = duration::seconds(5);
// The same for the failover of a shard, or the reconnection to a database.
constexpr duration type_grace = duration::seconds(5);

constexpr const char* page_key = "casty\npage";

// The reasons of `admin::obstacles`. Each one has a series from the start.
constexpr std::array<std::string_view, 18> obstacle_reasons{
    "left",         "removed", "seed_nodes",    "missing_founders", "forming",       "no_leader",
    "joining",      "journal", "lost_majority", "missing_quorum",   "missing_hosts", "copies",
    "lease_lapsed", "store",   "slow_store",    "disk_full",        "missing_seeds", "disk_error"};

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

bool has_lasted(const spawned_type& type) { return type.unchanged_for >= type_grace; }

std::string unusable_text(const spawned_type& type, const std::string& reason) {
  return "This node cannot use '" + type.name + "': " + reason + '.';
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
    observe::finding lapsed = reported("lease_lapsed");
    const std::string cause = blockage(now);
    lapsed.text += cause.empty() ? "" : ' ' + cause;
    return lapsed;
  }
  if (std::string lacking = copies_.unreadiness(); !lacking.empty()) {
    return observe::finding{"copies", std::move(lacking)};
  }
  if (!was_ready_ && !driver_.has_store() && lacks_voters(*core)) {
    return observe::finding{"voters",
                            "The cluster has too few voters yet. If this lasts, check the disks "
                            "and links of the members that do not vote."};
  }
  const std::vector<spawned_type> types = shards_.spawned_types();
  const auto is_unusable = [this](const spawned_type& each) {
    return (!was_ready_ || has_lasted(each)) && !why_unusable(each).empty();
  };
  if (!types.empty() && std::ranges::all_of(types, is_unusable)) {
    return observe::finding{"unusable_type",
                            unusable_text(types.front(), why_unusable(types.front()))};
  }
  was_ready_ = true;
  return std::nullopt;
}

// A shard that only lacks an owner gets one at once, unless it is pinned or an obstacle is known.
std::string admin::why_unusable(const spawned_type& type) const {
  const shard_table& table = driver_.core()->state()->get().shards;
  const auto found = table.find(type.name);
  std::string reason = copies_.obstacle_of(type.name);
  if (found == table.end() || !type.table_obstacle.empty()) {
    return reason.empty() ? type.table_obstacle : reason;
  }
  std::vector<shard_row> rows = found->second.rows;
  for (const shard_report& each : copies_.reports().shards_of(type.name)) {
    if (!each.waits_for.empty() || each.needs_recover) {
      rows[each.shard].owner = 0;
    }
  }
  std::set<member_id> seen{0};
  for (const shard_row& row : rows) {
    if (seen.insert(row.owner).second &&
        journals_.record_of(type.name, row.owner).problem.empty()) {
      return {};
    }
  }
  reason = reason.empty() ? journals_.problem_of(type.name) : reason;
  return reason.empty() && !found->second.definition.pinned_to.empty()
             ? "its shards wait for the members to which they are pinned"
             : reason;
}

void admin::add_types(observe::node_report& report, duration now) const {
  const bool has_lapsed = now - lease_grace >= driver_.core()->may_act_until();
  std::size_t count = 0;
  for (const spawned_type& each : shards_.spawned_types()) {
    const std::string reason = has_lasted(each) ? why_unusable(each) : "";
    if (++count <= detail::entity_type_labels_max) {
      report.metrics.add(
          {"type_usable", "0 if no shard of the type has been able to serve this node for 5 s."},
          {{"entity_type", each.name}}, reason.empty() && !has_lapsed);
    }
    const auto has_reason = [&](const auto& known) { return known.text.ends_with(reason + '.'); };
    if (!reason.empty() && std::ranges::none_of(report.findings, has_reason)) {
      report.findings.push_back({"unusable_type", unusable_text(each, reason)});
    }
  }
}

void admin::member_removed(duration now, const member& gone) {
  if (const membership* const core = driver_.core(); core != nullptr && core->self() != 0) {
    missing_.removed(now, gone, *core->state());
  }
}

void admin::add_peers(observe::node_report& report, duration now) const {
  const std::map<std::string, duration> missing = missing_.read(now);
  report.metrics.add({"cluster_missing_members", "Failed members that nobody has replaced."}, {},
                     missing.size());
  const std::string lost = list_text(missing, [](const auto& each) { return each.first; });
  if (!lost.empty()) {
    report.findings.push_back(
        {"missing_member", "The cluster has lost " + lost +
                               ". Start the node again, check its network, or add another one."});
  }
  std::string addresses;
  for (const auto& [id, each] : driver_.core()->state()->members()) {
    if (each.status == member_status::up && each.is_reachable &&
        settings_.has_bad_link(each.node.address)) {
      addresses += (addresses.empty() ? "" : ", ") + each.node.address;
    }
  }
  if (!addresses.empty()) {
    report.findings.push_back({"bad_link", "Messages from this node to " + addresses +
                                               " take seconds, or do not arrive. Check that the "
                                               "node runs, its load, and the network."});
  }
}

std::string admin::describe_missing(duration now) const {
  return json_array(missing_.read(now), [now](const auto& each) {
    const auto& [address, removed_at] = each;
    return json_object(
        {{"address", json_string(address)},
         {"seconds", std::to_string((now - removed_at).count() / duration::seconds(1).count())}});
  });
}

std::string admin::describe_findings(duration now) const {
  return json_array(report(now).findings, [](const observe::finding& each) {
    return json_object({{"kind", json_string(each.kind)}, {"text", json_string(each.text)}});
  });
}

observe::node_report admin::report(duration now) const {
  const membership* const core = driver_.core();
  const bool is_member = core != nullptr && core->self() != 0;
  const std::vector<obstacle> found = obstacles(now);
  observe::node_report made;
  made.unready = unreadiness(now, found);
  if (!last_ending_.empty() && !driver_.has_left()) {
    made.findings.push_back(
        {"no_member", "This node is not a member, because " + last_ending_ + '.'});
  }
  for (const obstacle& each : found) {
    made.findings.push_back({std::string(each.reason), each.text});
  }
  std::ranges::move(copies_.notes(), std::back_inserter(made.findings));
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
    add_types(made, now);
    add_peers(made, now);
    add_clocks(made, *core->state(), core->records());
    copies_.add_files(made);
    cluster_report_.add_to(made, *core->state(), contact_at(now), copies_.reports(),
                           settings_.unused());
    add_projections(made, *core->state(), journals_);
  }
  explain_links(settings_.link_problems(), made.findings);
  return made;
}

member_contact admin::contact_at(duration now) const {
  const membership& core = *driver_.core();
  member_contact contact;
  for (const auto& [id, each] : core.state()->members()) {
    if (core.has_leader() ? each.is_reachable : !is_silent(now, each.node.address)) {
      continue;
    }
    // With a store, the other members may still have a leader, and then send nothing to this node.
    const bool is_certain =
        core.has_leader() || !each.is_reachable || (has_lacked_leader(now) && !driver_.has_store());
    (is_certain ? contact.unreachable : contact.unknown).insert(id);
  }
  return contact;
}

void admin::announce_page(const std::string& host, std::uint16_t port) {
  const bool is_any = host == "0.0.0.0" || host == "::";
  const std::string named = is_any ? net::parts_of(settings_.address).host : host;
  const bool is_six = named.find(':') != std::string::npos;
  driver_.write_record(page_key, (is_six ? '[' + named + ']' : named) + ':' + std::to_string(port));
}

// A page on the loopback of another machine cannot be reached from here.
std::string admin::page_of(const member& owner) const try {
  const std::string* const address = driver_.core()->records().find(owner.id, page_key);
  if (address == nullptr) {
    return {};
  }
  const std::string host = net::parts_of(owner.node.address).host;
  const bool is_here = net::is_loopback(host) || host == net::parts_of(settings_.address).host;
  return is_here || !net::is_loopback(net::parts_of(*address).host) ? *address : "";
} catch (const error&) {
  return {};
}

std::optional<observe::entity_place> admin::place_of(duration now, const std::string& type,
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
  std::string problem = settings_.unused().is_dormant(type) ? "no member uses the type any more"
                                                            : journals_.problem_of(type);
  if (problem.empty() && owner != nullptr && contact_at(now).unreachable.contains(owner->id)) {
    problem = "its owner is unreachable";
  }
  if (problem.empty()) {
    problem = copies_.reports().obstacle_of(type, shard);
  }
  if (const std::string blocked = blockage(now); !blocked.empty()) {
    problem += (problem.empty() ? "" : ". ") + blocked;
  }
  return observe::entity_place{.owner = owner == nullptr ? "" : owner->node.address,
                               .is_local = rows[shard].owner == core->self(),
                               .obstacle = problem,
                               .page = owner == nullptr ? "" : page_of(*owner)};
}

std::string admin::describe_clients() const {
  const membership* const core = driver_.core();
  if (core == nullptr || core->self() == 0) {
    refuse("this node is not a member of a cluster; see casty cluster members");
  }
  return json_array(core->state()->get().clients.rows, [](const auto& each) {
    const auto& [id, client] = each;
    return json_object({{"id", std::to_string(id)},
                        {"label", json_string(client.label)},
                        {"host", json_string(client.host)},
                        {"started_at", std::to_string(client.started_us / 1'000'000)},
                        {"session", std::to_string(client.session)},
                        {"address", json_string(client.address)}});
  });
}

}  // namespace casty::cluster
