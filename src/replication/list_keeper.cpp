#include "replication/list_keeper.hpp"

#include <algorithm>
#include <map>
#include <utility>

#include "cluster/membership/record_text.hpp"

namespace casty::replication {

// The content of `store_list::details`.
struct list_details {
  std::uint64_t version = 0;  // of the list; it differs after release 0.3 has written one
  host_list hosts = {};
  std::map<std::uint64_t, dispute> disputes = {};
  std::uint64_t probes = 0;
};

host_list hosts_in(const streams::store_list& list) {
  return cluster::record_value<list_details>(&list.details).hosts;
}

list_keeper::list_keeper(stream_context& context, cluster::copy_directory& directory,
                         const chosen_options& options) noexcept
    : context_(&context),
      directory_(&directory),
      rules_(options.rules),
      settings_{.wants_floor = rules_.min_acks ? rules_.min_acks != 0U
                                               : rules_.replicas >= 2 && !options.serves_alone},
      record_{.is_durable = context.is_durable},
      published_(record_) {
  context.wants_floor = settings_.wants_floor;
}

void list_keeper::reset(streams::store_list stored, bool has_copies) {
  auto details = cluster::record_value<list_details>(&stored.details);
  context_->hosts = details.version == stored.version ? details.hosts : host_list();
  context_->disputes = std::move(details.disputes);
  stored_ = std::move(stored);
  cluster_id_ = 0;
  record_.store = context_->store;
  record_.is_blank = !has_copies && stored_.version == 0;
  record_.has_failed = false;
  record_.is_damaged = false;
  record_.list = context_->hosts;
  publish();
  announce(true);
}

void list_keeper::store_failed(bool stays_closed) {
  record_.has_failed = true;
  record_.is_damaged = stays_closed;
  publish();
}

// The floor is announced as `min_acks`, so that the primaries on all nodes obey it.
void list_keeper::announce(bool is_opened) {
  cluster::replication_rules rules = rules_;
  if (!rules.min_acks && settings_.wants_floor && context_->hosts.has_floor()) {
    rules.min_acks = 1;
  }
  if (std::exchange(context_->own_rules, rules) != rules || is_opened) {
    directory_->open_store(context_->type, {context_->store, context_->is_durable, rules});
  }
}

// While a shard has no set, it may still wait for a store of the earlier list.
void list_keeper::review() {
  const copy_view& view = *context_->view;
  if (!context_->is_open()) {
    return;
  }
  if (std::exchange(cluster_id_, view.cluster_id) != view.cluster_id) {
    context_->inherited_list = {stored_.version, stored_.stores, stored_.added};
    context_->was_doubled = context_->hosts.is_doubled;
    settings_.has_seen_leaving = false;
    staying_.clear();
  }
  // After a stop of all nodes, a stored log still has their former members, which leave.
  for (const member_id each : std::exchange(staying_, {})) {
    settings_.has_seen_leaving = settings_.has_seen_leaving || has(view.leaving, each);
  }
  const bool is_whole = has_all_sets(view);
  streams::store_list list = is_whole ? streams::store_list{.version = view.version} : stored_;
  for (const cluster::store_row& each : view.stores) {
    if (!has(view.leaving, each.member)) {
      staying_.push_back(each.member);
    }
    if (is_whole) {
      list.stores.push_back(each.id);
    } else if (!has(list.added, each.id)) {
      list.added.push_back(each.id);
    }
  }
  context_->hosts = next_hosts(std::move(context_->hosts), view, settings_);
  if (is_whole && context_->is_durable &&
      (outside_.stores != list.stores || outside_.hosts != context_->hosts)) {
    outside_ = {list.version, list.stores, context_->hosts};
    directory_->keep_outside(context_->type, outside_);
  }
  record_.is_blank = record_.is_blank && std::ranges::all_of(view.shards, [](const auto& each) {
                       return each.copies.version == 0;
                     });
  write(std::move(list));
  publish();
  announce(false);
}

void list_keeper::write(streams::store_list list) {
  list.details = cluster::record_text(
      list_details{list.version, context_->hosts, context_->disputes, probes_});
  if (list != stored_) {
    stored_ = list;
    context_->out.write.list = std::move(list);
  }
}

void list_keeper::written(const streams::store_list& list) {
  record_.list = hosts_in(list);
  publish();
}

void list_keeper::probe() {
  ++probes_;
  write(stored_);
}

void list_keeper::set_slow(bool is_slow) {
  if (std::exchange(record_.is_slow, is_slow) == is_slow) {
    return;
  }
  if (is_slow) {
    context_->log.warning(
        "the store of a replicated type is slow or hangs, so other nodes take its shards where "
        "they can; check the disk",
        {{"type", context_->type}});
  } else {
    context_->log.info("the store of a replicated type is fast again", {{"type", context_->type}});
  }
  publish();
}

void list_keeper::set_warming(bool is_warming) {
  if (std::exchange(record_.is_warming, is_warming) != is_warming) {
    publish();
  }
}

void list_keeper::set_histories(std::vector<cluster::side_history> histories) {
  if (record_.histories != histories || !histories.empty()) {
    record_.histories = std::move(histories);
    write(stored_);
    publish();
  }
}

void list_keeper::publish() {
  if (published_ != record_) {
    published_ = record_;
    directory_->publish(context_->type, record_);
  }
}

}  // namespace casty::replication
