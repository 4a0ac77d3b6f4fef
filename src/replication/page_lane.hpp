/// @file
/// Carries the pages for copies that catch up to one peer, without delaying the live records.
///
/// Both share a connection. So pages travel in pieces, and only a window of them is on its way:
/// what the peer takes in the shortest round trip plus 50 ms. The window follows from the delay,
/// so the lanes of all types and nodes that share a link also share these 50 ms.
///
/// @source  Brakmo & Peterson 1995, "TCP Vegas: end to end congestion avoidance".
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <string>

#include "casty/core/duration.hpp"
#include "replication/notes.hpp"

namespace casty::replication {

/// Positions count the bytes of all pages since the lane was made.
class page_lane {
 public:
  /// Returns the position behind the page.
  [[nodiscard]] std::uint64_t push(const note& page);
  /// Empty if there is nothing to send, or the window is full.
  [[nodiscard]] std::optional<page_piece> next_piece(duration now);
  void receive(const piece_taken& reply, duration now);
  /// @param written  The bytes that this node's primaries have appended since the last tick.
  void tick(std::size_t written) noexcept;
  /// The link has ended, and the pages with it.
  void clear() noexcept;

  /// The peer has replied up to this position.
  [[nodiscard]] std::uint64_t taken() const noexcept { return taken_; }
  [[nodiscard]] bool is_idle() const noexcept { return taken_ == pushed_; }
  [[nodiscard]] std::size_t window() const noexcept { return std::max(window_, busy_window_); }
  /// The ticks for which the oldest piece has been on its way.
  [[nodiscard]] std::uint64_t delay() const noexcept {
    return sent_pieces_.empty() ? 0 : ticks_ - sent_pieces_.front().tick;
  }

 private:
  static constexpr std::size_t window_min = std::size_t{4} << 10U;

  struct sent_piece {
    std::uint64_t end;
    std::uint64_t taken_before;
    duration sent_at;
    std::uint64_t tick;
  };

  std::deque<std::string> pages_;
  std::size_t offset_ = 0;  // in the first page
  std::deque<sent_piece> sent_pieces_;
  std::uint64_t pushed_ = 0;
  std::uint64_t sent_ = 0;
  std::uint64_t taken_ = 0;
  std::size_t window_ = window_min;  // so the first round trips show a link without a queue
  std::size_t busy_window_ = 0;
  std::size_t last_written_ = 0;
  duration shortest_trip_ = duration::max();
  std::uint64_t ticks_ = 0;
  std::uint64_t last_sent_at_ = 0;  // a tick
};

/// Joins the pieces from one peer. It drops a page of which a piece is lost.
class page_assembly {
 public:
  /// Returns the bytes of a page after its last piece, and otherwise none.
  [[nodiscard]] std::string add(const page_piece& piece);

 private:
  std::string bytes_;
  std::uint64_t end_ = 0;
};

}  // namespace casty::replication
