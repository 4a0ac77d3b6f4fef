#include "archive/dormant_data.hpp"

#include <algorithm>
#include <cstddef>
#include <set>
#include <vector>

#include "sharding/storage/journal_calls.hpp"
#include "sharding/storage/journal_claims.hpp"
#include "wire/fixed_name.hpp"

namespace casty::archive {

// A snapshot whose number is the last epoch of the dropped type, plus 1.
struct drop_mark {
  static constexpr fixed_name stored_name{"casty.dropped"};
};

namespace {

struct order_reply {
  journal_status status = {};
  cluster::storage_reports reports = {};
};

}  // namespace

dormant_data::dormant_data(part_client& client, std::string type)
    : client_(&client),
      type_(std::move(type)),
      state_(client.unused().listed.contains(type_) ? client.unused().listed.at(type_)
                                                    : client.unused().unlisted) {}

task<cluster::storage_reports> dormant_data::order(cluster::storage_order::verb action) const {
  auto asking =
      sharding::checked_call<order_reply>(client_->self(), [&](const reply_to<order_reply>& done) {
        client_->services().orders->give({action, type_, state_.last_epoch},
                                         [done](cluster::storage_reports reports) {
                                           done.tell({.reports = std::move(reports)});
                                         });
      });
  order_reply reply = co_await asking;
  if (reply.reports.empty()) {
    throw error(errc::unavailable, "this node is not a member of a cluster");
  }
  co_return std::move(reply.reports);
}

// The copy table has only the stores that were in sync at the end. The lists also have the hosts
// that have left before, with older copies. A file may have moved to another address.
cluster::node_reasons dormant_data::absent_hosts(const cluster::storage_reports& reports) const {
  std::set<cluster::store_id> present;
  for (const auto& [address, report] : reports) {
    present.insert(report.stores.begin(), report.stores.end());
  }
  const auto is_present = [&](cluster::store_id id) { return present.contains(id); };
  cluster::node_reasons absent;
  const auto add = [&](const std::string& address) {
    const auto found = reports.find(address);
    absent[address] = found == reports.end() ? "had copies and is not a member"
                      : found->second.failure.empty()
                          ? "had copies in a file that it has not opened"
                          : found->second.failure;
  };
  if (state_.copies) {
    for (const cluster::store_row& each : state_.copies->stores) {
      if (each.is_durable && !is_present(each.id)) {
        add(each.address);
      }
    }
  }
  for (const auto& [member, report] : reports) {
    for (const auto& [address, stores] : report.hosts) {
      const bool has_later_file = reports.contains(address) && !reports.at(address).stores.empty();
      if (!has_later_file && std::ranges::none_of(stores, is_present)) {
        add(address);
      }
    }
  }
  return absent;
}

task<dormant_coverage> dormant_data::coverage_by(const cluster_parts* exported) const {
  dormant_coverage coverage;
  const bool is_dropped = co_await find_drop(exported);
  if (is_dropped || state_.last_epoch == 0) {
    co_return coverage;
  }
  if (state_.copies) {
    coverage.omission = co_await omitted_copies();
    co_return coverage;
  }
  const bool is_included = co_await is_in_journals_of(exported);
  if (is_included) {
    coverage.included = {.system = exported->parts().front().layout->system,
                         .type = type_,
                         .kind = sharding::storage_kind::shared,
                         .num_shards = state_.definition.num_shards,
                         .is_data = sharding::is_data_protocol(state_.definition.protocol)};
  } else {
    coverage.omission = "it may have data in a journal that no exported type uses";
  }
  co_return coverage;
}

task<std::string> dormant_data::omitted_copies() const {
  if (state_.copies && !state_.copies->stores.empty() &&
      std::ranges::none_of(state_.copies->stores, &cluster::store_row::is_durable)) {
    co_return "";  // copies in memory have ended with their hosts
  }
  const cluster::storage_reports reports = co_await order(cluster::storage_order::verb::inspect);
  cluster::node_reasons reasons = absent_hosts(reports);
  bool has_store = false;
  for (const auto& [address, report] : reports) {
    has_store = has_store || !report.stores.empty();
    if (report.has_copies) {
      reasons[address] = "has data of it";
    }
  }
  if (reasons.empty() && !has_store) {
    co_return "no member has opened its files";
  }
  co_return cluster::reasons_text(reasons);
}

// An export copies these journals as a whole. A type claims each journal before its first write.
task<bool> dormant_data::is_in_journals_of(const cluster_parts* exported) const {
  const std::vector<std::string>& pinned_to = state_.definition.pinned_to;
  std::set<std::string> lacking;
  for (std::size_t at = 0; at < pinned_to.size() && at < state_.definition.num_shards; ++at) {
    lacking.insert(pinned_to[at]);
  }
  for (const part_ref& each : exported->parts()) {
    if (each.is_stream()) {
      continue;
    }
    part_call lookup = each.call(part_operation::last_events);
    lookup.values.names.push_back(sharding::claims_entity(each.layout->system, type_));
    bool has_claim = false;
    auto looking = look_up_all(*client_, lookup, [&](const streams::stream_record& found) {
      has_claim = !found.values.empty();
    });
    co_await looking;
    if (has_claim) {
      lacking.erase(client_->host_of(lookup));
      if (lookup.is_shared || lacking.empty()) {
        co_return true;
      }
    }
  }
  co_return false;
}

// Archives and listings leave out the names below a status.
std::string dormant_data::drop_entity(const storage_layout& keeper) const {
  return keeper.status_entity(0) + "/dropped/" + type_;
}

task<bool> dormant_data::find_drop(const cluster_parts* running) const {
  bool is_dropped = state_.is_dropped;
  for (const part_ref& each : running->parts()) {
    if (each.part == 0 && !is_dropped) {
      part_call lookup = each.call(part_operation::snapshots);
      lookup.values.names.push_back(drop_entity(*each.layout));
      auto looking = look_up_all(*client_, lookup, [&](const streams::stream_record& found) {
        is_dropped = found.number == state_.last_epoch + 1;
      });
      co_await looking;
    }
  }
  if (is_dropped) {
    client_->services().dormant->note_dropped(type_, state_.last_epoch);
  }
  co_return is_dropped;
}

task<void> dormant_data::record_drop(const cluster_parts* running) const {
  std::vector<part_call> writes;
  for (const part_ref& each : running->parts()) {
    if (each.part == 0) {
      sharding::record_packer records;
      records.add(streams::record_kind::snapshot, drop_entity(*each.layout), state_.last_epoch + 1,
                  stored_value::of(drop_mark()));
      writes.push_back(each.call(part_operation::write, {.records = records.text()}));
    }
  }
  auto writing = client_->call_all(std::move(writes));
  (void)co_await writing;
  client_->services().dormant->note_dropped(type_, state_.last_epoch);
}

}  // namespace casty::archive
