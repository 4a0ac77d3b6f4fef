/// @file
/// A primary's record of one other copy: it brings the copy into step, and sends it the stream.
///
///     beginning --appended--> copying --reaches the tail--> streaming
///                             (pages from the store)        (records from the tail)
///
/// A lost note leads to a new round, which begins again. A streaming copy is always awaited, so the
/// tail keeps all records that it lacks. A copy whose peer is on trial *trails*: it gets the last
/// page again and again, and nobody waits for it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>

#include "replication/stream_context.hpp"
#include "replication/stream_tail.hpp"

namespace casty::replication {

class follower {
 public:
  static constexpr std::size_t page_bytes = std::size_t{256} << 10U;

  follower(stream_context& context, shard_epoch stream, member_id member) noexcept
      : context_(&context), stream_(stream), member_(member) {}
  follower(const follower&) = delete;
  follower& operator=(const follower&) = delete;
  ~follower() { return_pages(pages_); }

  [[nodiscard]] member_id member() const noexcept { return member_; }
  [[nodiscard]] std::uint64_t round() const noexcept { return round_; }
  /// The copy is durable up to this index.
  [[nodiscard]] std::uint64_t acknowledged() const noexcept { return acknowledged_; }
  /// The same, from the last reply in any round. Empty if the copy has never replied.
  [[nodiscard]] std::optional<std::uint64_t> last_known_end() const noexcept { return known_end_; }
  /// Whether a record needs this copy to be confirmed.
  [[nodiscard]] bool is_awaited() const noexcept { return is_required_ || is_joining_; }
  [[nodiscard]] bool is_streaming() const noexcept { return step_ == step::streaming; }
  /// An awaited copy has been behind the primary's own one for `lag_max`.
  [[nodiscard]] bool is_lagging() const noexcept { return lag_ticks_ > lag_ticks_max(); }
  /// The copy has not acknowledged anything for `lag_max`, although it should have.
  [[nodiscard]] bool is_silent() const noexcept { return silent_ticks_ > lag_ticks_max(); }
  /// The copy was sent this confirmation, and owes no reply.
  [[nodiscard]] bool is_idle(stream_position confirmed) const {
    return sent_confirmed_ == confirmed && acknowledged_ == sent_ && lag_ticks_ == 0 &&
           !is_in_lane();
  }
  /// The caller begins a round then.
  [[nodiscard]] bool needs_round() const noexcept { return step_ == step::interrupted; }

  /// The store is in the in-sync set, or in the open proposal.
  void set_required(bool is_required) noexcept;
  /// The set lacks its minimum, so the copy joins without a trial.
  void set_needed(bool is_needed) noexcept { is_needed_ = is_needed; }
  void begin(std::uint64_t round, const copy_state& primary);
  void interrupt() noexcept;
  void receive(const appended& ack, std::uint64_t primary_end);
  void take_page(streams::stream_page&& page, stream_position confirmed);
  /// Sends the records that the copy lacks, or requests a page of them.
  ///
  /// @param with_confirmation  Also if only the confirmed position is new.
  void send(const stream_tail& tail, stream_position confirmed, bool with_confirmation);
  /// @param durable  The end of the primary's own copy in its store.
  void tick(std::uint64_t durable);

 private:
  enum class step : std::uint8_t { interrupted, beginning, copying, streaming };

  [[nodiscard]] std::uint64_t lag_ticks_max() const noexcept {
    return ticks_in(context_->view->lag_max);
  }
  [[nodiscard]] peer_state& peer() const { return context_->peers[member_]; }
  [[nodiscard]] bool is_in_lane() const {
    return lane_end_ != 0 && lane_end_ > peer().pages.taken();
  }
  [[nodiscard]] bool may_join() const;
  [[nodiscard]] bool wants_page(const stream_tail& tail, bool is_tick) const;
  void note_pace();
  void request_page();
  void return_pages(std::size_t count) noexcept;
  void send_records(streams::record_list records, std::uint64_t end, stream_position confirmed);

  stream_context* context_;
  shard_epoch stream_;
  member_id member_;
  bool is_required_ = false;
  bool is_needed_ = false;
  std::optional<std::uint64_t> known_end_;

  // Of the current round.
  std::uint64_t round_ = 0;
  step step_ = step::interrupted;
  std::uint64_t sent_ = 0;
  std::uint64_t acknowledged_ = 0;
  stream_position sent_confirmed_;
  bool is_joining_ = false;  // the copy is near the tail, and the primary waits for it
  bool is_reading_ = false;
  bool is_trailing_ = false;  // the last page has reached the end of the stream
  unsigned missed_joins_ = 0;
  std::uint64_t lane_end_ = 0;           // of the last page
  std::deque<std::uint64_t> page_ends_;  // sent and not acknowledged
  std::size_t pages_ = 0;                // these and the one being read

  std::uint64_t lag_mark_ = 0;  // the copy has been below this index for `lag_ticks_`
  std::uint64_t lag_ticks_ = 0;
  std::uint64_t silent_ticks_ = 0;
  std::uint64_t round_ticks_ = 0;  // like `silent_ticks_`, since the round began
  unsigned doublings_ = 0;         // of the time until the next round
};

}  // namespace casty::replication
