// The hand-off of a shard on its owner: it closes the shard, stops the entities, and releases it.
#include "sharding/shard.hpp"

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "sharding/watcher_asks.hpp"
#include "sources/owned_streams.hpp"

namespace casty::detail {

// Only shards give fencing tokens to actors.
sender_kind kind_of_asker(const cell* asker) noexcept {
  const auto* const token = static_cast<const shard_token*>(fencing_token_of(asker).get());
  if (token != nullptr) {
    return token->kind_of_entities();
  }
  return asking_watcher::is(asker) ? sender_kind::watcher : sender_kind::not_an_entity;
}

}  // namespace casty::detail

namespace casty::sharding {

void shard::update_token() {
  if (token_ != nullptr) {
    token_->is_closing.store(hand_off_.is_closing(), std::memory_order_relaxed);
    if (hand_off_.is_closing()) {
      host_.wake_long_replays();
    }
  }
}

// A closing shard delays its entities, so a move for balance does not begin while a backlog stands.
// The leader repeats its request while it wants the move.
void shard::move_requested(std::uint64_t epoch, std::uint64_t to) {
  const bool is_probing = hand_off_.is_at(hand_off::step::probing);
  if (!is_owner() || epoch != epoch_ || to == self_ ||
      !(is_probing || hand_off_.is_at(hand_off::step::none))) {
    return;
  }
  if (time_for_backlog() != duration::max()) {
    begin_closing(to);
  } else if (!is_probing && !hand_off_.rests()) {
    hand_off_.probe(to);
    entities_.mark_all(false);
    host_.wake_after(shard_timer::probe_timeout, hand_off::probe_timeout);
    continue_closing();
  }
}

// The first limit of a hand-off lasts, unless the storage fails.
duration shard::time_for_backlog() {
  const duration left = hand_off_.is_overdue() ? duration() : host_.hand_off_limit();
  if (left != duration() && left != duration::max() && hand_off_.begin_limit()) {
    host_.wake_after(shard_timer::hand_off_limit, std::max(left, hand_off::stop_timeout));
  }
  return left;
}

void shard::hand_off_timer_due(shard_timer timer) {
  using enum hand_off::step;
  if (timer == shard_timer::probe_timeout && hand_off_.is_at(probing)) {
    rest();
  } else if (timer == shard_timer::drain && hand_off_.is_at(stopping)) {
    hand_off_.drain();
    entities_.drain();
  } else if (timer == shard_timer::stop_timeout && hand_off_.waits_for_entities()) {
    review_stop();
  } else if (timer == shard_timer::hand_off_limit) {
    hand_off_.pass_limit();
    if (hand_off_.is_overdue() && hand_off_.waits_for_entities()) {
      review_stop();
    }
  } else if (timer == shard_timer::close_again) {
    hand_off_.end_rest();
    if (hand_off_.is_at(postponed)) {
      begin_closing(hand_off_.new_owner());
    }
  }
}

// The release always awaits the end of each entity, so that none runs on two nodes.
void shard::review_stop() {
  const bool is_ending = hand_off_.is_at(hand_off::step::ending);
  if (hand_off_.is_at(hand_off::step::stopping)) {
    entities_.drain();
  }
  const duration left = time_for_backlog();
  const bool has_backlog = !entities_.backlogs().slow().empty();
  if (has_backlog && left == duration::max()) {
    rest();
    return;
  }
  if (has_backlog && !hand_off_.is_at(hand_off::step::waiting)) {
    host_.report_backlog(entities_.backlogs().slow().begin()->first, false);
  }
  if (left == duration() || !has_backlog) {
    if (!is_ending) {
      host_.wake_after(shard_timer::stop_timeout, hand_off::end_timeout);
    }
    hand_off_.end();
    abandon_entities(has_backlog ? forced_stop::with_backlog : forced_stop::behind_mailbox);
    entities_.forget_removals();
  } else {
    for (const auto& [id, entity] : entities_.backlogs().slow()) {
      hand_off_.hold(id);
    }
    hand_off_.wait();
    entities_.resume();
    entities_.return_queues();
  }
  continue_closing();
}

void shard::rest() {
  const bool was_closing = hand_off_.is_closing();
  host_.report_backlog(entities_.backlogs().slow().begin()->first, true);
  host_.wake_after(shard_timer::close_again, hand_off_.rest());
  if (was_closing) {
    reopen();
  }
}

void shard::marker_passed(const std::string& id, std::uint64_t round, bool has_stash) {
  entities_.backlogs().passed(id, round, has_stash);
  continue_closing();
}

void shard::begin_closing(std::uint64_t to) {
  hand_off_.begin(to);
  update_token();
  entities_.stop_all();
  host_.wake_after(shard_timer::drain, hand_off::drain_after);
  host_.wake_after(shard_timer::stop_timeout, hand_off::stop_timeout);
  host_.wake_after(shard_timer::retry, retry_interval);
  continue_closing();
}

void shard::deliver_while_closing(const std::function<bool(const shard_parcel&)>& is_chosen) {
  if (!hand_off_.delivers_some()) {
    return;
  }
  // Another thread may renew the lease between two messages. The second must not overtake.
  bool has_lease = true;
  for (parcel_ptr& each : std::exchange(kept_, {})) {
    const bool is_due = each->flush == 0 && !is_removed(each->header.origin) && is_chosen(*each);
    has_lease = has_lease && (!is_due || host_.has_lease());
    if (is_due && has_lease) {
      entities_.deliver(std::move(each));
    } else {
      kept_.push_back(std::move(each));
    }
  }
}

// A blocking ask overtakes only messages that cannot be from its sender. An earlier message of an
// unknown sender comes first, and so do all earlier messages of that member to the entity. Late
// mail may be from any member.
void shard::deliver_blocking_asks() {
  has_blocking_asks_ = false;
  if (!hand_off_.delivers_some()) {
    return;
  }
  // By member and entity: whether all earlier messages are needed.
  std::map<std::pair<std::uint64_t, std::string_view>, bool> paths;
  std::set<std::string_view> asked_entities;
  std::set<const shard_parcel*> chosen;
  for (auto each = kept_.rbegin(); each != kept_.rend(); ++each) {
    const shard_parcel& parcel = **each;
    const std::pair path(parcel.header.origin, std::string_view(parcel.entity()));
    if (is_blocking(parcel)) {
      paths.try_emplace(path, false);
      asked_entities.insert(parcel.entity());
      chosen.insert(&parcel);
    } else if (parcel.header.is_forwarded && parcel.header.origin == self_ &&
               asked_entities.contains(parcel.entity())) {
      paths.insert_or_assign(path, true);
      chosen.insert(&parcel);
    } else if (const auto found = paths.find(path); found != paths.end()) {
      found->second = found->second || (parcel.header.sender != sender_kind::not_an_entity &&
                                        parcel.header.sender != sender_kind::watcher);
      if (found->second) {
        chosen.insert(&parcel);
      }
    }
  }
  if (!chosen.empty()) {
    deliver_while_closing([&](const shard_parcel& each) { return chosen.contains(&each); });
  }
}

// Delivers the messages that the remaining entities may be waiting for.
void shard::retry_closing() {
  hand_off_.advance(retry_interval);
  // Otherwise one slow reader would keep the whole shard closed.
  if (hand_off_.is_slow() && detail::break_streams_below(
                                 host_.self(), "the entity of this stream moves to another node")) {
    hand_off_.record_progress();
  }
  // Closing shards on different members block each other if their entities wait for each other's
  // replies. They open again for a while (decision 54).
  const auto is_remote = [&](const parcel_ptr& each) { return each->header.origin != self_; };
  if (hand_off_.may_postpone() && std::ranges::any_of(kept_, is_remote)) {
    host_.wake_after(shard_timer::close_again, hand_off_.postpone(name_, epoch_));
    reopen();
    return;
  }
  deliver_blocking_asks();  // they may have found no lease
  if (hand_off_.is_at(hand_off::step::waiting)) {
    deliver_while_closing(
        [&](const shard_parcel& each) { return !hand_off_.holds(each.entity()); });
    if (time_for_backlog() == duration()) {
      review_stop();
    }
  } else if (hand_off_.delivers_own_messages()) {
    // While a slow entity keeps the shard here anyway, the other entities serve all members.
    const bool serves_all = hand_off_.is_slow() && entities_.is_any_slow_to_stop();
    deliver_while_closing([&](const shard_parcel& each) {
      return !hand_off_.holds(each.entity()) &&
             (each.header.origin == self_ ||
              (serves_all && !entities_.is_slow_to_stop(each.entity())));
    });
  }
  host_.wake_after(shard_timer::retry, retry_interval);
}

void shard::continue_closing() {
  if ((hand_off_.is_at(hand_off::step::probing) || hand_off_.is_at(hand_off::step::waiting)) &&
      entities_.backlogs().slow().empty()) {
    begin_closing(hand_off_.new_owner());
  } else if (hand_off_.waits_for_entities() && entities_.empty()) {
    hand_off_.release(hand_off_.new_owner());
    entities_.return_queues();
    host_.release(epoch_, hand_off_.new_owner());
  }
}

// If the shard may have been released, this node first gets a new epoch. Then a late release has no
// effect.
void shard::cancel_hand_off() {
  if (hand_off_.is_at(hand_off::step::released)) {
    hand_off_.release(self_);
    host_.release(epoch_, self_);
    return;
  }
  const bool was_closing = hand_off_.is_closing();
  hand_off_.cancel();
  if (was_closing) {
    reopen();
  }
}

void shard::reopen() {
  update_token();
  entities_.resume();
  deliver_kept();
  start_listed();
}

void shard::release_refused(std::uint64_t epoch) {
  if (hand_off_.is_closing() && is_owner() && epoch == epoch_) {
    cancel_hand_off();
  }
}

}  // namespace casty::sharding
