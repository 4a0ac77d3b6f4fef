#include "cluster/state/shard_table.hpp"

#include <algorithm>

namespace casty::cluster {

namespace {

bool contains(const std::vector<member_id>& members, member_id id) noexcept {
  return std::ranges::find(members, id) != members.end();
}

// Keeps the ids in ascending order, so the oldest member is the first.
void insert(std::vector<member_id>& members, member_id id) {
  const auto place = std::ranges::lower_bound(members, id);
  if (place == members.end() || *place != id) {
    members.insert(place, id);
  }
}

std::size_t count_shards(const shard_table& table) noexcept {
  std::size_t count = 0;
  for (const auto& [name, type] : table) {
    count += type.rows.size();
  }
  return count;
}

// Changes only the shards whose owner is `former`; 0: those without an owner.
bool change_owners(shard_table& table, std::uint64_t index, std::uint64_t epoch,
                   const std::string& name, const std::vector<owner_change>& changes,
                   member_id former) {
  const auto found = table.find(name);
  if (found == table.end()) {
    return false;
  }
  shard_type& type = found->second;
  for (const owner_change& each : changes) {
    if (each.shard < type.rows.size() && contains(type.hosts, each.owner) &&
        type.rows[each.shard].epoch == each.epoch && type.rows[each.shard].owner == former) {
      type.rows[each.shard] = {.epoch = epoch, .owner = each.owner};
      type.changed_at = index;
    }
  }
  return type.changed_at == index;
}

}  // namespace

bool may_redefine(const shard_type& type, const shard_definition& wanted) noexcept {
  const std::vector<std::string>& addresses = type.definition.pinned_to;
  for (std::size_t shard = 0; shard < type.rows.size() && !addresses.empty(); ++shard) {
    const bool stays =
        wanted.num_shards == type.rows.size() && !wanted.pinned_to.empty() &&
        wanted.pinned_to[shard % wanted.pinned_to.size()] == addresses[shard % addresses.size()];
    if (type.rows[shard].epoch != 0 && !stays) {
      return false;
    }
  }
  return type.users.empty();
}

bool roles_can_host(const std::vector<std::string>& roles, const std::string& role) {
  const auto has_role = [&](const std::string& wanted) {
    return std::ranges::find(roles, wanted) != roles.end();
  };
  return !has_role("witness") && (role.empty() || has_role(role));
}

bool apply(shard_table& table, std::uint64_t index, member_id proposer, const use_shards& used) {
  const auto found = table.find(used.type);
  const bool is_new = found == table.end();
  const std::size_t shards = used.definition.num_shards;
  if (is_new || found->second.definition != used.definition) {
    const std::size_t replaced = is_new ? 0 : found->second.rows.size();
    if ((!is_new && !may_redefine(found->second, used.definition)) || shards == 0 ||
        shards > shards_of_a_type_max || count_shards(table) - replaced + shards > shards_max) {
      return false;
    }
    shard_type& defined = table[used.type];
    if (defined.definition.pinned_to.empty()) {
      defined.rows.clear();
    }
    defined.definition = used.definition;
    defined.rows.resize(shards);
  }
  shard_type& type = table[used.type];
  insert(type.users, proposer);
  if (used.is_host) {
    insert(type.hosts, proposer);
  }
  type.changed_at = index;
  return true;
}

bool apply(shard_table& table, std::uint64_t index, std::uint64_t epoch,
           const assign_shards& assigned) {
  return change_owners(table, index, epoch, assigned.type, assigned.changes, 0);
}

bool apply(shard_table& table, std::uint64_t index, std::uint64_t epoch, member_id proposer,
           const release_shards& released) {
  return change_owners(table, index, epoch, released.type, released.changes, proposer);
}

void apply(shard_table& table, std::uint64_t index, std::uint64_t epoch,
           const raise_epochs& raised) {
  const auto found = table.find(raised.type);
  if (found == table.end()) {
    return;
  }
  for (shard_row& row : found->second.rows) {
    if (row.owner != 0 && row.epoch < raised.floor) {
      row.epoch = epoch;
      found->second.changed_at = index;
    }
  }
}

bool apply(shard_table& table, std::uint64_t index, member_id proposer, const host_first& first) {
  const auto found = table.find(first.type);
  if (found == table.end() || !found->second.hosts.empty() ||
      !contains(found->second.users, proposer)) {
    return false;
  }
  found->second.hosts = {proposer};
  found->second.changed_at = index;
  return true;
}

void remove_member(shard_table& table, std::uint64_t index, member_id removed) {
  for (auto& [name, type] : table) {
    if (std::erase(type.users, removed) == 0) {
      continue;
    }
    std::erase(type.hosts, removed);
    for (shard_row& row : type.rows) {
      if (row.owner == removed) {
        row.former_owner = removed;
        row.owner = 0;
      }
    }
    type.changed_at = index;
  }
}

bool uses_type(const shard_table& table, const std::string& type, member_id member) noexcept {
  const auto found = table.find(type);
  return found != table.end() && std::ranges::binary_search(found->second.users, member);
}

bool is_consistent(const shard_table& table) noexcept {
  return count_shards(table) <= shards_max && std::ranges::all_of(table, [](const auto& each) {
           const shard_type& type = each.second;
           return type.rows.size() == type.definition.num_shards &&
                  std::ranges::all_of(type.rows, [&](const shard_row& row) {
                    return row.owner == 0 || contains(type.hosts, row.owner);
                  });
         });
}

}  // namespace casty::cluster
