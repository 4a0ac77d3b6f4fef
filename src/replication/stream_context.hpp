/// @file
/// The data that the streams of one type share on one node, and the outbox through which their
/// rules act. The rules have no I/O: the replicator empties the outbox, for all shards at once.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "casty/core/duration.hpp"
#include "casty/runtime/log.hpp"
#include "cluster/services/copy_directory.hpp"
#include "cluster/state/list_text.hpp"
#include "persistence/streams/stream_store.hpp"
#include "replication/notes.hpp"
#include "replication/pace.hpp"
#include "replication/page_lane.hpp"
#include "replication/store_choice.hpp"

namespace casty::replication {

using cluster::member_id;

[[nodiscard]] inline bool has(const std::vector<std::uint64_t>& ids, std::uint64_t id) noexcept {
  return std::ranges::find(ids, id) != ids.end();
}

/// One epoch of a shard. Results for an epoch that has ended are ignored.
struct shard_epoch {
  std::uint32_t shard = 0;
  std::uint64_t epoch = 0;
};

struct outbox {
  struct addressed_note {
    member_id to = 0;
    note content = {};
  };
  /// The primary's own copy ends here after the write.
  struct write_mark {
    shard_epoch stream = {};
    std::uint64_t end = 0;
  };
  struct page_read {
    shard_epoch stream = {};
    std::uint64_t round = 0;
    std::uint64_t previous = 0;
  };
  /// Reads the last sequence number of an entity.
  struct entity_lookup {
    shard_epoch stream = {};
    std::string entity = {};
  };
  /// The steps that follow the write of `changes`, and so all earlier writes.
  struct sequel {
    std::vector<addressed_note> notes = {};
    std::vector<write_mark> marks = {};
    std::vector<cluster::in_sync_change> proposals = {};
  };

  std::vector<addressed_note> notes = {};
  streams::store_write write = {};
  sequel when_written = {};
  std::vector<page_read> pages = {};
  std::vector<entity_lookup> lookups = {};
  std::vector<cluster::recovered_shard> recoveries = {};

  // Inlined, the move of the variant makes g++ 14 warn of its other, uninitialized alternatives.
  [[gnu::noinline]] void send(addressed_note&& added) { notes.push_back(std::move(added)); }

  [[nodiscard]] bool has_write() const noexcept {
    return !write.changes.empty() || write.list || !when_written.notes.empty() ||
           !when_written.marks.empty() || !when_written.proposals.empty();
  }
  [[nodiscard]] bool empty() const noexcept {
    return notes.empty() && !has_write() && pages.empty() && lookups.empty() && recoveries.empty();
  }
};

/// The effects that need no batch.
class stream_host {
 public:
  /// @param epoch  In which entities may use the stream; 0: they may not.
  virtual void set_ready(std::uint32_t shard, std::uint64_t epoch) = 0;
  /// Closes the shard, which then calls `replicated_type::release`.
  virtual void hand_off(shard_epoch stream, member_id to) = 0;
  virtual void release(shard_epoch stream, member_id to) = 0;
  /// The primary has ended, so its entities need not wait for the store.
  virtual void refuse_reads(std::uint32_t shard) = 0;
  virtual void raise_epochs(std::uint64_t floor) = 0;
  /// The stream gets a call of `flush` before the outbox is emptied, and ticks until it is idle.
  virtual void schedule(std::uint32_t shard) = 0;
  /// The stream only gets the ticks. Each tick of a primary schedules it.
  virtual void activate(std::uint32_t shard) = 0;

 protected:
  ~stream_host() = default;
};

struct peer_state {
  pace replies{duration::seconds(5)};
  page_lane pages = {};
  page_assembly pieces = {};
};

/// A history that has begun before the running one. If the stores of its list are present, the
/// running one has begun empty by mistake.
struct dispute {
  std::vector<store_id> stores = {};
  bool may_lack_one = false;

