#include "cluster/services/copy_owners.hpp"

#include <algorithm>
#include <deque>
#include <optional>
#include <set>
#include <string_view>
#include <tuple>
#include <utility>

#include "cluster/services/program_versions.hpp"
#include "cluster/state/copy_placement.hpp"
#include "core/check.hpp"
#include "core/containers.hpp"

namespace casty::cluster {

namespace {

constexpr std::size_t calm_moves_max = 16;  // of one owner, at a time
constexpr std::size_t urgent_moves_max = 1000;

// A member that may own a shard.
struct owner_candidate {
  member_id member = 0;
  bool is_leaving = false;
  bool is_draining = false;
  bool is_wanted = false;
  bool has_old_version = false;
  std::size_t rank = 0;  // of its store
};

std::set<member_id> members_catching_up(const cluster_state& state) {
  std::set<member_id> found;
  for (const auto& [name, type] : state.get().copies) {
    for (const auto& [id, shards] : lacking_copies(state, name)) {
      found.insert(find_store(type, id)->member);
    }
  }
  return found;
}

// The stores of a type, and the number of shards of each member.
class owner_choice {
 public:
  owner_choice(const cluster_state& state, const std::string& name, shard_totals& totals)
      : state_(state),
        name_(name),
        totals_(totals),
        owners_(state.get().shards.at(name).rows),
        copies_(state.get().copies.at(name)),
        eligible_(eligible_stores(state, copies_)) {
    for (const shard_row& row : owners_) {
      ++owned_[row.owner];
    }
    member_id youngest = 0;
    for (const store_row& each : eligible_) {
      youngest = std::max(youngest, each.member);
    }
    newest_version_ = youngest == 0 ? "" : state.find(youngest)->node.version;
  }

  [[nodiscard]] const std::vector<shard_row>& owners() const noexcept { return owners_; }
  [[nodiscard]] const replicated_type& copies() const noexcept { return copies_; }
  [[nodiscard]] bool has_eligible_store() const noexcept { return !eligible_.empty(); }
  [[nodiscard]] std::size_t owned(member_id member) { return owned_[member]; }
  [[nodiscard]] std::size_t total(member_id member) { return totals_[member]; }
  void count_move(std::uint32_t shard, member_id receiver) {
    CASTY_CHECK(may_own(copies_, shard, receiver), "a new owner has an in-sync copy");
    if (const member_id owner = owners_[shard].owner; owner != 0) {
      --owned_[owner];
      --totals_[owner];
    }
    ++owned_[receiver];
    ++totals_[receiver];
  }
  [[nodiscard]] bool is_updating() const {
    return std::ranges::any_of(eligible_, [&](const store_row& each) {
      return state_.find(each.member)->node.version != newest_version_;
    });
  }

  // The reachable members that may own the shard.
  [[nodiscard]] std::vector<owner_candidate> candidates(std::uint32_t shard) const {
    const copy_row& row = copies_.rows[shard];
    std::vector<owner_candidate> found;
    std::vector<store_id> ranked;
    for (const store_row& store : copies_.stores) {
      const bool has_copy = row.in_sync.empty() || is_in_sync(row, store.id);
      const member* const host =
          has_copy && store.member != 0 ? state_.find(store.member) : nullptr;
      if (host == nullptr || !host->is_reachable || host->status == member_status::joining) {
        continue;
      }
      if (found.empty()) {
        ranked = rank_stores(eligible_, name_, shard);
      }
      const auto rank =
          static_cast<std::size_t>(std::ranges::find(ranked, store.id) - ranked.begin());
      found.push_back({.member = host->id,
                       .is_leaving = host->status == member_status::leaving,
                       .is_draining = store.is_draining,
                       .is_wanted = rank < ranked.size() && rank <= copies_.rules.replicas,
                       .has_old_version = host->node.version != newest_version_,
                       .rank = rank});
    }
    return found;
  }

  // Null if there is no candidate.
  [[nodiscard]] const owner_candidate* best_of(const std::vector<owner_candidate>& candidates) {
    const auto best = std::ranges::min_element(candidates, {}, [&](const owner_candidate& each) {
      return std::tuple(each.is_leaving, each.is_draining, !each.is_wanted, each.has_old_version,
                        owned_[each.member], totals_[each.member], each.rank);
    });
    return best == candidates.end() ? nullptr : &*best;
  }

 private:
  const cluster_state& state_;
  const std::string& name_;
  shard_totals& totals_;
  const std::vector<shard_row>& owners_;
  const replicated_type& copies_;
  std::vector<store_row> eligible_;
  std::string newest_version_;
  std::map<member_id, std::size_t> owned_;
};

// The moves of one type. A shard moves at most once in a plan.
class replicated_plan {
 public:
  replicated_plan(const cluster_state& state, const std::string& name, shard_totals& totals,
                  const std::set<member_id>& catching_up,
                  std::map<member_id, std::vector<shard_move>>& moves)
      : state_(state),
        name_(name),
        choice_(state, name, totals),
        catching_up_(catching_up),
        moves_(moves) {}

