#include "persistence/messages/work_orders.hpp"

#include <algorithm>
#include <array>
#include <cstddef>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

#include "casty/runtime/context.hpp"
#include "core/error_detail.hpp"
#include "persistence/entities/call_monitor.hpp"
#include "persistence/entities/outside_calls.hpp"
#include "persistence/messages/entity_view.hpp"
#include "persistence/messages/work_listing.hpp"
#include "runtime/services/system_services.hpp"

namespace casty::detail {

namespace {

// One member besides `shown` is set.
struct found_item {
  work_item shown;
  const stored_reminder* reminder = nullptr;
  const stored_delivery* delivery = nullptr;
  const attempt_note* incoming = nullptr;
};

// Within each kind, the items that are stuck come first: an outbox is stuck at its oldest one.
std::vector<std::vector<found_item>> items_of(const message_records& records) {
  std::vector<found_item> reminders;
  for (const auto& [key, each] : records.reminders()) {
    const char* const state = records.is_held(each) ? "held"
                              : each.retry_at != 0  ? "failing"
                              : is_open_call(each)  ? "unanswered"
                                                    : "waiting";
    const std::string message = is_open_call(each) ? call_in(each).call.name : each.message.name;
    reminders.push_back(
        {{item_of_reminder(key), message, state, records.fires_at(each), each.interval}, &each});
  }
  std::ranges::sort(reminders, {}, [](const found_item& each) {
    return std::tuple(each.shown.state == "waiting", each.shown.time,
                      std::string_view(each.shown.name));
  });
  std::vector<found_item> deliveries;
  std::set<std::string> receivers;
  for (const auto& [index, each] : records.deliveries()) {
    const std::string receiver = each.type + '/' + each.id;
    const char* const state = receivers.insert(receiver).second ? "unconfirmed" : "waiting";
    deliveries.push_back({.shown = {"delivery:" + std::to_string(index), each.message.name, state,
                                    each.added_at, 0, receiver},
                          .delivery = &each});
  }
  std::vector<found_item> incoming;
  for (const auto& [key, each] : records.notes()) {
    if (key.starts_with(note_key_of_sender("")) && each.held_until != 0) {
      incoming.push_back(
          {.shown = {key.substr(note_prefix.size()), each.message, "held", each.held_until},
           .incoming = &each});
    }
  }
  return {std::move(reminders), std::move(deliveries), std::move(incoming)};
}

// The count of crashes stays, so one more crash holds the message again.
void stage_retry(entity_messages& messages, const found_item& item) {
  messages_record record;
  const std::string key = std::string(note_prefix) + item.shown.name;
  if (const auto held = messages.records().notes().find(key);
      held != messages.records().notes().end()) {
    attempt_note note = held->second;
    note.held_until = 0;
    record.reminders.push_back(as_reminder(key, note));
  }
  if (item.reminder != nullptr) {
    stored_reminder& retried = record.reminders.emplace_back(*item.reminder);
    retried.retry_at = 0;
    if (is_open_call(retried)) {
      retried.due = std::min(retried.due, messages.waker().now());
    }
  } else if (item.delivery != nullptr) {
    messages.hasten(*item.delivery);
  }
  messages.stage(std::move(record));
}

// A held delivery counts as applied, so its sender gets a receipt.
void stage_drop(entity_messages& messages, const found_item& item) {
  command_draft draft = messages.new_draft();
  if (item.reminder != nullptr) {
    (void)draft.cancel(item.reminder->key);
  } else if (item.incoming != nullptr) {
    draft.add(received_mark{item.shown.name.substr(item.shown.name.find(':') + 1),
                            item.incoming->number});
  } else {
    const delivery_number number = item.delivery->number;
    (void)messages.confirm(number);
  }
  messages.stage(draft.take_record());
}

// The outcome takes the place of the call, and is due at once. Returns the text for the operator.
std::string stage_drop_of_call(entity_state& state, const found_item& item) {
  entity_messages& messages = state.messages();
  messages.add_action(shared_function<void()>([&state, key = item.reminder->key] {
    notify_runners(state.entity(), {key, call_news::is_closed});
  }));
  std::string obstacle = "the dropped item was that outcome";
  if (is_open_call(*item.reminder)) {
    std::string unlisted;
    try {
      const outside_call call(state.entity(), *item.reminder);
      stored_reminder outcome{item.reminder->key, call.unanswered(), call.stored().began};
      unlisted = "its protocol does not list casty::unanswered<" + item.shown.message + '>';
      (void)read_message(state.entity().commands().reminders, outcome.message);
      messages.stage(std::move(outcome));
      return "The entity gets the outcome unanswered.";
    } catch (const error& unreadable) {
      obstacle = unlisted.empty() ? std::string(detail_of(unreadable)) : unlisted;
    }
  }
  stage_drop(messages, item);
  return "The entity will get no outcome for this call: " + obstacle + '.';
}

stored_message content_of(const found_item& item) {
  if (item.reminder != nullptr) {
    return is_open_call(*item.reminder) ? call_in(*item.reminder).call : item.reminder->message;
  }
  return item.delivery != nullptr ? item.delivery->message : stored_message();
}

void add_reasons(work_listing& listing, entity_state& state) {
  const entity_log& log = state.log();
  const stuck_reasons& reasons = system_of(log.actor())->measures.stuck_work;
  for (work_item& each : listing.items) {
    if (each.state == "unanswered" && state.entity().instance() != nullptr) {
      each.reason = last_failure_of_call(*state.entity().instance()->kind->meter, each.name);
    }
    if (each.state != "waiting" && each.reason.empty()) {
      each.reason = reasons.find({log.id(), each.name});
    }
    if (each.state != "waiting" && each.state != "failing" && each.reason.empty()) {
      each.reason = reasons.find({each.receiver, each.message});
    }
  }
}

// Returns the item with this name, also if the listing has no room for it.
std::optional<found_item> list_items(const message_records& records, const std::string& name,
                                     std::optional<entity_view>& view, work_listing& listing) {
  std::optional<found_item> named;
  for (std::vector<found_item>& kind : items_of(records)) {
    const std::size_t shown = std::min(kind.size(), work_listing::items_of_a_kind_max);
    listing.left_out += kind.size() - shown;
    for (std::size_t at = 0; at < kind.size(); ++at) {
      named = kind[at].shown.name == name ? std::optional(kind[at]) : named;
      if (at < shown && view) {
        const stored_message content = content_of(kind[at]);
        kind[at].shown.content = view->shown(content.label(), content.view());
      }
      if (at < shown) {
        listing.items.push_back(std::move(kind[at].shown));
      }
    }
  }
  return named;
}

}  // namespace

task<void> carry_out_order(entity_state& state, command_batch& batch, const open_task& posted) {
  const auto& order = std::get<operator_task>(posted.content);
  constexpr std::array actions{operator_action::list, operator_action::show, operator_action::retry,
                               operator_action::drop};
  if (std::ranges::count(actions, order.action) == 0) {
    posted.reply_to.tell({errc::bad_argument, "the owner of the entity lacks this order"});
    co_return;
  }
  entity_messages& messages = state.messages();
  work_listing listing;
  std::optional<entity_view> view;
  if (order.action == operator_action::show) {
    auto reading = view.emplace(order.shows_all).add_state_and_events(state, listing);
    co_await reading;
  }
  std::optional<found_item> named = list_items(messages.records(), order.item, view, listing);
  if (order.action == operator_action::list || view) {
    add_reasons(listing, state);
    if (view && !messages.is_blank()) {
      add_last_unanswered_call(*system_of(state.log().actor()), state.log().id(), listing);
    }
    posted.reply_to.tell({.report = store_message(listing)});
    co_return;
  }
  if (!named) {
    posted.reply_to.tell(
        {errc::bad_argument,
         "the entity has no such item; give it as --work lists it, such as reminder:KEY"});
    co_return;
  }
  const bool drops = order.action == operator_action::drop;
  const delivery_number sent = named->delivery ? named->delivery->number : delivery_number();
  if (drops && named->reminder != nullptr && named->reminder->key.starts_with(call_prefix)) {
    named->shown.reason = stage_drop_of_call(state, *named);
  } else {
    drops ? stage_drop(messages, *named) : stage_retry(messages, *named);
  }
  co_await batch.write_messages();
  if (drops) {  // the wake list would count the item until its former time
    messages.waker().shard()->dropped(self_of(state.log().actor()), sent);
    note_dropped_call(*system_of(state.log().actor()), state.log().id(), named->shown);
  }
  messages.write_log(log_level::warning,
                     drops ? "an operator has dropped a stored message"
                           : "an operator has retried a stored message",
                     {{"entity", state.log().id()},
                      {"item", named->shown.name},
                      {"message", named->shown.message}});
  listing = {{std::move(named->shown)}};
  posted.reply_to.tell({.report = store_message(listing)});
}

}  // namespace casty::detail
