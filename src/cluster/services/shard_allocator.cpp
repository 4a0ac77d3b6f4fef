#include "cluster/services/shard_allocator.hpp"

#include <algorithm>
#include <cstddef>
#include <exception>
#include <set>
#include <string_view>
#include <tuple>
#include <utility>

#include "cluster/services/copy_owners.hpp"
#include "cluster/services/program_versions.hpp"
#include "cluster/state/described_member.hpp"
#include "core/containers.hpp"
#include "net/transport/host_and_port.hpp"

namespace casty::cluster {

namespace {

constexpr duration new_type_delay_max = duration::milliseconds(40);
constexpr duration calm_min = duration::seconds(1);
constexpr duration request_interval = duration::milliseconds(250);
constexpr std::size_t moves_of_an_owner = 16;
constexpr std::size_t moves_of_a_leaving_owner = 1000;  // its time is limited

using counts = std::map<member_id, std::size_t>;

const std::string& version_of(const cluster_state& state, member_id id) {
  return state.find(id)->node.version;
}

// A failover must not give shards to an old node that has restarted during an update. But a
// rollback has a lower version, so its hand-offs go to the version of the youngest member.
enum class preferred_version : bool { of_youngest, newest };

// The members that can receive shards of a type. During a rolling update, these are only the
// members with one version. From other members, the shards would soon have to move again.
std::vector<member_id> receivers_of(const cluster_state& state, const shard_type& type,
                                    preferred_version preferred = preferred_version::of_youngest) {
  std::vector<member_id> receivers;
  std::ranges::copy_if(type.hosts, std::back_inserter(receivers),
                       [&](member_id id) { return can_receive(state, id); });
  if (!receivers.empty()) {
    const std::string_view chosen = preferred == preferred_version::newest
                                        ? newest_version(state, receivers)
                                        : std::string_view(version_of(state, receivers.back()));
    std::erase_if(receivers, [&](member_id id) { return version_of(state, id) != chosen; });
  }
  return receivers;
}

bool is_updating(const cluster_state& state, const shard_type& type) {
  std::set<std::string_view> versions;
  for (const member_id id : type.hosts) {
    if (state.find(id)->status == member_status::up) {
      versions.insert(version_of(state, id));
    }
  }
  return versions.size() > 1;
}

counts count_owned(const shard_type& type) {
  counts owned;
  for (const shard_row& row : type.rows) {
    ++owned[row.owner];
  }
  return owned;
}

counts count_all(const cluster_state& state) {
  counts total;
  for (const auto& [name, type] : state.get().shards) {
    for (const auto& [owner, count] : count_owned(type)) {
      total[owner] += count;
    }
  }
  return total;
}

// The owners that the strategy of the type requests. Empty if the type has no strategy; 0 for a
// shard for which the strategy names no member that can receive it.
std::vector<member_id> wanted_owners(const shard_strategies* strategies, const std::string& name,
                                     const cluster_state& state, const shard_type& type,
                                     const std::vector<member_id>& receivers) {
  if (strategies == nullptr || !strategies->contains(name)) {
    return {};
  }
  const std::vector<cluster_member> members =
      transformed(receivers, [&](member_id id) { return describe(*state.find(id)); });
  std::vector<member_id> wanted =
      strategies->at(name)(members, transformed(type.rows, &shard_row::owner));
  std::ranges::replace_if(
      wanted, [&](member_id id) { return !std::ranges::binary_search(receivers, id); }, 0);
  return wanted;
}

// The member at each address of `pinned_to`; 0 while it cannot receive shards.
std::vector<member_id> pinned_owners(const cluster_state& state, const shard_type& type) {
  std::vector<member_id> owners;
  for (const std::string& address : type.definition.pinned_to) {
    const auto found = std::ranges::find_if(type.hosts, [&](member_id id) {
      return can_receive(state, id) && net::is_same_address(state.find(id)->node.address, address);
    });
    owners.push_back(found == type.hosts.end() ? 0 : *found);
  }
  return owners;
}

// A type while its moves are planned: the shards of each member, as they will be.
struct planned_type {
  const std::string& name;
  const shard_type& type;
  std::vector<member_id> receivers;
  std::vector<member_id> wanted;  // see wanted_owners
  bool is_updating;               // its hosts have several versions
  bool is_even = wanted.empty() && !is_updating;
  std::map<member_id, std::vector<std::uint32_t>> shards = {};

