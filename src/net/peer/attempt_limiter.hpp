/// @file
/// Limits how many attempts to connect are in progress at once. Each one needs a file descriptor,
/// and a peer can send refs to thousands of addresses that do not reply.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <unordered_map>
#include <vector>

namespace casty::net {

class channel;

/// The newest attempt goes first, because its senders have the most time left.
///
/// @thread  The thread of the network.
class attempt_limiter {
 public:
  explicit attempt_limiter(std::size_t attempts_max) noexcept : attempts_max_(attempts_max) {}

  /// Returns false if the attempt must wait. The limiter then calls `channel::call_after`.
  [[nodiscard]] bool begin(channel& caller);
  /// Ends an attempt, or a wait for one. Has no effect if there is none.
  void end(channel& caller);
  /// Returns true if the channel was waiting for an attempt.
  bool stop_waiting(const channel& caller);

 private:
  std::size_t attempts_max_;
  std::vector<channel*> attempts_;
  // A million channels can wait, so each of them is found in constant time.
  std::map<std::uint64_t, channel*> waiting_;  // the newest last
  std::unordered_map<const channel*, std::uint64_t> numbers_;
  std::uint64_t last_number_ = 0;
};

}  // namespace casty::net
