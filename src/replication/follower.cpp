#include "replication/follower.hpp"

#include <algorithm>
#include <utility>

#include "core/check.hpp"

namespace casty::replication {

namespace {

// For all shards of a peer together. Awaited copies delay writes, so each has a limit of its own.
constexpr std::size_t pages_max = 4;
// A copy on a slow disk may need longer for its reply than the primary waits at first.
constexpr unsigned doublings_max = 4;
constexpr std::uint64_t late_ticks = ticks_in(duration::milliseconds(500));
constexpr unsigned missed_joins_max = 2;
constexpr std::size_t small_rest_bytes = std::size_t{16} << 10U;

}  // namespace

void follower::set_required(bool is_required) noexcept {
  // A copy that has left the set must not delay writes again before it has caught up.
  if (std::exchange(is_required_, is_required) && !is_required) {
    interrupt();
  }
}

void follower::interrupt() noexcept {
  step_ = step::interrupted;
  is_joining_ = false;
  is_reading_ = false;
  is_trailing_ = false;
  missed_joins_ = 0;
  lane_end_ = 0;
  acknowledged_ = 0;
  page_ends_.clear();
  return_pages(pages_);
}

void follower::begin(std::uint64_t round, const copy_state& primary) {
  round_ = round;
  step_ = step::beginning;
  round_ticks_ = 0;
  sent_confirmed_ = primary.confirmed;
  context_->out.send({member_, {stream_.shard, stream_.epoch, round_, begin_round{primary}}});
}

void follower::receive(const appended& ack, std::uint64_t primary_end) {
  if (step_ == step::beginning && ack.end <= primary_end) {
    step_ = step::copying;
    sent_ = ack.end;
  } else if ((step_ == step::copying || step_ == step::streaming) && ack.end > acknowledged_ &&
             ack.end <= sent_) {
    doublings_ = 0;
  } else {
    return;
  }
  acknowledged_ = ack.end;
  known_end_ = ack.end;
  silent_ticks_ = 0;
  round_ticks_ = 0;
  for (; !page_ends_.empty() && page_ends_.front() <= ack.end; page_ends_.pop_front()) {
    return_pages(1);
    ++context_->copied;
  }
}

void follower::return_pages(std::size_t count) noexcept {
  if (count == 0) {
    return;
  }
  pages_ -= count;
  const auto of_peer = context_->pages_in_flight.find(member_);
  of_peer->second -= count;
  if (of_peer->second == 0) {
    context_->pages_in_flight.erase(of_peer);
  }
  context_->has_free_pages = true;
}

bool follower::may_join() const {
  return is_needed_ || (!context_->is_slow(member_) && !peer().replies.is_on_trial(context_->tick));
}

bool follower::wants_page(const stream_tail& tail, bool is_tick) const {
  if (is_reading_ || pages_ == pages_max) {
    return false;
  }
  if (is_awaited()) {
    return !is_in_lane();
  }
  return !is_trailing_ || (page_ends_.empty() && (may_join() || (is_tick && sent_ < tail.end())));
}

void follower::request_page() {
  std::size_t& of_peer = context_->pages_in_flight[member_];
  if (of_peer >= pages_max && !is_awaited() && !is_trailing_) {
    context_->waiting_for_pages.insert(stream_.shard);
    return;
  }
  ++of_peer;
  ++pages_;
  is_reading_ = true;
  context_->out.pages.push_back({stream_, round_, sent_});
}

// The primary waits for the copy once the rest is small. The stream may grow as fast as the copy
// gets it, so after a few attempts the primary also waits for a large rest.
void follower::take_page(streams::stream_page&& page, stream_position confirmed) {
  if (!std::exchange(is_reading_, false)) {
    return;
  }
  std::size_t bytes = 0;
  for (const streams::record_ptr& each : page.records) {
    bytes += streams::bytes_of(*each);
  }
  is_trailing_ = page.is_last;
  if (page.is_last && may_join() &&
      ((page_ends_.empty() && bytes <= std::max(small_rest_bytes, peer().pages.window())) ||
       ++missed_joins_ > missed_joins_max)) {
    is_joining_ = true;
  }
  if (page.end <= sent_) {
    return_pages(1);
    return;
  }
  page_ends_.push_back(page.end);
  send_records(std::move(page.records), page.end, confirmed);
}

void follower::send(const stream_tail& tail, stream_position confirmed, bool with_confirmation) {
  if (step_ == step::copying && !is_reading_ && sent_ >= tail.previous() && !is_in_lane() &&
      (is_awaited() || (page_ends_.empty() && may_join()))) {
    step_ = step::streaming;
    is_joining_ = true;
  }
  CASTY_CHECK(acknowledged_ <= sent_, "a copy acknowledges only what it was sent");
  CASTY_CHECK(step_ != step::streaming || sent_ >= tail.previous(),
              "a streaming copy lacks nothing before the tail");
  if (step_ == step::copying && wants_page(tail, with_confirmation)) {
    request_page();
  } else if (step_ == step::streaming &&
             (sent_ < tail.end() || (with_confirmation && sent_confirmed_ != confirmed))) {
    send_records(tail.records_above(sent_), tail.end(), confirmed);
  }
}

void follower::send_records(streams::record_list records, std::uint64_t end,
                            stream_position confirmed) {
  append_records append{std::exchange(sent_, end), end, confirmed, std::move(records)};
  sent_confirmed_ = confirmed;
  if (is_in_lane() || !is_awaited()) {
    lane_end_ = peer().pages.push({stream_.shard, stream_.epoch, round_, std::move(append)});
  } else {
    context_->out.send({member_, {stream_.shard, stream_.epoch, round_, std::move(append)}});
  }
}

// A catch-up may be as slow as it likes, unless the peer is on trial.
void follower::note_pace() {
  if (is_lagging()) {
    peer().replies.fail(context_->tick);
  } else if (lag_ticks_ + 1 >= late_ticks) {  // the first tick only sets the mark
    peer().replies.late(context_->tick, lag_ticks_);
  } else if (!is_awaited() && silent_ticks_ >= late_ticks + context_->write_ticks &&
             peer().replies.is_on_trial(context_->tick)) {
    peer().replies.late(context_->tick, silent_ticks_);
  }
}

void follower::tick(std::uint64_t durable) {
  const bool has_replied = step_ == step::copying || step_ == step::streaming;
  if (!is_awaited() || (has_replied && acknowledged_ >= lag_mark_)) {
    lag_mark_ = durable;
    lag_ticks_ = 0;
  } else {
    ++lag_ticks_;
  }
  note_pace();
  if (!is_required_ && is_joining_ && (is_lagging() || !may_join())) {
    interrupt();
  }
  if (is_in_lane()) {
    silent_ticks_ = peer().pages.delay();
  } else if (step_ == step::beginning || (has_replied && acknowledged_ < sent_)) {
    ++silent_ticks_;
    // Only the first note of a round is often lost, when the peer does not know this store yet.
    if (++round_ticks_ > (lag_ticks_max() / 2 + 1) << (doublings_ + (has_replied ? 1 : 0))) {
      doublings_ = std::min(doublings_ + 1, doublings_max);
      interrupt();
    }
  }
}

}  // namespace casty::replication
