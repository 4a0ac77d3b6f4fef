#include "sharding/storage/offset_check.hpp"

#include <cstddef>
#include <span>
#include <utility>

#include "persistence/checksum.hpp"
#include "sharding/storage/journal_calls.hpp"
#include "sharding/storage/projection_marks.hpp"

namespace casty::sharding {

namespace {

// PostgreSQL shows an event to readers only after all earlier transactions have ended.
constexpr duration marker_search_pause = duration::milliseconds(100);
constexpr unsigned marker_search_pauses_max = 50;
// The other bits of an identity stand for the entity and the sequence number.
constexpr std::uint64_t identity_content_bits = 0xffff'ffff;

task<event_stream_page> read_events_after(detail::cell* self, const journal& store,
                                          std::uint64_t previous, std::size_t count_max) {
  return checked_call<event_stream_page>(self, [&](reply_to<event_stream_page> done) {
    store->read(previous, count_max, std::move(done));
  });
}

// PostgreSQL fails a read beyond its last position with corrupt. An empty page proves no loss, so
// real damage only shows at the next read.
task<event_stream_page> read_event_from(detail::cell* self, journal store, std::uint64_t position) {
  event_stream_page page;
  try {
    auto reading = read_events_after(self, store, position - 1, 1);
    page = co_await reading;
  } catch (const error& failed) {
    if (failed.code() != errc::corrupt) {
      throw;
    }
  }
  co_return page;
}

// Appends a marker, and returns its position. A later marker may take its place.
task<std::uint64_t> position_of_new_marker(detail::cell* self, journal store,
                                           const storage_layout* layout, std::uint32_t part,
                                           std::uint64_t previous) {
  const projection_marks marks(self, store, *layout, part);
  const std::string entity = layout->marker_entity(part);
  const std::uint64_t marker = co_await marks.add_marker();
  for (unsigned pauses = 0; pauses < marker_search_pauses_max;) {
    auto reading = read_events_after(self, store, previous, detail::events_a_page);
    const event_stream_page page = co_await reading;
    for (const positioned_event& each : page.events) {
      if (each.entity == entity && each.sequence >= marker) {
        co_return each.position;
      }
      previous = each.position;
    }
    if (page.events.empty()) {
      ++pauses;
      auto pause = detail::sleeping(self, marker_search_pause);
      co_await pause;
    }
  }
  throw error(errc::unavailable, "the journal does not return its newest events");
}

}  // namespace

std::uint64_t identity_of_event(const positioned_event& event) noexcept {
  const std::uint64_t place =
      detail::checksum(std::as_bytes(std::span(event.entity)), event.sequence);
  const std::uint64_t content = detail::checksum(event.event.bytes, place);
  return (place & ~identity_content_bits) | (content & identity_content_bits) | 1U;
}

task<bool> has_lost_handled_events(detail::cell* self, journal store, const storage_layout* layout,
                                   std::uint32_t part, std::string projection,
                                   handled_events handled) {
  if (handled.position == 0) {
    co_return false;
  }
  auto reading = read_event_from(self, store, handled.position);
  const event_stream_page page = co_await reading;
  if (!page.events.empty()) {
    const positioned_event& found = page.events.front();
    const std::uint64_t difference = handled.last_event ^ identity_of_event(found);
    if (found.position != handled.position || handled.last_event == 0 || difference == 0) {
      co_return false;
    }
    if ((difference & ~identity_content_bits) != 0) {
      co_return true;
    }
  }
  // The stored offset shares the fate of the events, so the journal has reached that position.
  auto loading =
      reply_of_journal(begin_snapshot_load(self, store, layout->offset_entity(projection, part)));
  const snapshot_result offset = co_await loading;
  const std::uint64_t reached = offset.newest ? offset.newest->sequence : 0;
  if (reached >= handled.position) {
    co_return false;
  }
  if (!page.events.empty()) {
    co_return true;
  }
  auto probing = position_of_new_marker(self, store, layout, part, reached);
  const std::uint64_t end = co_await probing;
  co_return end <= handled.position;
}

}  // namespace casty::sharding
