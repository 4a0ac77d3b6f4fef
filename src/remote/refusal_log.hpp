/// @file
/// Logs refused connections: the first at once, then at most one line a second with their number.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "casty/runtime/log.hpp"
#include "net/transport/transport.hpp"

namespace casty::remote {

/// Anybody can connect thousands of times a second, and cause reasons of any length.
/// @thread  The network's.
class refusal_log {
 public:
  refusal_log(net::transport& transport, logger log) : transport_(transport), log_(log) {}

  /// @param is_broken  The handshake has ended early, for example because one side was paused.
  void add(std::string_view address, std::string_view reason, bool is_broken = false);
  [[nodiscard]] std::uint64_t total() const noexcept { return total_; }

 private:
  void report();

  net::transport& transport_;
  logger log_;
  std::uint64_t total_ = 0;
  // Since the last line.
  std::uint32_t count_ = 0;
  bool are_all_broken_ = false;
  std::string address_;
  std::string reason_;
  std::unique_ptr<net::operation> timer_;
};

}  // namespace casty::remote
