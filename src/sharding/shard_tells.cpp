// The tells of this node when their owner is removed, and when a client terminates.
#include <algorithm>
#include <atomic>
#include <memory>
#include <utility>

#include "sharding/shard.hpp"

namespace casty::sharding {

void shard::flush(std::shared_ptr<std::atomic<bool>> has_failed) {
  if (flushing_ == 0 && owner_ != 0 && sent_tells_ != 0 && std::exchange(has_sent_, false)) {
    switch_path(owner_, epoch_);
  }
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
  flushed(flushing_);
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
  if (std::exchange(sent_tells_, 0) != 0 && flush_hold_ != nullptr) {
    *flush_hold_ = true;
  }
}

}  // namespace casty::sharding
