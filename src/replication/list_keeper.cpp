#include "replication/list_keeper.hpp"

#include <algorithm>
#include <utility>

namespace casty::replication {

void list_keeper::reset(streams::store_list stored) {
  stored_ = std::move(stored);
  cluster_id_ = 0;
}

// While a shard has no set, it may still wait for a store of the earlier list.
void list_keeper::review() {
  const cluster::copy_view& view = *context_->view;
  if (!context_->is_open() || !context_->is_durable) {
    return;
  }
  if (std::exchange(cluster_id_, view.cluster_id) != view.cluster_id) {
    context_->inherited_list = stored_;
  }
  const bool has_all_sets = std::ranges::none_of(
      view.shards, [](const cluster::shard_copies& each) { return each.copies.in_sync.empty(); });
  streams::store_list list = has_all_sets ? streams::store_list{.version = view.version} : stored_;
  for (const cluster::store_row& each : view.stores) {
    if (has_all_sets) {
      list.stores.push_back(each.id);
    } else if (!has(list.added, each.id)) {
      list.added.push_back(each.id);
    }
  }
  if (list != stored_) {
    stored_ = list;
    context_->out.write.list = std::move(list);
  }
}

}  // namespace casty::replication
