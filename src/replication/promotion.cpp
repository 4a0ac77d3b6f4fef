#include "replication/promotion.hpp"

#include <algorithm>
#include <iterator>
#include <set>
#include <tuple>
#include <utility>

#include "replication/host_rules.hpp"

namespace casty::replication {

namespace {

using enum promotion_step::action;

constexpr duration ask_again_after = duration::milliseconds(300);
// An owner waits for this time for the states of the other in-sync copies.
constexpr duration comparison_timeout = duration::seconds(10);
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

// After a loss, an incomplete copy is better than an empty one. An empty copy with a confirmed
// position stands for a damaged one.
auto rank_of_remains(const copy_state& copy) noexcept {
  return std::tuple(is_complete(copy) && copy.end != 0, last_position(copy),
                    copy.end == 0 ? copy.confirmed : stream_position());
}

template <class Candidates>
bool has_all_confirmed(const copy_state& copy, const Candidates& candidates) {
  return is_complete(copy) && std::ranges::none_of(candidates, [&](const auto& each) {
           return each.copy->confirmed > last_position(copy);
         });
}

// Of unrelated histories, the one in most stores runs, or else the older one. The stores set the
// others aside.
template <class Candidates>
void keep_one_history(Candidates& candidates) {
  const auto support_of = [&](const copy_state& copy) {
    const auto stores = std::ranges::count_if(
        candidates, [&](const auto& each) { return common_index(*each.copy, copy) != 0; });
    return std::tuple(!is_blank(copy), stores, UINT64_MAX - parting_epoch(copy, {}));
  };
  const copy_state& chosen = *best_of(candidates, support_of).copy;
  std::erase_if(candidates, [&](const auto& each) {
    return !is_blank(chosen) && common_index(*each.copy, chosen) == 0;
  });
}

template <class Candidates>
void keep_chosen_history(Candidates& candidates, const history_request& choice) {
  const auto is_ending = [&](const auto& each) {
    return !is_other_history(*each.copy, choice.ending) ||
           last_position(*each.copy).epoch == last_position(choice.ending).epoch;
  };
  if (!std::ranges::all_of(candidates, is_ending)) {
    std::erase_if(candidates, is_ending);
  }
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
      const bool switches = own_->choice() != nullptr && context_->in_sync(stream_.shard).empty();
      context_->out.send({member,
                          {stream_.shard, stream_.epoch, 0,
                           switches ? note_body(*own_->choice()) : state_request{}}});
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

// The machine may have returned to a snapshot, and then the cluster has already gone on from this
// state, with the same epochs. Equal epochs would hide that the two histories differ.
promotion_step promotion::continue_alone(promotion_step step) const {
  if (step.next != begin) {
    return step;
  }
  if (context_->lone_floor == 0) {
    context_->lone_floor = stream_.epoch + 1 + (context_->epoch_jump % raise_margin);
  }
  return stream_.epoch >= context_->lone_floor
             ? step
             : promotion_step{raise_epochs, context_->lone_floor, "a new epoch"};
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
  // The floor may have fallen during the wait, but only `recover` accepts a loss.
  const bool has_floor = context_->copies_min() > 1 ||
                         (context_->wants_floor && (context_->was_doubled || context_->is_durable));
  if (is_alone && has_floor) {
    if (std::optional<promotion_step> step = wait_for_second(in_sync)) {
      return *step;
    }
  }
  // Each epoch asks the present copies again. But a lone copy raises the epochs after its wait for
  // the absent ones, and must not wait for them a second time.
  const bool awaits_present = !missing.empty() || are_opening;
  if ((awaits_present || (is_alone && !has_floor)) &&
      context_->tick <= (awaits_present ? began_at_ : owned_at_) + ticks_in(comparison_timeout)) {
    return {.reason = "the owner compares its copy with the other in-sync copies"};
  }
  const candidate best = best_of(copies, rank_of_copy);
  if (!has_all_confirmed(*best.copy, copies)) {
    return wait_for_operator(
        "the copies that are present are damaged, or lack confirmed events; "
        "in sync were " +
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
  if (copies.size() == 1 && context_->is_durable && context_->hosts.hosts.size() > 1) {
    step = continue_alone(std::move(step));
  }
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

// A wait for a running member needs no operator: the data may be on its way.
promotion_step promotion::wait_for_host(const std::string& address,
                                        const std::string& reason) const {
  const std::vector<cluster::awaited_node>& awaited = context_->view->awaited;
  const auto node = std::ranges::find(awaited, address, &cluster::awaited_node::address);
  if (node != awaited.end()) {  // it runs, so nobody needs to start it
    std::string text = reason + "; " + address + ' ' + node->reason;
    return node->may_come ? promotion_step{.reason = std::move(text)}
                          : wait_for_operator(std::move(text));
  }
  return wait_for_operator(reason + "; start " + address +
                           (context_->is_durable ? " with its file" : ""));
}

std::optional<promotion_step> promotion::wait_for_second(
    const std::vector<store_id>& in_sync) const {
  const std::string reason =
      "the owner's file may be an older one, so it waits for another in-sync copy";
  std::optional<promotion_step> step;
  for (const store_id each : in_sync) {
    const cluster::store_row& row = *context_->find(each);
    if (row.member != 0 && each != context_->store) {
      return promotion_step{.reason = reason + ", on " + row.address};
    }
    if (present_at(*context_->view, row.address) == nullptr && (!step || step->needs_recover)) {
      step = wait_for_host(row.address, reason);
    }
  }
  return step;
}

// The list of the greatest version has all stores of that time. Later ones were added to a store of
// that list before they entered a set.
promotion::shown_list promotion::newest_list() const {
  shown_list newest;
  std::set<store_id> stores;
  const auto show = [&](const streams::store_list& list, bool is_doubled) {
    stores.insert(list.added.begin(), list.added.end());
    if (list.version > newest.version) {
      newest = {list.version, list.stores, is_doubled};
    } else if (list.version == newest.version) {
      newest.is_doubled = newest.is_doubled && is_doubled;
    }
  };
  show(context_->inherited_list, context_->hosts.is_doubled);
  for (const auto& [store, each] : peers_) {
    const cluster::store_record* const record = context_->record_of(each.member);
    show(each.report.list, record != nullptr && record->list.is_doubled);
  }
  if (const auto& outside = context_->view->outside; outside && outside->version > newest.version) {
    show({outside->version, outside->stores}, outside->hosts.is_doubled);
  }
  stores.insert(newest.stores.begin(), newest.stores.end());
  newest.stores.assign(stores.begin(), stores.end());
  return newest;
}

// Without a list, the stores that are present may be new, while other nodes have the records. With
// one, the owner needs only the hosts that the present stores know.
std::optional<promotion_step> promotion::wait_for_answers(bool has_list) const {
  const copy_view& view = *context_->view;
  if (!view.outside) {
    return promotion_step{.reason = "the owner reads the list of files beside the agreed log"};
  }
  for (const cluster::awaited_node& each : view.awaited) {
    if (present_at(view, each.address) != nullptr) {
      return promotion_step{.reason = each.address + ' ' + each.reason};
    }
    if (!has_list) {
      return promotion_step{.reason = "no present store has data, but " + each.address + ' ' +
                                      each.reason + "; let it spawn the type",
                            .advice = {each.address, "if it has no data"}};
    }
  }
  return std::nullopt;
}

// Whether it is known that the host has no store beside those that are present. One that has left
// may have returned since.
bool promotion::has_answered(const listed_host& host) const {
  const copy_view& view = *context_->view;
  const bool has_no_memory =
      std::ranges::count(view.members, host.address) != 0 &&
      std::ranges::count(view.awaited, host.address, &cluster::awaited_node::address) == 0;
  const bool is_damaged = std::ranges::any_of(view.users, [&](const auto& each) {
    const cluster::store_record* const record = context_->record_of(each.first);
    return each.second == host.address && record != nullptr && record->is_damaged;
  });
  return present_at(view, host.address) != nullptr || is_damaged ||
         host.status == host_status::retired || (!context_->is_durable && has_no_memory);
}

std::optional<promotion_step> promotion::wait_for_stores(const shown_list& list) const {
  std::vector<store_id> unplaced = absent_of(list.stores);
  const std::size_t absent = unplaced.size();
  if (absent == 0) {
    return std::nullopt;
  }
  const std::string reason = std::to_string(absent) + " of the " +
                             (context_->is_durable ? "journal files" : "stores") +
                             " of the earlier cluster have not returned";
  std::size_t replaced = 0;  // hosts
  std::string addresses;
  std::optional<promotion_step> step;
  for (const listed_host& host : context_->hosts.hosts) {
    const bool had_store =
        std::erase_if(unplaced, [&](store_id each) { return has(host.stores, each); }) != 0;
    replaced += had_store ? 1 : 0;
    addresses += had_store ? (addresses.empty() ? ", on " : ", ") + host.address : "";
    const bool is_given_up = present_at(*context_->view, host.address) == nullptr &&
                             is_forgotten(context_->view->orders, host.address);
    replaced += !had_store && is_given_up ? 1 : 0;
    if (!has_answered(host) && (had_store || list.is_doubled) && (!step || step->needs_recover)) {
      step = wait_for_host(host.address, reason);
      if (step->needs_recover && list.is_doubled && had_store && absent == 1) {
        step->advice = {host.address, "if it is gone for good"};
      }
    }
  }
  // A list of release 0.3 has no addresses.
  const std::vector<cluster::awaited_node>& awaited = context_->view->awaited;
  if (const auto next = std::ranges::find_if(awaited, &cluster::awaited_node::may_come);
      next != awaited.end() && !unplaced.empty()) {
    return wait_for_host(next->address, reason);
  }
  if (step || (list.is_doubled && replaced == 1 && unplaced.empty())) {
    return step;
  }
  if (context_->is_durable) {
    return wait_for_operator(reason + addresses);
  }
  return list.version == 0 ? std::nullopt
                           : std::optional(promotion_step{.next = accept_loss, .reason = reason});
}

std::vector<store_id> promotion::all_stores() const {
  std::vector<store_id> stores;
  std::ranges::transform(context_->view->stores, std::back_inserter(stores),
                         &cluster::store_row::id);
  return stores;
}

// The floor rises only with the third host, so it does not protect a type that the others lack.
bool promotion::lacks_second_host() const noexcept {
  constexpr std::uint32_t members_that_survive_a_loss = 3;
  return context_->is_durable && context_->wants_floor && context_->view->stores.size() == 1 &&
         context_->view->possible_hosts >= members_that_survive_a_loss;
}

promotion_step promotion::decide_without_set() {
  if (const std::vector<store_id> missing = ask(all_stores()); !missing.empty()) {
    return {.reason = "the owner waits for the state of " + context_->names_of(missing)};
  }
  std::vector<candidate> copies = candidates();
  if (const history_request* const choice = own_->choice()) {
    keep_chosen_history(copies, *choice);
  }
  keep_one_history(copies);
  const shown_list list = newest_list();
  if (stream_.epoch <= list.version) {
    return {.next = raise_epochs, .value = list.version + raise_margin, .reason = "a new epoch"};
  }
  if (context_->view->shards[stream_.shard].copies.lost_at != 0) {
    return continue_with(best_of(copies, rank_of_remains));
  }
  if (has(list.stores, cluster::unfinished_drop)) {
    return wait_for_operator(
        "an interrupted drop has erased some or all copies; stop hosting the type, and repeat "
        "casty cluster drop");
  }
  if (std::optional<promotion_step> step = wait_for_answers(list.version != 0)) {
    return *step;
  }
  if (std::optional<promotion_step> step = wait_for_stores(list)) {
    return *step;
  }
  const candidate best = best_of(copies, rank_of_copy);
  if (list.version == 0 && is_blank(*best.copy) && lacks_second_host()) {
    return {.reason =
                "only this node hosts the new type, so the loss of its disk would lose "
                "acknowledged events; host the type on another member, or set serves_alone"};
  }
  if (!has_all_confirmed(*best.copy, copies) && !context_->is_durable) {
    return {.next = accept_loss, .reason = "all copies lack confirmed events"};
  }
  if (!has_all_confirmed(*best.copy, copies)) {
    return wait_for_operator("all journal files are damaged, or lack confirmed events");
  }
  return continue_with(best);
}

}  // namespace casty::replication
