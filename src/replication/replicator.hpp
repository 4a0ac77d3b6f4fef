/// @file
/// The replicator: the actor that runs the streams of one type on one node. It carries out the
/// outbox of their rules, with one write to the store and one message to each peer for all shards.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "cluster/services/node_services.hpp"
#include "persistence/store_requests.hpp"
#include "replication/commit_linger.hpp"
#include "replication/event_reader.hpp"
#include "replication/list_keeper.hpp"
#include "replication/peer_links.hpp"
#include "replication/read_queue.hpp"
#include "replication/replicated_type.hpp"
#include "replication/replicator_messages.hpp"
#include "replication/shard_set.hpp"
#include "replication/shard_stream.hpp"
#include "replication/store_link.hpp"
#include "replication/store_troubles.hpp"
#include "replication/wait_reporter.hpp"
#include "replication/warm_up.hpp"

namespace casty::replication {

struct replicator_settings {
  std::string type;
  const cluster::node_services* services;
  chosen_options options;
  std::shared_ptr<streams::stream_store> store;  // null: this node does not host the type
  bool is_durable;
  std::shared_ptr<ready_epochs> ready;
  shard_hooks hooks;
};

/// @thread  The one of its actor.
class replicator final : stream_host {
 public:
  replicator(const replicator_context& ctx, replicator_settings settings);
  replicator(const replicator&) = delete;
  replicator& operator=(const replicator&) = delete;

  [[nodiscard]] static behavior<replicator_messages> behavior_of(replicator_settings settings);

  // From the node.

  void open_store();
  void view_changed(std::shared_ptr<const cluster::copy_view> view);
  void proposal_ended(std::uint64_t token);
  void backup(const std::string& path, const std::function<void(std::string)>& done);
  void release_shard(shard_epoch stream, member_id to) {
    streams_[stream.shard].release(stream.epoch, to);
  }
  [[nodiscard]] peer_links& peers() noexcept { return peers_; }
  void peer_lost(const actor_ref<peer_traffic>& peer);
  /// The number of ticks that all streams together have had.
  [[nodiscard]] std::uint64_t stream_ticks() const noexcept { return stream_ticks_; }

  // From entities and projections. Defined in replicator_reads.cpp.

  void load(shard_epoch stream, const std::string& entity, events_request range,
            const reply_to<event_page>& done);
  void load_snapshot(shard_epoch stream, const std::string& entity,
                     const reply_to<snapshot_result>& done);
  void list_entities(shard_epoch stream, const detail::list_request& request,
                     const reply_to<entity_page>& done);
  void read_events(std::uint32_t shard, events_request range,
                   const reply_to<event_stream_page>& done) {
    reader_.read(shard, range, done);
  }

 private:
  struct incoming_note {
    member_id member;
    store_id store;
    note content;
  };

  // stream_host
  void set_ready(std::uint32_t shard, std::uint64_t epoch) override;
  void hand_off(shard_epoch stream, member_id to) override;
  void release(shard_epoch stream, member_id to) override;
  void refuse_reads(std::uint32_t shard) override;
  void raise_epochs(std::uint64_t floor) override;
  void schedule(std::uint32_t shard) override;
  void activate(std::uint32_t shard) override { active_.insert(shard); }

  void store_opened(streams::store_description& description);
  void store_failed(const journal_status& status);
  void review();
  void receive(const peer_message& message);
  void receive(member_id member, store_id store, const std::string& bytes, bool is_page);
  void receive(member_id member, store_id store, note&& content);
  void review_histories();
  void watch_store();
  void take_findings();
  void tick();
  /// Selects the streams that get this tick.
  void update_active(bool has_new_choice);
  void report();

  /// Call it at the end of each handler.
  void flush_later();
  void flush();
  /// Whether the next write waits for further records. Starts the timer that ends the wait.
  [[nodiscard]] bool lingers();
  void send_pieces();
  void write();
  void written(outbox::sequel& sequel);
  void send(std::vector<outbox::addressed_note>& notes);

  /// Runs `read` after the write that shows all confirmed records. False if this node is not the
  /// primary.
  bool read_later(std::uint32_t shard, std::function<void()> read);
  /// Returns a function that passes a reply on to `done`, unless `refuse_reads` has replied.
  template <class Reply>
  [[nodiscard]] auto unless_refused(shard_epoch stream, const reply_to<Reply>& done);
  /// Returns a read for `reads_`, which passes the whole reply of a query to `then`.
  ///
  /// @param query  See stepped_query.hpp.
  template <class Reply, class Query, class Then>
  [[nodiscard]] std::function<void()> in_steps(std::uint32_t shard, Query query, Then then,
                                               bool is_continued = false);
  void pace_deletion(std::uint32_t shard, const reply_to<journal_status>& done);
  void review_warm_up();
  void continue_warm_up();
  void read_for_primaries();
  void serve_events(member_id member, const note& request);

  replicator_context ctx_;
  replicator_settings settings_;
  stream_context context_;
  store_link store_;
  peer_links peers_;
  note_reader notes_;
  list_keeper list_;
  event_reader reader_;
  wait_reporter reporter_;
  store_troubles troubles_{context_};

  pace store_pace_{duration::seconds(3)};
  std::uint64_t slow_ticks_ = 0;
  std::uint64_t unchecked_seconds_ = 0;
  std::uint64_t cluster_id_ = 0;      // of the promises
  std::vector<incoming_note> early_;  // of members or stores that the view lacks
  std::map<std::uint64_t, std::vector<shard_epoch>> proposals_;  // by token
  std::uint64_t last_token_ = 0;

  bool is_flush_due_ = false;
  bool is_writing_ = false;
  commit_linger linger_;
  bool has_linger_timer_ = false;
  outbox::sequel sequel_;  // of that write; it takes turns with the outbox's, so both keep memory
  std::optional<streams::store_list> written_list_;
  shard_set scheduled_;
  shard_set active_;  // has all streams that are not idle
  std::uint64_t stream_ticks_ = 0;
  read_queue reads_{store_};
  std::optional<warm_up> warm_up_;  // for a store that works in steps
  std::map<std::pair<std::uint32_t, std::uint64_t>, std::function<void()>> refusals_;  // of reads
  std::deque<shard_stream> streams_;  // last: its destructors use the other fields
};

}  // namespace casty::replication
