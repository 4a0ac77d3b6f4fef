/// @file
/// Takes the place of the replicator and the shards of the type "accounts", without any data: each
/// copy is in sync at once, and each hand-off is immediate.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "casty/cluster/system.hpp"
#include "cluster/services/node_services.hpp"
#include "cluster/state/copy_placement.hpp"

namespace support {

/// @thread  The network's.
class fake_replicator final : public casty::cluster::copy_observer,
                              public casty::detail::shard_observer {
 public:
  static constexpr const char* type = "accounts";
  using backup_action = std::function<void(const std::string&, std::function<void(std::string)>)>;

  fake_replicator(const casty::cluster::node_services& services, backup_action on_backup)
      : services_(services), on_backup_(std::move(on_backup)) {}

  /// The node uses the type, but has no store yet.
  static std::shared_ptr<fake_replicator> start(casty::clustered_actor_system& node,
                                                std::uint32_t num_shards,
                                                backup_action on_backup = {}) {
    const auto& services = casty::detail::cluster_services_of(node);
    auto made = std::make_shared<fake_replicator>(services, std::move(on_backup));
    services.shards.open({.name = type, .num_shards = num_shards, .is_replicated = true}, made);
    services.copies.open(type, "", made);
    return made;
  }
  [[nodiscard]] casty::cluster::copy_directory& copies() const { return services_.copies; }

  // copy_observer
  void view_changed(std::shared_ptr<const casty::cluster::copy_view> current) override {
    view = std::move(current);
    ++views;
    is_proposing_ = is_proposing_ && view->self != 0;
    propose_wanted_sets();
  }
  void proposal_ended(std::uint64_t /*token*/) override {
    is_proposing_ = false;
    propose_wanted_sets();
  }
  void backup(const std::string& path, std::function<void(std::string)> done) override {
    on_backup_(path, std::move(done));
  }

  // shard_observer
  [[nodiscard]] const void* protocol() const noexcept override { return nullptr; }
  void self_changed(std::uint64_t /*self*/) override {}
  void lease_changed(bool /*is_valid*/) override {}
  void owner_changed(std::uint32_t shard, const casty::detail::shard_owner& owner) override {
    owners[shard].push_back(owner);
    if (shard >= view->shards.size() || view->shards[shard].epoch != owner.epoch ||
        view->shards[shard].copies.in_sync.empty() != owner.is_tentative) {
      ++owners_before_view;
    }
  }
  void members_changed(const casty::detail::member_list& /*members*/) override {}
  void member_removed(std::uint64_t /*member*/) override {}
  void move_requested(std::uint32_t shard, std::uint64_t epoch, std::uint64_t to) override {
    services_.shards.release(type, shard, epoch, to);
  }
  void release_refused(std::uint32_t /*shard*/, std::uint64_t /*epoch*/) override {}
  void obstacle_changed(const std::string& current) override { obstacle = current; }

  std::shared_ptr<const casty::cluster::copy_view> view =
      std::make_shared<const casty::cluster::copy_view>();
  std::size_t views = 0;
  std::map<std::uint32_t, std::vector<casty::detail::shard_owner>> owners;  // all, by shard
  std::size_t owners_before_view = 0;
  std::string obstacle;

 private:
  void propose_wanted_sets() {
    namespace cluster = casty::cluster;
    const auto own = std::ranges::find(view->stores, view->self, &cluster::store_row::member);
    if (is_proposing_ || own == view->stores.end()) {
      return;
    }
    std::vector<cluster::store_row> eligible = view->stores;
    std::erase_if(eligible, [&](const cluster::store_row& each) {
      return each.member == 0 || each.is_draining ||
             std::ranges::count(view->leaving, each.member) != 0;
    });
    std::vector<cluster::in_sync_change> changes;
    for (std::uint32_t shard = 0; shard < view->shards.size(); ++shard) {
      const cluster::shard_copies& row = view->shards[shard];
      std::vector<cluster::store_id> wanted = cluster::rank_stores(eligible, type, shard);
      wanted.resize(std::min<std::size_t>(wanted.size(), view->rules.replicas + 1));
      if (std::ranges::count(wanted, own->id) == 0) {
        wanted.push_back(own->id);
      }
      if (row.owner != view->self || std::ranges::is_permutation(wanted, row.copies.in_sync)) {
        continue;
      }
      changes.push_back({shard, row.epoch, row.copies.version});
      for (const cluster::store_id id : wanted) {
        const auto store = std::ranges::find(view->stores, id, &cluster::store_row::id);
        changes.back().stores.push_back({id, store->member});
      }
    }
    if (!changes.empty()) {
      is_proposing_ = true;
      copies().propose(type, 1, std::move(changes));
    }
  }

  const casty::cluster::node_services& services_;
  backup_action on_backup_;
  bool is_proposing_ = false;
};

}  // namespace support
