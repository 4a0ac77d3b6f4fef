// The actor that carries out a `storage_order` in the journals of its node.
#include <algorithm>
#include <cstdint>
#include <functional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "casty/cluster/system.hpp"
#include "cluster/services/node_services.hpp"
#include "cluster/services/storage_orders.hpp"
#include "persistence/admission.hpp"
#include "persistence/current_failure.hpp"
#include "persistence/streams/stream_store.hpp"
#include "replication/list_keeper.hpp"
#include "runtime/system/own_actors.hpp"
#include "sharding/storage/journal_calls.hpp"
#include "sharding/storage/journal_claims.hpp"

namespace casty {

namespace archive {
namespace {

using cluster::storage_order;
using stored_copies = streams::journal_contents::replicated_type;

// One write, so each store has all its data, or none. It keeps its list until the reset, so that a
// repeated drop still finds all hosts.
streams::store_write erasure_of(const streams::store_description& store, std::uint32_t num_shards,
                                storage_order::verb action) {
  streams::store_list list;
  if (action == storage_order::verb::erase) {
    list = store.list;
    std::erase(list.added, cluster::unfinished_drop);
    list.added.push_back(cluster::unfinished_drop);
  }
  streams::store_write write{.list = std::move(list)};
  for (std::uint32_t shard = 0; shard < num_shards; ++shard) {
    write.changes.push_back({.kind = streams::change_kind::erase, .shard = shard});
  }
  for (const auto& [shard, histories] : store.histories) {
    for (const auto& each : histories) {
      write.changes.push_back(
          {.kind = streams::change_kind::discard, .shard = shard, .history = each.first});
    }
  }
  return write;
}

class storage_visit {
 public:
  storage_visit(detail::cell* self, clustered_actor_system& node, storage_order order)
      : self_(self),
        node_(&node),
        services_(&detail::cluster_services_of(node)),
        system_(node.name()),
        order_(std::move(order)),
        report_{.order = order_.id} {}

  task<cluster::storage_report> run() {
    try {
      const std::vector<journal> stores = journals();
      for (const journal& each : stores) {
        if (streams::stream_source* const file = detail::journal_access::streams_of(each)) {
          co_await visit_file(file);
        } else {
          co_await visit_database(&each);
        }
      }
    } catch (...) {
      report_.failure = "cannot use its storage (" + detail::current_failure().detail + ')';
    }
    co_return report_;
  }

 private:
  // A node that has lost its last type has not opened its storage.
  [[nodiscard]] std::vector<journal> journals() const {
    std::vector<journal> found = services_->orders->journals();
    if (!services_->hosting.storage.empty() && services_->shards.can_host("")) {
      found.push_back(node_->storage());
    }
    std::set<const event_journal*> seen;
    std::erase_if(found, [&](const journal& each) { return !seen.insert(&*each).second; });
    return found;
  }

  task<void> visit_database(const journal* store) {
    auto loading = sharding::reply_of_journal(
        sharding::begin_load(self_, *store, sharding::claims_entity(system_, order_.type), 0, 1));
    const event_page claims = co_await loading;
    report_.has_database = report_.has_database || claims.last != 0;
  }

  task<void> visit_file(streams::stream_source* file) {
    const streams::journal_contents contents = file->contents();
    if (!contents.damage.empty()) {
      throw error(errc::corrupt, contents.damage);
    }
    report_.has_plain_file =
        report_.has_plain_file ||
        (contents.has_plain_events &&
         std::ranges::count(contents.claims, system_ + '/' + order_.type) != 0);
    const auto found = std::ranges::find(contents.replicated, order_.type, &stored_copies::name);
    if (found == contents.replicated.end()) {
      co_return;
    }
    auto describing = call_store<streams::store_description>(
        file, found->num_shards, [](auto& store, const auto& done) { store.describe(0, done); });
    const streams::store_description description = co_await describing;
    add_store(description, found->has_entities);
    if (order_.action == storage_order::verb::erase ||
        order_.action == storage_order::verb::reset) {
      auto erasing =
          call_store<journal_status>(file, found->num_shards, [&](auto& store, const auto& done) {
            store.write(erasure_of(description, found->num_shards, order_.action), done);
          });
      (void)co_await erasing;
    }
  }

  void add_store(const streams::store_description& store, bool has_entities) {
    const auto has_history = [](const auto& each) { return !each.second.empty(); };
    report_.has_copies = report_.has_copies || has_entities || !store.damaged.empty() ||
                         std::ranges::any_of(store.histories, has_history);
    report_.stores.push_back(store.id);
    for (const auto& [shard, copy] : store.copies) {
      report_.records += copy.end;
    }
    for (const cluster::listed_host& each : replication::hosts_in(store.list).hosts) {
      if (each.status >= cluster::host_status::left) {
        report_.hosts[each.address] = each.stores;
      }
    }
  }

  // The store is open only while the call enters the queue of its file. So a spawn of the type
  // never finds the store in use, and its replicator sees the effect of the call.
  template <class Reply, class Begin>
  task<Reply> call_store(streams::stream_source* file, std::uint32_t num_shards, Begin begin) {
    return sharding::checked_call<Reply>(self_, [&](const reply_to<Reply>& done) {
      const auto use = [&] { begin(*file->open(order_.type, num_shards), done); };
      if (!services_->orders->unless_spawned(order_.type, use)) {
        done.tell(detail::refusal<Reply>({errc::conflict, "the type is in use again"}));
      }
    });
  }

  detail::cell* self_;
  clustered_actor_system* node_;
  const cluster::node_services* services_;
  std::string system_;
  storage_order order_;
  cluster::storage_report report_;
};

struct visit_storage {
  storage_order order;
  std::function<void(cluster::storage_report)> done;
};

task<behavior<visit_storage>> visit_and_stop(actor_context<visit_storage> ctx,
                                             visit_storage request) {
  storage_visit visit(detail::ref_access::get(ctx.self()).actor, node_of(ctx.system()),
                      request.order);
  cluster::storage_report report = co_await visit.run();
  if (request.order.action == storage_order::verb::erase && report.has_copies &&
      report.failure.empty()) {
    ctx.log().warning("this node has erased its copies of a type that an operator drops",
                      {{"type", request.order.type}});
  }
  request.done(std::move(report));
  co_return behaviors::stopped;
}

}  // namespace
}  // namespace archive

// The actor has a dedicated thread, because opening the storage blocks.
void cluster::start_storage_order(actor_system& node, storage_order order,
                                  std::function<void(storage_report)> done) {
  using archive::visit_storage;
  const auto handler = [](actor_context<visit_storage>& ctx, visit_storage&& request) {
    return archive::visit_and_stop(ctx, std::move(request));
  };
  detail::actor_handle actor;
  try {
    actor = detail::spawn_own(detail::services_of(node), behaviors::receive<visit_storage>(handler),
                              {}, {.dispatcher = dispatcher::blocking});
  } catch (const error& failed) {
    done({.order = order.id, .failure = "cannot begin (" + std::string(failed.what()) + ')'});
    return;
  }
  detail::ref_access::make<visit_storage>(actor).tell(
      visit_storage{std::move(order), std::move(done)});
}

}  // namespace casty
