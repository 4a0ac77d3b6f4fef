/// @file
/// Splits a stream of bytes into lines, with limited memory.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "ledger/bytes.hpp"
#include "ledger/line.hpp"

namespace ledger {

struct line_format {
  /// The characters that end a cell. If there are none, quotes do not join lines.
  std::string_view separators = {};
  /// If false, a CR without an LF after it is part of the text.
  bool carriage_ends_line = false;
  /// A line that is too long is `endless` after this number of bytes.
  std::uint64_t skipped_bytes_max = UINT64_MAX;
};

/// Lines end with LF or CR LF, and with CR if the format allows it. The last line may have no end.
/// A UTF-8 byte order mark at the beginning of the stream is skipped.
///
/// A cell in quotes joins lines. If its quotes are malformed, or not closed within the limits of
/// `line.hpp`, the first line is returned alone. So a stray quote does not hide the next lines.
class line_reader {
 public:
  /// @param taken        Receives all bytes that were split into lines, in their order.
  /// @param chunk_bytes  Maximum number of bytes to read at a time.
  explicit line_reader(
      byte_source& source, std::function<void(std::string_view)> taken = [](std::string_view) {},
      std::size_t chunk_bytes = 262'144);

  /// Returns the next line, which is valid until the next call; nothing at the end.
  /// @throws  The exceptions of the source.
  [[nodiscard]] std::optional<line> next();

  /// Applies to the following lines.
  void set_format(const line_format& format) noexcept { format_ = format; }

  /// Number of lines so far, including the joined ones.
  [[nodiscard]] std::uint64_t lines_taken() const noexcept { return lines_taken_; }
  /// True if the last line has ended with a CR alone.
  [[nodiscard]] bool last_end_was_carriage() const noexcept {
    return begin_ > 0 && buffer_[begin_ - 1] == '\r';
  }
  /// Number of bytes that were split into lines so far.
  [[nodiscard]] std::uint64_t bytes_taken() const noexcept { return bytes_taken_; }

 private:
  // Counted from the first unread byte.
  struct line_end {
    std::size_t text_bytes;
    std::size_t end_bytes;
  };

  [[nodiscard]] std::optional<line_end> buffered_end(std::size_t from) const noexcept;
  std::optional<line_end> read_to_end(std::size_t from);
  line take_joined(line_end first);
  line take(line_end end, std::uint64_t lines);
  void fill();
  line skip_long_line();
  void skip_byte_order_mark();
  void drop(std::size_t bytes);
  [[nodiscard]] std::string_view unread() const noexcept {
    return {buffer_.data() + begin_, end_ - begin_};
  }

  byte_source& source_;
  std::function<void(std::string_view)> taken_;
  std::size_t chunk_bytes_;
  line_format format_;
  std::vector<char> buffer_;
  std::size_t begin_ = 0;  // bytes that were read but not yet split: [begin_, end_)
  std::size_t end_ = 0;
  std::string long_line_front_;
  std::uint64_t lines_taken_ = 0;
  std::uint64_t bytes_taken_ = 0;
  bool at_front_ = true;
  bool at_end_ = false;
};

}  // namespace ledger
