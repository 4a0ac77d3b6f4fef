/// @file
/// Limits the time that the network's thread spends on streams whose peer is not authenticated.
#pragma once

#include <cstddef>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <string>

#include "casty/core/duration.hpp"
#include "net/transport/transport.hpp"

namespace casty::net {

/// Gives all strangers together at most half of the time, because one step of a TLS handshake takes
/// as long as thousands of messages. While tasks wait, their hosts take turns: a flood from one
/// host hardly delays the handshake of another.
///
/// @thread  The thread of the transport.
class stranger_throttle {
 public:
  explicit stranger_throttle(transport& transport) noexcept : transport_(transport) {}

  /// Runs the task now if strangers have time left, and otherwise later.
  ///
  /// @param task  Returns false if its stream has ended meanwhile. Its host then keeps the turn, so
  ///              that such tasks do not pile up.
  void run(const std::string& host, std::function<bool()> task);
  [[nodiscard]] std::size_t waiting_tasks(const std::string& host) const {
    const auto found = waiting_.find(host);
    return found == waiting_.end() ? 0 : found->second.size();
  }

 private:
  using tasks_by_host = std::map<std::string, std::deque<std::function<bool()>>>;

  void run_waiting();
  void charge_since(duration begin);

  transport& transport_;
  tasks_by_host waiting_;
  // In the order of arrival, so that strangers cannot get ahead by their choice of addresses.
  std::deque<tasks_by_host::iterator> turns_;
  duration paid_at_ = {};  // when peers will have had as much time as strangers
  std::unique_ptr<operation> pause_;
};

}  // namespace casty::net
