#include "casty/persistence/detail/entity_base.hpp"

#include <algorithm>
#include <atomic>
#include <optional>
#include <utility>

#include "casty/core/detail/fencing_token.hpp"
#include "casty/persistence/event_sourcing.hpp"
#include "persistence/admission.hpp"
#include "persistence/detail/command_batch.hpp"
#include "persistence/detail/unreadable_snapshot.hpp"
#include "persistence/messages/entity_messages.hpp"
#include "persistence/ordered_journal.hpp"
#include "persistence/storage_host.hpp"
#include "runtime/actor/journal_times.hpp"
#include "runtime/messaging/failure_reasons.hpp"
#include "runtime/services/system_services.hpp"

namespace casty::detail {

namespace {

// Attempts of a recovery that fail as unavailable, although the journal serves other requests.
constexpr unsigned own_outages_max = 3;
constexpr duration outage_pause = duration::milliseconds(50);
constexpr duration held_pause = duration::milliseconds(5);
constexpr duration closed_pause = duration::milliseconds(100);
constexpr const char* closed_text = "an export or an import has closed the shard";

logger log_of(cell* actor) { return actor_context<protocol<recovery>>(actor).log(); }

bool has_all_events(const event_page& first_page, std::uint64_t snapshot) {
  return !first_page.events.empty() && first_page.last >= snapshot &&
         (first_page.first == 1 || is_erased_event(first_page.events.front()));
}

// Times the operation. The journal's own messages do not belong to the trace of the command.
template <class Reply, class Begin>
pending<Reply> request_timed(cell* self, const journal& named, journal_operation operation,
                             Begin begin) {
  begin_journal_call(self, &*named, operation);
  ask_state* const block = [&] {
    const trace_switch untraced;
    pending<Reply> reply = request_journal<Reply>(self, std::move(begin));
    return ask_access::take(reply);
  }();
  if (block->phase != ask_phase::ready) {
    time_pending_journal_call(self);
  }
  return ask_access::make<pending<Reply>>(block);
}

template <class Reply>
void end_timed(cell* self, result<Reply>& reply, std::uint64_t events = 0) noexcept {
  const errc failure = reply ? status_in(*reply).failure : reply.error();
  end_journal_call(self, events, failure, reply ? status_in(*reply).detail : std::string_view());
}

// In `snapshots_`, the initial state stands for an unreadable snapshot. Later snapshots may be
// unreadable, too. So no event is deleted until a recovery has read one of them.
constexpr std::uint64_t initial_state_only = 0;

// False if a readable snapshot differs only by the compiler or the standard library of its writer.
bool lacks_fields(const wire::type_label& snapshot, const wire::type_label& state) {
  return snapshot.version != state.version ||
         wire::detail::has_more_fields(state.description, snapshot.description);
}

// A descendant may have no strategy for a failed write. Its entity starts anew in the open shard.
void stop_entity_above(const cell* descendant, const fencing_token& token) {
  actor_handle entity = parent_of(descendant);
  while (parent_of(parent_of(entity.actor).actor).actor != nullptr) {
    entity = parent_of(entity.actor);
  }
  token.host->entity_stops(entity, entity_end::no_lease, 0);
  request_stop(entity);
}

// A write that ends after the shard has closed may be missing in the final export.
[[gnu::noinline]] void end_limited_write(const storage_host& storage,
                                         result<journal_status>& reply) {
  if (storage.has(storage_limit::closed) && reply) {
    *reply = {errc::unavailable, closed_text};
  }
  const trace_switch untraced;
  storage.write_ended();
}

}  // namespace

void refuse_empty_batches(std::string_view entity) {
  throw error(errc::bad_argument,
              "'" + std::string(entity) +
                  "': commands_per_write is 0; use 1 for one write per command, or more");
}

entity_base::entity_base(cell* self) : self_(self), token_(fencing_token_of(self)) {}
entity_base::entity_base(entity_base&&) noexcept = default;
entity_base& entity_base::operator=(entity_base&&) noexcept = default;
entity_base::~entity_base() = default;

template <class Reply>
Reply entity_base::settled(result<Reply>&& reply, std::string_view activity) const {
  end_timed(self_, reply, records_in_flight_);
  try {
    return settled_reply(std::move(reply), {settings().id, sequence_, activity});
  } catch (const error& failed) {
    if (ancestor_token_ != nullptr && storage_of(*ancestor_token_).has(storage_limit::closed)) {
      stop_entity_above(self_, *ancestor_token_);
    }
    if (token_ == nullptr || failed.code() != errc::unavailable) {
      throw;
    }
    storage_of(*token_).admit({settings().journal, token_, 0, failed.what(), ignored});
    throw journal_outage(failed);
  }
}

void entity_base::check_reply(result<journal_status>&& reply, std::string_view activity) const {
  (void)settled(std::move(reply), activity);
}

const journal& entity_base::store() const noexcept {
  return journal_of_shard_ != nullptr ? *journal_of_shard_ : settings().journal;
}

const storage_host* entity_base::shard_storage() const noexcept {
  const fencing_token* const token = token_ != nullptr ? token_.get() : ancestor_token_.get();
  return token == nullptr ? nullptr : &storage_of(*token);
}

journal_writer entity_base::writer(std::uint64_t epoch) const {
  return {journal_of_shard_ != nullptr ? std::string() : token_->group,
          epoch != 0 ? epoch : token_->epoch.load(std::memory_order_relaxed), token_->may_move};
}

// The epoch of a running entity is raised if another cluster may have written to its journal.
bool entity_base::has_admitted_epoch() const noexcept {
  return token_->epoch.load(std::memory_order_relaxed) == admitted_epoch_;
}

pending<event_page> entity_base::load(std::uint64_t previous, std::size_t count_max) const {
  return request_timed<event_page>(
      self_, settings().journal, journal_operation::load, [&](reply_to<event_page> done) {
        store()->load(settings().id, previous, count_max, std::move(done));
      });
}

pending<journal_status> entity_base::persist(std::vector<stored_value>& records) {
  return persist_in(0, records);
}

pending<journal_status> entity_base::persist_in(std::uint64_t epoch,
                                                std::vector<stored_value>& records, bool is_early) {
  records_in_flight_ = records.size();
  const entity_settings entity = settings();
  return request_timed<journal_status>(
      self_, entity.journal, journal_operation::persist, [&](reply_to<journal_status> done) {
        if (const storage_host* const storage = shard_storage();
            storage != nullptr && storage->has(storage_limit::held | storage_limit::closed)) {
          persist_later(epoch, records, std::move(done));
        } else if (token_ == nullptr) {
          entity.journal->persist(entity.id, sequence_, std::move(records), std::move(done));
        } else if (is_early && journal_of_shard_ != nullptr) {
          dynamic_cast<ordered_journal&>(**journal_of_shard_)
              .enqueue(epoch, entity.id, sequence_, std::move(records), std::move(done));
        } else {
          const journal& target =
              journal_of_shard_ != nullptr ? *journal_of_shard_ : entity.journal;
          target->persist_as(writer(epoch), entity.id, sequence_, std::move(records),
                             std::move(done));
        }
      });
}

void entity_base::persist_later(std::uint64_t epoch, std::vector<stored_value>& records,
                                reply_to<journal_status> done) const {
  const storage_host& storage = storage_of(token_ != nullptr ? *token_ : *ancestor_token_);
  if (storage.has(storage_limit::closed)) {
    done.tell({errc::unavailable, closed_text});
    return;
  }
  storage.after_hold([target = store(),
                      fenced = token_ == nullptr ? journal_writer() : writer(epoch),
                      id = settings().id, previous = sequence_, events = std::move(records),
                      done = std::move(done)]() mutable {
    try {
      if (fenced.epoch == 0) {
        target->persist(id, previous, std::move(events), done);
      } else {
        target->persist_as(fenced, id, previous, std::move(events), done);
      }
    } catch (const std::exception& thrown) {
      done.tell({errc::unavailable, thrown.what()});
    }
  });
}

inline void entity_base::refuse_if_closed(result<journal_status>& reply) const {
  if (const storage_host* const storage = shard_storage();
      storage != nullptr && storage->has(storage_limit::closed | storage_limit::watched))
      [[unlikely]] {
    end_limited_write(*storage, reply);
  }
}

bool entity_base::is_frozen() const noexcept {
  const storage_host* const storage = shard_storage();
  return storage != nullptr && storage->has(storage_limit::frozen);
}

void entity_base::delete_events(std::uint64_t sequence) const {
  if (const storage_host* const storage = shard_storage()) {
    storage->delete_events(store(), settings().id, sequence);
  } else {
    store()->delete_to(settings().id, sequence, ignored);
  }
}

task<void> entity_base::recover() {
  is_current_ = false;
  set_recovering(self_, true);
  const std::int64_t began = system_of(self_)->now().count();
  if (token_ == nullptr && parent_of(self_).actor != nullptr) {
    auto inheriting = inherit_token();
    co_await inheriting;
  }
  for (unsigned own_outages = 0; !is_current_;) {
    try {
      if (shard_storage() != nullptr) {
        auto becoming = wait_for_open_shard(own_outages);
        co_await becoming;
      }
      auto replaying = replay_journal();
      co_await replaying;
    } catch (const journal_outage& outage) {
      if (++own_outages == own_outages_max) {
        throw error(outage);
      }
    } catch (const error& failed) {
      if (failed.code() == errc::schema_mismatch || failed.code() == errc::unknown_type) {
        report_unreadable(failed);
      }
      throw;
    }
    if (!is_current_) {
      auto pause = sleeping(self_, outage_pause);
      co_await pause;
    }
  }
  recovered_sequence_ = sequence_;
  if (messages_ != nullptr) {
    messages_->recovered();
  }
  is_current_ = false;  // the hook may throw
  recovered();
  is_current_ = true;
  set_recovering(self_, false);
  note_recovery(self_, began);
}

// After a refusal, the node may raise the epoch of the shard.
task<void> entity_base::become_writer(unsigned& own_outages) {
  for (std::uint64_t refused_epoch = 0;;) {
    auto asking = request_journal<admission>(self_, [&](reply_to<admission> done) {
      storage_of(*token_).admit({settings().journal, token_, refused_epoch, {}, std::move(done)});
    });
    auto waiting = std::move(asking).within(duration::max()).outcome();
    result<admission> permission = co_await waiting;
    if (!permission || permission->status.failure == errc::unavailable) {
      throw journal_outage(error(errc::unavailable, "the shard does not belong to this node"));
    }
    const admission granted = settled(std::move(permission), "becoming the writer");
    own_outages = granted.was_outage || granted.epoch != admitted_epoch_ ? 0 : own_outages;
    admitted_epoch_ = granted.epoch;
    floors_ = granted.floors;
    journal_of_shard_ = granted.journal_of_shard;
    const auto admit = [&](reply_to<journal_status> done) {
      store()->admit({writer().group, granted.epoch, token_->may_move}, std::move(done));
    };
    auto admitting =
        request_timed<journal_status>(self_, settings().journal, journal_operation::admit, admit)
            .within(journal_of_shard_ != nullptr ? duration::max() : journal_timeout)
            .outcome();
    result<journal_status> reply = co_await admitting;
    end_timed(self_, reply);
    if (!reply || reply->failure != errc::conflict) {
      (void)settled(std::move(reply), "becoming the writer");
      co_return;
    }
    refused_epoch = granted.epoch;
  }
}

// A held write of an earlier incarnation must reach the journal before this one is admitted.
task<void> entity_base::wait_for_open_shard(unsigned& own_outages) {
  const storage_host& storage = storage_of(token_ != nullptr ? *token_ : *ancestor_token_);
  storage.check_name(self_, settings().id);
  do {
    while (storage.has(storage_limit::held | storage_limit::closed)) {
      if (storage.is_retired()) {
        throw journal_outage(error(errc::unavailable, "the shard does not belong to this node"));
      }
      auto pause = sleeping(self_, storage.has(storage_limit::held) ? held_pause : closed_pause);
      co_await pause;
    }
    if (token_ != nullptr) {
      auto becoming = become_writer(own_outages);
      co_await becoming;
    }
    if (storage.has(storage_limit::unread)) {
      auto reading = ask_journal<journal_status>(
          self_, [&](reply_to<journal_status> done) { storage.read_status(std::move(done)); });
      result<journal_status> reply = co_await reading;
      check_reply(std::move(reply), "becoming the writer");
    }
  } while (storage.has(storage_limit::closed) ||
           (token_ != nullptr && admitted_epoch_ < storage.epoch_floor()));
  const std::uint64_t floor = storage.epoch_floor();
  floors_ = {std::max(floors_.first, floor), std::max(floors_.newest, floor)};
}

task<void> entity_base::replay_journal() {
  reset_state();
  requests_.clear();
  if (messages_ != nullptr) {
    messages_->reset();
  }
  sequence_ = 0;
  is_partial_ = false;
  bool has_newest_snapshot = codec() != nullptr;
  std::uint64_t newest_snapshot = UINT64_MAX;  // unknown
  if (codec() != nullptr) {
    auto loading =
        request_timed<snapshot_result>(self_, settings().journal, journal_operation::load,
                                       [this](reply_to<snapshot_result> done) {
                                         store()->load_snapshot(settings().id, std::move(done));
                                       })
            .outcome();
    result<snapshot_result> reply = co_await loading;
    end_timed(self_, reply);
    std::optional<unreadable_snapshot> unreadable;
    if (reply && reply->status.failure == errc::corrupt) {
      unreadable = unreadable_snapshot{.reason = reply->status.detail};
    } else if (const snapshot_result found = settled(std::move(reply), "loading a snapshot");
               found.newest) {
      newest_snapshot = found.newest->sequence;
      try {
        auto restoring = restore(*found.newest);
        co_await restoring;
        has_newest_snapshot = sequence_ == newest_snapshot || is_erased_event(found.newest->state);
      } catch (const unreadable_snapshot& failed) {
        unreadable = failed;
      }
    }
    if (unreadable) {
      has_newest_snapshot = false;
      auto checking = load(0, 1).outcome();
      result<event_page> first = co_await checking;
      if (!has_all_events(settled(std::move(first), "loading the first event"),
                          unreadable->sequence)) {
        unreadable->throw_without_events(settings().id);
      }
      unreadable->log_ignored(log_of(self_), settings().id);
      reset_state();  // it may be partly assigned
      snapshots_.assign(1, initial_state_only);
    }
  }
  if (snapshots_.empty() || snapshots_.back() != sequence_) {
    snapshots_.assign(sequence_ != 0 ? 1 : 0, sequence_);
  }
  last_snapshot_ = sequence_;
  const bool has_newer_snapshot = is_partial_;
  const bool has_unreadable_snapshot =
      !snapshots_.empty() && snapshots_.front() == initial_state_only;
  auto replaying = replay_events(has_newest_snapshot);
  co_await replaying;
  if (last_snapshot_ < newest_snapshot) {  // only an erasure after the snapshot ends its protection
    is_partial_ = is_partial_ || has_newer_snapshot;
    if (has_unreadable_snapshot) {
      snapshots_.assign(1, initial_state_only);
    }
  }
  is_current_ = true;
}

// Skipping saves a snapshot, which must not replace a state that another program could read.
task<void> entity_base::replay_events(bool may_skip_gap) {
  for (bool has_more = true; has_more;) {
    auto loading = load(sequence_, events_a_page).outcome();
    result<event_page> reply = co_await loading;
    const event_page page = settled(std::move(reply), "loading events");
    if (!page.events.empty() && is_erased_event(page.events.front())) {
      sequence_ = page.first - 1;  // the earlier events may be deleted
    }
    const bool has_gap = page.events.empty() ? page.last != sequence_ : page.first != sequence_ + 1;
    if (has_gap && may_skip_gap && !is_partial_) {
      auto checking = epoch_of_mark(gaps_mark);
      const std::uint64_t marked_in = co_await checking;
      if (marked_in != 0) {
        auto skipping = skip_gap(page);
        co_await skipping;
        co_return;
      }
    }
    has_more = replay_page(page);
  }
}

// Returns false after the last page.
bool entity_base::replay_page(const event_page& page) {
  const std::string& id = settings().id;
  if (page.events.empty() && page.last != sequence_) {
    throw_gone(id, sequence_, page.last);
  }
  if (!page.events.empty() && begins_at_oldest_event()) {
    sequence_ = page.first - 1;
  }
  if (!page.events.empty() && page.first != sequence_ + 1) {
    throw_gap(id, sequence_ + 1, page.first);
  }
  for (const stored_value& each : page.events) {
    if (!entity_messages::replay(*this, each) && !replay(each, sequence_ + 1) &&
        !requests_.restore(each)) {
      throw_unknown_event(id, sequence_ + 1, each.type.label().name);
    }
    ++sequence_;
  }
  return sequence_ != page.last;
}

// A snapshot with an outdated schema is ignored if all events still exist. Throws
// `unreadable_snapshot` if decoding fails for another reason.
task<void> entity_base::restore(const stored_snapshot& snapshot) {
  if (is_erased_event(snapshot.state)) {
    sequence_ = snapshot.sequence - 1;  // the replay begins with that event
    co_return;
  }
  const outdated_snapshot outdated{settings().id, snapshot.sequence, snapshot.state.type.label(),
                                   codec()->type().label()};
  const bool is_outdated = !codec()->is_whole_state(snapshot.state.type);
  const bool is_newer = is_outdated && codec()->is_newer_state(snapshot.state.type);
  if (is_newer) {
    become_partial(snapshot.state.type);
  }
  if (is_outdated) {
    auto loading = load(0, 1).outcome();
    result<event_page> reply = co_await loading;
    const event_page page = settled(std::move(reply), "loading the first event");
    if (has_all_events(page, snapshot.sequence)) {
      log_ignored(log_of(self_), outdated);
      co_return;
    }
  }
  try {
    codec()->load(state(), snapshot, outdated.entity);
  } catch (const error& failed) {
    if (is_outdated && failed.code() == errc::schema_mismatch) {
      throw_without_events(outdated);
    }
    throw unreadable_snapshot::from_current_exception(snapshot.sequence);
  } catch (...) {
    throw unreadable_snapshot::from_current_exception(snapshot.sequence);
  }
  sequence_ = snapshot.sequence;
  if (is_outdated && !is_newer &&
      lacks_fields(snapshot.state.type.label(), codec()->type().label())) {
    log_defaulted(log_of(self_), outdated);
  }
}

bool entity_base::settle(const request_scope& request, const void* message) {
  return requests_.settle(request, message, *token_, floors_);
}

stored_value entity_base::record_request(const request_scope& request, ask_state* asked,
                                         const deferred_replies& replies) {
  const bool has_reply = replies.holds(asked);
  return requests_.add(request.id(),
                       has_reply ? request.operations().reply_in(asked) : request_records::reply());
}

pending<journal_status> entity_base::begin_write(std::vector<stored_value>& events,
                                                 const request_scope& request, ask_state* asked,
                                                 deferred_replies& replies) {
  if (request.has_id()) {
    events.push_back(record_request(request, asked, replies));
  }
  replies.stop_deferring();  // on this thread, the journal may also send replies to other actors
  return persist(events);
}

void entity_base::end_write(result<journal_status>&& reply, deferred_replies& replies) {
  refuse_if_closed(reply);
  if (!reply || reply->failed()) {
    const std::string code(to_string(reply ? reply->failure : reply.error()));
    const reason_scope explained(code + ": " + (reply ? reply->detail : "the journal is silent"));
    replies.refuse(errc::persist_failed);
    (void)settled(std::move(reply), "persisting events");
  }
  end_journal_call(self_, records_in_flight_, {});
  sequence_ += records_in_flight_;
  is_current_ = true;
}

void entity_base::end_persist(result<journal_status>&& reply) {
  refuse_if_closed(reply);
  is_current_ = false;
  (void)settled(std::move(reply), "persisting events");
  sequence_ += records_in_flight_;
  is_current_ = true;
}

bool entity_base::allows_snapshot(std::uint64_t new_events) const noexcept {
  return !is_frozen() && (messages_ == nullptr || messages_->allows_snapshot(new_events));
}

// Recovery does not read records of requests and messages before a snapshot.
task<journal_status> entity_base::store_records_again() {
  std::vector<stored_value> records =
      token_ == nullptr ? std::vector<stored_value>() : requests_.stored(*token_);
  std::vector<stored_value> parts =
      messages_ == nullptr ? std::vector<stored_value>() : messages_->stored_again(records.size());
  for (std::size_t at = 0; at < parts.size() || !records.empty(); ++at, records.clear()) {
    if (at < parts.size()) {
      records.push_back(std::move(parts[at]));
    }
    auto persisting = persist(records).outcome();
    result<journal_status> reply = co_await persisting;
    end_timed(self_, reply, records_in_flight_);
    if (!reply || reply->failed()) {
      is_current_ = false;  // some records may have been written
      if (!reply) {
        co_return journal_status{errc::unavailable, std::string(to_string(reply.error()))};
      }
      co_return std::move(*reply);
    }
    sequence_ += records_in_flight_;
  }
  co_return journal_status();
}

task<void> entity_base::save_snapshot() {
  if (is_partial_) {
    last_snapshot_ = sequence_;
    co_return;
  }
  const std::uint64_t sequence = sequence_;
  auto storing = store_records_again();
  journal_status stored = co_await storing;
  if (stored.failed()) {
    after_snapshot(std::move(stored), sequence);
    co_return;
  }
  if (is_frozen()) {  // the export may lack these records
    co_return;
  }
  auto saving = request_timed<journal_status>(
                    self_, settings().journal, journal_operation::snapshot,
                    [this, sequence](reply_to<journal_status> done) {
                      const entity_settings entity = settings();
                      store()->save_snapshot(entity.id, {sequence, codec()->save(state())},
                                             std::max(entity.snapshots.keep, 1U), std::move(done));
                    })
                    .outcome();
  result<journal_status> reply = co_await saving;
  end_timed(self_, reply);
  after_snapshot(reply, sequence);
}

void entity_base::after_snapshot(const result<journal_status>& reply, std::uint64_t sequence) {
  const entity_settings entity = settings();
  last_snapshot_ = sequence_;
  if (!reply || reply->failed()) {
    log_snapshot_failure(log_of(self_), {entity.id, sequence_, "saving a snapshot"},
                         reply ? reply->detail : to_string(reply.error()));
    return;
  }
  if (!snapshots_.empty() && snapshots_.front() == initial_state_only) {
    return;
  }
  // Other processes may have saved older snapshots, whose number is unknown. So only the newest
  // snapshot at the start, and later ones, are counted.
  const std::size_t keep = std::max(entity.snapshots.keep, 1U);
  snapshots_.push_back(sequence);
  if (snapshots_.size() > keep) {
    snapshots_.erase(snapshots_.begin());
  }
  if (entity.snapshots.deletes_events && snapshots_.size() == keep) {
    delete_events(snapshots_.front());
  }
}

}  // namespace casty::detail
