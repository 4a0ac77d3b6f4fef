/// @file
/// The call of one command handler, and its result. Only command_batch.cpp includes this file.
#pragma once

#include <algorithm>
#include <exception>
#include <optional>
#include <string>

#include "casty/persistence/detail/entity_kind.hpp"
#include "core/error_detail.hpp"
#include "persistence/current_failure.hpp"
#include "persistence/detail/command_batch.hpp"
#include "runtime/messaging/failure_reasons.hpp"
#include "runtime/messaging/identified_requests.hpp"
#include "runtime/messaging/limited_log.hpp"
#include "runtime/messaging/reply_gate.hpp"
#include "runtime/services/system_services.hpp"
#include "runtime/state/send_watch.hpp"

namespace casty::detail {

// The result of one handler, until it joins the batch.
struct command_batch::decision {
  [[gnu::always_inline]] explicit decision(cell* actor) noexcept : replies(actor) {}

  [[nodiscard]] bool needs_commit() const noexcept {
    return !records.empty() || (draft != nullptr && draft->needs_commit());
  }

  std::vector<stored_value> records;
  held_replies replies;
  behavior_base next{outcome::same};
  command_draft* draft = nullptr;
  std::unique_ptr<command_draft> own_draft;  // unless the command is a stored one
  std::exception_ptr failure;                // if the actor fails, too
  std::uint32_t bytes = 0;
  bool has_failed = false;
  bool ends_batch = false;
  bool is_tell = false;  // nobody would learn of its loss, or repeat it
};

// Surrounds a handler, and fills its decision. The reply to a repeated request is deferred, too:
// its first attempt may be in this batch.
class command_batch::handler_call {
 public:
  [[gnu::always_inline]] handler_call(command_batch& batch, decision& made,
                                      stored_command* stored) noexcept
      : batch_(&batch),
        state_(batch.state_),
        made_(&made),
        stored_(stored),
        request_(batch.is_sharded_ ? batch.actor() : nullptr) {}
  handler_call(const handler_call&) = delete;
  handler_call& operator=(const handler_call&) = delete;
  [[gnu::always_inline]] ~handler_call() { batch_->may_draft_ = nullptr; }

  [[gnu::always_inline]] void run_plain(void* message, const command_handler& handler) {
    try {
      if (begin(message, handler)) {
        if (handler.form == handler_form::older) {
          made_->next = handler.plain(state_->entity(), message, made_->records);
        } else {
          run_hosted(message, handler);
        }
      }
      end();
    } catch (...) {
      const bool fails_alone = handler.form != handler_form::older && stored_ == nullptr;
      fails_alone ? fail_alone(message, handler) : fail();
    }
  }

  [[nodiscard]] const ask_state* ask() const noexcept { return request_.ask(); }

  // False for a repeated request, and for a message from a subscription that an erasure ends.
  [[nodiscard, gnu::always_inline]] bool begin(void* message, const command_handler& handler) {
    deferred_.emplace(state_->log().actor());
    if (request_.has_id()) {
      budget_ = handler.form == handler_form::hosted_read ? key_budget::reads : key_budget::writes;
      if (state_->settle(request_, message, budget_)) {
        return false;
      }
      asked_.emplace(request_.operations().ask_of(message));
    } else if (request_.id().sender == publication_sender && state_->is_erasing()) [[unlikely]] {
      return false;
    } else {
      made_->is_tell = stored_ == nullptr && request_.ask() == nullptr;
    }
    if (stored_ != nullptr) {
      made_->draft = stored_->draft;
    } else if (handler.has_draft) {
      batch_->may_draft_ = made_;
    }
    publish_draft(made_->draft);
    if (handler.ask_of != nullptr && handler.form == handler_form::older) {
      gate_.close(handler.ask_of(message));
    }
    return true;
  }

