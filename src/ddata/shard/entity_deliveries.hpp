/// @file
/// The progress of the entities that subscribe to the topics of one shard. It has no I/O, and is
/// not stored. So a new owner reports a gap to the entities of each undelivered topic.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "ddata/shard/feed.hpp"
#include "ddata/shard/send_budget.hpp"

namespace casty::ddata {

/// An entity has one call at a time. After a failed call, it gets only the report of the gap, until
/// that has arrived. So an entity that hangs receives no further messages.
class entity_deliveries {
 public:
  struct receiver {
    std::string topic;
    entity_address entity;
  };
  struct call {
    receiver to;
    std::string_view label = {};
    std::vector<std::string> values = {};  // none: the call reports a gap
  };

  /// All entries of the feed must be confirmed.
  explicit entity_deliveries(const feed& source);

  /// The entries up to this revision may be sent.
  void confirm(std::uint64_t revision);
  /// The next call that is due. `end` must follow it.
  [[nodiscard]] std::optional<call> begin(duration now);
  void end(const receiver& to, bool has_arrived, duration now);
  /// The topics that the feed has as undelivered, but whose entities lack nothing any more.
  [[nodiscard]] std::vector<std::string> delivered() const;
  /// Whether messages are on their way to one of these entities.
  ///
  /// @param removals  Operations `remove_entity`.
  [[nodiscard]] bool has_open_call(std::string_view removals) const;
  [[nodiscard]] bool is_idle() const noexcept {
    return progress_.empty() && feed_->undelivered().empty();
  }

 private:
  struct progress {
    std::uint64_t sent = 0;  // a revision
    bool has_gap = false;
    send_budget::charge open = {};
    duration pause = {};  // after the next failed call
  };

  void wake(const std::string& topic, const feed::channel& content, bool has_gap);
  /// False if the entity lacks nothing, or has unsubscribed.
  [[nodiscard]] bool fill(call& next, progress& state) const;

  const feed* feed_;
  std::uint64_t confirmed_;
  // By topic. Each entity in it is due, paused, or has an open call.
  std::map<std::string, std::map<entity_address, progress>> progress_;
  std::deque<receiver> due_;
  std::multimap<duration, receiver> paused_;
  send_budget budget_;
  std::size_t open_bytes_ = 0;
};

}  // namespace casty::ddata
