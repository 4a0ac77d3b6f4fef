/// @file
/// The stream of one shard on one node. It keeps the copy, and makes the node the primary in each
/// epoch in which the node owns the shard.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include "replication/local_copy.hpp"
#include "replication/primary.hpp"
#include "replication/promotion.hpp"
#include "replication/stream_context.hpp"

namespace casty::replication {

class shard_stream {
 public:
  /// An idle stream needs only the multiples of this tick: it offers an unused copy then, or
  /// forgets idle entities.
  static constexpr std::uint64_t idle_ticks = ticks_in(duration::seconds(5));

  shard_stream(stream_context& context, std::uint32_t shard) noexcept
      : context_(&context), shard_(shard), copy_(context, shard) {}
  shard_stream(const shard_stream&) = delete;
  shard_stream& operator=(const shard_stream&) = delete;

  [[nodiscard]] local_copy& copy() noexcept { return copy_; }
  /// Null unless this node is the primary in that epoch.
  [[nodiscard]] primary* primary_in(std::uint64_t epoch) const noexcept {
    return primary_ != nullptr && primary_->epoch() == epoch ? primary_.get() : nullptr;
  }
  /// Null unless this node is the primary, and its store shows all confirmed records.
  [[nodiscard]] primary* established() const noexcept {
    return primary_ != nullptr && primary_->is_established() ? primary_.get() : nullptr;
  }

  /// Call it when the view has changed, and when the store was opened or closed.
  void review();
  /// This node is not the same member any more.
  void end_ownership();
  void write(write_request&& request);
  /// Gives the shard to another member, after the open writes are confirmed or have timed out.
  void release(std::uint64_t epoch, member_id to);
  void receive(member_id member, store_id from, note&& received);
  void peer_lost(member_id member);
  void flush();
  void tick();
  /// The stream has no open timeout, and nothing to send or report. An event that ends this state
  /// must schedule or activate the stream.
  [[nodiscard]] bool is_idle() const;
  /// Empty if there is nothing to report.
  [[nodiscard]] std::optional<cluster::shard_report> report() const;

 private:
  struct waiting_release {
    std::uint64_t epoch;
    member_id to;
    std::uint64_t deadline;  // a tick
  };

  /// 0 unless this node owns the shard, and can use its copy.
  [[nodiscard]] std::uint64_t owned_epoch() const;
  void promote();
  /// Gives the shard to a copy on a healthy disk, if this node's is slow. It touches no disk.
  [[nodiscard]] bool step_back();
  void review_rival();
  void request_recovery();
  /// False if the same request to the cluster is still recent.
  [[nodiscard]] bool may_request();
  void pass_early_admits();
  void continue_release();

  stream_context* context_;
  std::uint32_t shard_;
  local_copy copy_;

  std::uint64_t epoch_ = 0;         // of the promotion or the primary
  std::uint64_t begun_epoch_ = 0;   // the last one that this node has written in
  std::uint64_t requested_at_ = 0;  // a tick of `epoch_`; 0: never
  std::uint64_t owned_at_ = 0;      // a tick; stays if a new epoch interrupts the promotion
  std::unique_ptr<promotion> promotion_;
  promotion_step last_step_;
  std::uint64_t rival_ = 0;  // the history for which the primary has stopped
  std::unique_ptr<primary> primary_;
  std::vector<write_request> early_admits_;  // wait until the primary is established
  std::optional<waiting_release> release_;
};

}  // namespace casty::replication
