#include "replication/page_lane.hpp"

#include <utility>

#include "replication/ticks.hpp"

namespace casty::replication {

namespace {

constexpr duration queue_time = duration::milliseconds(50);
constexpr std::size_t window_max = std::size_t{4} << 20U;
constexpr std::size_t piece_max = std::size_t{64} << 10U;
constexpr std::size_t pieces_of_a_window = 4;
// An empty piece requests a reply, in case that the last pieces or their replies were lost.
constexpr duration empty_piece_interval = duration::seconds(2);

}  // namespace

std::uint64_t page_lane::push(const note& page) {
  note_writer writer;
  writer.append(page);
  return pushed_ += pages_.emplace_back(writer.take()).size();
}

std::optional<page_piece> page_lane::next_piece(duration now) {
  if (pages_.empty() || sent_ - taken_ >= window()) {
    if (sent_ == taken_ || ticks_ < last_sent_at_ + ticks_in(empty_piece_interval)) {
      return std::nullopt;
    }
    last_sent_at_ = ticks_;
    return page_piece{.end = sent_};
  }
  page_piece piece{
      .offset = offset_,
      .page_size = pages_.front().size(),
      .bytes = pages_.front().substr(offset_, std::min(window() / pieces_of_a_window, piece_max))};
  sent_ += piece.bytes.size();
  piece.end = sent_;
  offset_ += piece.bytes.size();
  if (offset_ == piece.page_size) {
    pages_.pop_front();
    offset_ = 0;
  }
  sent_pieces_.push_back({sent_, taken_, now, ticks_});
  last_sent_at_ = ticks_;
  return piece;
}

// The window at most doubles in a round trip, because a link may pass a short burst at once.
void page_lane::receive(const piece_taken& reply, duration now) {
  for (; !sent_pieces_.empty() && sent_pieces_.front().end <= reply.end; sent_pieces_.pop_front()) {
    const sent_piece& piece = sent_pieces_.front();
    const duration trip = std::max(now - piece.sent_at, duration::milliseconds(1));
    shortest_trip_ = std::min(shortest_trip_, trip);
    const duration target = shortest_trip_ + queue_time;
    const std::size_t fitting = (piece.end - piece.taken_before) *
                                static_cast<std::uint64_t>(target.count()) /
                                static_cast<std::uint64_t>(trip.count());
    const std::size_t grown = window_ + (piece.end - taken_);
    window_ = trip > target ? std::clamp(fitting, window_min, window_)
                            : std::clamp(fitting, window_, std::min(grown, window_max));
    taken_ = piece.end;
  }
}

// On busy nodes, the delay comes from their mailboxes. The copies must still gain on the streams.
// A single large write says nothing about the link, so it does not count.
void page_lane::tick(std::size_t written) noexcept {
  ++ticks_;
  const std::size_t steady = std::min(std::exchange(last_written_, written), written);
  busy_window_ = std::min((busy_window_ * 3 / 4) + steady, window_max);
}

void page_lane::clear() noexcept {
  pages_.clear();
  offset_ = 0;
  sent_pieces_.clear();
  sent_ = pushed_;
  taken_ = pushed_;
}

std::string page_assembly::add(const page_piece& piece) {
  if (piece.bytes.empty()) {
    return {};
  }
  if (std::exchange(end_, piece.end) != piece.end - piece.bytes.size() || piece.offset == 0) {
    bytes_.clear();
  }
  if (piece.offset != bytes_.size() || bytes_.size() > 2 * streams::record_bytes_max) {
    bytes_ = {};
    return {};
  }
  bytes_ += piece.bytes;
  return bytes_.size() == piece.page_size ? std::exchange(bytes_, {}) : std::string();
}

}  // namespace casty::replication
