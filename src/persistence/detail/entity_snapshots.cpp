#include "persistence/detail/entity_snapshots.hpp"

#include <exception>
#include <optional>
#include <set>
#include <utility>

#include "casty/persistence/detail/entity_kind.hpp"
#include "casty/persistence/detail/lost_fields_log.hpp"
#include "casty/runtime/detail/exception_text.hpp"
#include "persistence/entities/rebuilt_snapshot.hpp"
#include "persistence/entities/snapshot_cache.hpp"
#include "persistence/entities/snapshot_checks.hpp"
#include "persistence/entities/state_copies.hpp"
#include "persistence/entities/stored_names.hpp"
#include "persistence/entities/unproven_states.hpp"
#include "persistence/messages/message_format.hpp"
#include "persistence/messages/wake_host.hpp"
#include "persistence/storage_host.hpp"
#include "runtime/services/system_services.hpp"
#include "wire/fixed_name.hpp"
#include "wire/label_marks.hpp"

namespace casty::detail {

// The sequence numbers of the snapshots of an entity, in ascending order.
struct snapshot_list {
  static constexpr fixed_name stored_name{"casty.snapshot_list"};

  std::vector<std::uint64_t> sequences;
};

namespace {

constexpr std::string_view list_prefix = "casty.snapshots/";

// In `kept_`, the initial state stands for an unreadable snapshot. Later snapshots may be
// unreadable, too. So no event is deleted until a recovery has read one of them.
constexpr std::uint64_t initial_state_only = 0;

// Why an entity cannot use its newest snapshot. It is thrown and caught within the recovery.
struct unreadable_snapshot {
  std::uint64_t sequence = 0;  // 0: the journal has reported damage instead of the snapshot
  errc code = errc::corrupt;
  std::string reason;

  [[nodiscard]] static unreadable_snapshot from_current_exception(std::uint64_t sequence) {
    try {
      throw;
    } catch (const error& failed) {
      return {.sequence = sequence, .code = failed.code(), .reason = text_of_current_exception()};
    } catch (const std::exception&) {
      return {.sequence = sequence, .reason = text_of_current_exception()};
    } catch (...) {
      return {.sequence = sequence, .reason = "an exception that is not a std::exception"};
    }
  }

  void log_ignored(const logger& log, std::string_view entity) const {
    log.warning("snapshot cannot be read; replaying all events instead",
                {{"entity", entity}, {"reason", reason}});
  }

