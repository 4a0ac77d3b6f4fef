#include "persistence/write_ahead_log.hpp"

#include <array>
#include <cerrno>
#include <cstddef>
#include <cstdint>
#include <span>
#include <utility>

#include "core/file_content.hpp"
#include "persistence/sqlite/database.hpp"

namespace casty::detail {

namespace {

// The format is described at https://www.sqlite.org/fileformat2.html#walformat.
constexpr std::size_t header_bytes = 32;
constexpr std::size_t frame_header_bytes = 24;
constexpr std::size_t summed_header_bytes = 24;  // of the file
constexpr std::size_t summed_frame_header_bytes = 8;
constexpr std::size_t sector_bytes = 512;    // the least that a disk writes at once
constexpr std::uint32_t magic = 0x377F0682;  // the last bit is the byte order of checksums

using bytes = std::span<const unsigned char>;

// All numbers are big-endian, except those in checksums.
std::uint32_t number_at(bytes from, std::size_t at, bool is_big_endian = true) noexcept {
  std::uint32_t number = 0;
  for (std::size_t each = 0; each < 4; ++each) {
    number = number << 8U | from[at + (is_big_endian ? each : 3 - each)];
  }
  return number;
}

class checksum_chain {
 public:
  explicit checksum_chain(bool is_big_endian) noexcept : is_big_endian_(is_big_endian) {}

  void add(bytes content) noexcept {
    for (std::size_t at = 0; at + 8 <= content.size(); at += 8) {
      sums_[0] += number_at(content, at, is_big_endian_) + sums_[1];
      sums_[1] += number_at(content, at + 4, is_big_endian_) + sums_[0];
    }
  }
  [[nodiscard]] bool matches(bytes stored) const noexcept {
    return number_at(stored, 0) == sums_[0] && number_at(stored, 4) == sums_[1];
  }
  void continue_from(bytes stored) noexcept {
    sums_ = {number_at(stored, 0), number_at(stored, 4)};
  }

 private:
  bool is_big_endian_;
  std::array<std::uint32_t, 2> sums_ = {};
};

std::string content_of_log(const std::string& path) {
  file_content content = content_of_file(path);
  if (content.error_number != 0 && content.error_number != ENOENT) {
    throw sqlite::disk_failure(errc::unavailable, path + ": disk I/O error", false);
  }
  return std::move(content.bytes);
}

}  // namespace

// SQLite begins a transaction only after the one before is durable. So if frames follow the end of
// a transaction, an invalid frame before that end is damaged.
//
// After a checkpoint, SQLite overwrites the log from its beginning, with another salt. A loss of
// power can leave stale sectors between the new ones. Their commit marks end no transaction.
bool is_write_ahead_log_damaged(const std::string& database) {
  const std::string content = content_of_log(database + "-wal");
  const bytes log(reinterpret_cast<const unsigned char*>(content.data()), content.size());
  if (log.size() < header_bytes + frame_header_bytes) {
    return false;
  }
  checksum_chain sums((number_at(log, 0) & 1U) != 0);
  sums.add(log.first(summed_header_bytes));
  if ((number_at(log, 0) & ~1U) != magic || !sums.matches(log.subspan(summed_header_bytes))) {
    return true;
  }
  const std::size_t frame_bytes = frame_header_bytes + number_at(log, 8);
  const std::uint64_t salt = std::uint64_t{number_at(log, 16)} << 32U | number_at(log, 20);
  bool is_valid = true;
  bool has_ended = false;  // the transaction with the first invalid frame
  for (std::size_t at = header_bytes; at + frame_bytes <= log.size(); at += frame_bytes) {
    const bytes frame = log.subspan(at, frame_bytes);
    sums.add(frame.first(summed_frame_header_bytes));
    sums.add(frame.subspan(frame_header_bytes));
    const bool is_intact = sums.matches(frame.subspan(16));
    sums.continue_from(frame.subspan(16));
    const bool has_salt =
        salt == (std::uint64_t{number_at(frame, 8)} << 32U | number_at(frame, 12));
    // The checksum does not cover the salt, so it identifies a frame whose salt is damaged.
    const bool is_current = has_salt || (is_valid && is_intact);
    if (has_ended && is_current) {
      return true;
    }
    is_valid = is_valid && has_salt && is_intact;
    // If a sector ends between the mark and the salt, the salt tells nothing about the mark.
    const bool is_mark_current = is_current && (is_intact || (at + 8) % sector_bytes != 0);
    has_ended = has_ended || (!is_valid && is_mark_current && number_at(frame, 4) != 0);
  }
  return false;
}

}  // namespace casty::detail
