#include "cluster/admin/admin.hpp"

#include <algorithm>
#include <charconv>
#include <set>
#include <utility>

#include "casty/core/error.hpp"
#include "cluster/admin/link_findings.hpp"
#include "cluster/admin/refusal.hpp"
#include "cluster/state/list_text.hpp"
#include "cluster/state/shard_ranges.hpp"
#include "core/error_detail.hpp"
#include "core/hex_text.hpp"
#include "net/transport/host_and_port.hpp"
#include "observe/json_text.hpp"

namespace casty::cluster {

using observe::json_array, observe::json_bool, observe::json_object, observe::json_string,
    observe::json_strings;

namespace {

constexpr std::string_view lost_majority = "lost_majority";
// Without a leader, a voter counts as missing after this time without a message. Members then send
// a heartbeat to all others at least every 0.5 s.
constexpr duration silent_after = duration::seconds(2);

std::vector<std::string> missing_pinned_owners(const shard_type& type) {
  const std::vector<std::string>& addresses = type.definition.pinned_to;
  std::set<std::string> missing;
  for (std::size_t shard = 0; shard < type.rows.size() && !addresses.empty(); ++shard) {
    if (type.rows[shard].owner == 0) {
      missing.insert(addresses[shard % addresses.size()]);
    }
  }
  return {missing.begin(), missing.end()};
}

// The shards of a member, or those without an owner: "0-3,7".
std::string shard_ranges(const shard_type& type, member_id owner) {
  std::vector<std::uint32_t> owned;
  for (std::uint32_t shard = 0; shard < type.rows.size(); ++shard) {
    if (type.rows[shard].owner == owner) {
      owned.push_back(shard);
    }
  }
  return ranges_text(owned);
}

std::vector<std::string> describe_moves(const cluster_state& state,
                                        const shard_strategies* strategies, const std::string& type,
                                        const std::map<member_id, std::vector<shard_move>>& moves) {
  std::vector<std::string> described;
  for (const auto& [owner, planned] : moves) {
    for (const shard_move& each : planned) {
      if (each.type == type) {
        described.push_back(json_object(
            {{"shard", std::to_string(each.wanted.shard)},
             {"from", json_string(state.find(owner)->node.address)},
             {"to", json_string(state.find(each.wanted.owner)->node.address)},
             {"reason", json_string(reason_of_moves(state, strategies, type, owner))}}));
      }
    }
  }
  return described;
}

std::string_view text_of(member_status status) noexcept {
  switch (status) {
    case member_status::joining:
      return "joining";
    case member_status::up:
      return "up";
    case member_status::leaving:
      return "leaving";
  }
  return "";
}

// The program `casty` prints the first eight digits.
std::string json_journal_id(std::uint64_t id) {
  return json_string(detail::hex_of_number(id).substr(0, 8));
}

std::string store_text(const std::string& failure) {
  return "The store of the agreed log cannot be used: " + failure +
         (failure.ends_with('?') || failure.ends_with('.') ? "" : ".");
}

std::string idle_contact_text(const std::string& contact) {
  return contact +
         " runs, but its cluster admits no node, or its leader cannot reach this one. If casty "
         "cluster members shows no leader there, start the missing voters. If they are gone for "
         "good, use casty cluster take-over on " +
         contact + ".";
}

std::string restart_wait_text(const std::vector<std::string>& seeds,
                              const net::link_problems& problems) {
  return "This node was the last one to stop, so its data_dir may be an older copy. It waits until "
         "more than half of its seed_nodes have replied. Missing: " +
         list_text(seeds) + '.' +
         advice_on_missing(
             problems, seeds,
             "Start one of them. If they are gone for good, use casty cluster take-over.");
}

std::string seconds_since(duration now, duration then) {
  return std::to_string((now - then).count() / duration::seconds(1).count());
}

}  // namespace

void admin::state_changed(duration now) {
  const membership* const core = driver_.core();
  if (core == nullptr || core->self() == 0) {
    return;
  }
  last_ending_.clear();
  cluster_report_.state_changed(*core->state());
  missing_.state_changed(now, *core->state(), settings_.address);
  const auto& members = core->state()->members();
  std::erase_if(observations_, [&](const auto& each) { return !members.contains(each.first); });
  for (const auto& [id, each] : members) {
    observation& seen =
        observations_.try_emplace(id, observation{each.status, now, each.is_reachable, now})
            .first->second;
    if (std::exchange(seen.status, each.status) != each.status) {
      seen.status_since = now;
    }
    if (std::exchange(seen.is_reachable, each.is_reachable) != each.is_reachable) {
      seen.reachable_since = now;
    }
  }
  std::erase_if(heard_at_, [&](const auto& each) { return now - each.second > silent_after; });
  const auto up = std::ranges::count_if(
      members, [](const auto& each) { return each.second.status == member_status::up; });
  has_met_quorum_ = has_met_quorum_ || up >= std::ptrdiff_t{settings_.required_quorum};
}

void admin::membership_ended() {
  observations_.clear();
  heard_at_.clear();
  missing_ = {};
  was_ready_ = false;
}

std::string admin::status(duration now) const {
  const membership* const core = driver_.core();
  const bool is_member = core != nullptr && core->self() != 0;
  const std::uint64_t cluster_id = core == nullptr ? 0 : core->cluster_id();
  std::string leader = "null";
  std::vector<std::string> members;
  const member_contact contact = is_member ? contact_at(now) : member_contact();
  if (is_member) {
    const member* const leading = core->state()->find_log(core->log().leader);
    if (core->has_leader() && leading != nullptr) {
      leader = json_string(leading->node.address);
    }
    for (const auto& [id, each] : core->state()->members()) {
      members.push_back(describe(now, each, contact));
    }
  }
  std::vector<std::string> notes;
  observe::node_report noted;
  noted.findings = copies_.notes();
  if (is_member) {
    add_projections(noted, *core->state(), journals_);
    add_dormant_types(noted, settings_.unused());
    add_clocks(noted, *core->state(), core->records());
  }
  if (transfers_.has_paused_shards()) {
    notes.emplace_back(
        "An import has paused stored work and projections until: casty cluster resume");
  }
  if (transfers_.has_stalled()) {
    notes.emplace_back(
        "The export of this node makes no progress; its disk may hang. To end it, run: casty "
        "cluster resume");
  }
  for (const observe::finding& each : noted.findings) {
    notes.push_back(each.text);
  }
  const std::string waiting = json_array(obstacles(now), [](const obstacle& each) {
    return json_object({{"reason", json_string(each.reason)},
                        {"text", json_string(each.text)},
                        {"nodes", json_strings(each.nodes)}});
  });
  return json_object(
      {{"version", std::string(admin_version)},
       {"node", json_string(settings_.address)},
       {"cluster", json_string(settings_.cluster)},
       {"cluster_id", json_string(std::to_string(cluster_id))},
       {"log_index", std::to_string(core == nullptr ? 0 : core->log().last_index)},
       {"has_log_store", json_bool(driver_.has_store())},
       {"is_member", json_bool(is_member)},
       {"may_act", json_bool(is_member && now < core->may_act_until())},
       {"is_ready", json_bool(!unreadiness(now, obstacles(now)))},
       {"leader", leader},
       {"members", json_array(members)},
       {"missing", describe_missing(now)},
       {"client_count", std::to_string(is_member ? core->state()->get().clients.rows.size() : 0)},
       {"shards", json_array(is_member ? describe_shards(contact) : std::vector<std::string>())},
       {"notes", json_strings(notes)},
       {"backups", copies_.describe_backups()},
       {"transfer", transfers_.describe_last()},
       {"is_transferring", json_bool(transfers_.is_busy())},
       {"waiting", waiting}});
}

std::string admin::describe(duration now, const member& described,
                            const member_contact& contact) const {
  const auto known = observations_.find(described.id);
  const observation seen = known == observations_.end()
                               ? observation{.status_since = now, .reachable_since = now}
                               : known->second;
  const bool is_reachable = !contact.unreachable.contains(described.id);
  const duration reachable_since = is_reachable == described.is_reachable
                                       ? seen.reachable_since
                                       : driver_.core()->leader_seen_at();
  const bool votes = std::ranges::count(driver_.core()->log().voters, described.node.log_id) != 0;
  return json_object({{"id", std::to_string(described.id)},
                      {"address", json_string(described.node.address)},
                      {"roles", json_strings(described.node.roles)},
                      {"version", json_string(described.node.version)},
                      {"status", json_string(text_of(described.status))},
                      {"status_seconds", seconds_since(now, seen.status_since)},
                      {"is_reachable", json_bool(is_reachable)},
                      {"is_reachable_known", json_bool(!contact.unknown.contains(described.id))},
                      {"is_reachable_seconds", seconds_since(now, reachable_since)},
                      {"votes", json_bool(votes)}});
}

// For each type: the shards that the members own, and the moves that the leader requests next.
std::vector<std::string> admin::describe_shards(const member_contact& contact) const {
  const cluster_state& state = *driver_.core()->state();
  const shard_strategies* const strategies = &shards_.strategies();
  std::map<member_id, std::vector<shard_move>> moves = plan_moves(state, strategies);
  std::vector<std::string> types;
  const unused_types unused = settings_.unused();
  for (const auto& [name, type] : state.get().shards) {
    if (unused.is_dropped(name)) {
      continue;
    }
    const auto owned_by = [&](member_id owner) {
      return std::to_string(std::ranges::count(type.rows, owner, &shard_row::owner));
    };
    std::vector<std::string> hosts;
    bool is_replaced = false;
    // A cluster that waits for the journal of another one has no hosts.
    for (const member_id id : type.hosts.empty() ? type.users : type.hosts) {
      is_replaced = is_replaced || !journals_.record_of(name, id).successors.empty();
    }
    for (const member_id id : type.hosts) {
      const auto moving = std::ranges::count(moves[id], name, &shard_move::type);
      const std::string reason = moving == 0 ? "" : reason_of_moves(state, strategies, name, id);
      const journal_record record = journals_.record_of(name, id);
      hosts.push_back(json_object({{"address", json_string(state.find(id)->node.address)},
                                   {"shards", owned_by(id)},
                                   {"shard_numbers", json_string(shard_ranges(type, id))},
                                   {"moving", std::to_string(moving)},
                                   {"reason", json_string(reason)},
                                   {"journals", json_array(record.journal_ids, json_journal_id)}}));
    }
    types.push_back(
        json_object({{"type", json_string(name)},
                     {"protocol", json_string(type.definition.protocol)},
                     {"num_shards", std::to_string(type.rows.size())},
                     {"without_owner", owned_by(0)},
                     {"without_owner_numbers", json_string(shard_ranges(type, 0))},
                     {"is_dormant", json_bool(unused.is_dormant(name))},
                     {"is_replaced", json_bool(is_replaced)},
                     {"hosts", json_array(hosts)},
                     {"copies", copies_.describe(name, contact)},
                     {"moves", json_array(describe_moves(state, strategies, name, moves))}}));
  }
  return types;
}

admin::obstacle admin::disk_obstacle(const error& failure) {
  if (failure.code() == errc::full) {
    return {"disk_full",
            "The disk with data_dir is full, so this node does not vote or lead. Free some space; "
            "the node tries again each second."};
  }
  return {"disk_error", "The disk with data_dir fails, so this node does not vote or lead: " +
                            std::string(detail::detail_of(failure)) +
                            ". Check the disk, and keep its files; the node tries again each "
                            "second."};
}

std::vector<admin::obstacle> admin::membership_obstacles(duration now) const {
  const membership* const core = driver_.core();
  if (driver_.has_left()) {
    return {
        {"left", "This node has left its cluster. It can join again when its program restarts."}};
  }
  if (const std::string failure = driver_.store_failure(); !failure.empty()) {
    return {{"store", store_text(failure)}};
  }
  std::vector<obstacle> found;
  if (const std::optional<error> failure = driver_.disk_failure()) {
    found.push_back(disk_obstacle(*failure));
  }
  if (core == nullptr && !found.empty()) {
    return found;
  }
  if (core == nullptr) {
    return {driver_.has_store()
                ? obstacle{"joining", "This node joins the cluster in its store within a minute."}
                : obstacle{"removed",
                           "This node was removed from its cluster, and joins again "
                           "within a minute."}};
  }
  if (const std::vector<std::string> seeds = driver_.awaited_seeds(); !seeds.empty()) {
    found.push_back({"missing_seeds", restart_wait_text(seeds, settings_.link_problems()), seeds});
  } else if (const std::string contact = core->idle_contact(); !contact.empty()) {
    found.push_back({lost_majority, idle_contact_text(contact), {contact}});
  } else if (core->cluster_id() == 0) {
    if (const std::string problem = seeds_.problem(); !problem.empty()) {
      found.push_back({"seed_nodes", problem + "."});
    }
    if (std::vector<std::string> missing = core->missing_founders(); !missing.empty()) {
      std::string advice = "If they are gone for good, use casty cluster form";
      for (const std::string& each : missing) {
        advice += " --without " + each;
      }
      found.push_back({"missing_founders",
                       "No cluster forms before all founders run. Missing: " + list_text(missing) +
                           '.' + advice_on_missing(settings_.link_problems(), missing, advice),
                       std::move(missing)});
    }
    if (found.empty()) {
      found.push_back({"forming", "The founders are about to form the cluster."});
    }
  } else if (core->state() != nullptr && !core->has_leader()) {
    found.push_back(missing_leader(now));
  } else if (core->self() == 0) {
    found.push_back({"joining", "This node waits until the leader admits it."});
  }
  return found;
}

std::vector<admin::obstacle> admin::obstacles(duration now) const {
  const membership* const core = driver_.core();
  std::vector<obstacle> found = membership_obstacles(now);
  if (core == nullptr || core->self() == 0) {
    return found;
  }
  const auto& members = core->state()->members();
  if (!has_met_quorum_) {
    found.push_back({"missing_quorum", "The program starts when " +
                                           std::to_string(settings_.required_quorum) +
                                           " members are up (required_quorum)."});
  }
  const unused_types unused = settings_.unused();
  for (const auto& [name, type] : core->state()->get().shards) {
    if (unused.is_dormant(name)) {
      continue;
    }
    const bool has_free = std::ranges::find(type.rows, 0, &shard_row::owner) != type.rows.end();
    // A member becomes a host only after it has checked its journal.
    const std::string journal_problem = journals_.problem_of(name);
    if (has_free && type.hosts.empty() && journal_problem.empty() &&
        !copies_.has_closed_store(name)) {
      found.push_back({"missing_hosts", "No member can own the shards of '" + name +
                                            "': none with the required role has started them."});
    } else if (const std::vector<std::string> missing = missing_pinned_owners(type);
               !missing.empty()) {
      found.push_back({"missing_hosts",
                       "Shards of '" + name + "' wait for the members to which they are pinned: " +
                           list_text(missing) + ".",
                       missing});
    }
    if (!journal_problem.empty()) {
      found.push_back({"journal", "Entities of '" + name + "': " + journal_problem + "."});
    }
    if (const std::vector<std::string> slow = copies_.slow_stores(name); !slow.empty()) {
      found.push_back(
          {"slow_store",
           "The store of '" + name + "' on " + list_text(slow) +
               " is slow or hangs. Other copies serve its shards where they can. Check that disk.",
           slow});
    }
    if (const std::string problem = copies_.obstacle_of(name); !problem.empty()) {
      found.push_back({"copies", "Entities of '" + name + "': " + problem + "."});
    } else if (const std::string catch_up = copies_.catch_up_of(name); !catch_up.empty()) {
      found.push_back({"copies", "Entities of '" + name + "': " + catch_up + "."});
    }
  }
  if (now >= core->may_act_until() && members.at(core->self()).status != member_status::leaving) {
    found.push_back({"lease_lapsed",
                     "This node has no contact with the leader. Its member lease has lapsed, so it "
                     "may not act for the cluster."});
  }
  return found;
}

bool admin::is_silent(duration now, const std::string& address) const {
  const auto heard = heard_at_.find(address);
  return address != settings_.address &&
         (heard == heard_at_.end() || now - heard->second > silent_after);
}

// By then, each member that lacks the leader, too, sends heartbeats to all others.
bool admin::has_lacked_leader(duration now) const {
  const membership& core = *driver_.core();
  return now - core.leader_seen_at() > core.heartbeats_to_all_delay() + silent_after;
}

admin::obstacle admin::missing_leader(duration now) const {
  const membership& core = *driver_.core();
  const std::vector<std::uint64_t>& voters = core.log().voters;
  const std::size_t needed = voters.size() / 2 + 1;
  const std::vector<std::uint64_t> lost = core.lost_voters();
  std::vector<std::string> missing;
  std::vector<std::string> named;
  for (const std::uint64_t voter : voters) {
    const member* const found = core.state()->find_log(voter);
    const std::string address = found == nullptr ? "a former member" : found->node.address;
    const bool is_lost = std::ranges::find(lost, voter) != lost.end();
    if (is_lost || is_silent(now, address)) {
      missing.push_back(address);
      named.push_back(address + (is_lost ? " (has lost its log)" : ""));
    }
  }
  if (driver_.has_store()) {
    return {
        "no_leader",
        "This node has no contact with a leader. If that lasts, check that the nodes reach each "
        "other at their advertised addresses, and have the same secret."};
  }
  if (voters.size() - missing.size() >= needed || !has_lacked_leader(now)) {
    return {"no_leader",
            "The cluster has no leader. If no election ends this within seconds, run casty top on "
            "each voter: a full or failing disk, or a broken link, keeps it from voting."};
  }
  return {lost_majority,
          "The cluster has no leader: " + std::to_string(needed) + " of " +
              std::to_string(voters.size()) + " voters must run. Missing: " + list_text(named) +
              '.' +
              advice_on_missing(settings_.link_problems(), missing,
                                "If they are gone for good, use casty cluster take-over."),
          missing};
}

std::string admin::missing_majority(duration now) const {
  const membership* const core = driver_.core();
  if (const std::vector<std::string> seeds = driver_.awaited_seeds(); !seeds.empty()) {
    return restart_wait_text(seeds, settings_.link_problems());
  }
  if (core != nullptr && !core->idle_contact().empty()) {
    return idle_contact_text(core->idle_contact());
  }
  if (core == nullptr || core->state() == nullptr || !core->lacks_leader()) {
    return {};
  }
  obstacle found = missing_leader(now);
  return found.reason == lost_majority ? std::move(found.text) : std::string();
}

std::string admin::blockage(duration now) const {
  const std::string failure = driver_.store_failure();
  return failure.empty() ? missing_majority(now) : store_text(failure);
}

void admin::require_raft(const std::string& command) const {
  refuse_if(driver_.has_store(),
            command +
                " is not needed: the agreed log is in a store, so any node that reaches the "
                "store continues the cluster by itself");
}

void admin::require_leader() const {
  const membership* const core = driver_.core();
  refuse_if(core == nullptr || core->self() == 0 || !core->has_leader(),
            "this node is not a member of a cluster with a leader; see casty cluster members");
}

void admin::leave() {
  refuse_if(driver_.has_left(), "this node has left its cluster already");
  driver_.leave();
}

// The leader removes unreachable members without being asked.
void admin::remove(const std::string& id) {
  const membership* const core = driver_.core();
  refuse_if(core == nullptr || core->self() == 0,
            "this node is not a member of a cluster, so it cannot remove others");
  member_id removed = 0;
  const auto parsed = std::from_chars(id.data(), id.data() + id.size(), removed);
  refuse_if(parsed.ptr != id.data() + id.size() || removed == 0,
            "'" + id + "' is not the id of a member");
  refuse_if(removed == core->self(), "a node does not remove itself, it leaves");
  refuse_if(!core->has_leader(),
            "the cluster has no leader, and only the leader can remove a member");
  driver_.ask_to_leave(removed);
}

// All missing founders must be named, so that the operator has thought of each.
void admin::form(std::vector<std::string> excluded) {
  require_raft("form");
  const membership* const core = driver_.core();
  refuse_if(core == nullptr || core->cluster_id() != 0 || !core->is_founder() ||
                !driver_.awaited_seeds().empty(),
            "only a founder that has no cluster yet can form one");
  const std::vector<std::string> missing = core->missing_founders();
  for (std::string& each : excluded) {
    const auto found = std::ranges::find_if(
        missing, [&](const std::string& founder) { return net::is_same_address(founder, each); });
    refuse_if(found == missing.end(),
              each + " is not a missing founder. Missing: " + list_text(missing));
    each = *found;
  }
  for (const std::string& each : missing) {
    refuse_if(std::ranges::find(excluded, each) == excluded.end(),
              "the founder " + each + " does not run either. Start it, or exclude it as well");
  }
  driver_.form_without(excluded);
}

void admin::take_over(duration now) {
  require_raft("take-over");
  if (!driver_.awaited_seeds().empty()) {
    driver_.resume_alone();
    return;
  }
  refuse_if(!driver_.can_take_over(),
            "only a member of a cluster without a leader can take it over");
  refuse_if(missing_leader(now).reason != lost_majority,
            "most voters may still run, and elect a leader. There is nothing to take over yet");
  refuse_if(
      !driver_.take_over(),
      "this node has left the cluster, so it cannot continue it. Start the node that was stopped "
      "last. If it is gone, empty the data_dir of all nodes, and use casty cluster form "
      "--without HOST:PORT");
}

void admin::claim(const std::string& type) {
  refuse_if(!journals_.overrule_successors(type),
            "no member has found that another cluster uses a journal of '" + type + "'");
}

}  // namespace casty::cluster
