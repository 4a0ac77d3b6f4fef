/// @file
/// The memory budget that the requests, responses and events of one HTTP server share.
#pragma once

#include <cstddef>
#include <map>
#include <memory>
#include <string>

#include "observe/http_message.hpp"

namespace casty::observe {

/// @thread  One at a time. It outlives its shares and the events that it counts.
class http_budget {
 public:
  static constexpr std::size_t bytes_max = std::size_t{64} << 20U;
  /// Stalled streams must leave memory for requests.
  static constexpr std::size_t event_bytes_max = bytes_max / 2;
  /// Bodies up to this size do not count, so large ones cannot keep them out.
  static constexpr std::size_t small_bytes = 16'384;

  class share {
   public:
    explicit share(http_budget& budget) noexcept : budget_(budget) {}
    share(const share&) = delete;
    share& operator=(const share&) = delete;
    ~share() { release(); }

    /// False if the budget is too small. The share then keeps its size.
    [[nodiscard]] bool resize(std::size_t bytes) noexcept;
    void release() noexcept { (void)resize(0); }

   private:
    http_budget& budget_;
    std::size_t bytes_ = 0;
  };

  /// Counts the event once, until all results for it are dropped. Null if it does not fit.
  [[nodiscard]] stream_event count(stream_event event);

 private:
  struct counted_event;

  std::size_t bytes_ = 0;
  std::size_t event_bytes_ = 0;  // a part of `bytes_`
  std::map<const std::string*, std::weak_ptr<const std::string>> events_;
};

}  // namespace casty::observe
