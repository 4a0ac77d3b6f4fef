#include "ledger/line_reader.hpp"

#include <algorithm>
#include <cstring>
#include <span>
#include <utility>

#include "ledger/csv/cells.hpp"

namespace ledger {

namespace {

// A line of this length without LF is certainly too long. At most one of its bytes can be a CR that
// does not count.
constexpr std::size_t surely_long_bytes = line_bytes_max + 2;

}  // namespace

line_reader::line_reader(byte_source& source, std::function<void(std::string_view)> taken,
                         std::size_t chunk_bytes)
    : source_(source),
      taken_(std::move(taken)),
      chunk_bytes_(chunk_bytes),
      buffer_(surely_long_bytes + std::max(chunk_bytes, surely_long_bytes)) {}

std::optional<line> line_reader::next() {
  if (at_front_) {
    skip_byte_order_mark();
  }
  const std::optional<line_end> end = read_to_end(0);
  if (!end) {
    return skip_long_line();
  }
  if (unread().empty()) {
    return std::nullopt;
  }
  const bool may_continue = !format_.separators.empty() &&
                            unread().substr(0, end->text_bytes).find('"') != std::string_view::npos;
  return may_continue ? take_joined(*end) : take(*end, 1);
}

// The first line end at or after `from`. Nothing if it depends on bytes that were not yet read.
std::optional<line_reader::line_end> line_reader::buffered_end(std::size_t from) const noexcept {
  const std::string_view text = unread();
  const std::size_t at =
      format_.carriage_ends_line ? text.find_first_of("\r\n", from) : text.find('\n', from);
  if (at == std::string_view::npos) {
    return at_end_ ? std::optional(line_end{text.size(), 0}) : std::nullopt;
  }
  if (text[at] == '\n') {
    return at > 0 && text[at - 1] == '\r' ? line_end{at - 1, 2} : line_end{at, 1};
  }
  if (at + 1 == text.size()) {
    return at_end_ ? std::optional(line_end{at, 1}) : std::nullopt;
  }
  return line_end{at, text[at + 1] == '\n' ? 2U : 1U};
}

// Returns nothing if the unread text becomes too long before the end is found.
std::optional<line_reader::line_end> line_reader::read_to_end(std::size_t from) {
  while (true) {
    const std::optional<line_end> end = buffered_end(from);
    if (end || unread().size() >= surely_long_bytes) {
      return end;
    }
    // The last byte may be a CR, so it is searched again.
    from = std::max(from + 1, unread().size()) - 1;
    fill();
  }
}

line line_reader::take_joined(line_end first) {
  std::size_t from = 0;
  std::optional<line_end> end = first;
  for (std::uint64_t lines = 1; end && end->text_bytes <= line_bytes_max; ++lines) {
    const std::string_view text = unread().substr(from, end->text_bytes - from);
    const quote_state state = quote_state_after(text, format_.separators, lines > 1);
    if (state == quote_state::closed) {
      return take(*end, lines);
    }
    if (state == quote_state::malformed || end->end_bytes == 0 || lines == joined_lines_max) {
      break;
    }
    from = end->text_bytes + end->end_bytes;
    end = read_to_end(from);
  }
  return take(first, 1);
}

// Reads once from the source, and appends to the buffer.
void line_reader::fill() {
  if (buffer_.size() - end_ < chunk_bytes_) {
    std::memmove(buffer_.data(), buffer_.data() + begin_, end_ - begin_);
    end_ -= begin_;
    begin_ = 0;
  }
  const std::size_t room = std::min(chunk_bytes_, buffer_.size() - end_);
  const std::size_t bytes = source_.read(std::span(buffer_).subspan(end_, room));
  end_ += bytes;
  at_end_ = bytes == 0;
}

line line_reader::take(line_end end, std::uint64_t lines) {
  const std::string_view text = unread().substr(0, end.text_bytes);
  drop(end.text_bytes + end.end_bytes);
  const bool too_long = end.text_bytes > line_bytes_max;
  const std::uint64_t number = lines_taken_ + 1;
  lines_taken_ += lines;
  return {number, too_long ? text.substr(0, long_line_bytes_kept) : text, too_long, end.end_bytes};
}

// The buffer contains the beginning of a line that is too long. Reads until its end, without
// storing the rest.
line line_reader::skip_long_line() {
  long_line_front_ = unread().substr(0, long_line_bytes_kept);
  const std::uint64_t line_begin = bytes_taken_;
  while (true) {
    const std::optional<line_end> end = buffered_end(0);
    // The last byte may be the CR of a line end.
    const std::size_t text_bytes = end ? end->text_bytes : unread().size() - 1;
    if (bytes_taken_ - line_begin + text_bytes > format_.skipped_bytes_max) {
      return {++lines_taken_, long_line_front_, true, 0, true};
    }
    if (end) {
      drop(text_bytes + end->end_bytes);
      return {++lines_taken_, long_line_front_, true, end->end_bytes};
    }
    drop(text_bytes);
    fill();
  }
}

void line_reader::skip_byte_order_mark() {
  constexpr std::string_view mark = "\xEF\xBB\xBF";
  at_front_ = false;
  while (unread().size() < mark.size() && !at_end_) {
    fill();
  }
  if (unread().starts_with(mark)) {
    drop(mark.size());
  }
}

void line_reader::drop(std::size_t bytes) {
  taken_(unread().substr(0, bytes));
  begin_ += bytes;
  bytes_taken_ += bytes;
}

}  // namespace ledger
