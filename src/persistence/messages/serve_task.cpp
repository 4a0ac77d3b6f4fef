#include "persistence/messages/serve_task.hpp"

#include <string>
#include <utility>

#include "core/error_detail.hpp"
#include "persistence/entities/call_notes.hpp"
#include "persistence/messages/data_orders.hpp"
#include "persistence/messages/stored_work.hpp"
#include "persistence/messages/work_orders.hpp"

namespace casty::detail {

namespace {

task<void> take_receipt(entity_state& state, command_batch& batch, const open_task& posted) {
  if (state.messages().confirm(std::get<receipt_task>(posted.content).number)) {
    state.messages().stage_receipts();
    co_await batch.write_messages();
  }
}

task<void> take_erasure(entity_state& state, command_batch& batch, const open_task& posted) {
  const auto& erasure = std::get<erasure_task>(posted.content);
  entity_messages& messages = state.messages();
  const message_records& records = messages.records();
  if (const wake_host* const shard = state.log().wakes();
      shard != nullptr && shard->hides_descendants() && !records.has_erasure(erasure.id)) {
    posted.reply_to.tell(
        {errc::conflict,
         "nothing was erased, because the type has event-sourced descendants, "
         "whose data casty cannot find; set name_prefix and descendant_separator"});
    co_return;
  }
  if (state.log().sequence() == 0) {  // it may still have subscriptions
    const bool has_ended = co_await messages.prepare_deletion();
    posted.reply_to.tell(has_ended
                             ? call_result{}
                             : call_result{errc::would_block, messages.waker().erasure_obstacle()});
    messages.waker().erased();
    co_return;
  }
  if (!records.has_erasure(erasure.id)) {
    command_draft draft = messages.new_draft();
    draft.erase(erasure.id);
    try {
      messages.waker().check_erasure();
      draft.check();
    } catch (const error& refused) {
      posted.reply_to.tell({refused.code(), std::string(detail_of(refused))});
      co_return;
    }
    messages.accept(draft);
    co_await batch.write_messages();
    messages.log_erasure(posted.origin);
  }
  co_await batch.finish_erasure();
  if (records.erased_at() == 0) {
    posted.reply_to.tell({.has_existed = true});
  } else if (records.needs_erased_events()) {
    const stored_delivery& open = records.deliveries().begin()->second;
    posted.reply_to.tell(
        {errc::would_block, "its outbox has a message for '" + open.id + "' of " + open.type});
  } else {
    const std::string& obstacle = messages.waker().erasure_obstacle();
    posted.reply_to.tell({.failure = errc::would_block,
                          .reason = obstacle.empty() ? "an export is running" : obstacle,
                          .records_left = messages.waker().erased_records_left()});
  }
}

task<void> take_order(entity_state& state, command_batch& batch, const open_task& posted) {
  const auto& order = std::get<operator_task>(posted.content);
  return order.sends_message() ? run_sent_message(state, batch, posted)
         : order.reads_state() ? report_state(state, posted)
                               : carry_out_order(state, batch, posted);
}

// An entity that has started for this task has the state already. After an erasure, it needs none.
task<void> take_rebuilt_state(entity_state& state, command_batch& batch, const open_task& posted) {
  if (!state.is_rebuilt()) {
    state.log().close();
    co_await batch.make_current();
  }
  call_result reply{.has_existed = state.is_rebuilt()};
  if (state.is_rebuilt()) {
    auto saving = state.save_rebuilt();
    reply.failure = co_await saving;
  }
  posted.reply_to.tell(std::move(reply));
}

task<behavior_base> serve_at_once(entity_state& state, command_batch& batch,
                                  const open_task& posted) {
  if (!state.is_current() || (!posted.is<receipt_task>() && batch.is_open())) {
    co_await batch.make_current();
  }
  auto serving = posted.is<receipt_task>()   ? take_receipt(state, batch, posted)
                 : posted.is<erasure_task>() ? take_erasure(state, batch, posted)
                 : posted.is<rebuild_task>() ? take_rebuilt_state(state, batch, posted)
                                             : take_order(state, batch, posted);
  co_await serving;
  co_return behavior_base(outcome::same);
}

}  // namespace

task<behavior_base> serve_task(entity_state& state, command_batch& batch, work_queue& queue,
                               const work_queue::task_ptr& posted) {
  end_request(state.log().actor());
  if (posted != nullptr && posted->is<receipt_task, erasure_task, operator_task, rebuild_task>()) {
    return serve_at_once(state, batch, *posted);
  }
  if (posted != nullptr && posted->is<attempt_task>()) {
    return take_attempt_step(state, batch, *posted);
  }
  if (posted == nullptr || posted->is<wake_up_task>()) {
    state.messages().waker().work_begins();  // the actor may resume after a failure
  }
  return queue.take(posted) ? run_turn_of_work(state, batch, queue)
                            : task_access::without_frame<behavior_base>();
}

}  // namespace casty::detail
