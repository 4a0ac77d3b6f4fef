#include "persistence/detail/command_batch.hpp"

#include <algorithm>
#include <exception>
#include <iterator>
#include <new>
#include <string>

#include "casty/core/detail/fencing_token.hpp"
#include "casty/persistence/detail/spare_records.hpp"
#include "core/check.hpp"
#include "persistence/detail/handler_call.hpp"
#include "runtime/messaging/dead_letters.hpp"
#include "runtime/messaging/failure_reasons.hpp"
#include "runtime/messaging/identified_requests.hpp"
#include "runtime/services/system_services.hpp"
#include "runtime/state/worker.hpp"

namespace casty::detail {

namespace {

// The command has succeeded. If its erasure fails, the next wake-up tries again, and reports that.
task<void> ignoring_errors(task<void> erasing) {
  try {
    co_await erasing;
  } catch (const error&) {
    co_return;
  }
}

task<behavior_base> same_in_frame() { co_return behavior_base(outcome::same); }

}  // namespace

task<behavior_base> with_frame(task<behavior_base> started) {
  return task_access::has_frame(started) ? std::move(started) : same_in_frame();
}

command_batch::command_batch(entity_state& state, std::uint32_t commands_max)
    : state_(&state),
      replies_(actor()),
      ends_(commands_max > 1 ? new queued_ends{reminder(actor()), reminder(actor())} : nullptr),
      commands_max_(commands_max),
      is_sharded_(fencing_token_of(actor()) != nullptr) {
  if (is_sharded_) {
    begin_remembering(actor());
  }
}

// A killed node writes nothing. Without the member lease, another member may run the entity.
command_batch::~command_batch() {
  count_uncommitted_tells(finished_tells_);
  if (!is_open() || worker::current()->system.is_killed || !state_->log().has_lease()) {
    return;
  }
  try {
    if (state_->needs_preparation()) {
      throw error(errc::unavailable, "their reminders or deliveries were not announced yet");
    }
    (void)state_->append(records_, 0);
  } catch (...) {
    worker::current()->system.log.write_exception("the last events of an entity were not written",
                                                  std::current_exception());
  }
}

task<behavior_base> command_batch::run(void* message, const command_handler& handler,
                                       stored_command* stored) {
  if (handler.coroutine != nullptr || (stored == nullptr && !state_->is_current()) ||
      lacks_place()) {
    return run_waiting(message, handler, stored);
  }
  decision made(actor());
  handler_call(*this, made, stored).run_plain(message, handler);
  return conclude(made);
}

// A coroutine may wait for long, so it shares its write with no other command.
task<behavior_base> command_batch::run_waiting(void* message, const command_handler& handler,
                                               stored_command* stored) {
  decision made(actor());
  {
    handler_call call(*this, made, stored);
    if (is_open() || !state_->is_current() || lacks_place()) {
      auto preparing = prepare_handler(call.ask(), stored != nullptr);
      const bool is_wanted = co_await preparing;
      if (!is_wanted) {
        co_return behavior_base(outcome::same);
      }
    }
    if (handler.coroutine == nullptr) {
      call.run_plain(message, handler);
    } else {
      made.ends_batch = true;
      try {
        if (call.begin(message, handler)) {
          auto handling = handler.coroutine(state_->entity(), message, made.records, made.next);
          co_await handling;
        }
        call.end();
      } catch (...) {
        call.fail();
      }
    }
  }
  auto concluding = with_frame(conclude(made));
  behavior_base next = co_await concluding;
  if (has_new_actions_ && stored == nullptr && (actor()->flags & waiting) != 0) {
    // The worker gets an empty envelope, which it destroys in place of the command.
    envelope*& command = actor()->rare->waiting.message;
    (void)keep_command(std::exchange(
        command, seal_with<nothing>(handle_of(actor()), command->tag, [](void* /*storage*/) {})));
  }
  co_return std::move(next);
}

// False if the ask was skipped: its caller may give up while the entity waits for a place.
task<bool> command_batch::prepare_handler(const ask_state* ask, bool is_stored) {
  bool is_wanted = true;
  const auto check_caller = [&](replay_moment moment) {
    if (ask != nullptr) {
      is_wanted = moment == replay_moment::hand_off
                      ? !leave_to_next_owner(actor())
                      : !fencing_token_of(actor())->host->skips(ask, actor());
    }
    return is_wanted;
  };
  if (lacks_place()) {
    const bool has_waited = co_await state_->log().place_to_write();
    if (has_waited && !check_caller(replay_moment::after_wait)) {
      co_return false;
    }
  }
  if (is_open() || !state_->is_current()) {  // both, if the epoch was raised meanwhile
    auto preparing = is_stored ? write() : make_current(check_caller);
    co_await preparing;
  }
  co_return is_wanted;
}

[[gnu::always_inline]] inline task<behavior_base> command_batch::conclude(decision& made) {
  return made.has_failed || made.bytes >= full_bytes ? conclude_alone(std::move(made))
                                                     : join_and_write(made);
}

// The earlier commands are written first. Neither a failure nor a large command may take them
// along.
task<behavior_base> command_batch::conclude_alone(decision made) {
  try {
    co_await write();
  } catch (...) {
    const reason_scope explained(std::current_exception());
    made.replies.refuse(errc::persist_failed);
    throw;
  }
  if (made.failure) {
    std::rethrow_exception(made.failure);
  }
  if (made.has_failed) {
    co_return behavior_base(outcome::same);
  }
  auto committing = with_frame(join_and_write(made));
  co_return co_await committing;
}

// A worker reads the clock between its rounds, and a long handler ends a round. So the worker's
// time is about the start of this handler, and a quick command does not pay for the clock.
inline bool command_batch::is_time_over() noexcept {
  const std::int64_t now = worker::current()->now;
  if (commands_ == 1) {
    ends_->opened_at_ns = now;
  }
  return now - ends_->opened_at_ns >= open_time_max.count();
}

inline bool command_batch::has_large_reply() const {
  return bytes_ >= reply_slots::large_bytes &&
         std::ranges::any_of(records_, reply_slots::has_large_reply);
}

task<behavior_base> command_batch::join_and_write(decision& made) {
  join(made);
  remaining_steps steps{.erases = made.draft != nullptr && made.draft->erases(),
                        .is_traced = commands_max_ == 1 || made.ends_batch};
  steps.writes = is_open() && (commands_ >= commands_max_ || bytes_ >= full_bytes ||
                               made.ends_batch || steps.erases || is_last_behavior(made.next) ||
                               state_->is_snapshot_due(records_.size()) || is_time_over());
  if (steps.writes && !state_->needs_preparation() && !has_large_reply()) {
    steps.writes = false;
    steps.append = begin_write(0);
    steps.awaits_append = !steps.append.await_ready();
    if (!steps.awaits_append) {
      end_write(steps.append.await_resume(), replies_, steps.is_traced);
    }
  } else if (!steps.writes && is_open()) {
    finished_tells_ += made.is_tell ? 1U : 0U;
    has_new_actions_ = made.draft != nullptr && !made.draft->actions().empty() &&
                       made.next.as_outcome() == outcome::same;
    if (!ends_->behind_mailbox.is_queued()) {
      ends_->behind_mailbox.queue_last(make_end());
    }
  }
  if (steps.awaits_append || steps.writes || steps.erases || made.next.operations() != nullptr ||
      made.next.as_outcome() != outcome::same || (!is_open() && state_->is_snapshot_due())) {
    return finish(std::move(steps), std::move(made.next));
  }
  check_invariants();
  return task_access::without_frame<behavior_base>();
}

[[gnu::always_inline]] inline void command_batch::join(decision& made) {
  const bool is_finished = !is_open() && !made.needs_commit();
  if (made.draft != nullptr) {
    state_->messages().accept(*made.draft);
  }
  if (is_finished) {
    made.replies.release();
    if (made.draft != nullptr) {
      state_->messages().run_actions();
    }
    return;
  }
  trace_.add_command();
  if (records_.empty()) {
    records_.swap(made.records);
  } else {
    records_.insert(records_.end(), std::make_move_iterator(made.records.begin()),
                    std::make_move_iterator(made.records.end()));
    recycle_records(made.records);
  }
  replies_.take(made.replies);
  bytes_ += made.bytes;
  ++commands_;
}

task<behavior_base> command_batch::finish(remaining_steps steps, behavior_base next) {
  if (steps.awaits_append) {
    held_replies replies = take_replies();
    const open_write counted = state_->log().count_write();
    auto append = std::move(steps.append);
    result<journal_status> reply = co_await append;
    end_write(std::move(reply), replies, steps.is_traced);
  } else if (steps.writes) {
    co_await write();
  }
  if (!is_open() && state_->is_snapshot_due()) {
    co_await save_snapshot();
  }
  if (steps.erases) {  // the actor may stop now
    auto finishing = ignoring_errors(finish_erasure());
    co_await finishing;
  }
  if (next.operations() != nullptr) {
    end_remembering(actor());  // the actor is not event-sourced any more
  }
  check_invariants();
  co_return std::move(next);
}

inline void command_batch::check_invariants() const noexcept {
  CASTY_CHECK(is_open() ? ends_->behind_mailbox.is_queued() : records_.empty() && replies_.empty(),
              "only an open batch holds records and replies, and its end is in the mailbox");
}

// In the frame of a write, they fail as soon as the actor stops or restarts.
held_replies command_batch::take_replies() noexcept {
  held_replies taken(actor());
  taken.take(replies_);
  return taken;
}

task<void> command_batch::write() {
  if (!is_open()) {
    co_return;
  }
  // The batch stays open meanwhile, so an entity that ends still writes it.
  if (has_large_reply()) {
    auto moving = state_->move_large_replies(records_);
    co_await moving;
  }
  held_replies replies = take_replies();
  std::uint64_t epoch = 0;
  if (state_->needs_preparation()) {
    epoch = co_await prepare_write(replies);
  }
  auto append = begin_write(epoch);
  const open_write counted = state_->log().count_write();
  result<journal_status> reply = co_await append;
  end_write(std::move(reply), replies, commands_max_ == 1);
}

// Returns the epoch for the append.
task<std::uint64_t> command_batch::prepare_write(held_replies& replies) {
  commands_ = 0;
  try {
    wake_grant grant = co_await state_->messages().prepare();
    if (grant.status.failed()) {
      fail_write(std::move(grant.status), replies);
    }
    co_return grant.epoch;
  } catch (...) {
    drop_write();
    throw;
  }
}

[[gnu::always_inline]] inline command_batch::open_append command_batch::begin_write(
    std::uint64_t epoch) {
  commands_ = 0;
  has_new_actions_ = false;
  state_->count_bytes(std::exchange(bytes_, 0));
  try {
    std::vector<stored_value> records = std::move(records_);
    return state_->append(records, epoch).outcome();
  } catch (...) {
    drop_write();
    throw;
  }
}

[[gnu::always_inline]] inline void command_batch::end_write(result<journal_status>&& reply,
                                                            held_replies& replies, bool is_traced) {
  if (!trace_.end_write([&] { return state_->log().try_end_append(reply); })) {
    fail_write(std::move(reply), replies);
  }
  finished_tells_ = 0;
  is_traced ? replies.release() : release_untraced(replies);
  state_->committed();
}

// It always throws.
[[gnu::noinline]] void command_batch::fail_write(result<journal_status>&& reply,
                                                 held_replies& replies) {
  const std::string code(to_string(reply ? reply->failure : reply.error()));
  const reason_scope explained(code + ": " + (reply ? reply->detail : "the journal is silent"));
  replies.refuse(errc::persist_failed);
  count_uncommitted_tells(std::exchange(finished_tells_, 0));
  (void)state_->log().checked(std::move(reply), "persisting events");
}

// The state is ahead of the log, so the entity must recover.
void command_batch::drop_write() noexcept {
  state_->log().close();
  trace_.drop_write();
  records_.clear();
  bytes_ = 0;
  count_uncommitted_tells(std::exchange(finished_tells_, 0));
  replies_.refuse(errc::no_reply);
}

task<void> command_batch::write_messages() {
  ++commands_;  // opens the batch
  return write();
}

task<void> command_batch::make_current(replay_demand is_needed) {
  co_await write();
  if (!state_->is_current()) {
    CASTY_CHECK(!is_open(), "a recovery would drop the events of an open batch");
    co_await state_->recover(std::move(is_needed));
  }
}

// The command is not a part of the batch. As a later message, it survives a failure of the write.
void command_batch::write_before(envelope* command) {
  const request_scope request(is_sharded_ ? actor() : nullptr);
  ends_->before_coroutine.queue_first(make_end());
  handle_next(actor(), command);
}

command_draft& command_batch::draft() {
  if (command_draft* const running = state_->running_draft()) {
    return *running;
  }
  if (may_draft_ == nullptr) {
    throw_outside_of_handler();
  }
  may_draft_->own_draft = std::make_unique<command_draft>(state_->messages().new_draft());
  may_draft_->draft = may_draft_->own_draft.get();
  state_->messages().set_running_draft(may_draft_->draft);
  return *may_draft_->draft;
}

envelope* command_batch::make_end() const {
  const std::size_t commands = state_->entity().commands().handlers.size();
  return seal_with<end_of_batch>(handle_of(actor()), tag_of(own_message::end_of_batch, commands),
                                 [](void* storage) { ::new (storage) end_of_batch; });
}

task<errc> command_batch::save_snapshot() {
  CASTY_CHECK(!is_open(), "a snapshot has no unwritten events");
  return state_->save_snapshot();
}

task<void> command_batch::finish_erasure() {
  entity_messages& messages = state_->messages();
  if (!messages.records().can_finish_erasure()) {
    co_return;
  }
  const bool is_deleted = co_await state_->delete_erased();
  if (is_deleted) {
    messages.stage_end_of_erasure();
    co_await write_messages();
    if (messages.is_blank()) {
      messages.waker().erased();
    }
  }
}

}  // namespace casty::detail
