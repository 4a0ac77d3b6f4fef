#include "persistence/messages/entity_view.hpp"

#include <algorithm>
#include <cstdint>
#include <deque>
#include <utility>

#include "persistence/commit_times.hpp"

namespace casty::detail {

namespace {

constexpr std::size_t shown_bytes_max = std::size_t{1} << 20U;
constexpr std::size_t shown_events_max = 20;
// casty's own records may stand between the events.
constexpr std::uint64_t searched_records_max = 2000;

}  // namespace

entity_view::entity_view(bool is_whole) noexcept
    : is_whole_(is_whole), bytes_left_(is_whole ? SIZE_MAX : shown_bytes_max) {}

// A value takes at most half of the room, so that a large state does not hide the rest.
shown_value entity_view::shown(const wire::type_label& type, byte_view bytes) {
  const std::size_t needed = type.description.size() + bytes.size();
  if (needed > bytes_left_ / 2) {
    return {{std::string(type.name)}, bytes.size()};
  }
  bytes_left_ -= needed;
  return {stored_message_of(type, bytes), bytes.size()};
}

task<void> entity_view::add_state_and_events(entity_state& state, work_listing& to) {
  const entity_log& log = state.log();
  to.entity = log.id();
  to.records = log.sequence();
  to.is_blank = state.messages().is_blank();
  if (const state_codec* const codec = state.entity().codec()) {
    const stored_value saved = codec->save(state.entity().state());
    to.state = shown(saved.type.label(), saved.bytes);
  }
  std::deque<std::pair<std::uint64_t, stored_value>> events;
  std::uint64_t previous = is_whole_ ? 0 : to.records - std::min(to.records, searched_records_max);
  previous = std::max(previous, state.messages().records().erased_at());
  while (previous < to.records) {
    auto loading = log.load_after(previous).outcome();
    const result<event_page> reply = co_await loading;
    if (!reply || reply->status.failed() || reply->events.empty()) {
      break;  // the state is still worth showing, and the entity must not fail
    }
    previous = reply->first - 1;
    for (const stored_value& each : reply->events) {
      if (++previous; is_erased_event(each)) {
        events.clear();
      } else if (!each.type.label().name.starts_with("casty.")) {
        events.emplace_back(previous, each);
      }
      if (!is_whole_ && events.size() > shown_events_max) {
        events.pop_front();
      }
    }
  }
  for (const auto& [sequence, each] : events) {
    to.events.push_back(shown(each.type.label(), each.bytes));
    to.events.back().sequence = sequence;
    to.event_times.push_back(seconds_of(each.time));
  }
}

}  // namespace casty::detail
