#include "replication/replicator.hpp"

#include <algorithm>
#include <iterator>
#include <span>
#include <variant>

#include "casty/cluster/members.hpp"
#include "casty/persistence/detail/journal_client.hpp"
#include "casty/runtime/events.hpp"
#include "replication/fork_rules.hpp"
#include "runtime/services/system_services.hpp"

namespace casty::replication {

namespace {

// Notes wait for a view that has their sender. Otherwise they would wait for their repetition.
constexpr duration early_timeout = duration::seconds(2);
constexpr std::size_t early_notes_max = 65'536;
// A store that hangs takes no further notes. Their records are limited by the tails of the
// primaries.
constexpr std::size_t unwritten_notes_max = 65'536;
// A file that has failed in the background reports that only to its next operation.
constexpr duration idle_read_interval = duration::seconds(30);
// If all disks are slow, nothing should move. Gossip shows that within this time.
constexpr duration step_back_delay = duration::milliseconds(500);

detail::cell* cell_of(const replicator_context& ctx) noexcept {
  return detail::ref_access::get(ctx.self()).actor;
}

duration time_of(const replicator_context& ctx) noexcept {
  return detail::system_of(cell_of(ctx))->now();
}

store_id new_store_id(const replicator_context& ctx) noexcept {
  return detail::system_of(cell_of(ctx))->platform.random->next() | 1U;
}

}  // namespace

replicator::replicator(const replicator_context& ctx, replicator_settings settings)
    : ctx_(ctx),
      settings_(std::move(settings)),
      context_{this,
               ctx.log(),
               settings_.type,
               settings_.options.ack_timeout,
               settings_.is_durable,
               settings_.options.names_journal,
               settings_.options.rules.min_acks.has_value()},
      store_(std::move(settings_.store), ctx.self(),
             [this](const journal_status& status) { store_failed(status); }),
      peers_(ctx, context_),
      list_(context_, settings_.services->copies, settings_.options),
      reader_(context_),
      reporter_(context_, settings_.services->copies),
      scheduled_(settings_.ready->size()),
      active_(settings_.ready->size()) {
  for (std::uint32_t shard = 0; shard < settings_.ready->size(); ++shard) {
    streams_.emplace_back(context_, shard);
  }
  if (store_.has_store() && store_->use_steps()) {
    context_.pace_deletion = std::bind_front(&replicator::pace_deletion, this);
    warm_up_.emplace(streams_.size());
  }
  ctx_.timers().every("tick", call_of([](replicator& self) { self.tick(); }), tick_interval);
}

behavior<replicator_messages> replicator::behavior_of(replicator_settings settings) {
  // The replicator takes the store out of the behavior, so that the store closes with the actor.
  const auto given = std::make_shared<replicator_settings>(std::move(settings));
  return behaviors::setup<replicator_messages>([given](replicator_context& ctx) {
    const auto self = std::make_shared<replicator>(ctx, std::move(*given));
    const auto handled = [self] {
      self->flush_later();
      return behaviors::same;
    };
    const auto from_store = [self, handled]<class Reply>(Reply* /*type*/) {
      return [self, handled](Reply&& reply) {
        self->store_.receive(reply);
        return handled();
      };
    };
    return behaviors::receive<replicator_messages>(
        [self, handled](const peer_message& message) {
          self->receive(message);
          return handled();
        },
        [self, handled](write_request&& request) {
          self->streams_[request.stream.shard].write(std::move(request));
          return handled();
        },
        [self, handled](flush_due /*due*/) {
          self->is_flush_due_ = false;
          self->flush();
          return handled();
        },
        [self, handled](const replicator_call& message) {
          message.call(*self);
          return handled();
        },
        from_store(static_cast<journal_status*>(nullptr)),
        from_store(static_cast<streams::store_description*>(nullptr)),
        from_store(static_cast<streams::stream_page*>(nullptr)),
        from_store(static_cast<event_page*>(nullptr)),
        from_store(static_cast<snapshot_result*>(nullptr)),
        from_store(static_cast<entity_page*>(nullptr)),
        from_store(static_cast<event_stream_page*>(nullptr)));
  });
}

void replicator::open_store() {
  if (store_.has_store()) {
    store_->describe(new_store_id(ctx_), store_.expect<streams::store_description>(
                                             [this](auto& reply) { store_opened(reply); }));
  }
}

void replicator::store_opened(streams::store_description& description) {
  if (description.status.failed()) {
    return;
  }
  troubles_.opened(description);
  context_.store = description.id;
  context_.epoch_jump = new_store_id(ctx_) >> 1U;
  list_.reset(std::move(description.list), !description.copies.empty());
  for (std::uint32_t shard = 0; shard < streams_.size(); ++shard) {
    streams_[shard].copy().reset(std::move(description.copies[shard]),
                                 std::move(description.histories[shard]));
    if (description.damaged.contains(shard)) {
      streams_[shard].copy().set_aside_damaged();
    }
    if (!description.file_damage.empty()) {
      streams_[shard].copy().distrust();
    }
  }
  review();
}

// The primaries end before the cluster may give their shards to other members.
void replicator::store_failed(const journal_status& status) {
  troubles_.failed(status);
  list_.store_failed(troubles_.stays_closed());
  if (std::exchange(context_.store, 0) != 0) {
    review();
    context_.out.write = {};
    context_.out.when_written = {};
    context_.out.pages.clear();
    context_.out.lookups.clear();
    settings_.services->copies.close_store(context_.type);
  }
}

void replicator::backup(const std::string& path, const std::function<void(std::string)>& done) {
  if (context_.store == 0) {
    done(store_.has_store() ? "the store is closed: " + troubles_.problem()
                            : "this node keeps no copies of the type");
    return;
  }
  auto copying = detail::request_journal<journal_status>(cell_of(ctx_), [&](auto copied) {
    store_->backup(path, new_store_id(ctx_), std::move(copied));
  });
  ctx_.pipe_to_self(std::move(copying).within(duration::max()),
                    [done](const result<journal_status>& status) {
                      done(status ? status->detail : std::string(to_string(status.error())));
                      return call_of([](replicator& /*self*/) {});
                    });
}

void replicator::view_changed(std::shared_ptr<const cluster::copy_view> view) {
  const bool is_other_member = view->self != context_.view->self;
  const bool is_other_cluster =
      view->self != 0 && std::exchange(cluster_id_, view->cluster_id) != view->cluster_id;
  const bool was_split = view->splits != context_.view->splits;
  context_.view = std::move(view);
  for (shard_stream& each : streams_) {
    if (is_other_member) {
      each.end_ownership();
    }
    if (is_other_cluster || is_other_member) {  // it may come from a second cluster with this id
      each.copy().forget_promise();
    }
    if (was_split) {
      each.copy().distrust();
    }
  }
  // A new cluster has the same numbers of members, and accepts any epoch at first.
  if (is_other_member) {
    proposals_.clear();
    early_.clear();
    context_.out.notes.clear();
    context_.out.recoveries.clear();
  }
  peers_.review();
  review();
  std::erase_if(context_.peers,
                [this](const auto& each) { return !context_.view->users.contains(each.first); });
}

void replicator::review() {
  context_.choice.update(*context_.view, context_.tick);
  list_.review();
  review_histories();
  for (shard_stream& each : streams_) {
    each.review();
  }
  review_warm_up();
  for (incoming_note& each : std::exchange(early_, {})) {
    receive(each.member, each.store, std::move(each.content));
  }
}

void replicator::review_histories() {
  context_.has_new_histories = false;
  std::vector<local_copy*> forked;
  for (shard_stream& each : streams_) {
    if (!each.copy().histories().empty()) {
      forked.push_back(&each.copy());
    }
  }
  if (context_.is_open()) {
    list_.set_histories(replication::review_histories(context_, forked));
  }
}

void replicator::proposal_ended(std::uint64_t token) {
  const auto ended = proposals_.extract(token);
  for (const shard_epoch& each : ended.empty() ? std::vector<shard_epoch>() : ended.mapped()) {
    if (primary* const current = streams_[each.shard].primary_in(each.epoch)) {
      current->proposal_ended();
    }
  }
}

void replicator::peer_lost(const actor_ref<peer_traffic>& peer) {
  for (const member_id member : peers_.lost(peer)) {
    context_.peers[member].pages.clear();
    for (shard_stream& each : streams_) {
      each.peer_lost(member);
    }
  }
}

void replicator::receive(const peer_message& message) {
  if (message.cluster_id == context_.view->cluster_id && message.to == context_.view->self) {
    receive(message.from, message.store, message.notes, false);
  }
}

// NOLINTNEXTLINE(misc-no-recursion): a page contains no pieces
void replicator::receive(member_id member, store_id store, const std::string& bytes, bool is_page) {
  std::vector<note> page;  // `notes_` still has the message with its last piece
  std::span<note> notes;
  try {
    if (is_page) {
      page = read_notes(bytes);
    }
    notes = is_page ? page : notes_.read(bytes);
  } catch (const error& unreadable) {
    context_.log.warning("a message of another replicator cannot be read",
                         {{"type", context_.type}, {"reason", unreadable.what()}});
  }
  for (note& each : notes) {
    if (const auto* const piece = std::get_if<page_piece>(&each.body);
        piece != nullptr && !is_page) {
      context_.out.send({member, {.body = piece_taken{piece->end}}});
      receive(member, store, context_.peers[member].pieces.add(*piece), true);
    } else if (const auto* const taken = std::get_if<piece_taken>(&each.body)) {
      context_.peers[member].pages.receive(*taken, time_of(ctx_));
      ++context_.copied;
      send_pieces();
    } else if (each.shard < streams_.size() &&
               context_.out.when_written.notes.size() < unwritten_notes_max) {
      receive(member, store, std::move(each));
    }
  }
}

// A copy takes no note of a store that its view lacks. So its store list has that store first.
void replicator::receive(member_id member, store_id store, note&& content) {
  if (auto* const reply = std::get_if<events_reply>(&content.body)) {
    reader_.receive(content.round, std::move(reply->page));
  } else if (std::holds_alternative<events_request>(content.body)) {
    serve_events(member, content);
  } else if (context_.is_open() && context_.member_of(store) == member) {
    if (const auto* const append = std::get_if<append_records>(&content.body);
        append != nullptr && !append->records.empty()) {
      linger_.add(member, 1);
    }
    streams_[content.shard].receive(member, store, std::move(content));
  } else if (context_.store != 0 && early_.size() < early_notes_max) {
    early_.push_back({member, store, std::move(content)});
  }
}

// A store on trial may have no work, so it gets some.
void replicator::watch_store() {
  const std::uint64_t busy = store_.tick();
  if (!context_.is_durable || !context_.is_open()) {
    return;
  }
  if (busy == 0 && context_.tick % ticks_in(idle_read_interval) == 0) {
    store_->load_snapshot(0, "casty", store_.expect<snapshot_result>([](auto& /*reply*/) {}));
  }
  const bool is_late = busy > ticks_in(context_.view->lag_max);
  if (is_late) {
    store_pace_.late(context_.tick, busy);
  }
  slow_ticks_ =
      store_pace_.is_slow(context_.tick) || (slow_ticks_ != 0 && busy > 1) ? slow_ticks_ + 1 : 0;
  context_.steps_back = (is_late || context_.steps_back) && slow_ticks_ > ticks_in(step_back_delay);
  const bool is_on_trial = store_pace_.is_on_trial(context_.tick) || slow_ticks_ != 0;
  list_.set_slow(is_on_trial);
  if (is_on_trial && !is_writing_) {
    list_.probe();
  }
}

void replicator::take_findings() {
  const streams::store_findings found = store_->take_findings();
  unchecked_seconds_ = found.unchecked_seconds;
  for (const streams::store_findings::repeated_event& each : found.repeats) {
    context_.log.error(
        "an entity has two events with one number, so the copy of a primary was wrong; the later "
        "event is kept in the stream, but the entity does not load it. Check the disks",
        {{"type", context_.type}, {"entity", each.entity}, {"sequence", each.sequence}});
    ctx_.system().event_stream().publish(shard_forked{context_.type, each.shard});
  }
  if (found.has_damage) {
    store_.fail({errc::corrupt, "its check has found damage"});
  } else if (context_.damaged_copies != 0) {
    review_histories();
  }
}

void replicator::tick() {
  ++context_.tick;
  watch_store();
  continue_warm_up();
  for (auto& [member, peer] : context_.peers) {
    peer.pages.tick(context_.written_bytes);
  }
  context_.written_bytes = 0;
  if (troubles_.is_opening_due()) {
    open_store();
  }
  if (context_.tick % ticks_in(early_timeout) == 0) {
    early_.clear();
  }
  const std::uint64_t choice_version = context_.choice.version();
  if (context_.tick % ticks_in(wait_reporter::interval) == 0) {
    if (context_.store != 0) {
      take_findings();
    }
    context_.choice.update(*context_.view, context_.tick);
    report();
  }
  update_active(context_.choice.version() != choice_version);
  for (const std::uint32_t shard : active_.shards()) {  // a stream schedules only itself
    streams_[shard].tick();
    ++stream_ticks_;
  }
  reader_.tick();
  flush();
}

// These changes come with time, and concern streams that have had no event.
void replicator::update_active(bool has_new_choice) {
  const auto is_slow = [this](const auto& peer) {
    return peer.second.replies.is_slow(context_.tick);
  };
  if (has_new_choice || context_.steps_back || std::ranges::any_of(context_.peers, is_slow) ||
      context_.tick % shard_stream::idle_ticks == 0) {
    for (std::uint32_t shard = 0; shard < streams_.size(); ++shard) {
      active_.insert(shard);
    }
  } else {
    active_.erase_if([this](std::uint32_t shard) { return streams_[shard].is_idle(); });
  }
  active_.sort();
}

void replicator::report() {
  cluster::copy_report current{.store_problem = troubles_.problem(),
                               .copied = context_.copied,
                               .damaged_copies = context_.damaged_copies,
                               .repaired_copies = context_.repaired_copies,
                               .unchecked_minutes = unchecked_seconds_ / 60};
  active_.sort();
  for (const std::uint32_t shard : active_.shards()) {
    if (std::optional<cluster::shard_report> of_shard = streams_[shard].report()) {
      current.shards.push_back(std::move(*of_shard));
    }
  }
  reporter_.update(std::move(current));
}

void replicator::set_ready(std::uint32_t shard, std::uint64_t epoch) {
  (*settings_.ready)[shard].store(epoch, std::memory_order_release);
  if (epoch != 0) {
    settings_.hooks.became_ready(shard);
  }
}

void replicator::hand_off(shard_epoch stream, member_id to) {
  settings_.hooks.hand_off(stream.shard, stream.epoch, to);
}

void replicator::release(shard_epoch stream, member_id to) {
  settings_.services->shards.release(context_.type, stream.shard, stream.epoch, to);
}

void replicator::raise_epochs(std::uint64_t floor) {
  settings_.services->shards.raise_epochs(context_.type, floor);
}

void replicator::schedule(std::uint32_t shard) {
  scheduled_.insert(shard);
  active_.insert(shard);
}

void replicator::flush_later() {
  if (std::exchange(context_.has_free_pages, false)) {
    std::vector waiting(context_.waiting_for_pages.begin(), context_.waiting_for_pages.end());
    context_.waiting_for_pages.clear();
    std::ranges::sort(waiting, {}, [this](std::uint32_t shard) {  // the fewest copies first
      return std::pair(context_.view->shards.empty() ? 0 : context_.in_sync(shard).size(), shard);
    });
    for (const std::uint32_t shard : waiting) {
      schedule(shard);
    }
  }
  if (is_flush_due_) {
    return;
  }
  if (!context_.out.notes.empty() ||
      (!is_writing_ && (!scheduled_.shards().empty() || reads_.ready() != 0 ||
                        (!context_.out.empty() && !lingers())))) {
    is_flush_due_ = true;
    ctx_.self().tell(flush_due{});
  }
}

// Pages and lookups are read after the write, so they end the wait.
bool replicator::lingers() {
  if (!context_.is_durable || !linger_.waits() || !context_.out.pages.empty() ||
      !context_.out.lookups.empty()) {
    return false;
  }
  if (!std::exchange(has_linger_timer_, true)) {
    ctx_.timers().once("linger", call_of([](replicator& self) { self.linger_.expire(); }),
                       commit_linger::timeout);
  }
  return true;
}

void replicator::flush() {
  // New records would wait for the next commit anyway. Together they need fewer messages.
  if (is_writing_) {
    send_pieces();
    send(context_.out.notes);
    return;
  }
  // A read that begins during this flush needs the write of the next one.
  const std::size_t reads = reads_.ready();
  const std::size_t earlier_marks = context_.out.when_written.marks.size();
  scheduled_.drain([this](std::uint32_t shard) { streams_[shard].flush(); });
  linger_.add(context_.view->self, context_.out.when_written.marks.size() - earlier_marks);
  if (context_.has_new_histories) {
    review_histories();
  }
  if (!context_.out.recoveries.empty()) {
    settings_.services->copies.recover(context_.type, std::exchange(context_.out.recoveries, {}));
  }
  send_pieces();
  send(context_.out.notes);  // first, so that the writes of the peers overlap with this node's
  if (reads == 0 && lingers()) {
    return;
  }
  write();
  read_for_primaries();
  reads_.begin_group(reads);
}

void replicator::send_pieces() {
  for (auto& [member, peer] : context_.peers) {
    while (std::optional<page_piece> piece =
               peer.pages.is_idle() ? std::nullopt : peer.pages.next_piece(time_of(ctx_))) {
      context_.out.send({member, {.body = std::move(*piece)}});
    }
  }
}

void replicator::write() {
  if (!context_.out.has_write()) {
    return;
  }
  const auto then = [this, began_at = context_.tick](const journal_status& status) {
    is_writing_ = false;
    context_.write_ticks = context_.tick - began_at;
    if (!status.failed() && written_list_) {
      list_.written(*written_list_);
    }
    if (!status.failed()) {
      written(sequel_);
    }
    sequel_.notes.clear();
    sequel_.marks.clear();
    sequel_.proposals.clear();
  };
  is_writing_ = true;
  linger_.begin_commit(context_.out.write.changes.size());
  if (std::exchange(has_linger_timer_, false)) {
    ctx_.timers().cancel("linger");
  }
  std::swap(sequel_, context_.out.when_written);
  written_list_ = context_.out.write.list;
  // The outbox keeps its capacity, so a write allocates once.
  std::vector<streams::stream_change>& changes = context_.out.write.changes;
  streams::store_write batch{
      {std::move_iterator(changes.begin()), std::move_iterator(changes.end())},
      std::exchange(context_.out.write.list, std::nullopt)};
  changes.clear();
  store_->write(std::move(batch), store_.expect<journal_status>(then));
}

void replicator::written(outbox::sequel& sequel) {
  send(sequel.notes);
  for (const auto& [stream, end] : sequel.marks) {
    if (primary* const current = streams_[stream.shard].primary_in(stream.epoch)) {
      current->written(end);
    }
  }
  std::erase_if(sequel.proposals, [this](const cluster::in_sync_change& each) {
    return streams_[each.shard].primary_in(each.epoch) == nullptr;
  });
  if (!sequel.proposals.empty()) {
    std::vector<shard_epoch>& proposed = proposals_[++last_token_];
    for (const cluster::in_sync_change& each : sequel.proposals) {
      proposed.push_back({each.shard, each.epoch});
    }
    settings_.services->copies.propose(context_.type, last_token_, std::move(sequel.proposals));
  }
}

// Only the reads of projections go from a node to itself.
void replicator::send(std::vector<outbox::addressed_note>& notes) {
  if (notes.empty()) {
    return;
  }
  const member_id self = context_.view->self;
  const auto is_own = [self](const outbox::addressed_note& each) { return each.to == self; };
  std::vector<outbox::addressed_note> own;
  for (outbox::addressed_note& each : notes) {
    if (is_own(each)) {
      own.push_back({self, std::move(each.content)});
    }
  }
  std::erase_if(notes, is_own);
  peers_.send(notes);
  notes.clear();
  for (outbox::addressed_note& each : own) {
    receive(self, 0, std::move(each.content));
  }
}

}  // namespace casty::replication
