#include "persistence/detail/command_batch.hpp"

#include <iterator>
#include <new>
#include <utility>

#include "casty/core/detail/fencing_token.hpp"
#include "casty/persistence/event_sourcing.hpp"
#include "runtime/services/system_services.hpp"
#include "runtime/state/worker.hpp"

namespace casty::detail {

namespace {

// Counted for each record, so that the limit also holds for many events without fields.
constexpr std::size_t record_overhead_bytes = 32;

[[nodiscard]] bool ends_entity(const behavior_base& next) noexcept {
  return next.operations() != nullptr || next.as_outcome() == outcome::stopped ||
         next.as_outcome() == outcome::restart;
}

}  // namespace

command_batch::command_batch(cell* actor, std::uint32_t commands_max,
                             std::uint16_t end_tag) noexcept
    : actor_(actor),
      commands_max_(commands_max),
      end_tag_(end_tag),
      replies_(actor),
      behind_mailbox_(actor),
      before_coroutine_(actor) {}

task<void> command_batch::add(entity_base& entity, plain_command command) {
  const request_scope request(entity.is_sharded() ? actor_ : nullptr);
  if (!entity.is_current()) {
    auto writing = write(entity);  // the batch is open if the epoch was raised meanwhile
    co_await writing;
    auto recovering = entity.recover();
    co_await recovering;
  }
  decision made(actor_);
  try {
    decide(entity, request, command, made);
  } catch (...) {
    made.failure = std::current_exception();
  }
  if (made.failure || made.bytes >= full_bytes) {
    try {
      auto writing = write(entity);
      co_await writing;
    } catch (...) {
      made.replies.refuse(errc::persist_failed);
      throw;
    }
  }
  if (made.failure) {
    std::rethrow_exception(made.failure);
  }
  append(made);
  const std::uint64_t interval = entity.settings().snapshots.events;
  const bool needs_snapshot = entity.is_snapshot_due(interval, records_.size());
  if (commands_ >= commands_max_ || bytes_ >= full_bytes || needs_snapshot ||
      ends_entity(made.next)) {
    auto writing = write(entity);
    co_await writing;
  } else if (is_open() && !behind_mailbox_.is_queued()) {
    behind_mailbox_.queue_last(make_end());
  }
  if (needs_snapshot) {
    auto saving = entity.save_snapshot();
    co_await saving;
  }
  if (entity.is_sharded() && made.next.operations() != nullptr) {
    end_remembering(actor_);  // the actor is not event-sourced any more
  }
  next_ = std::move(made.next);
}

// The reply to a repeated request is deferred, too: its first attempt may be in this batch.
void command_batch::decide(entity_base& entity, const request_scope& request, plain_command command,
                           decision& made) {
  const deferred_replies replies(entity.self());
  if (!request.has_id() || !entity.settle(request, command.message)) {
    const ask_reference asked(request.has_id() ? request.operations().ask_of(command.message)
                                               : nullptr);
    made.next = entity.decide(command, made.records);
    if (request.has_id() && !made.records.empty()) {
      made.records.push_back(entity.record_request(request, asked.get(), replies));
    }
  }
  entity.is_current_ = true;  // not reached if an event handler has left the state incomplete
  made.replies.take_deferred();
  for (const stored_value& each : made.records) {
    made.bytes += each.bytes.size() + record_overhead_bytes;
  }
}

void command_batch::append(decision& made) {
  if (!is_open() && made.records.empty()) {
    made.replies.release();
    return;
  }
  records_.insert(records_.end(), std::make_move_iterator(made.records.begin()),
                  std::make_move_iterator(made.records.end()));
  recycle_records(made.records);
  replies_.take(made.replies);
  bytes_ += made.bytes;
  ++commands_;
}

task<void> command_batch::write(entity_base& entity) {
  if (!is_open()) {
    co_return;
  }
  std::vector<stored_value> records = std::exchange(records_, {});
  commands_ = 0;
  bytes_ = 0;
  deferred_replies replies(actor_);
  replies.stop_deferring();  // on this thread, the journal may also send replies to other actors
  replies_.defer_again();
  const bool was_current = std::exchange(entity.is_current_, false);
  auto pending_reply = entity.persist(records).outcome();
  result<journal_status> reply = co_await pending_reply;
  entity.end_write(std::move(reply), replies);
  entity.is_current_ = was_current;
  replies.release();
}

// The command is not a part of the batch. As a later message, it survives a failure of the write.
void command_batch::write_before(envelope* command) {
  before_coroutine_.queue_first(make_end());
  handle_next(actor_, command);
}

// A killed node writes nothing. Without the member lease, another member may run the entity.
void command_batch::write_last(entity_base& entity) noexcept {
  if (!is_open() || worker::current()->system.is_killed ||
      (entity.is_sharded() && !entity.token_->host->has_lease())) {
    return;
  }
  try {
    (void)entity.persist(records_);
  } catch (...) {
    worker::current()->system.log.write_exception("the last events of an entity were not written",
                                                  std::current_exception());
  }
}

behavior_base command_batch::take_next() noexcept {
  return std::exchange(next_, behavior_base(outcome::same));
}

envelope* command_batch::make_end() const {
  return seal_with<end_of_batch>(handle_of(actor_), end_tag_,
                                 [](void* storage) { ::new (storage) end_of_batch; });
}

}  // namespace casty::detail
