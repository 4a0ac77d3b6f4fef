#include "sharding/compat/older_calls.hpp"

#include <charconv>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "casty/runtime/ask.hpp"
#include "persistence/messages/order_reports.hpp"
#include "persistence/messages/work_listing.hpp"
#include "sharding/compat/task_codec.hpp"

namespace casty::sharding::compat {

namespace {

using detail::call_result;

constexpr std::string_view records_left_words = "its history is long; records left: ";
constexpr std::string_view dropped_call_words = "dropped by an operator";
// Longer than the timeout of each caller.
constexpr duration conversion_timeout = duration::seconds(600);

// The reports have no schema here, so an older node refuses any further field.
struct older_value {
  detail::stored_message value = {};
  std::uint64_t bytes = 0;
  std::uint64_t sequence = 0;
};
struct older_item {
  std::string name = {};
  std::string message = {};
  std::string state = {};
  detail::wall_ms time = 0;
  detail::wall_ms interval = 0;
  std::string receiver = {};
  std::string reason = {};
  older_value content = {};
};
// Release 0.5 can decode only these fields.
struct untimed_listing {
  std::vector<older_item> items = {};
  std::uint64_t left_out = 0;
  std::string entity = {};
  std::uint64_t records = 0;
  bool is_blank = false;
  older_value state = {};
  std::vector<older_value> events = {};
};
struct timed_listing {
  std::vector<older_item> items = {};
  std::uint64_t left_out = 0;
  std::string entity = {};
  std::uint64_t records = 0;
  bool is_blank = false;
  older_value state = {};
  std::vector<older_value> events = {};
  std::vector<std::int64_t> event_times = {};
};
struct older_send_report {
  std::string outcome = {};
  std::string reason = {};
  std::string json = {};
  std::uint64_t sequence = 0;
};
struct older_state_report {
  std::uint64_t sequence = 0;
  detail::stored_message state = {};
};

template <class Report>
std::string older_bytes_of(const Report& report) {
  wire::byte_buffer bytes;
  wire::encode_stored(bytes, report);
  return {reinterpret_cast<const char*>(bytes.view().data()), bytes.view().size()};
}

// The current struct begins with the fields of the older one.
template <class Report>
Report older_report_in(const call_result& older) {
  return wire::detail::decode_with<Report>(std::as_bytes(std::span(older.reason)),
                                           wire::missing_fields::defaulted,
                                           wire::detail::origin::storage);
}

older_value older_value_of(const detail::shown_value& shown) {
  return {shown.value, shown.bytes, shown.sequence};
}

std::string older_bytes_of_listing(const detail::work_listing& listing, bool reads_times) {
  std::vector<older_item> items;
  items.reserve(listing.items.size());
  for (const detail::work_item& each : listing.items) {
    items.push_back({each.name, each.message, each.state, each.time, each.interval, each.receiver,
                     each.is_dropped ? std::string(dropped_call_words) : each.reason,
                     older_value_of(each.content)});
  }
  std::vector<older_value> events;
  events.reserve(listing.events.size());
  for (const detail::shown_value& each : listing.events) {
    events.push_back(older_value_of(each));
  }
  if (!reads_times) {
    return older_bytes_of(untimed_listing{items, listing.left_out, listing.entity, listing.records,
                                          listing.is_blank, older_value_of(listing.state), events});
  }
  return older_bytes_of(timed_listing{items, listing.left_out, listing.entity, listing.records,
                                      listing.is_blank, older_value_of(listing.state), events,
                                      listing.event_times});
}

detail::stored_message report_from_older(const call_result& older, detail::operator_action action) {
  const detail::operator_task order{action};
  if (order.sends_message()) {
    return detail::store_message(older_report_in<detail::send_report>(older));
  }
  if (order.reads_state()) {
    return detail::store_message(older_report_in<detail::state_report>(older));
  }
  auto listing = older_report_in<detail::work_listing>(older);
  for (detail::work_item& each : listing.items) {
    each.is_dropped = each.reason == dropped_call_words;
  }
  return detail::store_message(listing);
}

// Only these results differ between the releases.
bool has_other_result(const detail::open_task& posted) noexcept {
  return posted.is<detail::erasure_task, detail::operator_task>();
}

// Returns a `reply_to` whose reply reaches `receiver` through `convert`.
template <class Convert>
reply_to<call_result> converting(detail::system_services* system, reply_to<call_result> receiver,
                                 Convert convert) {
  detail::ask_state* const ask = detail::open_ask_for<call_result>(system);
  auto reply = detail::ask_access::make<future<call_result>>(ask);
  reply_to<call_result> made = detail::reply_access::make<call_result>(ask);
  std::move(reply)
      .within(conversion_timeout)
      .then([receiver = std::move(receiver), convert](result<call_result> given) {
        try {
          receiver.tell(convert(std::move(given).value()));
        } catch (const error& failure) {
          detail::reply_access::fail(receiver, failure.code());
        }
      });
  return made;
}

}  // namespace

call_result result_for_older_node(call_result current, bool reads_times) {
  if (current.records_left != 0) {
    current.reason = std::string(records_left_words) + std::to_string(current.records_left);
  } else if (current.report.name == detail::work_listing::stored_name.text) {
    current.reason =
        older_bytes_of_listing(detail::report_in<detail::work_listing>(current), reads_times);
  } else if (current.report.name == detail::send_report::stored_name.text) {
    const auto report = detail::report_in<detail::send_report>(current);
    current.reason = older_bytes_of(
        older_send_report{report.outcome, report.reason, report.json, report.sequence});
  } else if (current.report.name == detail::state_report::stored_name.text) {
    const auto report = detail::report_in<detail::state_report>(current);
    current.reason = older_bytes_of(older_state_report{report.sequence, report.state});
  }
  return {current.failure, std::move(current.reason), current.has_existed};
}

call_result result_from_older_node(call_result older, detail::operator_action action) {
  if (action != detail::operator_action::none && older.failure == errc{}) {
    return {.report = report_from_older(older, action)};
  }
  if (older.reason.starts_with(records_left_words)) {
    const auto number = std::string_view(older.reason).substr(records_left_words.size());
    (void)std::from_chars(number.data(), number.data() + number.size(), older.records_left);
  }
  return older;
}

bool write_older_call(detail::system_services* system, detail::open_task& posted,
                      detail::shard_call& call) {
  call.reply_to = posted.reply_to;
  if (has_other_result(posted)) {
    const auto* const order = std::get_if<detail::operator_task>(&posted.content);
    const auto action = order == nullptr ? detail::operator_action::none : order->action;
    call.reply_to = converting(system, posted.reply_to, [action](call_result older) {
      return result_from_older_node(std::move(older), action);
    });
  }
  std::optional<std::string> content = to_wire(std::move(posted.content));
  call.content = std::move(content).value_or("");
  return !call.content.empty();
}

std::optional<detail::open_task> read_older_call(detail::system_services* system,
                                                 detail::shard_call& call) {
  std::optional<older_task> older = from_wire(call.content);
  if (!older) {
    return std::nullopt;
  }
  detail::open_task posted{std::move(older->task), {}, std::move(call.reply_to)};
  if (has_other_result(posted)) {
    posted.reply_to = converting(system, std::move(posted.reply_to),
                                 [reads_times = older->reads_times](call_result current) {
                                   return result_for_older_node(std::move(current), reads_times);
                                 });
  }
  return posted;
}

}  // namespace casty::sharding::compat