  [[nodiscard]] std::size_t count(member_id id) const {
    const auto found = shards.find(id);
    return found == shards.end() ? 0 : found->second.size();
  }
};

class plan {
 public:
  plan(const cluster_state& state, const shard_strategies* strategies)
      : state_(state), total_(count_all(state)) {
    for (const auto& [name, type] : state.get().shards) {
      if (state.get().copies.contains(name)) {
        continue;
      }
      const std::vector<member_id> receivers = receivers_of(state, type);
      planned_type planned{name, type, receivers,
                           wanted_owners(strategies, name, state, type, receivers),
                           is_updating(state, type)};
      for (std::uint32_t shard = 0; shard < type.rows.size(); ++shard) {
        if (type.rows[shard].owner != 0) {
          planned.shards[type.rows[shard].owner].push_back(shard);
        }
      }
      if (!planned.receivers.empty() && type.definition.pinned_to.empty()) {
        types_.push_back(std::move(planned));
      }
    }
  }

  [[nodiscard]] std::map<member_id, std::vector<shard_move>> make() {
    for (planned_type& each : types_) {
      follow_strategy(each);
      empty_leaving(each);
      if (each.is_even) {
        balance(each);
      }
    }
    while (std::ranges::any_of(
        types_, [&](planned_type& each) { return each.is_even && balance_total(each); })) {
    }
    return std::move(moves_);
  }

 private:
  // The order in which members receive shards: the one with the fewest of the type, then with the
  // fewest in total, then the oldest.
  [[nodiscard]] auto load(const planned_type& type, member_id id) {
    return std::tuple(type.count(id), total_[id], id);
  }
  [[nodiscard]] member_id least(const planned_type& type) {
    return *std::ranges::min_element(type.receivers, {},
                                     [&](member_id id) { return load(type, id); });
  }

  void move(planned_type& type, member_id from, member_id to) {
    move(type, type.shards.at(from).back(), from, to);
  }
  void move(planned_type& type, std::uint32_t shard, member_id from, member_id to) {
    std::erase(type.shards.at(from), shard);
    type.shards[to].push_back(shard);
    --total_[from];
    ++total_[to];
    const shard_row& row = type.type.rows[shard];
    std::vector<shard_move>& requested = moves_[row.owner];
    if (requested.size() < (is_leaving(row.owner) ? moves_of_a_leaving_owner : moves_of_an_owner)) {
      requested.push_back({type.name, {.shard = shard, .epoch = row.epoch, .owner = to}});
    }
  }

  [[nodiscard]] bool is_leaving(member_id id) const {
    return state_.find(id)->status == member_status::leaving;
  }

  void follow_strategy(planned_type& type) {
    for (std::uint32_t shard = 0; shard < type.wanted.size(); ++shard) {
      const member_id from = type.type.rows[shard].owner;
      const member_id to = type.wanted[shard];
      if (from != 0 && to != 0 && from != to && (is_leaving(from) || !type.is_updating)) {
        move(type, shard, from, to);
      }
    }
  }

  void empty_leaving(planned_type& type) {
    for (const auto& [id, leaving] : state_.members()) {
      while (leaving.status == member_status::leaving && type.count(id) != 0) {
        move(type, id, least(type));
      }
    }
  }

  void balance(planned_type& type) {
    for (;;) {
      const member_id to = least(type);
      const member_id from = *std::ranges::max_element(
          type.receivers, {}, [&](member_id id) { return load(type, id); });
      if (type.count(from) < type.count(to) + 2) {
        return;
      }
      move(type, from, to);
    }
  }

  // Moves a shard of a type that stays even. Returns false if this does not help.
  bool balance_total(planned_type& type) {
    const auto [fewest, most] = std::ranges::minmax_element(
        type.receivers, {}, [&](member_id id) { return type.count(id); });
    const std::size_t low = type.count(*fewest);
    if (type.count(*most) != low + 1 || type.type.rows.size() == 1) {  // a singleton stays
      return false;
    }
    member_id from = 0;
    member_id to = 0;
    for (const member_id id : type.receivers) {
      if (type.count(id) == low && (to == 0 || total_[id] < total_[to])) {
        to = id;
      } else if (type.count(id) == low + 1 && (from == 0 || total_[id] > total_[from])) {
        from = id;
      }
    }
    if (total_[from] < total_[to] + 2) {
      return false;
    }
    move(type, from, to);
    return true;
  }