  friend bool operator==(const dispute&, const dispute&) = default;
};

struct stream_context {
  stream_host* host;
  logger log;
  std::string type;
  duration ack_timeout;
  bool is_durable = false;
  bool names_journal = true;  // otherwise the entities may store nothing
  bool has_min_acks = false;

  store_id store = 0;  // of this node; 0 while it is closed
  std::shared_ptr<const cluster::copy_view> view = std::make_shared<const cluster::copy_view>();
  store_choice choice = {};
  streams::store_list inherited_list = {};  // of the store, when this node entered the cluster
  bool wants_floor = false;
  bool was_doubled = false;  // at that time
  cluster::host_list hosts = {};
  cluster::replication_rules own_rules = {};       // with the floor
  std::map<std::uint64_t, dispute> disputes = {};  // by history
  bool has_new_histories = false;
  std::uint32_t damaged_copies = 0;  // that wait for their repair
  std::uint64_t repaired_copies = 0;
  std::uint64_t epoch_jump = 0;  // random: see `promotion::continue_alone`
  std::uint64_t lone_floor = 0;  // of the epochs, from that jump; 0: not chosen yet
  std::uint64_t tick = 1;
  outbox out = {};

  std::map<member_id, peer_state> peers = {};
  std::uint64_t write_ticks = 0;  // that the last write of this node's store has taken
  bool steps_back = false;  // this node's store is slow, and the others had time to say the same
  std::size_t written_bytes = 0;  // by the primaries, since the last tick
  std::uint64_t copied = 0;       // see `copy_report`

  std::map<member_id, std::size_t> pages_in_flight = {};  // to copies that catch up
  std::set<std::uint32_t> waiting_for_pages = {};         // shards
  bool has_free_pages = false;                            // since these shards were scheduled
  /// Takes over the reply to a confirmed deletion that may be large. Empty: it is sent at once.
  std::function<void(std::uint32_t shard, const reply_to<journal_status>&)> pace_deletion = {};
  bool has_logged_lone_start = false;

  /// Null if the cluster does not know the store.
  [[nodiscard]] const cluster::store_row* find(store_id id) const noexcept {
    const auto found = std::ranges::find(view->stores, id, &cluster::store_row::id);
    return found == view->stores.end() ? nullptr : &*found;
  }
  /// 0 if the store is absent.
  [[nodiscard]] member_id member_of(store_id id) const noexcept {
    const cluster::store_row* const row = find(id);
    return row == nullptr ? 0 : row->member;
  }
  /// Whether the cluster has this node's store, which is open.
  [[nodiscard]] bool is_open() const noexcept {
    return view->self != 0 && member_of(store) == view->self && !view->shards.empty();
  }
  [[nodiscard]] const std::vector<store_id>& in_sync(std::uint32_t shard) const {
    return view->shards[shard].copies.in_sync;
  }
  /// The smallest in-sync set with which a stream serves.
  [[nodiscard]] std::size_t copies_min() const noexcept {
    return std::size_t{std::max(view->rules.min_acks, own_rules.min_acks).value_or(0)} + 1;
  }
  /// Null until gossip has brought it.
  [[nodiscard]] const cluster::store_record* record_of(member_id member) const noexcept {
    const auto found = view->records.find(member);
    return found == view->records.end() ? nullptr : found->second.get();
  }
  /// Whether the disk of a peer is slow, or its replies are.
  [[nodiscard]] bool is_slow(member_id member) const noexcept {
    const cluster::store_record* const record = record_of(member);
    const auto peer = peers.find(member);
    return (record != nullptr && record->is_slow) ||
           (peer != peers.end() && peer->second.replies.is_slow(tick));
  }
  /// The addresses of stores, for people.
  [[nodiscard]] std::string names_of(const std::vector<store_id>& stores) const {
    return cluster::list_text(stores, [this](store_id each) {
      const cluster::store_row* const row = find(each);
      return row == nullptr ? "store " + std::to_string(each) : row->address;
    });
  }
};

}  // namespace casty::replication
