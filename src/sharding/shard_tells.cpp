// The tells of this node when their owner is removed, and when the node terminates.
#include <algorithm>
#include <atomic>
#include <memory>
#include <utility>

#include "runtime/messaging/dead_letters.hpp"
#include "sharding/shard.hpp"

namespace casty::sharding {

void shard::begin_finishing() noexcept {
  is_finishing_ = true;
  last_direct_ = {};
}

void shard::note_traffic(const parcel_ptr& parcel) noexcept {
  last_direct_ = {};  // the next message must not take the fast path either
  if (parcel->header.origin != self_) {
    traffic_.has_foreign_messages = traffic_.has_foreign_messages || parcel->flush == 0;
  } else if (is_tell_of_program(parcel)) {
    traffic_.has_own_tells = true;
  }
}

bool shard::has_unsent_tells() const noexcept {
  return std::ranges::any_of(held_, is_tell_of_program);
}

bool shard::has_undelivered_tells() const noexcept {
  return std::ranges::any_of(kept_, is_tell_of_program) ||
         std::ranges::any_of(early_, is_tell_of_program) || entities_.has_waiting_tells();
}

void shard::flush_tells() {
  if (std::exchange(tells_at_last_flush_, sent_tells_) != sent_tells_) {
    traffic_.has_own_tells = true;
  }
  if (flushing_ == 0 && owner_ != 0 && !is_owner() && sent_tells_ != 0 &&
      std::exchange(has_sent_, false)) {
    awaits_confirmation_ = is_finishing_;
    switch_path(owner_, epoch_);
  }
}

void shard::flush(std::shared_ptr<std::atomic<bool>> has_failed) {
  flush_tells();
  const auto needs_flush = [](const parcel_ptr& each) { return is_tell(each->header); };
  if ((flushing_ != 0 && sent_tells_ != 0) || std::ranges::any_of(held_, needs_flush)) {
    flush_hold_ = std::move(has_failed);
  }
}

// The last flush of a client is repeated. Its reply then proves nothing about the tells that have
// left this node, because the link or the owner may have dropped them with the first flush.
void shard::flush_timed_out() {
  if (flush_hold_ != nullptr && flushing_ != 0) {
    has_sent_ = true;
    if (sent_tells_ != 0 && peers_.find(former_owner_) != nullptr) {
      *flush_hold_ = true;
    }
  }
  if (is_finishing_ && flushing_ != 0 && sent_tells_ != 0) {  // the next pass repeats it
    has_sent_ = true;
    traffic_.has_own_tells = true;
  }
  end_flush();
}

// A tell that has never left this node can wait for the next owner, before all later messages.
void shard::owner_removed() {
  parcel_queue unsent = peers_.take_waiting(std::exchange(owner_, 0));
  for (; !unsent.empty(); unsent.pop_back()) {
    parcel_ptr& last = unsent.back();
    shard_header& header = last->header;
    if (last->flush == 0 && is_tell(header) && header.origin == self_ && header.epoch == epoch_ &&
        !header.is_forwarded && held_.size() < waiting_max) {
      header = {};
      --sent_tells_;
      held_.push_front(std::move(last));
    } else {
      drop(std::move(last), dead_letter_reason::peer_lost);
    }
  }
  forget_sent_tells();
}

void shard::forget_sent_tells() noexcept {
  if (std::exchange(awaits_confirmation_, false) && sent_tells_ != 0) {
    detail::note_unconfirmed_tells();
  }
  if (std::exchange(sent_tells_, 0) != 0 && flush_hold_ != nullptr) {
    *flush_hold_ = true;
  }
}

}  // namespace casty::sharding
