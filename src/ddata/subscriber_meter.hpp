/// @file
/// Counts the messages for the subscribers of one object on this node, and reports their gaps.
#pragma once

#include <atomic>
#include <cstdint>
#include <string>
#include <string_view>

#include "casty/ddata/subscription.hpp"
#include "casty/runtime/system.hpp"
#include "runtime/messaging/limited_log.hpp"

namespace casty::ddata {

/// Each `id` is that of a topic or map.
///
/// @thread  Any.
struct subscriber_meter {
  void log_gap(actor_system& system, std::string_view id, std::string_view subscriber,
               std::string_view reason) {
    detail::log_limited(*detail::services_of(system), gap_log, log_level::warning,
                        "a subscriber may miss messages",
                        {{"name", id.substr(1)}, {"subscriber", subscriber}, {"reason", reason}});
  }
  void count_gap(actor_system& system, std::string_view id) {
    ++gaps;
    system.event_stream().publish(messages_missed{std::string(id.substr(1))});
  }

  std::atomic<std::uint64_t> actors = 0;
  std::atomic<std::uint64_t> delivered = 0;
  std::atomic<std::uint64_t> gaps = 0;
  detail::log_limit gap_log;
};

}  // namespace casty::ddata