  // Not reached if an event handler has left the state incomplete.
  [[gnu::always_inline]] void end() {
    decision& made = *made_;
    if (stored_ != nullptr && made.records.empty() && made.next.operations() == nullptr &&
        made.next.as_outcome() == outcome::unhandled) {
      throw error(errc::bad_behavior, "the handler has returned behaviors::unhandled");
    }
    // A key is also stored for a refusal, which could otherwise succeed when it is repeated.
    if (asked_ && deferred_ &&
        (made.needs_commit() || (request_.has_key() && deferred_->holds(asked_->get())))) {
      made.records.push_back(state_->record(request_, asked_->get(), *deferred_, budget_));
    }
    std::size_t bytes = made.draft == nullptr ? 0 : made.draft->bytes();
    for (const stored_value& each : made.records) {
      bytes += each.bytes.size() + record_overhead_bytes;
    }
    if (bytes >= full_bytes) [[unlikely]] {
      check_size();
    }
    state_->end_change();
    if (gate_.ask() != nullptr && deferred_) {
      const bool is_passed_on = made.needs_commit() && !deferred_->holds(gate_.ask());
      is_passed_on ? gate_.defer(state_->log().actor()) : gate_.open();
    }
    made.replies.take_deferred();
    made.bytes = static_cast<std::uint32_t>(std::min(bytes, full_bytes));
    publish_draft(nullptr);
  }

  // In a `catch` block.
  [[gnu::noinline]] void fail() {
    made_->has_failed = true;
    publish_draft(nullptr);
    try {
      if (stored_ == nullptr) {
        throw;
      }
      stored_->failure = current_failure();
    } catch (const command_refused& refused) {
      const reason_scope explained(detail_of(refused));
      deferred_replies(state_->log().actor()).refuse(refused.code());
      state_->messages().log_refusal(refused);
      ++state_->log().actor()->rare->failures;  // for a topic, the message has not arrived
    } catch (...) {
      made_->failure = std::current_exception();
    }
  }

 private:
  // The messages that the command's handlers send wait for the commit, like its reply.
  [[gnu::always_inline]] void run_hosted(void* message, const command_handler& handler) const {
    send_watch sends(send_watch::effect::holds);
    made_->next = handler.plain(state_->entity(), message, made_->records);
    if (made_->draft != nullptr) {
      made_->draft->check();
    }
    if (!made_->records.empty()) {
      state_->apply_new(made_->records);
    }
    sends.move_before(batch_->actor()->rare->deferred_replies);
  }

  // Like `fail`, but the actor continues, and the asker learns why.
  [[gnu::noinline]] void fail_alone(const void* message, const command_handler& handler) {
    made_->has_failed = true;
    publish_draft(nullptr);
    journal_status failure;
    failure_facts facts;
    try {
      throw;
    } catch (const command_refused& refused) {
      // The sender would retry a conflict, although the handler has asked for the impossible.
      failure = {refused.code() == errc::conflict ? errc::handler_failed : refused.code(),
                 std::string(detail_of(refused))};
      // Without an id, the `reply_to` may come from another entity, which has stored events.
      facts.is_unapplied = refused.code() == errc::full && request_.has_id();
    } catch (...) {
      failure = {errc::handler_failed, current_failure().detail};
    }
    cell* const actor = state_->log().actor();
    const reason_scope explained(failure.detail);
    deferred_replies(actor).refuse(failure.failure, request_.ask(), facts);
    if (const ask_state* const asked = handler.ask_of ? handler.ask_of(message) : nullptr) {
      fail_ask(asked, failure.failure, facts, failure.detail);
    }
    ++actor->rare->failures;
    hosted_meter& meter = *state_->entity().instance()->kind->meter;
    ++meter.failed_commands;
    log_limited(*system_of(actor), meter.log, log_level::error,
                "a command has failed, and has stored nothing",
                {{"entity", state_->log().id()},
                 {"message", handler.short_form_of},
                 {"reason", failure.detail}});
  }

  // The journal would refuse the write, and the entity would restart for each attempt. Its state
  // has the events already, so it recovers. `exactly_once` would repeat a persist_failed.
  [[gnu::noinline]] void check_size() const {
    const journal_status status = state_->log().check_size(
        made_->records, made_->draft == nullptr ? 0 : made_->draft->bytes());
    if (status.failed()) {
      state_->begin_change();
      throw command_refused(request_.has_id() ? status.failure : errc::persist_failed,
                            std::string(to_string(status.failure)) + ": " + status.detail);
    }
  }

  void publish_draft(command_draft* running) const {
    if (made_->draft != nullptr) {
      state_->messages().set_running_draft(running);
    }
  }

  command_batch* batch_;
  entity_state* state_;
  decision* made_;
  stored_command* stored_;
  request_scope request_;
  std::optional<deferred_replies> deferred_;
  std::optional<ask_reference> asked_;
  reply_gate gate_;
  key_budget budget_ = key_budget::writes;
};

}  // namespace casty::detail
