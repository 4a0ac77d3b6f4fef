#include "replication/promotion.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

namespace casty::replication {

namespace {

using enum promotion_step::action;

constexpr duration ask_again_after = duration::milliseconds(300);
// An owner waits for this time for another in-sync copy, and for members that are opening a store.
constexpr duration comparison_timeout = duration::seconds(10);
// Nodes that start together spawn their types within this time. Other members may never do it.
constexpr duration spawn_timeout = duration::seconds(2);
// Room for the commands that an earlier cluster has agreed on without a write to the stores.
constexpr std::uint64_t raise_margin = std::uint64_t{1} << 16U;

promotion_step wait_for_operator(std::string reason) {
  return {.reason = std::move(reason), .needs_recover = true};
}

// The first one of the greatest rank.
template <class Candidates, class Rank>
auto best_of(const Candidates& candidates, const Rank& rank) {
  return *std::ranges::max_element(candidates, {},
                                   [&](const auto& each) { return rank(*each.copy); });
}

auto rank_of_copy(const copy_state& copy) noexcept {
  return std::pair(is_complete(copy), last_position(copy));
}

// After a loss, an incomplete copy is better than an empty one.
auto rank_of_remains(const copy_state& copy) noexcept {
  return std::pair(is_complete(copy) && copy.end != 0, last_position(copy));
}

template <class Candidates>
bool has_all_confirmed(const copy_state& copy, const Candidates& candidates) {
  return is_complete(copy) && std::ranges::none_of(candidates, [&](const auto& each) {
           return each.copy->confirmed > last_position(copy);
         });
}

}  // namespace

void promotion::receive(store_id from, state_report report) {
  if (const auto found = peers_.find(from); found != peers_.end()) {
    found->second.has_reported = true;
    found->second.report = std::move(report);
  }
}

std::vector<store_id> promotion::ask(const std::vector<store_id>& stores) {
  std::erase_if(peers_, [this](const auto& each) {
    return context_->member_of(each.first) != each.second.member;
  });
  std::vector<store_id> missing;
  for (const store_id each : stores) {
    const member_id member = context_->member_of(each);
    if (member == 0 || each == context_->store) {
      continue;
    }
    peer& asked = peers_.try_emplace(each, peer{.member = member}).first->second;
    if (asked.has_reported) {
      continue;
    }
    missing.push_back(each);
    if (asked.asked_at == 0 || context_->tick >= asked.asked_at + ticks_in(ask_again_after)) {
      asked.asked_at = context_->tick;
      context_->out.send({member, {stream_.shard, stream_.epoch, 0, state_request{}}});
    }
  }
  return missing;
}

std::vector<promotion::candidate> promotion::candidates() const {
  std::vector<candidate> found{{context_->view->self, &own_->state(), context_->store}};
  for (const auto& [store, each] : peers_) {
    if (each.has_reported) {
      found.push_back({each.member, &each.report.copy, store});
    }
  }
  return found;
}

promotion_step promotion::decide() {
  const std::vector<store_id>& in_sync = context_->in_sync(stream_.shard);
  return in_sync.empty() ? decide_without_set() : decide_in_set(in_sync);
}

promotion_step promotion::continue_with(const candidate& best) const {
  if (best.member != context_->view->self) {
    return {.next = hand_off, .value = best.member, .reason = "another copy is newer"};
  }
  const std::uint64_t last_epoch = last_position(*best.copy).epoch;
  if (stream_.epoch <= last_epoch) {
    return {.next = raise_epochs, .value = last_epoch + raise_margin, .reason = "a new epoch"};
  }
  return {.next = begin};
}

promotion_step promotion::decide_in_set(const std::vector<store_id>& in_sync) {
  if (own_->is_verified() && is_complete(own_->state())) {
    return continue_with(candidates().front());
  }
  const bool doubts_set = context_->view->may_be_restored && context_->is_durable;
  const std::vector<store_id> missing = ask(doubts_set ? all_stores() : in_sync);
  std::vector<candidate> copies = candidates();
  std::erase_if(copies,
                [&](const candidate& each) { return doubts_set && !has(in_sync, each.store); });
  const bool are_opening = doubts_set && context_->view->users_without_store != 0;
  const bool is_alone = copies.size() == 1 && in_sync.size() > 1;
  if ((!missing.empty() || is_alone || are_opening) && !has_waited(comparison_timeout)) {
    return {.reason = "the owner compares its copy with the other in-sync copies"};
  }
  const candidate best = best_of(copies, rank_of_copy);
  if (!has_all_confirmed(*best.copy, copies)) {
    return wait_for_operator("the copies that are present lack confirmed events; in sync were " +
                             context_->names_of(in_sync));
  }
  // The file of another cluster has no record in common.
  const auto is_newer = [&best](const candidate& each) {
    return each.copy->confirmed > last_position(*best.copy) &&
           (best.copy->end == 0 || common_index(*each.copy, *best.copy) != 0);
  };
  if (std::ranges::any_of(candidates(), is_newer)) {
    return wait_for_operator(
        "a file outside the in-sync set has newer events, as after a restore of the agreed log; "
        "start all nodes with files before recover, which takes the newest copy");
  }
  promotion_step step = continue_with(best);
  if (is_alone && step.next == begin && !std::exchange(context_->has_logged_lone_start, true)) {
    context_->log.warning(
        "shards continue with this node's copy, because the other in-sync copies are absent; if "
        "its file was replaced by an older one, the newer events are lost",
        {{"type", context_->type}, {"absent", context_->names_of(absent_of(in_sync))}});
  }
  return step;
}

std::vector<store_id> promotion::absent_of(std::vector<store_id> stores) const {
  std::erase_if(stores, [this](store_id each) { return context_->member_of(each) != 0; });
  return stores;
}

// The list of the greatest version has all stores of that time. Later ones were added to a file of
// that list before they entered a set.
streams::store_list promotion::newest_list() const {
  streams::store_list newest = context_->inherited_list;
  std::vector<store_id> added = newest.added;
  for (const auto& [store, each] : peers_) {
    const streams::store_list& list = each.report.list;
    std::ranges::copy(list.added, std::back_inserter(added));
    if (list.version > newest.version) {
      newest = list;
    }
  }
  std::ranges::copy(added, std::back_inserter(newest.stores));
  std::ranges::sort(newest.stores);
  newest.stores.erase(std::ranges::unique(newest.stores).begin(), newest.stores.end());
  return newest;
}

// Without a list, the stores that are present may be new, while other members have the records.
bool promotion::waits_for_new_stores(const streams::store_list& list) const noexcept {
  const cluster::copy_view& view = *context_->view;
  return list.version == 0 &&
         ((view.users_without_store != 0 && !has_waited(comparison_timeout)) ||
          (view.others_without_store != 0 && context_->is_durable && !has_waited(spawn_timeout)));
}

std::vector<store_id> promotion::all_stores() const {
  std::vector<store_id> stores;
  std::ranges::transform(context_->view->stores, std::back_inserter(stores),
                         &cluster::store_row::id);
  return stores;
}

promotion_step promotion::decide_without_set() {
  if (const std::vector<store_id> missing = ask(all_stores()); !missing.empty()) {
    return {.reason = "the owner waits for the state of " + context_->names_of(missing)};
  }
  const std::vector<candidate> copies = candidates();
  if (context_->view->shards[stream_.shard].copies.lost_at != 0) {
    return continue_with(best_of(copies, rank_of_remains));
  }

  const streams::store_list list = newest_list();
  if (stream_.epoch <= list.version) {
    return {.next = raise_epochs, .value = list.version + raise_margin, .reason = "a new epoch"};
  }
  if (waits_for_new_stores(list)) {
    return {.reason = "the owner waits for members that have not opened their stores"};
  }
  if (!context_->is_durable) {
    return continue_with(best_of(copies, rank_of_remains));
  }
  if (const std::size_t absent = absent_of(list.stores).size(); absent != 0) {
    return wait_for_operator(std::to_string(absent) +
                             " of the journal files of the earlier cluster have not returned");
  }
  const candidate best = best_of(copies, rank_of_copy);
  const auto is_unrelated = [&](const candidate& each) {
    return common_index(*each.copy, *best.copy) == 0 &&
           has_confirmed_beyond(*each.copy, *best.copy);
  };
  if (std::ranges::any_of(copies, is_unrelated)) {
    return wait_for_operator("the journal files have unrelated events; remove the wrong one");
  }
  if (!has_all_confirmed(*best.copy, copies)) {
    return wait_for_operator("all journal files lack confirmed events");
  }
  return continue_with(best);
}

}  // namespace casty::replication