  void make(move_scope scope) {
    for (std::uint32_t shard = 0; shard < choice_.owners().size(); ++shard) {
      const member_id owner = choice_.owners()[shard].owner;
      if (owner == 0) {
        continue;
      }
      if (state_.find(owner)->status == member_status::leaving ||
          !may_own(choice_.copies(), shard, owner)) {
        move_urgently(shard);
      } else if (scope == move_scope::all && !choice_.copies().rows[shard].in_sync.empty()) {
        move_to_wanted(shard);
      }
    }
    if (!choice_.is_updating()) {
      balance();
      balance_totals();
    }
  }

 private:
  // A shard whose owner is wanted, and the other wanted members that may own it.
  struct movable_shard {
    std::uint32_t shard = 0;
    std::vector<member_id> receivers = {};
  };
  struct single_move {
    std::uint32_t shard = 0;
    member_id receiver = 0;
  };

  bool move(std::uint32_t shard, member_id receiver, std::size_t moves_max) {
    const shard_row& row = choice_.owners()[shard];
    choice_.count_move(shard, receiver);
    has_moves_ = true;
    std::vector<shard_move>& requested = moves_[row.owner];
    if (requested.size() >= moves_max) {
      return false;
    }
    requested.push_back({name_, {.shard = shard, .epoch = row.epoch, .owner = receiver}});
    return true;
  }

  void move_urgently(std::uint32_t shard) {
    const std::vector<owner_candidate> candidates = choice_.candidates(shard);
    if (const owner_candidate* const best = choice_.best_of(candidates);
        best != nullptr && !best->is_leaving) {
      move(shard, best->member, urgent_moves_max);
    }
  }

  void move_to_wanted(std::uint32_t shard) {
    const member_id owner = choice_.owners()[shard].owner;
    if (!state_.find(owner)->is_reachable) {
      return;
    }
    std::vector<owner_candidate> wanted = choice_.candidates(shard);
    std::erase_if(wanted, [](const owner_candidate& each) { return !each.is_wanted; });
    if (std::erase_if(wanted, [&](const auto& each) { return each.member == owner; }) != 0) {
      movable_shard& movable = movable_[owner].emplace_back(movable_shard{.shard = shard});
      for (const owner_candidate& each : wanted) {
        if (!catching_up_.contains(each.member)) {
          movable.receivers.push_back(each.member);
        }
      }
    } else if (const owner_candidate* const best = choice_.best_of(wanted);
               best != nullptr && (!catching_up_.contains(best->member) ||
                                   store_of(choice_.copies(), owner)->is_draining)) {
      move(shard, best->member, calm_moves_max);
    }
  }

  // Each direct move lowers the sum of the squares of the numbers. A move of a chain keeps that
  // sum, and shortens the chain. So the moves end.
  void balance() {
    while (const std::optional<single_move> next = take_direct_move()) {
      if (!move(next->shard, next->receiver, calm_moves_max)) {
        return;
      }
    }
    std::set<std::size_t, std::greater<>> numbers;
    for (const auto& [owner, shards] : movable_) {
      numbers.insert(choice_.owned(owner));
    }
    for (auto each = numbers.begin(); each != numbers.end() && !has_moves_; ++each) {
      if (const std::optional<single_move> last = end_of_chain(*each)) {
        move(last->shard, last->receiver, calm_moves_max);
      }
    }
  }

  // One move that keeps an even type even, and lowers the sum of the squares of the totals. A
  // singleton stays.
  void balance_totals() {
    if (has_moves_ || choice_.owners().size() == 1) {
      return;
    }
    for (const auto& [giver, shards] : movable_) {
      for (const movable_shard& each : shards) {
        for (const member_id receiver : each.receivers) {
          if (choice_.owned(receiver) < choice_.owned(giver) &&
              choice_.total(receiver) + 2 <= choice_.total(giver)) {
            move(each.shard, receiver, calm_moves_max);
            return;
          }
        }
      }
    }
  }

  // From the member with the most shards that can give one to a member with at least two fewer.
  [[nodiscard]] std::optional<single_move> take_direct_move() {
    auto givers = transformed(movable_, [](const auto& each) { return each.first; });
    std::ranges::sort(givers, [&](member_id left, member_id right) {
      return std::pair(choice_.owned(right), left) < std::pair(choice_.owned(left), right);
    });
    for (const member_id giver : givers) {
      std::optional<single_move> best;
      for (const movable_shard& each : movable_[giver]) {
        for (const member_id receiver : each.receivers) {
          if (choice_.owned(receiver) + 2 <= choice_.owned(giver) &&
              (!best || choice_.owned(receiver) <= choice_.owned(best->receiver))) {
            best = {each.shard, receiver};
          }
        }
      }
      if (best) {
        const std::uint32_t taken = best->shard;
        std::erase_if(movable_[giver], [&](const auto& each) { return each.shard == taken; });
        return best;
      }
    }
    return std::nullopt;
  }

