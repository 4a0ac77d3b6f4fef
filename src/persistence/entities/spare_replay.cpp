#include "persistence/entities/spare_replay.hpp"

#include <algorithm>
#include <cstddef>
#include <utility>

#include "persistence/current_failure.hpp"
#include "persistence/detail/entity_state.hpp"
#include "persistence/detail/key_records.hpp"
#include "persistence/messages/message_format.hpp"
#include "persistence/stepping_journal.hpp"
#include "runtime/state/send_watch.hpp"

namespace casty::detail {

namespace {

// Requests share the file or the connection, and each of them may wait for one such load.
constexpr std::uint64_t records_a_load = 256;

pending<event_page> begin_step(const replay_source& source, std::uint64_t previous,
                               std::size_t count_max) {
  return request_journal<event_page>(source.reader, [&](reply_to<event_page> done) {
    if (auto* const file = dynamic_cast<stepping_journal*>(&*source.store)) {
      file->load_step(source.instance.name, previous, count_max, std::move(done));
    } else {
      source.store->load(source.instance.name, previous, count_max, std::move(done));
    }
  });
}

}  // namespace

spare_replay::spare_replay(const replay_source& source)
    : source_(&source),
      entity_(source.instance.kind->code->make_spare(source.instance, source.reader)) {
  entity_->reset_state();
}

task<bool> spare_replay::continue_to(std::uint64_t last) {
  while (sequence_ < last) {
    auto pausing = source_->pause();
    co_await pausing;
    auto loading =
        begin_step(*source_, sequence_, std::min(last - sequence_, records_a_load)).outcome();
    const result<event_page> page = co_await loading;
    if (!page) {
      throw error(errc::unavailable, "the journal has not replied");
    }
    if (page->status.failed() && page->status.failure != errc::corrupt) {
      throw error(page->status.failure, page->status.detail);
    }
    if (page->status.failed() || !apply(*page, last)) {
      co_return false;
    }
  }
  co_return !state_of(*entity_).is_partial();
}

bool spare_replay::reload() {
  return reload_state(*entity_->codec(), entity_->state(), source_->instance.name);
}

bool spare_replay::apply(const event_page& page, std::uint64_t last) {
  if (page.events.empty() || page.first > last ||
      (page.first != sequence_ + 1 && !is_erased_event(page.events.front()))) {
    return false;
  }
  first_ = first_ == 0 ? page.first : first_;
  sequence_ = page.first - 1;
  const send_watch silence(send_watch::effect::discards);
  try {
    for (std::size_t at = 0; at < page.events.size() && sequence_ < last; ++at) {
      if (!apply(page.events[at])) {
        return false;
      }
    }
  } catch (...) {
    failure_ = "event " + std::to_string(sequence_) + ": " + current_failure().detail;
    return false;
  }
  return true;
}

bool spare_replay::apply(const stored_value& event) {
  ++sequence_;
  if (is_erased_event(event)) {
    entity_->reset_state();
    return true;
  }
  return is_about_requests(event) || messages_in(event) || entity_->replay(event, sequence_);
}

}  // namespace casty::detail