  // The remedy comes before the reason, because a long text is cut.
  [[noreturn]] void throw_without_events(std::string_view entity) const {
    const std::string problem =
        sequence == 0 ? "the snapshot is damaged, and its events were deleted; restore a backup"
                      : "the snapshot after event " + std::to_string(sequence) +
                            " cannot be read, and its events were deleted; if the state type has "
                            "changed, add a version and an upcaster, or else restore a backup";
    throw error(code, "'" + std::string(entity) + "': " + problem + ": " + reason);
  }
};

logger logger_of(const entity_log& log) {
  return actor_context<protocol<recovery>>(log.actor()).log();
}

task<bool> has_all_events(const entity_log& log, std::uint64_t snapshot) {
  auto loading = log.load_oldest().outcome();
  result<event_page> reply = co_await loading;
  const event_page page = log.checked(std::move(reply), "loading the first event");
  co_return !page.events.empty() && page.last >= snapshot &&
      (page.first == 1 || is_erased_event(page.events.front()));
}

// Nothing unless the entity saves caches.
std::optional<stored_type> cache_label_of(const entity_base& entity) {
  if (const entity_instance* const instance = entity.instance()) {
    return instance->kind->cache;
  }
  return saves_caches(entity.snapshots())
             ? std::optional(cache_label(*entity.codec(), entity.replay_version()))
             : std::nullopt;
}

// The walk may be busy with a long replay, and the requests of the entity must not wait for that.
task<bool> admits_cache(cell* entity, const wake_host* shard) {
  if (shard->admits_cache()) {
    co_return true;
  }
  ask_state* const ask = open_ask_for<bool>(entity);
  auto admitted = ask_access::make<pending<bool>>(ask);
  shard->await_cache(reply_access::make<bool>(ask));
  auto waiting = std::move(admitted).within(duration::seconds(1)).outcome();
  const result<bool> reply = co_await waiting;
  co_return reply.value_or(false);
}

// False if a readable snapshot differs only by the compiler or the standard library of its writer.
bool lacks_fields(const wire::type_label& snapshot, const wire::type_label& state) {
  return snapshot.version != state.version ||
         wire::detail::has_more_fields(state.description, snapshot.description);
}

}  // namespace

task<entity_snapshots::start> entity_snapshots::restore(entity_base& entity, entity_log& log) {
  is_partial_ = false;
  is_explicit_ = false;
  is_provisional_ = false;
  is_rebuilt_ = false;
  bytes_to_pay_ = 0;
  log_unproven_state(*system_of(log.actor()), entity, log.id());
  start begun{.has_newest = entity.codec() != nullptr};
  if (entity.codec() != nullptr) {
    auto loading = log.load_snapshot().outcome();
    result<snapshot_result> reply = co_await loading;
    end_timed(log.actor(), reply);
    std::optional<unreadable_snapshot> unreadable;
    if (reply && reply->status.failure == errc::corrupt) {
      unreadable = unreadable_snapshot{.reason = reply->status.detail};
    } else if (snapshot_result found = log.checked(std::move(reply), "loading a snapshot");
               found.newest) {
      begun.newest = found.newest->sequence;
      try {
        auto beginning = begin_with(entity, log, *found.newest);
        co_await beginning;
        const bool is_discarded = log.sequence() == 0 && state_in_cache(found.newest->state.type);
        begun.has_newest =
            log.sequence() == begun.newest || is_erased_event(found.newest->state) || is_discarded;
      } catch (const unreadable_snapshot& failure) {
        unreadable = failure;
      }
    }
    if (unreadable) {
      begun.has_newest = false;
      const bool has_events = co_await has_all_events(log, unreadable->sequence);
      if (!has_events) {
        unreadable->throw_without_events(log.id());
      }
      unreadable->log_ignored(logger_of(log), log.id());
      entity.reset_state();  // it may be partly assigned
      kept_.assign(1, initial_state_only);
    }
  }
  if (kept_.empty() || kept_.back() != log.sequence()) {
    kept_.assign(log.sequence() != 0 ? 1 : 0, log.sequence());
  }
  last_ = log.sequence();
  if (last_ == 0) {  // the snapshot was not used
    is_rebuilt_ = false;
    is_explicit_ = false;
    bytes_to_pay_ = 0;
  }
  begun.is_partial = is_partial_;
  begun.is_unreadable = !kept_.empty() && kept_.front() == initial_state_only;
  co_return begun;
}

bool entity_snapshots::has_default_snapshots(const entity_base& entity) noexcept {
  const entity_instance* const instance = entity.instance();
  return instance != nullptr && instance->kind->has_default_snapshots;
}

// A policy keeps its exact interval for a small state, whose cost for each record is limited.
void entity_snapshots::set_size(const entity_base& entity, const stored_value& state) noexcept {
  constexpr std::size_t small_state_bytes = 16'384;
  const std::size_t bytes = state.bytes.size();
  const bool is_free = bytes <= small_state_bytes && !has_default_snapshots(entity);
  bytes_to_pay_ =
      is_free ? 0 : static_cast<std::uint32_t>(std::min<std::size_t>(bytes, UINT32_MAX));
}

// The snapshot gets the label of its state, unless it is discarded.
task<void> entity_snapshots::begin_with(entity_base& entity, entity_log& log,
                                        stored_snapshot& newest) {
  const entity_kind* const kind = entity.instance() ? entity.instance()->kind.get() : nullptr;
  const std::optional<stored_type> own = cache_label_of(entity);
  if (std::optional<stored_snapshot> rebuilt =
          kind == nullptr || kind->rebuilt == nullptr
              ? std::nullopt
              : kind->rebuilt->in_place_of(newest, log.id(), log.admitted().epoch)) {
    is_rebuilt_ = true;
    newest = *std::move(rebuilt);
  }
  std::vector<wire::detail::table_layout> tables;
  if (own) {
    tables = take_tables(newest.state, *own);
  }
  const std::optional<stored_type> cached = state_in_cache(newest.state.type);
  set_size(entity, newest.state);
  if (own && cached && is_same_cache(newest.state.type, *own)) {
    newest.state.type = *cached;
  } else if (!is_erased_event(newest.state)) {
    if (cached || !entity.snapshots().deletes_events) {
      auto checking = has_all_events(log, newest.sequence);
      if (const bool has_events = co_await checking; has_events) {
        if (!load_provisionally(entity, log, newest)) {
          log_discarded_cache(entity, log);
        }
        co_return;
      }
    }
    newest.state.type = cached.value_or(newest.state.type);
    is_explicit_ = true;
    if (own && kind != nullptr && !kind->lacks_replay_version) {
      warn_of_permanent_snapshot(entity, log);
    }
  }
  auto loading = load(entity, log, newest, std::move(tables));
  co_await loading;
}

// The walk replaces this state, so it may lack the fields of a later program.
bool entity_snapshots::load_provisionally(entity_base& entity, entity_log& log,
                                          stored_snapshot& snapshot) {
  const entity_instance* const instance = entity.instance();
  if (instance == nullptr || !instance->kind->provisional_cache || refuses_provisional_ ||
      !instance->kind->names->has_same_names(*instance->kind->code, snapshot.state.type)) {
    return false;
  }
  const stored_type label = snapshot.state.type;
  try {
    snapshot.state.type = state_in_cache(label).value_or(label);
    decode_with_tables(*entity.codec(), entity.state(), snapshot, {}, log.id());
  } catch (...) {
    snapshot.state.type = label;
    entity.reset_state();  // it may be partly assigned
    return false;
  }
  log.continue_after(snapshot.sequence);
  is_provisional_ = true;
  if (const wake_host* const shard = log.wakes()) {
    shard->request_walk(instance->id);
  }
  return true;
}

// A snapshot with an outdated schema is ignored if all events still exist. Throws
// `unreadable_snapshot` if decoding fails for another reason.
task<void> entity_snapshots::load(entity_base& entity, entity_log& log,
                                  const stored_snapshot& snapshot,
                                  std::vector<wire::detail::table_layout> tables) {
  if (is_erased_event(snapshot.state)) {
    log.continue_after(snapshot.sequence - 1);  // the replay begins with that event
    co_return;
  }
  const state_codec& codec = *entity.codec();
  const outdated_snapshot outdated{log.id(), snapshot.sequence, snapshot.state.type.label(),
                                   codec.type().label()};
  const bool is_outdated = !codec.is_whole_state(snapshot.state.type);
  const bool is_newer = is_outdated && codec.is_newer_state(snapshot.state.type);
  if (is_newer) {
    become_partial(entity, log, snapshot.state.type);
  }
  if (is_outdated) {
    const bool has_events = co_await has_all_events(log, snapshot.sequence);
    if (has_events) {
      log_ignored(logger_of(log), outdated);
      co_return;
    }
  }
  if (const entity_instance* const instance = entity.instance()) {
    instance->kind->names->require_same_names(snapshot.state.type, log.id());
  }
  std::string_view lost;
  try {
    const wire::detail::lost_fields_watch watch;
    decode_with_tables(codec, entity.state(), snapshot, std::move(tables), outdated.entity);
    lost = watch.found();
  } catch (const error& failure) {
    if (is_outdated && failure.code() == errc::schema_mismatch) {
      throw_without_events(outdated);
    }
    throw unreadable_snapshot::from_current_exception(snapshot.sequence);
  } catch (...) {
    throw unreadable_snapshot::from_current_exception(snapshot.sequence);
  }
  // Within a class with functions for cereal, lost fields do not make the schema outdated.
  if (!lost.empty() && !is_outdated) {
    const bool has_events = co_await has_all_events(log, snapshot.sequence);
    if (has_events) {
      logger_of(log).info("snapshot lacks the fields of a struct; replaying all events instead",
                          {{"entity", log.id()}, {"struct", lost}});
      entity.reset_state();
      co_return;
    }
  }
  log.continue_after(snapshot.sequence);
  if (!lost.empty()) {
    warn_of_lost_fields(logger_of(log), log.id(), outdated.stored.name, lost);
  } else if (is_outdated && !is_newer && lacks_fields(outdated.stored, outdated.state)) {
    log_defaulted(logger_of(log), outdated);
  }
}

// Only an erasure after the snapshot ends its protection.
void entity_snapshots::end_replay(const start& begun) {
  if (last_ < begun.newest) {
    is_partial_ = is_partial_ || begun.is_partial;
    if (begun.is_unreadable) {
      kept_.assign(1, initial_state_only);
    }
  }
}

// The snapshot comes first, so that later recoveries begin behind the gap. The partial copy may
// also have a snapshot without the deletion that carries the entity's last sequence number.
task<bool> entity_snapshots::skip_gap(entity_base& entity, entity_log& log,
                                      const event_page& page) {
  if (is_partial_) {
    co_return false;
  }
  const std::uint64_t marked_in = co_await log.epoch_of_mark(gaps_mark);
  if (marked_in == 0) {
    co_return false;
  }
  if (page.last > log.sequence()) {
    logger(system_of(log.actor()))
        .error("an entity continues with an earlier state, because its shard has lost events",
               {{"entity", log.id()}, {"replayed", log.sequence()}, {"last", page.last}});
    stored_snapshot snapshot{page.last, entity.codec()->save(entity.state())};
    auto saving = log.replace_snapshots(std::move(snapshot), "saving a snapshot");
    co_await saving;
    log.continue_after(page.last);
    last_ = page.last;
    is_explicit_ = true;
    kept_.assign(1, page.last);
  }
  auto skipping = log.skip_to(page.events.empty() ? log.sequence() : page.first - 1);
  co_await skipping;
  co_return true;
}

void entity_snapshots::become_partial(const entity_base& entity, const entity_log& log,
                                      const stored_type& stored) {
  is_partial_ = !entity.snapshots().drops_unknown_fields;
  const wire::type_label& label = stored.label();
  system_services& system = *system_of(log.actor());
  const bool is_first = system.measures.newer_types.change(
      [&](std::set<const void*>& logged) { return logged.insert(&label).second; });
  if (is_first) {
    logger(&system).warning(
        is_partial_ ? "another program has stored more than this one reads; such entities save no "
                      "snapshot and delete no event; if you have removed a field for good, set "
                      "drops_unknown_fields"
                    : "another program has stored more than this one reads; the next snapshot "
                      "drops that",
        {{"entity", log.id()},
         {"type", label.name},
         {"stored", wire::schema_without_mark(label.description)}});
  }
}

void entity_snapshots::erased(std::uint64_t sequence) noexcept {
  kept_.clear();
  last_ = sequence;
  is_partial_ = false;
  is_explicit_ = false;
  is_provisional_ = false;
  bytes_to_pay_ = 0;
}

task<errc> entity_snapshots::save(entity_base& entity, entity_log& log, std::uint64_t sequence) {
  const std::uint32_t keep = std::max(entity.snapshots().keep, 1U);
  check_unversioned_history(entity, log);
  const std::optional<stored_type> cache = is_explicit_ ? std::nullopt : cache_label_of(entity);
  if (const wake_host* const shard = log.wakes(); cache && shard != nullptr) {
    auto admitting = admits_cache(log.actor(), shard);
    if (const bool is_admitted = co_await admitting; !is_admitted || log.is_frozen()) {
      last_ = log.sequence();
      co_return errc::would_block;
    }
  }
  std::optional<stored_snapshot> without_buckets;
  const auto encode = [&] {
    encoded_state state = encode_with_tables(*entity.codec(), entity.state());
    set_size(entity, state.value);
    check_state_size(entity, log, state.value.bytes.size());
    if (cache && is_provisional_) {
      state.value.type = entity.instance()->kind->provisional_cache.value_or(*cache);
    } else if (cache) {
      return stored_snapshot{sequence, as_cache(std::move(state), *cache)};
    } else if (!state.tables.empty()) {
      without_buckets = {sequence, state.value};
    }
    return stored_snapshot{sequence, std::move(state.value)};
  };
  auto saving = log.save_snapshot(encode, keep).outcome();
  result<journal_status> reply = co_await saving;
  end_timed(log.actor(), reply);
  if (!reply || reply->failed()) {
    const journal_status status = status_of_call(std::move(reply));
    failed(log, status.detail);
    co_return status.failure;
  }
  last_ = log.sequence();
  // Release 0.7 must be able to read this snapshot, so it has no bucket counts. The entity goes on
  // with the tables that a restart would give it.
  if (without_buckets) {
    decode_with_tables(*entity.codec(), entity.state(), *without_buckets, {}, log.id());
  }
  if (entity.snapshots().deletes_events && (kept_.empty() || kept_.front() != initial_state_only)) {
    co_await delete_old_events(entity, log, sequence);
  }
  co_return errc{};
}

task<void> entity_snapshots::delete_old_events(const entity_base& entity, entity_log& log,
                                               std::uint64_t sequence) {
  const std::uint32_t keep = std::max(entity.snapshots().keep, 1U);
  // A recovery finds only the newest snapshot, which is enough to count two.
  const bool needs_list = keep > 2;
  if (needs_list && kept_.size() == 1) {
    co_await load_list(log);
  }
  kept_.push_back(sequence);
  kept_.erase(kept_.begin(), kept_.end() - std::min<std::ptrdiff_t>(std::ssize(kept_), keep));
  if (needs_list) {
    log.save_note(list_prefix, {sequence, stored_value::of(snapshot_list{kept_})});
  }
  if (kept_.size() == keep) {
    log.delete_events(kept_.front());
  }
}

// A list that does not end with the snapshot of the recovery is outdated.
task<void> entity_snapshots::load_list(const entity_log& log) {
  auto loading = log.load_note(list_prefix).outcome();
  const result<snapshot_result> found = co_await loading;
  const std::optional<stored_snapshot> note = found ? found->newest : std::nullopt;
  if (note && note->sequence == kept_.back() &&
      note->state.type == stored_type::of<snapshot_list>()) {
    kept_ = decode_event<snapshot_list>(note->state, log.id(), kept_.back()).sequences;
  }
}

void entity_snapshots::failed(const entity_log& log, std::string_view reason) {
  last_ = log.sequence();
  log_snapshot_failure(logger_of(log), {log.id(), log.sequence(), "saving a snapshot"}, reason);
}

}  // namespace casty::detail
