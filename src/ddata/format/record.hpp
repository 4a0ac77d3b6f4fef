/// @file
/// The record: the unit of all formats of distributed data. Operations, replies, events and
/// checkpoints are sequences of records. docs/internals/stored-formats.md has the formats.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "casty/core/duration.hpp"
#include "casty/wire/codec.hpp"

namespace casty::ddata {

/// Two bytes, the code and a mask of the fields that are not 0 or empty, precede these fields.
/// Numbers are varints, and a text begins with its length. The code gives the fields their meaning.
struct record {
  std::uint8_t code = 0;
  std::uint64_t number = 0;
  std::uint64_t count = 0;
  std::uint64_t mark = 0;
  std::string_view key = {};
  std::string_view value = {};
  std::string_view other = {};
};

template <class Code>
[[nodiscard]] constexpr std::uint8_t code_of(Code code) noexcept {
  return static_cast<std::uint8_t>(code);
}

/// The texts of `added` must not be in `to`.
void append(std::string& to, const record& added);
[[nodiscard]] std::string encoded(const record& single);

/// The bytes must outlive the reader and its records.
class record_reader {
 public:
  explicit record_reader(std::string_view bytes) noexcept : left_(bytes) {}

  [[nodiscard]] bool is_at_end() const noexcept { return left_.empty(); }
  /// @throws  `casty::error` with corrupt.
  [[nodiscard]] record next();
  /// The bytes of the record that `next` has returned.
  [[nodiscard]] std::string_view last_bytes() const noexcept { return last_; }

 private:
  [[nodiscard]] std::uint64_t read_number();
  [[nodiscard]] std::string_view read_text();

  std::string_view left_;
  std::string_view last_;
};

[[nodiscard]] inline std::string_view text_of(byte_view bytes) noexcept {
  return {reinterpret_cast<const char*>(bytes.data()), bytes.size()};
}
[[nodiscard]] inline byte_view bytes_of(std::string_view text) noexcept {
  return {reinterpret_cast<const std::byte*>(text.data()), text.size()};
}

/// Shards compare and store the label of a value's type as bytes.
[[nodiscard]] std::string encoded_label(const wire::type_label& label);
/// The result refers to `bytes`.
///
/// @throws  `casty::error` with corrupt.
[[nodiscard]] wire::type_label label_in(std::string_view bytes);

/// Times are nanoseconds, and never negative.
[[nodiscard]] constexpr std::uint64_t number_of(duration time) noexcept {
  return static_cast<std::uint64_t>(std::max<std::int64_t>(time.count(), 0));
}
[[nodiscard]] constexpr duration time_in(std::uint64_t number) noexcept {
  return duration::nanoseconds(
      static_cast<std::int64_t>(std::min<std::uint64_t>(number, INT64_MAX)));
}

/// Small negative numbers become small varints.
[[nodiscard]] constexpr std::uint64_t zigzag(std::int64_t number) noexcept {
  return (static_cast<std::uint64_t>(number) << 1U) ^ (number < 0 ? UINT64_MAX : 0);
}
[[nodiscard]] constexpr std::int64_t unzigzag(std::uint64_t number) noexcept {
  return static_cast<std::int64_t>((number >> 1U) ^ ((number & 1U) == 0 ? 0 : UINT64_MAX));
}

}  // namespace casty::ddata
