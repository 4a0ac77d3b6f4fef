#include "cluster/state/copy_table.hpp"

#include <algorithm>
#include <functional>
#include <utility>

#include "core/containers.hpp"

namespace casty::cluster {

namespace {

void drop_unused_stores(replicated_type& type) {
  std::erase_if(type.stores, [&](const store_row& store) {
    return store.member == 0 && std::ranges::none_of(type.rows, [&](const copy_row& row) {
             return is_in_sync(row, store.id);
           });
  });
}

// Without `min_acks`, a reply waits for the replicas, but needs none: between 0 and 1.
std::uint64_t strictness_of(const replication_rules& rules) noexcept {
  return rules.min_acks ? std::uint64_t{*rules.min_acks} * 2 : 1;
}

void choose_rules(replicated_type& type) {
  bool is_first = true;
  for (const store_row& each : type.stores) {
    if (each.member == 0) {
      continue;
    }
    if (std::exchange(is_first, false)) {
      type.rules = each.rules;
    }
    type.rules.replicas = std::max(type.rules.replicas, each.rules.replicas);
    if (strictness_of(each.rules) > strictness_of(type.rules)) {
      type.rules.min_acks = each.rules.min_acks;
    }
  }
}

bool make_absent(replicated_type& type, std::uint64_t index, member_id member) {
  const auto found = std::ranges::find(type.stores, member, &store_row::member);
  if (found == type.stores.end()) {
    return false;
  }
  found->member = 0;
  choose_rules(type);
  type.changed_at = index;
  return true;
}

void recover_shard(const copy_command& current, const std::string& name, std::uint32_t shard) {
  replicated_type& type = current.copies.at(name);
  type.rows[shard] = {.version = current.index, .lost_at = current.index};
  type.changed_at = current.index;
  shard_type& owners = current.shards.at(name);
  if (owners.rows[shard].owner != 0) {
    owners.rows[shard].epoch = current.new_epoch;
    owners.changed_at = current.index;
  }
}

void recover_gone_shards(const copy_command& current, const std::string& name) {
  const replicated_type& type = current.copies.at(name);
  const auto is_gone = [&](store_id id) { return find_store(type, id)->is_gone; };
  for (const std::uint32_t shard : shards_without_store(type)) {
    if (std::ranges::all_of(type.rows[shard].in_sync, is_gone)) {
      recover_shard(current, name, shard);
    }
  }
}

// An owner whose store is outside the set may lack confirmed records, so it must not add itself.
bool may_replace_set(const replicated_type& type, const shard_row& owned, member_id proposer,
                     const in_sync_change& wanted) {
  const copy_row& row = type.rows[wanted.shard];
  if (wanted.version != row.version) {
    return false;
  }
  if (owned.owner != proposer || owned.epoch != wanted.epoch ||
      !may_own(type, wanted.shard, proposer)) {
    return false;
  }
  const auto is_allowed = [&](const named_store& named) {
    const store_row* const store = find_store(type, named.id);
    return is_in_sync(row, named.id) ||
           (store != nullptr && store->member != 0 && store->member == named.member);
  };
  const store_id own = store_of(type, proposer)->id;
  return std::ranges::all_of(wanted.stores, is_allowed) &&
         std::ranges::find(wanted.stores, own, &named_store::id) != wanted.stores.end();
}

std::vector<store_id> ascending_ids(const std::vector<named_store>& stores) {
  std::vector<store_id> ids(stores.size());
  std::ranges::transform(stores, ids.begin(), &named_store::id);
  std::ranges::sort(ids);
  ids.erase(std::unique(ids.begin(), ids.end()), ids.end());
  return ids;
}

bool fits_shards(const replicated_type& type, const shard_type& shards) noexcept {
  const auto is_valid_store = [&](const store_row& store) {
    return store.member == 0 || (store_of(type, store.member) == &store &&
                                 std::ranges::binary_search(shards.hosts, store.member));
  };
  const auto is_valid_set = [&](const copy_row& row) {
    return std::ranges::adjacent_find(row.in_sync, std::greater_equal()) == row.in_sync.end() &&
           std::ranges::all_of(row.in_sync,
                               [&](store_id id) { return find_store(type, id) != nullptr; });
  };
  return type.rows.size() == shards.rows.size() &&
         std::ranges::adjacent_find(type.stores, std::greater_equal(), &store_row::id) ==
             type.stores.end() &&
         std::ranges::all_of(type.stores, is_valid_store) &&
         std::ranges::all_of(type.rows, is_valid_set);
}

}  // namespace

store_refusal refusal_of(const copy_table& copies, const shard_table& shards, member_id proposer,
                         const open_store& opened) {
  const auto used = shards.find(opened.type);
  if (used == shards.end() || !std::ranges::binary_search(used->second.users, proposer)) {
    return store_refusal::not_a_user;
  }
  if (opened.id == 0 || opened.zone.size() > zone_bytes_max ||
      !used->second.definition.pinned_to.empty()) {
    return store_refusal::invalid;
  }
  const replicated_type* const type = find_copies(copies, opened.type);
  if (type == nullptr) {
    // The first store would take all shards from hosts that have their events in another journal.
    const std::vector<member_id>& hosts = used->second.hosts;
    return hosts.empty() || std::ranges::binary_search(hosts, proposer)
               ? store_refusal::none
               : store_refusal::not_replicated;
  }
  for (const store_row& each : type->stores) {
    if (each.member == 0 || each.member == proposer) {
      continue;
    }
    if (each.id == opened.id) {
      return store_refusal::in_use;
    }
    if (each.is_durable != opened.is_durable) {
      return store_refusal::durability_differs;
    }
  }
  return store_refusal::none;
}

bool apply(const copy_command& current, const std::string& address, const open_store& opened) {
  if (refusal_of(current.copies, current.shards, current.proposer, opened) != store_refusal::none) {
    return false;
  }
  const shard_definition definition = current.shards.at(opened.type).definition;
  (void)apply(current.shards, current.index, current.proposer,
              use_shards{.type = opened.type, .definition = definition, .is_host = true});
  replicated_type& type = current.copies[opened.type];
  type.rows.resize(definition.num_shards);
  type.changed_at = current.index;
  make_absent(type, current.index, current.proposer);
  for (store_row& each : type.stores) {
    if (each.member == 0 && !each.is_durable && each.address == address) {
      each.is_gone = true;
    }
  }
  auto store = std::ranges::lower_bound(type.stores, opened.id, {}, &store_row::id);
  if (store == type.stores.end() || store->id != opened.id) {
    store = type.stores.emplace(store);
  }
  *store = {.id = opened.id,
            .member = current.proposer,
            .address = address,
            .zone = opened.zone,
            .is_durable = opened.is_durable,
            .is_draining = store->is_draining,
            .rules = opened.rules};
  choose_rules(type);
  recover_gone_shards(current, opened.type);
  drop_unused_stores(type);
  return true;
}

bool apply(const copy_command& current, const close_store& closed) {
  replicated_type* const type = find_value(current.copies, closed.type);
  if (type == nullptr || !make_absent(*type, current.index, current.proposer)) {
    return false;
  }
  drop_unused_stores(*type);
  return true;
}

bool apply(const copy_command& current, const drain_store& drained) {
  replicated_type* const type = find_value(current.copies, drained.type);
  if (type == nullptr) {
    return false;
  }
  const auto store = std::ranges::find(type->stores, drained.id, &store_row::id);
  if (store == type->stores.end() || store->is_draining == drained.is_draining) {
    return false;
  }
  store->is_draining = drained.is_draining;
  type->changed_at = current.index;
  return true;
}

bool apply(const copy_command& current, const set_in_sync& wanted) {
  replicated_type* const type = find_value(current.copies, wanted.type);
  if (type == nullptr) {
    return false;
  }
  const std::vector<shard_row>& owners = current.shards.at(wanted.type).rows;
  for (const in_sync_change& each : wanted.changes) {
    if (each.shard < owners.size() &&
        may_replace_set(*type, owners[each.shard], current.proposer, each)) {
      type->rows[each.shard].in_sync = ascending_ids(each.stores);
      type->rows[each.shard].version = current.index;
      type->changed_at = current.index;
    }
  }
  drop_unused_stores(*type);
  return type->changed_at == current.index;
}

bool apply(const copy_command& current, const recover_shards& recovered) {
  replicated_type* const type = find_value(current.copies, recovered.type);
  if (type == nullptr) {
    return false;
  }
  for (const recovered_shard& each : recovered.shards) {
    if (each.shard < type->rows.size() && type->rows[each.shard].version == each.version) {
      recover_shard(current, recovered.type, each.shard);
    }
  }
  drop_unused_stores(*type);
  if (!type->stores.empty()) {
    return type->changed_at == current.index;
  }
  current.copies.erase(recovered.type);
  current.shards.at(recovered.type).changed_at = current.index;
  return true;
}

void remove_member(copy_table& table, std::uint64_t index, member_id removed) {
  for (auto& [name, type] : table) {
    if (make_absent(type, index, removed)) {
      drop_unused_stores(type);
    }
  }
}

const replicated_type* find_copies(const copy_table& table, const std::string& type) noexcept {
  return find_value(table, type);
}

const store_row* find_store(const replicated_type& type, store_id id) noexcept {
  const auto found = std::ranges::lower_bound(type.stores, id, {}, &store_row::id);
  return found == type.stores.end() || found->id != id ? nullptr : &*found;
}

const store_row* store_of(const replicated_type& type, member_id member) noexcept {
  const auto found = std::ranges::find(type.stores, member, &store_row::member);
  return member == 0 || found == type.stores.end() ? nullptr : &*found;
}

bool is_in_sync(const copy_row& row, store_id id) noexcept {
  return std::ranges::binary_search(row.in_sync, id);
}

bool may_own(const replicated_type& type, std::uint32_t shard, member_id member) noexcept {
  const store_row* const store = store_of(type, member);
  if (store == nullptr || shard >= type.rows.size()) {
    return false;
  }
  return type.rows[shard].in_sync.empty() || is_in_sync(type.rows[shard], store->id);
}

std::vector<std::uint32_t> shards_without_store(const replicated_type& type) {
  const auto is_absent = [&](store_id id) { return find_store(type, id)->member == 0; };
  std::vector<std::uint32_t> shards;
  for (std::uint32_t shard = 0; shard < type.rows.size(); ++shard) {
    const std::vector<store_id>& in_sync = type.rows[shard].in_sync;
    if (!in_sync.empty() && std::ranges::all_of(in_sync, is_absent)) {
      shards.push_back(shard);
    }
  }
  return shards;
}

bool keeps_copies(const copy_table& table, const use_shards& used) noexcept {
  const replicated_type* const type = find_copies(table, used.type);
  return type == nullptr ||
         (used.definition.num_shards == type->rows.size() && used.definition.pinned_to.empty());
}

bool is_consistent(const copy_table& copies, const shard_table& shards) noexcept {
  return std::ranges::all_of(copies, [&](const auto& each) {
    const auto found = shards.find(each.first);
    return found != shards.end() && fits_shards(each.second, found->second);
  });
}

bool has_stores_in_memory(const replicated_type& type) {
  const auto present =
      std::ranges::find_if(type.stores, [](const store_row& each) { return each.member != 0; });
  return present != type.stores.end() && !present->is_durable;
}

}  // namespace casty::cluster
