#include "sharding/storage/log_places.hpp"

#include <algorithm>
#include <utility>

#include "casty/runtime/context.hpp"
#include "casty/runtime/detail/exception_text.hpp"
#include "persistence/fenced_snapshots.hpp"
#include "persistence/log/entity_log.hpp"
#include "persistence/log/timed_calls.hpp"
#include "persistence/streams/stream_record.hpp"
#include "runtime/services/system_services.hpp"
#include "sharding/storage/name_owners.hpp"
#include "sharding/storage/shard_access.hpp"

namespace casty::sharding {

namespace {

using detail::entity_log;
using detail::log_admission;

constexpr const char* closed_text = "an export or an import has closed the shard";
constexpr std::string_view admitting = "becoming the writer";

pending<journal_status> ask_to_write(const entity_log& log, const journal& store,
                                     const journal_writer& writer) {
  return detail::request_timed<journal_status>(
      log.actor(), log.named_journal(), detail::journal_operation::admit,
      [&](reply_to<journal_status> done) { store->admit(writer, std::move(done)); });
}

}  // namespace

void throw_other_owner() {
  throw detail::journal_outage(error(errc::unavailable, "the shard does not belong to this node"));
}

// A held write of an earlier incarnation must reach the journal before this one is admitted.
task<void> limited_place::open(const entity_log& log, log_admission& admitted,
                               unsigned& own_outages) const {
  access_->check_name(log.actor(), log.id());
  if (rename_guard* const guard = access_->type().renaming();
      guard != nullptr && guard->is_pending()) [[unlikely]] {
    auto checking = guard->await_result(log.actor());
    if (const journal_status status = co_await checking; status.failed()) {
      throw error(status.failure, status.detail);
    }
  }
  do {
    while (access_->has(storage_limit::held | storage_limit::closed)) {
      auto asking = detail::request_journal<journal_status>(
          log.actor(), [&](reply_to<journal_status> done) { access_->when_open(std::move(done)); });
      auto waiting = std::move(asking).within(duration::max()).outcome();
      result<journal_status> opened = co_await waiting;
      if (!opened || opened->failed()) {
        throw_other_owner();
      }
    }
    co_await admit(log, admitted, own_outages);
    if (access_->has(storage_limit::unread)) {
      auto reading = detail::ask_journal<journal_status>(
          log.actor(),
          [&](reply_to<journal_status> done) { access_->read_status(std::move(done)); });
      result<journal_status> reply = co_await reading;
      (void)log.checked(std::move(reply), admitting);
    }
  } while (access_->has(storage_limit::closed) || !is_above_floor(admitted));
  const std::uint64_t floor = access_->epoch_floor();
  admitted.floors = {std::max(admitted.floors.first, floor),
                     std::max(admitted.floors.newest, floor)};
  const bool is_in_stream = &*store(log) != &*log.named_journal();
  if (!is_in_stream && !parse_own_name(log.id()) && access_->type().has_rivals()) {
    auto checking = check_name_owner(log, access_->type());
    admitted.lacks_owner = co_await checking;
  }
  if (access_->type().checks_naming() && detail::fencing_token_of(log.actor()) != nullptr &&
      !parse_own_name(log.id())) {
    auto checking = access_->naming().check(log, store(log));
    admitted.lacks_naming = co_await checking;
  }
}

void limited_place::record_name(const entity_log& log, const log_admission& admitted) const {
  const detail::trace_switch untraced;
  if (admitted.lacks_owner) {
    store_name_owner(log, access_->type().layout());
  }
  if (admitted.lacks_naming) {
    access_->naming().record(store(log));
  }
}

task<void> limited_place::admit(const entity_log& /*log*/, log_admission& /*admitted*/,
                                unsigned& /*own_outages*/) const {
  co_return;
}

// The shard keeps a held write, because its actor may end meanwhile.
void limited_place::append(const entity_log& log, std::vector<stored_value>& events,
                           detail::append_options options, reply_to<journal_status>&& done) const {
  options.epoch = options.epoch != 0 ? options.epoch : access_->epoch();
  if (!access_->has(storage_limit::held | storage_limit::closed)) [[likely]] {
    send({log.named_journal(), log.id(), log.sequence(), options}, events, std::move(done));
  } else if (access_->has(storage_limit::closed)) {
    done.tell({errc::unavailable, closed_text});
  } else {
    access_->after_hold([this, named = log.named_journal(), id = log.id(),
                         previous = log.sequence(), epoch = options.epoch, held = std::move(events),
                         done = std::move(done)]() mutable {
      try {
        send({named, id, previous, {epoch}}, held, reply_to<journal_status>(done));
      } catch (const std::exception&) {
        done.tell({errc::unavailable, detail::text_of_current_exception()});
      }
    });
  }
}

void limited_place::send(const write& sent, std::vector<stored_value>& events,
                         reply_to<journal_status>&& done) const {
  sent.named->persist(sent.id, sent.previous, std::move(events), std::move(done));
}

// A write that ends after the shard has closed may be missing in the final export.
void limited_place::append_ended(result<journal_status>& reply) const {
  if (access_->has(storage_limit::closed | storage_limit::watched)) [[unlikely]] {
    if (access_->has(storage_limit::closed) && reply) {
      *reply = {errc::unavailable, closed_text};
    }
    const detail::trace_switch untraced;
    access_->write_ended();
  }
}

void limited_place::delete_events(const entity_log& log, std::uint64_t sequence) const {
  access_->delete_events(store(log), log.id(), sequence);
}

void limited_place::delete_erased(const entity_log& log, std::uint64_t sequence) const {
  access_->delete_in_batches(store(log), log.id(), sequence, deletion_cause::erasure);
}

// A descendant may have no strategy for a failed write. Its entity starts anew in the open shard.
void limited_place::call_failed(const entity_log& log, const error& /*failure*/) const {
  if (access_->has(storage_limit::closed)) {
    detail::actor_handle entity = detail::parent_of(log.actor());
    while (detail::parent_of(detail::parent_of(entity.actor).actor).actor != nullptr) {
      entity = detail::parent_of(entity.actor);
    }
    access_->entity_stops(entity, detail::entity_end::no_lease, 0);
    detail::request_stop(entity);
  }
}

bool limited_place::is_frozen() const noexcept { return access_->has(storage_limit::frozen); }

const detail::wake_host* limited_place::wakes() const noexcept { return &access_->wakes(); }

bool fenced_place::is_above_floor(const log_admission& admitted) const {
  return admitted.epoch >= access().epoch_floor();
}

// After a refusal, the node may raise the epoch of the shard.
task<void> fenced_place::admit(const entity_log& log, log_admission& admitted,
                               unsigned& own_outages) const {
  using detail::admission;
  for (std::uint64_t refused_epoch = 0;;) {
    auto asking = detail::request_journal<admission>(log.actor(), [&](reply_to<admission> done) {
      access().admit(log.named_journal(), refused_epoch, {}, std::move(done));
    });
    auto waiting = std::move(asking).within(duration::max()).outcome();
    result<admission> permission = co_await waiting;
    if (!permission || permission->status.failure == errc::unavailable) {
      throw_other_owner();
    }
    const admission granted = log.checked(std::move(permission), admitting);
    own_outages = granted.was_outage || granted.epoch != admitted.epoch ? 0 : own_outages;
    admitted = {granted.epoch, granted.floors};
    auto becoming = become_writer(log, granted.epoch).outcome();
    result<journal_status> reply = co_await becoming;
    if (!reply || reply->failure != errc::conflict) {
      (void)log.checked(std::move(reply), admitting);
      co_return;
    }
    detail::end_timed(log.actor(), reply);
    refused_epoch = granted.epoch;
  }
}

pending<journal_status> fenced_place::become_writer(const entity_log& log,
                                                    std::uint64_t epoch) const {
  return ask_to_write(log, log.named_journal(), {token_->group, epoch, token_->may_move});
}

void fenced_place::send(const write& sent, std::vector<stored_value>& events,
                        reply_to<journal_status>&& done) const {
  sent.named->persist_as({token_->group, sent.options.epoch, token_->may_move}, sent.id,
                         sent.previous, std::move(events), std::move(done));
}

// A stream gives each record the epoch of its shard itself, and a file has only one user.
void fenced_place::save_snapshot(const entity_log& log, std::string_view name,
                                 stored_snapshot&& snapshot, std::uint32_t keep,
                                 reply_to<journal_status>&& done) const {
  if (auto* const fenced = dynamic_cast<detail::fenced_snapshots*>(&*store(log))) {
    fenced->save_snapshot_as({token_->group, access().epoch(), token_->may_move}, name,
                             std::move(snapshot), keep, std::move(done));
  } else {
    limited_place::save_snapshot(log, name, std::move(snapshot), keep, std::move(done));
  }
}

// The node lets all entities wait while their journal is unavailable.
void fenced_place::call_failed(const entity_log& log, const error& failure) const {
  if (failure.code() == errc::unavailable) {
    access().admit(log.named_journal(), 0, failure.what(), ignored);
    throw detail::journal_outage(failure);
  }
}

// The stream replies when the shard is ready, or has moved.
pending<journal_status> stream_place::become_writer(const entity_log& log,
                                                    std::uint64_t epoch) const {
  return ask_to_write(log, store_, {{}, epoch}).within(duration::max());
}

void stream_place::send(const write& sent, std::vector<stored_value>& events,
                        reply_to<journal_status>&& done) const {
  if (sent.options.is_early) {
    stream_->enqueue(sent.options.epoch, sent.id, sent.previous, std::move(events),
                     std::move(done));
  } else {
    stream_->persist_as({{}, sent.options.epoch}, sent.id, sent.previous, std::move(events),
                        std::move(done));
  }
}

// The record of reminders and deliveries has a header, too.
journal_status stream_place::check_size(const entity_log& log,
                                        const std::vector<stored_value>& events,
                                        std::size_t more_bytes) const {
  constexpr std::size_t header_bytes_max = 1024;
  return streams::check_record_size(streams::bytes_of(log.id(), events) +
                                    (more_bytes == 0 ? 0 : more_bytes + header_bytes_max));
}

task<std::uint64_t> stream_place::epoch_of_mark(const entity_log& log,
                                                std::string_view mark) const {
  auto loading = detail::ask_journal<snapshot_result>(
      log.actor(),
      [&](reply_to<snapshot_result> done) { stream_->load_snapshot(mark, std::move(done)); });
  result<snapshot_result> reply = co_await loading;
  const snapshot_result found = log.checked(std::move(reply), "loading a mark");
  co_return found.newest ? found.newest->sequence : 0;
}

void stream_place::skip_to(const entity_log& log, std::uint64_t sequence,
                           reply_to<journal_status>&& done) const {
  stream_->skip_to(log.id(), sequence, std::move(done));
}

}  // namespace casty::sharding
