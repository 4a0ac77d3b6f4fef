/// @file
/// The primary of a stream in one epoch. It sends the records to the other copies, confirms them,
/// and changes the in-sync set.
///
/// A record is confirmed when every store has it that is in the agreed set or in the open proposal.
/// So each store of the set can take over, whether the proposal takes effect or not.
///
/// @source  Lin et al. 2008, "PacificA: Replication in log-based distributed storage systems".
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "replication/follower.hpp"
#include "replication/local_copy.hpp"
#include "replication/set_rules.hpp"
#include "replication/stream_context.hpp"
#include "replication/stream_tail.hpp"
#include "replication/write_queue.hpp"

namespace casty::replication {

class primary {
 public:
  /// Appends the first record of the epoch.
  primary(stream_context& context, local_copy& own, shard_epoch stream);
  ~primary();

  [[nodiscard]] std::uint64_t epoch() const noexcept { return stream_.epoch; }
  /// Whether the first record of the epoch is confirmed, and so all earlier ones.
  [[nodiscard]] bool is_established() const noexcept {
    return own_->state().confirmed.epoch == stream_.epoch;
  }
  /// Entities may run. Unless the primary is established, they cannot load or write.
  [[nodiscard]] bool is_ready() const noexcept { return is_ready_; }
  /// A stopped primary keeps its copies in step, but its entities get no messages.
  void set_stopped(bool is_stopped) noexcept { is_stopped_ = is_stopped; }
  [[nodiscard]] write_queue& writes() noexcept { return writes_; }

  /// Call it when the view or the choice of stores has changed.
  void review();
  void receive(store_id from, const note& received);
  void peer_lost(member_id member);
  /// This node's store has the records up to `end`.
  void written(std::uint64_t end);
  void take_page(std::uint64_t round, streams::stream_page&& page);
  void proposal_ended();
  /// The next `flush` writes the confirmed position, even without a record. Reads need it.
  void store_confirmation() noexcept { stores_confirmation_ = true; }
  /// Puts the new records into the outbox, for this node's store and for the other copies.
  void flush();
  void tick();
  /// All copies are in sync, and have all records and their confirmation.
  [[nodiscard]] bool is_idle() const;
  [[nodiscard]] cluster::shard_report report() const;

 private:
  [[nodiscard]] set_facts facts();
  [[nodiscard]] bool has_caught_up(const follower& copy) const noexcept;
  [[nodiscard]] bool may_add(store_id store) const;
  [[nodiscard]] bool needs_no_copies() const;
  [[nodiscard]] bool should_propose(const set_plan& plan) const;
  void propose(const std::vector<store_id>& stores);
  [[nodiscard]] bool is_required(store_id store) const;
  void update_required();
  void update_followers(const std::vector<store_id>& targets);
  /// All copies are in sync and keep up.
  [[nodiscard]] bool is_steady() const;
  void store_tail();
  void confirm();
  void update_readiness();
  void reply_to_offer(store_id from);
  /// Empty if nothing is known to delay writes.
  [[nodiscard]] std::string obstacle(cluster::forget_advice& advice) const;

  stream_context* context_;
  local_copy* own_;
  shard_epoch stream_;
  std::uint64_t began_at_;  // a tick
  stream_tail tail_;
  std::uint64_t first_index_;  // of the epoch
  std::uint64_t durable_ = 0;
  write_queue writes_;

  std::map<store_id, follower> followers_;
  std::uint64_t last_round_ = 0;
  bool can_confirm_ = false;        // the set has its minimum, and all required stores are present
  std::vector<store_id> proposal_;  // empty: none is open
  store_ranks ranks_;
  std::uint64_t ranks_version_ = 0;
  bool has_all_copies_ = false;  // so further copies can be erased

  bool is_ready_ = false;
  bool is_stopped_ = false;
  bool was_steady_ = false;  // at the last tick
  bool stores_confirmation_ = false;
  bool sends_confirmation_ = false;
};

}  // namespace casty::replication
