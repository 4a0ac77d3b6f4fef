#include "ledger/csv/text_decoder.hpp"

#include <algorithm>
#include <array>
#include <cerrno>
#include <string_view>

#include <iconv.h>

namespace ledger {

namespace {

constexpr std::size_t signature_bytes = 4;

struct encoding {
  const char* name;
  std::size_t unit_bytes;
};

// Without a byte order mark, the first character is assumed to be below U+0100.
encoding encoding_of(std::string_view front) noexcept {
  using namespace std::string_view_literals;
  if (front.size() >= signature_bytes && front[0] != '\0' && front.substr(2, 2) == "\0\0"sv) {
    return {"UTF-32LE", 4};
  }
  if (front.size() >= signature_bytes && front.starts_with("\0\0"sv) && front[3] != '\0') {
    return {"UTF-32BE", 4};
  }
  if (front.size() >= 2 && (front.starts_with("\xFF\xFE") || (front[0] != 0 && front[1] == 0))) {
    return {"UTF-16LE", 2};
  }
  if (front.size() >= 2 && (front.starts_with("\xFE\xFF") || (front[0] == 0 && front[1] != 0))) {
    return {"UTF-16BE", 2};
  }
  return {"UTF-8", 1};
}

// Describes a file that users may take for CSV. Empty for all other files.
std::string_view other_format(std::string_view front) noexcept {
  if (front.starts_with("PK\x03\x04")) {
    return "a workbook (xlsx, ods) or a ZIP archive; save the sheet as CSV";
  }
  if (front.starts_with("\xD0\xCF\x11\xE0")) {
    return "a workbook (xls); save the sheet as CSV";
  }
  return front.starts_with("\x1F\x8B") ? "compressed with gzip; unpack it" : "";
}

}  // namespace

void text_decoder::closer::operator()(void* converter) const noexcept {
  ::iconv_close(static_cast<iconv_t>(converter));
}

std::size_t text_decoder::read(std::span<char> buffer) {
  if (unit_bytes_ == 0) {
    detect();
  }
  while (returned_ == text_.size()) {
    if (at_end_) {
      return 0;
    }
    if (!converter_) {
      return source_.read(buffer);
    }
    read_source();
    convert();
  }
  const std::size_t bytes = text_.copy(buffer.data(), buffer.size(), returned_);
  returned_ += bytes;
  return bytes;
}

std::uint64_t text_decoder::source_bytes(std::uint64_t text_bytes) const noexcept {
  if (text_total_ == 0) {
    return text_bytes;
  }
  const double share = static_cast<double>(text_bytes) / static_cast<double>(text_total_);
  return static_cast<std::uint64_t>(share * static_cast<double>(encoded_total_));
}

void text_decoder::detect() {
  while (encoded_.size() < signature_bytes && !at_end_) {
    read_source();
  }
  if (const std::string_view format = other_format(encoded_); !format.empty()) {
    throw file_error("cannot use " + name_ + ": it is " + std::string(format));
  }
  const encoding found = encoding_of(encoded_);
  unit_bytes_ = found.unit_bytes;
  if (unit_bytes_ == 1) {
    text_.swap(encoded_);
    return;
  }
  iconv_t converter = ::iconv_open("UTF-8", found.name);
  if (reinterpret_cast<std::intptr_t>(converter) == -1) {
    throw file_error("cannot use " + name_ + ": this system cannot convert " + found.name +
                     "; save the file as UTF-8");
  }
  converter_.reset(converter);
  convert();
}

void text_decoder::read_source() {
  std::array<char, 16'384> chunk = {};
  const std::size_t bytes = source_.read(chunk);
  encoded_.append(chunk.data(), bytes);
  encoded_total_ += bytes;
  at_end_ = bytes == 0;
}

// An incomplete character stays in `encoded_`, unless the source has ended.
void text_decoder::convert() {
  text_.resize(2 * encoded_.size());
  char* from = encoded_.data();
  std::size_t from_left = encoded_.size();
  char* to = text_.data();
  std::size_t to_left = text_.size();
  auto* const converter = static_cast<iconv_t>(converter_.get());
  while (from_left > 0 && ::iconv(converter, &from, &from_left, &to, &to_left) == SIZE_MAX &&
         (errno != EINVAL || at_end_)) {
    const std::size_t skipped = std::min(unit_bytes_, from_left);
    from += skipped;
    from_left -= skipped;
    *to++ = '\xFF';
    --to_left;
  }
  encoded_.erase(0, encoded_.size() - from_left);
  text_.resize(text_.size() - to_left);
  text_total_ += text_.size();
  returned_ = 0;
}

}  // namespace ledger