  const cluster_state& state_;
  counts total_;
  std::vector<planned_type> types_;
  std::map<member_id, std::vector<shard_move>> moves_;
};

std::map<member_id, std::vector<shard_move>> with_replicated_moves(
    const cluster_state& state, move_scope scope,
    std::map<member_id, std::vector<shard_move>> moves) {
  if (!state.get().copies.empty()) {
    plan_replicated_moves(state, scope, count_all(state), moves);
  }
  return moves;
}

}  // namespace

bool can_receive(const cluster_state& state, member_id id) {
  const member* const found = state.find(id);
  return found != nullptr && found->status == member_status::up && found->is_reachable;
}

std::map<member_id, std::vector<shard_move>> plan_moves(const cluster_state& state,
                                                        const shard_strategies* strategies) {
  return with_replicated_moves(state, move_scope::all, plan(state, strategies).make());
}

std::string reason_of_moves(const cluster_state& state, const shard_strategies* strategies,
                            const std::string& type, member_id owner) {
  if (state.find(owner)->status == member_status::leaving) {
    return "leaving";
  }
  if (const replicated_type* const copies = find_copies(state.get().copies, type)) {
    const store_row* const store = store_of(*copies, owner);
    return store == nullptr ? "no store" : store->is_draining ? "draining" : "rebalancing";
  }
  return strategies != nullptr && strategies->contains(type) ? "strategy" : "rebalancing";
}

bool owns_shards(const cluster_state& state, member_id owner) {
  return std::ranges::any_of(state.get().shards, [owner](const auto& each) {
    return std::ranges::count(each.second.rows, owner, &shard_row::owner) != 0;
  });
}

bool can_hand_off_shards(const cluster_state& state, member_id leaving) {
  return std::ranges::any_of(state.get().shards, [&](const auto& each) {
    const shard_type& type = each.second;
    if (state.get().copies.contains(each.first)) {
      return is_needed_by_copies(state, each.first, leaving);
    }
    return std::ranges::find(type.rows, leaving, &shard_row::owner) != type.rows.end() &&
           type.definition.pinned_to.empty() && !receivers_of(state, type).empty();
  });
}

bool shard_allocator::may_begin(duration now, const cluster_state& state, const std::string& name,
                                const shard_type& type) {
  if (std::ranges::any_of(type.rows, [](const shard_row& row) { return row.epoch != 0; })) {
    new_types_.erase(name);
    return true;
  }
  const duration seen_at = new_types_.try_emplace(name, now).first->second;
  const auto up = std::ranges::count_if(
      state.members(), [](const auto& each) { return each.second.status == member_status::up; });
  // A user of a replicated type becomes a host later, with its store.
  const std::size_t ready = (state.get().copies.contains(name) ? type.hosts : type.users).size();
  return static_cast<std::size_t>(up) >= state.get().required_quorum &&
         (now - seen_at >= new_type_delay_max || ready >= static_cast<std::size_t>(up));
}

duration shard_allocator::next_deadline(duration now) const noexcept {
  duration next = duration::max();
  for (const auto& [name, seen_at] : new_types_) {
    if (seen_at + new_type_delay_max > now) {
      next = std::min(next, seen_at + new_type_delay_max);
    }
  }
  return next;
}

std::vector<change> shard_allocator::decide(duration now, const cluster_state& state,
                                            const lease_check& has_lease_ended) {
  std::vector<change> changes;
  counts total;  // most calls need none
  for (const auto& [name, type] : state.get().shards) {
    if (std::ranges::find(type.rows, 0, &shard_row::owner) == type.rows.end()) {
      continue;
    }
    const std::vector<member_id> receivers = receivers_of(state, type, preferred_version::newest);
    if (receivers.empty() || !may_begin(now, state, name, type)) {
      continue;
    }
    if (total.empty()) {
      total = count_all(state);
    }
    if (state.get().copies.contains(name)) {
      if (assign_shards assigned{name, assign_replicated(state, name, has_lease_ended, total)};
          !assigned.changes.empty()) {
        changes.emplace_back(std::move(assigned));
      }
      continue;
    }
    const std::vector<member_id> wanted = wanted_owners(strategies_, name, state, type, receivers);
    const std::vector<member_id> pinned = pinned_owners(state, type);
    counts owned = count_owned(type);
    assign_shards assigned{.type = name};
    for (std::uint32_t shard = 0; shard < type.rows.size(); ++shard) {
      const shard_row& row = type.rows[shard];
      if (row.owner != 0 || (row.former_owner != 0 && !has_lease_ended(row.former_owner))) {
        continue;
      }
      member_id owner = wanted.empty() ? 0 : wanted[shard];
      if (!pinned.empty()) {
        owner = pinned[shard % pinned.size()];
      } else if (owner == 0) {
        owner = *std::ranges::min_element(
            receivers, {}, [&](member_id id) { return std::tuple(owned[id], total[id], id); });
      }
      if (owner == 0) {
        continue;
      }
      ++owned[owner];
      ++total[owner];
      assigned.changes.push_back({.shard = shard, .epoch = row.epoch, .owner = owner});
    }
    if (!assigned.changes.empty()) {
      changes.emplace_back(std::move(assigned));
    }
  }
  return changes;
}

std::vector<leader_duty::addressed_message> shard_allocator::take_messages(
    duration now, const cluster_state& state) {
  std::vector<member_id> hosts;
  for (const auto& [name, type] : state.get().shards) {
    std::ranges::copy(receivers_of(state, type), std::back_inserter(hosts));
    hosts.push_back(0);
  }
  if (hosts != hosts_) {
    hosts_ = std::move(hosts);
    changed_at_ = now;
  }
  const bool is_leaving = std::ranges::any_of(state.members(), [](const auto& each) {
    return each.second.status == member_status::leaving;
  });
  if (now < request_at_) {
    return {};
  }
  const bool is_calm = now - changed_at_ >= calm_min || is_leaving;
  std::map<member_id, std::vector<shard_move>> planned;
  if (is_calm) {
    planned = plan(state, strategies_).make();
  }
  // The ranks of all stores for all shards are expensive, and depend only on the state.
  if (settled_at_ != state.get().index) {
    planned = with_replicated_moves(state, is_calm ? move_scope::all : move_scope::urgent,
                                    std::move(planned));
    settled_at_ = is_calm && planned.empty() ? state.get().index : 0;
  }
  if (is_calm || !planned.empty()) {
    request_at_ = now + request_interval;
  }
  return transformed(planned, [](const auto& each) {
    return addressed_message{each.first, move_request{.moves = each.second}};
  });
}

shard_strategy without_hosts(shard_strategy strategy, std::set<member_id> excluded) {
  return [strategy = std::move(strategy), excluded = std::move(excluded)](
             const std::vector<cluster_member>& members, const std::vector<member_id>& owners) {
    std::vector<cluster_member> allowed = members;
    std::erase_if(allowed, [&](const cluster_member& each) { return excluded.contains(each.id); });
    if (allowed.empty()) {
      return owners;
    }
    std::vector<member_id> wanted = strategy ? strategy(allowed, owners) : owners;
    wanted.resize(owners.size());
    const auto is_allowed = [&](member_id id) {
      return std::ranges::count(allowed, id, &cluster_member::id) != 0;
    };
    for (std::size_t shard = 0; shard < wanted.size(); ++shard) {
      if (!is_allowed(wanted[shard])) {
        wanted[shard] =
            is_allowed(owners[shard]) ? owners[shard] : allowed[shard % allowed.size()].id;
      }
    }
    return wanted;
  };
}

shard_strategy checked_strategy(const logger& log, const casty::detail::shard_type_options& type) {
  return [=, has_failed = false](const std::vector<cluster_member>& members,
                                 const std::vector<std::uint64_t>& owners) mutable {
    std::string reason;
    try {
      std::vector<std::uint64_t> wanted = type.strategy(members, owners);
      if (wanted.size() == owners.size()) {
        return wanted;
      }
      reason = "it returns " + std::to_string(wanted.size()) + " owners for " +
               std::to_string(owners.size()) + " shards";
    } catch (const std::exception& failed) {
      reason = failed.what();
    } catch (...) {
      reason = "it throws an unknown exception";
    }
    if (!std::exchange(has_failed, true)) {
      log.error("the shard strategy of a type fails, and is ignored",
                {{"type", type.name}, {"reason", reason}});
    }
    return std::vector<std::uint64_t>(owners.size());
  };
}

}  // namespace casty::cluster
