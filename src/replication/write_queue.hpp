/// @file
/// The writes of the entities of one shard in one epoch: it checks their sequence numbers, gives
/// them their places in the stream, and replies.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <unordered_map>

#include "replication/stream_context.hpp"
#include "replication/stream_tail.hpp"

namespace casty::replication {

struct write_request {
  shard_epoch stream = {};
  /// Without its index. Null for `admit`, which waits until all earlier writes are confirmed.
  std::shared_ptr<streams::stream_record> record = {};
  casty::reply_to<journal_status> reply_to = ignored;
  bool may_skip = false;          // a deletion may raise the last sequence number of its entity
  bool needs_only_place = false;  // see `stream_journal::enqueue`
};

/// The error of a request for an epoch in which this node is not the primary.
[[nodiscard]] journal_status not_primary(shard_epoch stream);

class write_queue {
 public:
  write_queue(stream_context& context, shard_epoch stream, stream_tail& tail) noexcept
      : context_(&context), stream_(stream), tail_(&tail) {}
  write_queue(const write_queue&) = delete;
  write_queue& operator=(const write_queue&) = delete;
  /// The open writes fail. Their outcome is unknown.
  ~write_queue();

  [[nodiscard]] bool empty() const noexcept { return waiting_.empty() && tail_->empty(); }
  void add(write_request&& request);
  /// The primary's own store has the records up to `index`.
  void durable(std::uint64_t index) { reply_to_all(early_replies_, index); }
  /// Call it after the records have left the tail.
  void confirmed(std::uint64_t index);
  /// The store is reading events of an entity. `loaded` follows.
  void loading() noexcept { ++open_loads_; }
  void loaded(const std::string& entity, const event_page& page);
  /// @param obstacle  Explains a timeout.
  template <class Obstacle>
  void tick(const Obstacle& obstacle) {
    if (has_expired()) {
      expire(obstacle());
    }
    forget_idle_entities();
  }

 private:
  struct waiting_write {
    write_request request;
    std::uint64_t deadline;  // a tick
  };
  struct open_reply {
    std::uint64_t index;
    std::uint64_t deadline;
    casty::reply_to<journal_status> reply_to;
    bool is_paced = false;  // see `stream_context::pace_deletion`
  };
  struct known_entity {
    std::optional<std::uint64_t> last = {};  // sequence number; empty: the store is reading it
    bool is_used = true;                     // since the last call of `forget_idle_entities`
  };

  /// False if the write has to wait.
  [[nodiscard]] bool try_append(write_request& request, std::uint64_t deadline);
  /// Empty while the store reads the sequence number.
  [[nodiscard]] std::optional<std::uint64_t>& last_of(const std::string& entity);
  void advance();
  void reply_to_all(std::deque<open_reply>& replies, std::uint64_t index);
  [[nodiscard]] bool has_expired() const noexcept;
  void expire(const std::string& obstacle);
  void forget_idle_entities();

  stream_context* context_;
  shard_epoch stream_;
  stream_tail* tail_;
  std::deque<waiting_write> waiting_;  // for space in the tail, or for a sequence number
  std::deque<open_reply> replies_;
  std::deque<open_reply> early_replies_;  // with `min_acks = 0`
  std::unordered_map<std::string, known_entity> entities_;
  std::size_t open_loads_ = 0;
  std::uint64_t scanned_at_ = context_->tick;  // `entities_`
  std::uint64_t scanned_end_ = 0;              // of the stream, at that time
};

}  // namespace casty::replication
