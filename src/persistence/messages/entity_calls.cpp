#include "persistence/messages/entity_calls.hpp"

#include <string>

#include "core/error_detail.hpp"
#include "persistence/messages/stored_work.hpp"
#include "persistence/messages/work_orders.hpp"

namespace casty::detail {

namespace {

task<void> take_receipt(entity_state& state, command_batch& batch, const open_call& call) {
  if (state.messages().confirm(call.content.mark.number)) {
    state.messages().stage_receipts();
    co_await batch.write_messages();
  }
}

task<void> erase_on_call(entity_state& state, command_batch& batch, const open_call& call) {
  entity_messages& messages = state.messages();
  const message_records& records = messages.records();
  if (state.log().sequence() == 0) {  // it may still have subscriptions
    const bool has_ended = co_await messages.prepare_deletion();
    call.reply_to.tell(has_ended
                           ? call_result{}
                           : call_result{errc::would_block, messages.waker().erasure_obstacle()});
    messages.waker().erased();
    co_return;
  }
  if (records.erasure_id() != call.content.erasure_id) {
    command_draft draft = messages.new_draft();
    draft.erase(call.content.erasure_id);
    try {
      messages.waker().check_wake_ups();
      draft.check();
    } catch (const error& refused) {
      call.reply_to.tell({refused.code(), std::string(detail_of(refused))});
      co_return;
    }
    messages.accept(draft);
    co_await batch.write_messages();
    messages.log_erasure(call.origin);
  }
  co_await batch.finish_erasure();
  if (records.erased_at() == 0) {
    call.reply_to.tell({.has_existed = true});
  } else if (records.needs_erased_events()) {
    const stored_delivery& open = records.deliveries().begin()->second;
    call.reply_to.tell(
        {errc::would_block, "its outbox has a message for '" + open.id + "' of " + open.type});
  } else {
    const std::string& obstacle = messages.waker().erasure_obstacle();
    call.reply_to.tell({errc::would_block, obstacle.empty() ? "an export is running" : obstacle});
  }
}

task<behavior_base> serve_at_once(entity_state& state, command_batch& batch,
                                  const open_call& call) {
  const call_kind kind = call.content.kind;
  if (!state.is_current() || (kind != call_kind::receipt && batch.is_open())) {
    co_await batch.make_current();
  }
  auto serving = kind == call_kind::receipt   ? take_receipt(state, batch, call)
                 : kind == call_kind::erasure ? erase_on_call(state, batch, call)
                                              : carry_out_order(state, batch, call);
  co_await serving;
  co_return behavior_base(outcome::same);
}

}  // namespace

task<behavior_base> serve_call(entity_state& state, command_batch& batch, work_queue& queue,
                               const work_queue::call_ptr& call) {
  end_request(state.log().actor());
  const call_kind kind = call == nullptr ? call_kind::wake_up : call->content.kind;
  if (kind == call_kind::receipt || kind == call_kind::erasure || kind == call_kind::order) {
    return serve_at_once(state, batch, *call);
  }
  if (kind == call_kind::wake_up) {
    state.messages().waker().work_begins();  // the actor may resume after a failure
  }
  return queue.take(call) ? run_turn_of_work(state, batch, queue)
                          : task_access::without_frame<behavior_base>();
}

}  // namespace casty::detail
