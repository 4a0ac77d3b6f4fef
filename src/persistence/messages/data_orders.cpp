#include "persistence/messages/data_orders.hpp"

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "core/check.hpp"
#include "core/reject_if.hpp"
#include "persistence/current_failure.hpp"
#include "persistence/messages/json_command.hpp"
#include "persistence/messages/order_reports.hpp"

namespace casty::detail {

namespace {

bool has_no_data(entity_state& state) {
  return state.log().sequence() == 0 ||
         (state.messages().is_blank() && state.messages().records().reminders().empty());
}

// The reason may quote the JSON, so the log does not get it.
void end_sending(entity_state& state, const open_task& posted, const send_report& report) {
  constexpr std::size_t name_bytes_max = 200;
  const auto& order = std::get<operator_task>(posted.content);
  state.messages().write_log(
      log_level::warning, "an operator has sent a message",
      {{"entity", state.log().id()},
       {"message", std::string_view(order.message_name).substr(0, name_bytes_max)},
       {"origin", posted.origin},
       {"outcome", report.outcome}});
  posted.reply_to.tell({.report = store_message(report)});
}

// Null if the message was refused.
std::unique_ptr<json_command> accept_sent_message(entity_state& state, const open_task& posted) {
  const auto& order = std::get<operator_task>(posted.content);
  try {
    const entity_instance* const instance = state.entity().instance();
    if (instance == nullptr) {
      throw error(errc::bad_argument,
                  "only a hosted type has the names of its fields, and this type uses "
                  "behaviors::event_sourced; send the message from a program");
    }
    auto command = std::make_unique<json_command>(*instance->kind->code, order.message_name);
    command->decode(order.json, posted.readers, posted.message_reply);
    reject_if(order.action != operator_action::create && has_no_data(state),
              "the entity has never stored anything, or is erased; check its id, or add --create");
    return command;
  } catch (...) {
    end_sending(state, posted, {"refused", current_failure().detail});
    return nullptr;
  }
}

}  // namespace

task<void> run_sent_message(entity_state& state, command_batch& batch, const open_task& posted) {
  const std::unique_ptr<json_command> command = accept_sent_message(state, posted);
  if (command == nullptr) {
    co_return;
  }
  const command_table commands = state.entity().commands();
  const command_handler& handler = commands.handlers[command->position()];
  const std::uint64_t previous = state.log().sequence();
  command_draft draft = state.messages().new_draft();
  command_batch::stored_command stored{&draft};
  try {
    auto running = with_frame(batch.run(command->message(), handler, &stored));
    const behavior_base next = co_await running;
    CASTY_CHECK(!is_last_behavior(next), "a hosted entity keeps its behavior");
    co_await batch.write();
  } catch (...) {
    end_sending(state, posted, {"unknown", current_failure().detail});
    throw;
  }
  send_report report = stored.failure.failed() ? send_report{"failed", stored.failure.detail}
                                               : command->report(handler.has_verdict);
  if (report.outcome == "done" && state.log().sequence() != previous) {
    report.sequence = state.log().sequence();
  }
  end_sending(state, posted, report);
}

task<void> report_state(entity_state& state, const open_task& posted) {
  call_result reply;
  try {
    state_report report{has_no_data(state) ? 0 : state.log().sequence()};
    if (const state_codec* const codec = state.entity().codec()) {
      const stored_value saved = codec->save(state.entity().state());
      report.state = stored_message_of(saved.type.label(), saved.bytes);
    }
    reply.report = store_message(report);
  } catch (...) {
    reply = {errc::corrupt, "its state cannot be encoded: " + current_failure().detail};
  }
  posted.reply_to.tell(std::move(reply));
  co_return;
}

}  // namespace casty::detail
