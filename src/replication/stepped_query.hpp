/// @file
/// Joins the steps of a query into one reply: see `stream_store::use_steps`.
#pragma once

#include <cstddef>
#include <cstdint>
#include <iterator>
#include <string>
#include <utility>

#include "persistence/page_budget.hpp"
#include "persistence/store_requests.hpp"
#include "persistence/streams/stream_store.hpp"

namespace casty::replication {

// In each class, `begin` sends the next step to the store. `finish` takes the reply of that step.
// It returns true if the query has ended, and its argument is then the whole reply.

/// A query whose unfinished steps have no results.
///
/// @tparam Begin  (stream_store&, reply_to<Reply>) -> void
template <class Begin>
struct repeated_query {
  explicit repeated_query(Begin call) : begin(std::move(call)) {}

  [[nodiscard]] static bool finish(auto& step) {
    return !streams::is_unfinished(detail::status_in(step));
  }

  Begin begin;
};

class names_query {
 public:
  names_query(std::uint32_t shard, detail::list_request request)
      : shard_(shard), request_(std::move(request)) {}

  void begin(streams::stream_store& store, reply_to<entity_page> done) const {
    const std::size_t count_max = request_.count_max - page_.entities.size();
    request_.with_last_types
        ? store.entities_with_types(shard_, request_.previous, count_max, std::move(done))
        : store.entities(shard_, request_.previous, count_max, std::move(done));
  }
  [[nodiscard]] bool finish(entity_page& step) {
    const bool is_last = !streams::is_unfinished(step.status);
    if (!is_last && !step.entities.empty()) {
      request_.previous = std::move(step.entities.back());
      step.entities.pop_back();
    }
    page_.entities.insert(page_.entities.end(), std::move_iterator(step.entities.begin()),
                          std::move_iterator(step.entities.end()));
    page_.last_types.insert(page_.last_types.end(), step.last_types.begin(), step.last_types.end());
    if (!step.status.failed()) {
      step = std::move(page_);
    }
    return is_last;
  }

 private:
  std::uint32_t shard_;
  detail::list_request request_;
  entity_page page_;
};

/// A projection takes a short page for the end of the stream, so it must not see the steps.
class events_query {
 public:
  events_query(std::uint32_t shard, std::uint64_t previous, std::size_t count_max)
      : shard_(shard), previous_(previous), count_max_(count_max) {}

  void begin(streams::stream_store& store, reply_to<event_stream_page> done) const {
    store.events(shard_, previous_, count_max_ - page_.events.size(), std::move(done));
  }
  [[nodiscard]] bool finish(event_stream_page& step) {
    bool is_last = !streams::is_unfinished(step.status);
    if (is_last && (step.status.failed() || page_.events.empty())) {
      return true;
    }
    if (!is_last && !step.events.empty()) {
      previous_ = step.events.back().position;
      step.events.pop_back();
    }
    for (positioned_event& each : step.events) {
      if (!budget_.takes(each.event.bytes.size())) {
        is_last = true;
        break;
      }
      page_.events.push_back(std::move(each));
    }
    if (is_last) {
      step = std::move(page_);
    }
    return is_last;
  }

 private:
  std::uint32_t shard_;
  std::uint64_t previous_;
  std::size_t count_max_;
  event_stream_page page_;
  detail::page_budget budget_;
};

}  // namespace casty::replication
