/// @file
/// `peer_crashes`: the crashes of other processes, as the connections of this node show them.
#pragma once

#include <atomic>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <mutex>
#include <string>

namespace casty::detail {
struct system_services;
}  // namespace casty::detail

namespace casty::remote {

struct peer_crash {
  std::string address;
  std::uint64_t break_number = 0;
  // The requests of this node that were open there: in their first crash, and in a later one.
  std::atomic<std::uint32_t> requests = 0;
  std::atomic<std::uint32_t> suspects = 0;
};

/// A peer has crashed if its connection breaks without a goodbye, and its address then refuses
/// connections or has a new incarnation. A partition or a pause only causes silence.
///
/// Breaks are numbered, so that a sender can tell without a clock whether it has sent a message
/// before a crash. A later message cannot have caused the crash.
///
/// @thread  Any.
class peer_crashes {
 public:
  void connected(const std::string& address);
  void disconnected(const std::string& address);
  /// The process at the address no longer exists.
  void process_ended(const std::string& address);
  /// The peer has terminated in order, or this node has given it up.
  void forget(const std::string& address);

  [[nodiscard]] std::uint64_t last_break() const noexcept { return last_break_; }
  /// The first crash at the address after that break. Null if there is none among the recent ones.
  [[nodiscard]] std::shared_ptr<peer_crash> find(const std::string& address,
                                                 std::uint64_t earlier_break);

  /// The right to send a request that is suspected of crashes. Null while another request has it.
  [[nodiscard]] std::shared_ptr<void> take_turn();

 private:
  std::atomic<std::uint64_t> last_break_ = 0;
  std::mutex mutex_;
  std::map<std::string, std::uint64_t> breaks_;  // by address; 0: connected
  std::deque<std::shared_ptr<peer_crash>> recent_;
  std::weak_ptr<void> turn_;
};

/// Null unless the system is a node.
[[nodiscard]] peer_crashes* crashes_seen_by(const detail::system_services& system) noexcept;

}  // namespace casty::remote
