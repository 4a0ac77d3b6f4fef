#include "cluster/admin/cluster_report.hpp"

#include <algorithm>
#include <cstddef>
#include <set>
#include <utility>

#include "cluster/services/cluster_clock.hpp"
#include "cluster/state/list_text.hpp"

namespace casty::cluster {

namespace {

// A shorter lag is normal after a failover.
constexpr std::int64_t reported_lag_seconds_min = 5;

void add_members(observe::node_report& report, const cluster_state& state,
                 const member_contact& contact) {
  std::map<member_status, std::size_t> counts;
  std::string addresses;
  for (const auto& [id, each] : state.members()) {
    ++counts[each.status];
    if (!each.is_reachable && contact.unreachable.contains(id)) {
      addresses += (addresses.empty() ? "" : ", ") + each.node.address;
    }
  }
  for (const auto& [status, name] :
       {std::pair(member_status::joining, "joining"), std::pair(member_status::up, "up"),
        std::pair(member_status::leaving, "leaving")}) {
    report.metrics.add({"cluster_members", "Members of the cluster."}, {{"status", name}},
                       counts[status]);
  }
  report.metrics.add({"cluster_unreachable_members", "Members that others cannot reach."}, {},
                     contact.unreachable.size());
  if (!addresses.empty()) {
    report.findings.push_back({"unreachable", "The other members cannot reach " + addresses + '.'});
  }
}

void add_lags(observe::node_report& report, const std::string& name, const metric_labels& labels,
              const replicated_type& type, const copy_reports& copies) {
  std::map<std::string, copy_reports::store_lag> by_address;
  copy_reports::store_lag whole;
  for (const auto& [id, lag] : copies.lags_of(name)) {
    if (const store_row* const store = find_store(type, id);
        store != nullptr && store->member != 0) {
      whole.add(lag);
      by_address[store->address].add(lag);
    }
  }
  report.metrics.add({"replication_lagging_copies", "Copies of shards that are behind."}, labels,
                     whole.shards);
  report.metrics.add({"replication_lag_max", "Changes that the copy furthest behind lacks."},
                     labels, whole.most);
  for (const auto& [address, lag] : by_address) {
    std::string text = "The replica of '" + name + "' on ";
    text += address + " lags in " + shards_text(lag.shards);
    text += ", by up to " + std::to_string(lag.most) + " changes.";
    report.findings.push_back({"lagging_replica", std::move(text)});
  }
}

void add_copies(observe::node_report& report, const std::string& name, const metric_labels& labels,
                const replicated_type& type, const member_contact& contact,
                const copy_reports& reports) {
  const std::vector<shard_report> shards = reports.shards_of(name);
  const auto is_present = [&](store_id id) {
    const store_row* const store = find_store(type, id);
    return store != nullptr && store->member != 0 && !contact.unreachable.contains(store->member);
  };
  const std::size_t wanted = std::size_t{type.rules.replicas} + 1;
  std::size_t fewest = wanted;
  std::size_t lacking = 0;
  for (const copy_row& row : type.rows) {
    const auto copies = static_cast<std::size_t>(std::ranges::count_if(row.in_sync, is_present));
    fewest = std::min(fewest, copies);
    lacking += copies < wanted ? 1 : 0;
  }
  report.metrics.add({"replication_copies_wanted", "Copies that each shard should have."}, labels,
                     wanted);
  report.metrics.add({"replication_copies_in_sync_min", "The fewest copies in sync of any shard."},
                     labels, fewest);
  report.metrics.add({"replication_shards_waiting", "Replicated shards that cannot serve."}, labels,
                     std::ranges::count_if(shards, [](const shard_report& each) {
                       return !each.waits_for.empty() || each.needs_recover;
                     }));
  add_lags(report, name, labels, type, reports);
  if (lacking != 0) {
    report.findings.push_back({"few_copies",
                               "'" + name + "' has " + shards_text(lacking) + " with fewer than " +
                                   std::to_string(wanted) + " copies in sync; the fewest are " +
                                   std::to_string(fewest) + '.',
                               false});
  }
}

// The owner of some parts of a type.
struct part_owner {
  std::size_t parts = 0;
  const projection_record* record = nullptr;
};

void add_projection(observe::node_report& report, const std::string& type, const std::string& name,
                    const std::map<std::string, part_owner>& owners) {
  const std::string subject = "The projection '" + name + "' of '" + type + "' ";
  std::int64_t lag_seconds = 0;
  std::size_t missing = 0;
  for (const auto& [address, owner] : owners) {
    std::string text = subject;
    const auto found = owner.record->projections.find(name);
    if (found == owner.record->projections.end()) {
      missing += owner.parts;
      text += "does not run on " + address + ", which owns " + std::to_string(owner.parts);
      report.findings.push_back(
          {"missing_projection", text + " of its parts. Call project on all nodes."});
      continue;
    }
    const projection_lag& lag = found->second;
    lag_seconds = std::max(lag_seconds, lag.seconds);
    if (lag.seconds >= reported_lag_seconds_min) {
      text += "lags by " + std::to_string(lag.seconds) + " s on " + address;
      text += lag.problem.empty() ? "." : "; " + lag.problem + '.';
      report.findings.push_back({"lagging_projection", std::move(text)});
    }
  }
  const metric_labels labels{{"entity_type", type}, {"projection", name}};
  report.metrics.add(
      {"projection_lag_seconds", "Time for which the slowest part of a projection is behind."},
      labels, lag_seconds);
  report.metrics.add(
      {"projection_parts_missing", "Parts whose owner has not started the projection."}, labels,
      missing);
}

void add_holds(observe::node_report& report, const std::string& type,
               const std::set<std::string>& running, deletion_holds holds) {
  for (const std::string& name : running) {
    holds.try_emplace(name);
  }
  for (const auto& [name, seconds] : holds) {
    report.metrics.add(
        {"projection_hold_seconds", "Time for which deletions of events wait for a projection."},
        {{"entity_type", type}, {"projection", name}}, seconds);
    if (seconds >= reported_hold_seconds) {
      std::string text = "The projection '" + name + "' of '";
      text += type + "' has held back the deletion of events for " + std::to_string(seconds);
      text += running.contains(name) ? " s. Repair it" : " s, and no member runs it. Start it";
      text += ", or run: casty cluster retire " + type + ' ';
      report.findings.push_back({"held_deletion", text + name});
    }
  }
}

}  // namespace

void add_dormant_types(observe::node_report& report, const unused_types& unused) {
  std::size_t count = 0;
  for (const auto& [name, type] : unused.listed) {
    if (type.is_dormant() && !type.is_dropped) {
      ++count;
      std::string text = "'" + name + "' is dormant: no member uses it. If the program needs it, ";
      text += "start it before started(). To delete its data, run: casty cluster drop " + name;
      report.findings.push_back({"dormant_type", std::move(text), false});
    }
  }
  report.metrics.add({"cluster_dormant_types", "Types that no member uses, until their drop."}, {},
                     count);
}

void add_projections(observe::node_report& report, const cluster_state& state,
                     const node_journals& journals) {
  for (const auto& [type, table] : state.get().shards) {
    std::map<member_id, projection_record> records = journals.projections_of(type);
    std::set<std::string> names;
    std::size_t parts = 0;
    for (const auto& [writer, record] : records) {
      parts = std::max<std::size_t>(parts, record.parts);
      for (const auto& each : record.projections) {
        names.insert(each.first);
      }
    }
    std::map<std::string, part_owner> owners;
    for (std::size_t part = 0; part < std::min(parts, table.rows.size()); ++part) {
      if (const member* const found = state.find(table.rows[part].owner)) {
        part_owner& owner = owners[found->node.address];
        owner = {owner.parts + 1, &records[found->id]};
      }
    }
    for (const std::string& name : names) {
      add_projection(report, type, name, owners);
    }
    add_holds(report, type, names, journals.holds_of(type));
  }
}

void add_clocks(observe::node_report& report, const cluster_state& state, const gossip& records) {
  std::size_t wrong = 0;
  for (const auto& [id, each] : state.members()) {
    if (const std::string* const seconds = records.find(id, cluster_clock::error_key)) {
      ++wrong;
      const bool is_behind = seconds->starts_with('-');
      report.findings.push_back({"wrong_clock", "The wall clock of " + each.node.address + " is " +
                                                    seconds->substr(is_behind ? 1 : 0) +
                                                    (is_behind ? " s behind" : " s ahead of") +
                                                    " the other members. Check its time service."});
    }
  }
  report.metrics.add(
      {"cluster_wrong_clocks", "Members whose wall clocks differ from the others by over 5 s."}, {},
      wrong);
}

void cluster_report::state_changed(const cluster_state& state) {
  for (const auto& [name, type] : state.get().shards) {
    seen_owners& seen = types_[name];
    if (std::exchange(seen.changed_at, type.changed_at) == type.changed_at) {
      continue;
    }
    seen.owners.resize(type.rows.size());
    for (std::size_t shard = 0; shard < type.rows.size(); ++shard) {
      if (const member_id owner = type.rows[shard].owner; owner != 0) {
        const member_id former = std::exchange(seen.owners[shard], owner);
        seen.moves += former != 0 && former != owner ? 1 : 0;
      }
    }
  }
}

void cluster_report::add_to(observe::node_report& report, const cluster_state& state,
                            const member_contact& contact, const copy_reports& copies,
                            const unused_types& unused) const {
  add_members(report, state, contact);
  add_dormant_types(report, unused);
  const client_table& clients = state.get().clients;
  report.metrics.add({"cluster_clients", "Clients that have a session."}, {}, clients.rows.size());
  report.metrics.add({"cluster_client_admissions_total", "Sessions that the cluster has admitted."},
                     {}, clients.admitted);
  std::size_t count = 0;
  for (const auto& [name, type] : state.get().shards) {
    if (unused.is_dormant(name)) {
      continue;
    }
    const metric_labels labels{
        {"entity_type", ++count <= detail::entity_type_labels_max ? name : "other"}};
    const auto unowned =
        static_cast<std::size_t>(std::ranges::count(type.rows, 0, &shard_row::owner));
    const auto seen = types_.find(name);
    report.metrics.add({"shards", "Shards of a type in the whole cluster."}, labels,
                       type.rows.size());
    report.metrics.add({"shards_without_owner", "Shards that no member owns."}, labels, unowned);
    report.metrics.add({"shard_moves_total", "Changes of an owner that this node has seen."},
                       labels, seen == types_.end() ? 0 : seen->second.moves);
    if (unowned != 0) {
      report.findings.push_back(
          {"no_owner", "'" + name + "' has " + shards_text(unowned) + " without an owner."});
    }
    if (const replicated_type* const replicated = find_copies(state.get().copies, name)) {
      add_copies(report, name, labels, *replicated, contact, copies);
    }
  }
}

}  // namespace casty::cluster
