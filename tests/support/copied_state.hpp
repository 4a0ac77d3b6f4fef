/// @file
/// A cluster state with the replicated type "accounts", and the commands that change it.
#pragma once

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "cluster/state/cluster_state.hpp"

namespace support {

/// Member N has the address "nodeN:1".
class copied_state {
 public:
  using change_result = casty::cluster::change_result;
  using member_id = casty::cluster::member_id;
  using store_id = casty::cluster::store_id;

  /// All members use the type. None has a store.
  explicit copied_state(std::uint64_t members, std::uint32_t num_shards = 4)
      : state_(founded_by(members)), index_(members), num_shards_(num_shards) {
    for (member_id each = 1; each <= members; ++each) {
      use(each);
    }
  }

  change_result apply(member_id proposer, casty::cluster::change changed) {
    ++index_;
    return state_.apply(index_, {proposer, index_, {std::move(changed)}}).result;
  }
  void use(member_id member) {
    apply(member, casty::cluster::use_shards{"accounts", {num_shards_, "Account"}, false});
  }
  /// Adds a user of the type. It replaces a member with the same address.
  member_id join(const std::string& address, const std::string& version = "") {
    apply(state_.member_ids().back(),
          casty::cluster::admit{{.address = address, .incarnation = index_, .version = version}});
    const member_id joined = index_;
    apply(joined, casty::cluster::set_up{});
    use(joined);
    return joined;
  }
  void remove(member_id member) { apply(member, casty::cluster::remove_members{{member}}); }
  /// Without a zone, the store has its own.
  change_result open(member_id member, store_id id, const std::string& zone = "") {
    return apply(
        member, casty::cluster::open_store{"accounts", id, zone.empty() ? std::to_string(id) : zone,
                                           is_durable, rules});
  }
  /// Member N opens the store 100 + N.
  void open_all() {
    for (const member_id each : state_.member_ids()) {
      open(each, 100 + each);
    }
  }
  change_result assign(std::uint32_t shard, member_id member) {
    return apply(member,
                 casty::cluster::assign_shards{"accounts", {{shard, owner(shard).epoch, member}}});
  }
  change_result release(std::uint32_t shard, member_id member) {
    return apply(owner(shard).owner,
                 casty::cluster::release_shards{"accounts", {{shard, owner(shard).epoch, member}}});
  }
  /// A change that is based on the current state.
  [[nodiscard]] casty::cluster::in_sync_change change_to(std::uint32_t shard,
                                                         const std::vector<store_id>& ids) const {
    casty::cluster::in_sync_change made{shard, owner(shard).epoch, row(shard).version};
    for (const store_id id : ids) {
      const casty::cluster::store_row* const store = find_store(copies(), id);
      made.stores.push_back({id, store == nullptr ? 0 : store->member});
    }
    return made;
  }
  change_result set(std::uint32_t shard, const std::vector<store_id>& ids) {
    return apply(owner(shard).owner,
                 casty::cluster::set_in_sync{"accounts", {change_to(shard, ids)}});
  }

  [[nodiscard]] const casty::cluster::cluster_state& state() const noexcept { return state_; }
  [[nodiscard]] std::uint64_t index() const noexcept { return index_; }
  [[nodiscard]] std::uint32_t num_shards() const noexcept { return num_shards_; }
  [[nodiscard]] const casty::cluster::replicated_type& copies() const {
    return state_.get().copies.at("accounts");
  }
  [[nodiscard]] const casty::cluster::copy_row& row(std::uint32_t shard) const {
    return copies().rows.at(shard);
  }
  [[nodiscard]] const casty::cluster::shard_row& owner(std::uint32_t shard) const {
    return state_.get().shards.at("accounts").rows.at(shard);
  }

  // Of the stores that are opened next.
  bool is_durable = true;
  casty::cluster::replication_rules rules = {.replicas = 1};

 private:
  static casty::cluster::first_state founded_by(std::uint64_t members) {
    casty::cluster::first_state first{.cluster_id = 7, .epoch_base = 1000};
    for (std::uint64_t each = 1; each <= members; ++each) {
      first.founders.push_back(
          {.address = "node" + std::to_string(each) + ":1", .incarnation = 1, .log_id = each});
    }
    return first;
  }

  casty::cluster::cluster_state state_;
  std::uint64_t index_;
  std::uint32_t num_shards_;
};

}  // namespace support
