/// @file
/// Frames, which divide a stream of bytes between two nodes into messages.
///
/// A frame consists of the length of the rest, 4 bytes, little-endian; the kind, 1 byte; and the
/// body.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "casty/wire/bytes.hpp"

namespace casty::net {

/// The kind of a frame. The numbers never change.
enum class frame_kind : std::uint8_t {
  hello = 1,
  challenge = 2,
  proof = 3,
  welcome = 4,
  refusal = 5,
  message = 6,
  acknowledgement = 7,
  heartbeat = 8,
  session = 9,
  resumed = 10,
  best_effort = 11,
};

inline constexpr std::size_t frame_head_bytes = 5;
inline constexpr std::uint32_t frame_bytes_max = 16U << 20;

/// Valid until the reader gets more bytes.
struct frame {
  frame_kind kind;
  byte_view body;
};

/// Appends the head of a frame. `end_frame` fills in its length.
///
/// @returns  The position of the frame, for `end_frame`.
[[nodiscard]] std::size_t begin_frame(wire::byte_buffer& to, frame_kind kind);
/// @throws  `casty::error` with bad_argument, if the frame exceeds `bytes_max`. The frame is then
///          removed.
void end_frame(wire::byte_buffer& to, std::size_t begin, std::uint32_t bytes_max);

/// Appends a frame whose body is a number.
void append_frame(wire::byte_buffer& to, frame_kind kind, std::uint64_t number);
/// @throws  `casty::error` with corrupt, if the body is not exactly one number.
[[nodiscard]] std::uint64_t number_in(byte_view body);

/// Divides received bytes into frames, however the stream splits them. It only stores bytes that
/// have arrived, whatever length a peer announces, and releases the memory of long frames.
///
/// @thread  One at a time.
class frame_reader {
 public:
  /// The most memory that a reader keeps while only heartbeats arrive.
  static constexpr std::size_t kept_bytes_max = 128U << 10;

  /// @param bytes_max  The limit for the kind and the body of a frame.
  explicit frame_reader(std::uint32_t bytes_max = frame_bytes_max) : bytes_max_(bytes_max) {}

  void feed(byte_view bytes);
  /// Returns the next complete frame, if there is one.
  ///
  /// @throws  `casty::error` with corrupt, if the length is zero or exceeds the limit, or the kind
  ///          is unknown. The stream cannot be used any more.
  [[nodiscard]] std::optional<frame> next();
  /// Changes the limit. An authenticated peer may send longer frames.
  void limit(std::uint32_t bytes_max) noexcept { bytes_max_ = bytes_max; }
  /// The number of bytes of an incomplete frame.
  [[nodiscard]] std::size_t waiting() const noexcept { return bytes_.size() - taken_; }
  /// The size of the memory for received bytes.
  [[nodiscard]] std::size_t capacity() const noexcept { return bytes_.capacity(); }

 private:
  std::uint32_t bytes_max_;
  std::vector<std::byte> bytes_;
  std::size_t taken_ = 0;  // the bytes of frames that were returned
};

}  // namespace casty::net
