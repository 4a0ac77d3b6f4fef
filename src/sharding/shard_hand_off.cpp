// The hand-off of a shard on its owner: it closes the shard, stops the entities, and releases it.
#include "casty/sharding/detail/shard.hpp"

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

#include "casty/sharding/detail/shard_number.hpp"

namespace casty::detail {

namespace {

constexpr duration stop_timeout = duration::seconds(5);
// Messages that are delivered later could be abandoned with their entity.
constexpr duration drain_after = duration::milliseconds(4500);
// A closing shard that may be blocking another member opens again for a while. That delays its last
// attempt by up to 2.7 s. With `stop_timeout`, this fits into the 10 s that a leaving member has.
constexpr duration postpone_after = duration::milliseconds(300);
constexpr duration progress_timeout = duration::milliseconds(200);
constexpr duration time_in_attempts_max = duration::milliseconds(1200);
constexpr unsigned postponements_max = 3;
constexpr std::uint32_t postponement_ms_min = 100;
constexpr std::uint32_t postponement_ms_max = 500;

// An entity of a closing shard may wait for another entity through a message that is not a blocking
// ask, for example one that a helper actor has sent. The shard cannot tell such
// messages from a steady load, which would keep its entities running until `stop_timeout`. So it
// delivers the messages of its own node in phases, with growing pauses.
bool delivers_own_messages(duration closing_time) noexcept {
  constexpr std::pair<std::int64_t, std::int64_t> phases_ms[] = {
      {100, 200}, {500, 800}, {1800, 4500}};
  return std::ranges::any_of(phases_ms, [&](const auto& phase) {
    return closing_time >= duration::milliseconds(phase.first) &&
           closing_time < duration::milliseconds(phase.second);
  });
}

}  // namespace

// Only shards give fencing tokens to actors.
sender_kind kind_of_asker(const cell* asker) {
  const auto token = std::static_pointer_cast<const shard_token>(fencing_token_of(asker));
  return token == nullptr ? sender_kind::not_an_entity : token->kind_of_entities();
}

void shard::set_closing(bool is_closing) {
  is_closing_ = is_closing;
  if (token_ != nullptr) {
    token_->is_closing.store(is_closing, std::memory_order_relaxed);
  }
}

void shard::move_requested(std::uint64_t epoch, std::uint64_t to) {
  if (is_owner() && epoch == epoch_ && !is_closing_ && postponed_to_ == 0 && to != self_) {
    begin_closing(to);
  }
}

void shard::begin_closing(std::uint64_t to) {
  set_closing(true);
  closing_time_ = {};
  last_progress_ = {};
  is_draining_ = false;
  new_owner_ = to;
  entities_.stop_all();
  host_.wake_after(shard_timer::drain, drain_after);
  host_.wake_after(shard_timer::stop_timeout, stop_timeout);
  host_.wake_after(shard_timer::retry, retry_interval);
  continue_closing();
}

void shard::deliver_while_closing(const std::function<bool(const shard_parcel&)>& is_chosen) {
  if (is_draining_ || !host_.has_lease()) {
    return;
  }
  parcel_queue others;
  for (parcel_ptr& each : std::exchange(kept_, {})) {
    if (each->flush == 0 && !is_removed(each->header.origin) && is_chosen(*each)) {
      entities_.deliver(std::move(each));
    } else {
      others.push_back(std::move(each));
    }
  }
  kept_ = std::move(others);
  keep_undelivered();
}

// A blocking ask overtakes only messages that cannot be from its sender. An earlier message of an
// unknown sender comes first, and so do all earlier messages of that member to the entity.
void shard::deliver_blocking_asks() {
  has_blocking_asks_ = false;
  if (!is_closing_ || has_stopped_) {
    return;
  }
  // By member and entity: whether all earlier messages are needed.
  std::map<std::pair<std::uint64_t, std::string_view>, bool> paths;
  std::set<const shard_parcel*> chosen;
  for (auto each = kept_.rbegin(); each != kept_.rend(); ++each) {
    const shard_parcel& parcel = **each;
    const std::pair path(parcel.header.origin, std::string_view(parcel.entity()));
    if (is_blocking(parcel)) {
      paths.try_emplace(path, false);
      chosen.insert(&parcel);
    } else if (const auto found = paths.find(path); found != paths.end()) {
      found->second = found->second || parcel.header.sender != sender_kind::not_an_entity;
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
  closing_time_ = closing_time_ + retry_interval;
  if (should_postpone()) {
    postpone_move();
    return;
  }
  deliver_blocking_asks();  // they may have found no lease
  if (delivers_own_messages(closing_time_)) {
    // While a slow entity keeps the shard here anyway, the other entities serve all members.
    const bool serves_all = closing_time_ > postpone_after && entities_.is_any_slow_to_stop();
    deliver_while_closing([&](const shard_parcel& each) {
      return each.header.origin == self_ ||
             (serves_all && !entities_.is_slow_to_stop(each.entity()));
    });
  }
  host_.wake_after(shard_timer::retry, retry_interval);
}

bool shard::should_postpone() const {
  const auto is_remote = [&](const parcel_ptr& each) { return each->header.origin != self_; };
  return closing_time_ >= postpone_after && closing_time_ - last_progress_ >= progress_timeout &&
         postponements_ < postponements_max &&
         time_in_attempts_ + closing_time_ <= time_in_attempts_max &&
         std::ranges::any_of(kept_, is_remote);
}

// Closing shards on different members block each other if their entities wait for each other's
// replies. They open again, and each one closes after another delay (decision 54).
void shard::postpone_move() {
  postponed_to_ = new_owner_;
  ++postponements_;
  time_in_attempts_ = time_in_attempts_ + closing_time_;
  const std::uint32_t jitter_ms =
      shard_number(name_ + '/' + std::to_string(epoch_ + postponements_),
                   postponement_ms_max - postponement_ms_min);
  host_.wake_after(shard_timer::close_again,
                   duration::milliseconds(postponement_ms_min + jitter_ms));
  reopen();
}

void shard::continue_closing() {
  if (!is_closing_ || has_stopped_ || !entities_.empty()) {
    return;
  }
  has_stopped_ = true;
  keep_left_over();
  host_.release(epoch_, new_owner_);
}

// If the shard may have been released, this node first gets a new epoch. Then a late release has no
// effect.
void shard::reopen() {
  if (has_stopped_) {
    new_owner_ = self_;
    host_.release(epoch_, self_);
    return;
  }
  set_closing(false);
  new_owner_ = 0;
  entities_.resume();
  keep_undelivered();
  deliver_kept();
  start_listed();
}

void shard::release_refused(std::uint64_t epoch) {
  if (is_closing_ && is_owner() && epoch == epoch_) {
    reopen();
  }
}

}  // namespace casty::detail
