#include "persistence/detail/command_batch.hpp"

#include <iterator>
#include <memory>
#include <new>
#include <optional>
#include <utility>

#include "casty/core/detail/fencing_token.hpp"
#include "casty/persistence/event_sourcing.hpp"
#include "persistence/current_failure.hpp"
#include "persistence/messages/entity_messages.hpp"
#include "runtime/messaging/failure_reasons.hpp"
#include "runtime/services/system_services.hpp"
#include "runtime/state/worker.hpp"

namespace casty::detail {

namespace {

// Counted for each record, so that the limit also holds for many events without fields.
constexpr std::size_t record_overhead_bytes = 32;

[[nodiscard]] bool is_last_behavior(const behavior_base& next) noexcept {
  return next.operations() != nullptr || next.as_outcome() == outcome::stopped ||
         next.as_outcome() == outcome::restart;
}

// Callbacks of futures run now, and do not belong to the trace of the last command.
void release_untraced(deferred_replies& replies) {
  const trace_switch untraced;
  replies.release();
}

// The command has succeeded. After a failure, the next wake-up tries again, and reports it.
task<void> finish_erasure_early(entity_messages& messages) {
  try {
    auto finishing = messages.finish_erasure();
    co_await finishing;
  } catch (const error&) {
    co_return;
  }
}

// Call it while the failure of the write is being handled.
void refuse_unwritten(held_replies& replies) noexcept {
  const reason_scope explained(std::current_exception());
  replies.refuse(errc::persist_failed);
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

// One command, until it joins the batch. The reply to a repeated request is deferred, too: its
// first attempt may be in this batch.
class command_batch::decision {
 public:
  [[gnu::always_inline]] decision(entity_base& entity, const request_scope& request,
                                  stored_command* stored)
      : replies(entity.self_), entity_(entity), request_(request), stored_(stored) {
    if (stored != nullptr) {
      draft = stored->draft;
    } else if (entity.messages_ != nullptr) {
      own_draft_ = std::make_unique<command_draft>(entity.messages_->new_draft());
      draft = own_draft_.get();
    }
  }
  decision(const decision&) = delete;
  decision& operator=(const decision&) = delete;
  [[gnu::always_inline]] ~decision() = default;

  // False for a repeated request.
  [[nodiscard]] bool begin(void* message) {
    deferred_.emplace(entity_.self_);
    if (request_.has_id()) {
      if (entity_.settle(request_, message)) {
        return false;
      }
      asked_.emplace(request_.operations().ask_of(message));
    }
    publish_draft(draft);
    return true;
  }

  // Not reached if an event handler has left the state incomplete.
  [[gnu::always_inline]] void end() {
    if (stored_ != nullptr && records.empty() && next.operations() == nullptr &&
        next.as_outcome() == outcome::unhandled) {
      throw error(errc::bad_behavior, "the handler has returned behaviors::unhandled");
    }
    if (asked_ && deferred_ && needs_commit()) {
      records.push_back(entity_.record_request(request_, asked_->get(), *deferred_));
    }
    entity_.is_current_ = true;
    replies.take_deferred();
    bytes = draft == nullptr ? 0 : draft->bytes();
    for (const stored_value& each : records) {
      bytes += each.bytes.size() + record_overhead_bytes;
    }
    asked_.reset();
    deferred_.reset();
    publish_draft(nullptr);
  }

  // In a `catch` block.
  void fail() {
    has_failed = true;
    publish_draft(nullptr);
    try {
      if (stored_ == nullptr) {
        throw;
      }
      stored_->failure = current_failure();
    } catch (const command_refused& refused) {
      deferred_replies(entity_.self_).refuse(refused.code());
      entity_.messages_->log_refusal(refused);
    } catch (...) {
      failure = std::current_exception();
    }
    asked_.reset();
    deferred_.reset();
  }

  [[nodiscard]] bool needs_commit() const noexcept {
    return !records.empty() || (draft != nullptr && draft->needs_commit());
  }

  std::vector<stored_value> records;
  command_draft* draft = nullptr;
  std::size_t bytes = 0;
  held_replies replies;
  behavior_base next{outcome::same};
  bool has_failed = false;
  std::exception_ptr failure;  // if the actor fails, too

 private:
  void publish_draft(command_draft* running) const noexcept {
    if (draft != nullptr) {
      entity_.messages_->running_draft() = running;
    }
  }

  entity_base& entity_;
  const request_scope& request_;
  stored_command* stored_;
  std::unique_ptr<command_draft> own_draft_;
  std::optional<deferred_replies> deferred_;
  std::optional<ask_reference> asked_;
};

// A coroutine may wait for long, so it shares its write with no other command.
// The frame just fits into a pooled block. Further awaits belong in `close`.
task<void> command_batch::add(entity_base& entity, void* message, command_handler handler,
                              stored_command* stored) {
  const request_scope request(entity.is_sharded() ? actor_ : nullptr);
  const bool needs_recovery = stored == nullptr && !entity.is_current();
  if (needs_recovery || handler.coroutine != nullptr) {
    auto writing = write(entity);  // the batch is open if the epoch was raised meanwhile
    co_await writing;
  }
  if (needs_recovery) {
    auto recovering = entity.recover();
    co_await recovering;
  }
  decision made(entity, request, stored);
  try {
    if (const bool is_new = made.begin(message); is_new && handler.coroutine == nullptr) {
      made.next = handler.plain(entity, message, made.records);
    } else if (is_new) {
      auto handling = handler.coroutine(entity, message, made.records, made.next);
      co_await handling;
    }
    made.end();
  } catch (...) {
    made.fail();
  }
  if (made.has_failed || made.bytes >= full_bytes) {
    try {
      auto writing = write(entity);
      co_await writing;
    } catch (...) {
      refuse_unwritten(made.replies);
      throw;
    }
  }
  if (made.failure) {
    std::rethrow_exception(made.failure);
  }
  if (made.has_failed) {
    co_return;
  }
  append(entity, made);
  const bool erases = made.draft != nullptr && made.draft->erases();
  if (commands_ >= commands_max_ || bytes_ >= full_bytes || handler.coroutine != nullptr ||
      entity.is_snapshot_due(entity.settings().snapshots.events, records_.size()) ||
      is_last_behavior(made.next) || erases) {
    auto closing = close(entity, erases);
    co_await closing;
  } else if (is_open() && !behind_mailbox_.is_queued()) {
    behind_mailbox_.queue_last(make_end());
  }
  next_ = std::move(made.next);
}

task<void> command_batch::close(entity_base& entity, bool erases) {
  auto writing = write(entity);
  co_await writing;
  if (entity.is_snapshot_due(entity.settings().snapshots.events)) {
    auto saving = entity.save_snapshot();
    co_await saving;
  }
  if (erases) {  // the actor may stop now
    auto finishing = finish_erasure_early(*entity.messages_);
    co_await finishing;
  }
}

[[gnu::always_inline]] inline void command_batch::append(entity_base& entity, decision& made) {
  const bool is_finished = !is_open() && !made.needs_commit();
  if (made.draft != nullptr) {
    entity.messages_->accept(*made.draft);
  }
  if (is_finished) {
    made.replies.release();
    if (made.draft != nullptr) {
      entity.messages_->run_actions();
    }
    return;
  }
  records_.insert(records_.end(), std::make_move_iterator(made.records.begin()),
                  std::make_move_iterator(made.records.end()));
  recycle_records(made.records);
  replies_.take(made.replies);
  bytes_ += made.bytes;
  ++commands_;
}

task<void> command_batch::write_messages(entity_base& entity) {
  ++commands_;
  return write(entity);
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
  entity_messages* const messages = entity.messages_.get();
  std::uint64_t epoch = 0;
  if (messages != nullptr && messages->needs_preparation()) {
    auto preparing = messages->prepare();
    wake_grant grant = co_await preparing;
    if (grant.status.failed()) {
      entity.end_write(std::move(grant.status), replies);
    }
    epoch = grant.epoch;
  }
  if (messages != nullptr) {
    messages->seal(records);
  }
  auto pending_reply = entity.persist_in(epoch, records).outcome();
  result<journal_status> reply = co_await pending_reply;
  entity.end_write(std::move(reply), replies);
  entity.is_current_ = was_current;
  commands_max_ > 1 ? release_untraced(replies) : replies.release();
  if (messages != nullptr) {
    messages->committed();
  }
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
    if (entity.messages_ != nullptr) {
      if (entity.messages_->needs_preparation()) {
        throw error(errc::unavailable, "their reminders or deliveries were not announced yet");
      }
      entity.messages_->seal(records_);
    }
    (void)entity.persist(records_);
  } catch (...) {
    worker::current()->system.log.write_exception("the last events of an entity were not written",
                                                  std::current_exception());
  }
}

bool command_batch::ends_entity() const noexcept { return is_last_behavior(next_); }

behavior_base command_batch::take_next() noexcept {
  if (next_.operations() == nullptr && next_.as_outcome() == outcome::same) [[likely]] {
    return behavior_base(outcome::same);
  }
  if (next_.operations() != nullptr) {
    end_remembering(actor_);  // the actor is not event-sourced any more
  }
  return std::exchange(next_, behavior_base(outcome::same));
}

envelope* command_batch::make_end() const {
  return seal_with<end_of_batch>(handle_of(actor_), end_tag_,
                                 [](void* storage) { ::new (storage) end_of_batch; });
}

// The functions through which an entity uses its batch.

command_batch* entity_base::batch() const noexcept {
  return has_batches() || messages_ == nullptr ? batch_.get() : &messages_->single_batch();
}

void entity_base::use_batches(std::uint32_t commands_max, std::uint16_t end_tag) {
  batch_ = std::make_unique<command_batch>(self_, commands_max, end_tag);
}

bool entity_base::has_open_batch() const noexcept { return batch_->is_open(); }

task<void> entity_base::add_to_batch(void* message, command_handler handler) {
  return batch()->add(*this, message, handler);
}

behavior_base entity_base::take_next() noexcept {
  return batch() != nullptr ? batch()->take_next() : behavior_base(outcome::same);
}

task<void> entity_base::write_batch() { return batch_->write(*this); }

void entity_base::write_batch_before(envelope* command) {
  const request_scope request(is_sharded() ? self_ : nullptr);
  batch_->write_before(command);
}

void entity_base::write_last_batch() noexcept { batch_->write_last(*this); }

}  // namespace casty::detail