  // A member may have no copy in common with those that own fewer shards. Then the shards move
  // along a chain of members. Returns the last move of the shortest chain from a member with at
  // least `number` shards to a member with at least two fewer.
  [[nodiscard]] std::optional<single_move> end_of_chain(std::size_t number) {
    std::deque<member_id> givers;
    std::set<member_id> reached;
    for (const auto& [owner, shards] : movable_) {
      if (choice_.owned(owner) >= number) {
        givers.push_back(owner);
        reached.insert(owner);
      }
    }
    for (; !givers.empty(); givers.pop_front()) {
      for (const movable_shard& each : movable_[givers.front()]) {
        for (const member_id receiver : each.receivers) {
          if (choice_.owned(receiver) + 2 <= number) {
            return single_move{each.shard, receiver};
          }
          if (reached.insert(receiver).second) {
            givers.push_back(receiver);
          }
        }
      }
    }
    return std::nullopt;
  }

  const cluster_state& state_;
  const std::string& name_;
  owner_choice choice_;
  const std::set<member_id>& catching_up_;
  std::map<member_id, std::vector<shard_move>>& moves_;
  std::map<member_id, std::vector<movable_shard>> movable_;  // by owner
  bool has_moves_ = false;
};

// For a failover. Members that leave or drain do not count, because they are the last choice.
void keep_newest_version(const cluster_state& state, std::vector<owner_candidate>& candidates) {
  std::vector<member_id> staying;
  for (const owner_candidate& each : candidates) {
    if (!each.is_leaving && !each.is_draining) {
      staying.push_back(each.member);
    }
  }
  if (!staying.empty()) {
    const std::string_view newest = newest_version(state, staying);
    std::erase_if(candidates, [&](const owner_candidate& each) {
      return state.find(each.member)->node.version != newest;
    });
  }
}

}  // namespace

// A leaving member gets a shard only if it has the last copy, and another store can receive it.
std::vector<owner_change> assign_replicated(
    const cluster_state& state, const std::string& type,
    const std::function<bool(member_id former)>& has_lease_ended, shard_totals& totals) {
  owner_choice choice(state, type, totals);
  std::vector<owner_change> changes;
  for (std::uint32_t shard = 0; shard < choice.owners().size(); ++shard) {
    const shard_row& row = choice.owners()[shard];
    if (row.owner != 0 || (row.former_owner != 0 && !has_lease_ended(row.former_owner))) {
      continue;
    }
    std::vector<owner_candidate> candidates = choice.candidates(shard);
    if (!choice.copies().rows[shard].in_sync.empty()) {
      keep_newest_version(state, candidates);
    }
    const owner_candidate* const best = choice.best_of(candidates);
    if (best != nullptr && (!best->is_leaving || choice.has_eligible_store())) {
      choice.count_move(shard, best->member);
      changes.push_back({.shard = shard, .epoch = row.epoch, .owner = best->member});
    }
  }
  return changes;
}

void plan_replicated_moves(const cluster_state& state, move_scope scope, shard_totals totals,
                           std::map<member_id, std::vector<shard_move>>& moves) {
  for (const auto& [owner, planned] : moves) {
    for (const shard_move& each : planned) {
      --totals[owner];
      ++totals[each.wanted.owner];
    }
  }
  const std::set<member_id> catching_up =
      scope == move_scope::all ? members_catching_up(state) : std::set<member_id>();
  for (const auto& [name, type] : state.get().copies) {
    replicated_plan(state, name, totals, catching_up, moves).make(scope);
  }
}

// The copies of other leaving members do not count, because they end, too.
bool is_needed_by_copies(const cluster_state& state, const std::string& type, member_id leaving) {
  const replicated_type& copies = state.get().copies.at(type);
  const std::vector<shard_row>& owners = state.get().shards.at(type).rows;
  const store_row* const own = store_of(copies, leaving);
  const std::size_t copies_min = std::size_t{copies.rules.min_acks.value_or(0)} + 1;
  for (std::uint32_t shard = 0; shard < owners.size(); ++shard) {
    const copy_row& row = copies.rows[shard];
    const bool is_owner = owners[shard].owner == leaving;
    const bool has_copy = own != nullptr && is_in_sync(row, own->id);
    if (!is_owner && !has_copy) {
      continue;
    }
    std::size_t staying = 0;
    bool has_receiver = false;
    bool has_replacement = false;
    for (const store_row& each : copies.stores) {
      const member* const host = state.find(each.member);
      if (host != nullptr && host->status != member_status::leaving) {
        const bool is_in_set = is_in_sync(row, each.id);
        staying += is_in_set ? 1 : 0;
        has_receiver = has_receiver || (host->is_reachable && (is_in_set || row.in_sync.empty()));
        has_replacement = has_replacement || (!is_in_set && !each.is_draining);
      }
    }
    if ((is_owner && has_receiver) || (has_copy && staying < copies_min && has_replacement)) {
      return true;
    }
  }
  return false;
}

}  // namespace casty::cluster
