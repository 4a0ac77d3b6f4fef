/// @file
/// Detects the encoding of the input, and converts UTF-16 and UTF-32 to UTF-8.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <utility>

#include "ledger/bytes.hpp"

namespace ledger {

/// A byte order mark or the zero bytes of the first character identify the encoding. Other input
/// passes unchanged. An invalid code unit becomes the byte 0xFF, so its line is not valid UTF-8.
class text_decoder : public byte_source {
 public:
  /// @param name  The name of the source, for messages.
  text_decoder(byte_source& source, std::string name) : source_(source), name_(std::move(name)) {}

  /// @throws  file_error, also if the source is a workbook or an archive; interrupted.
  [[nodiscard]] std::size_t read(std::span<char> buffer) override;

  /// The position in the source after `text_bytes` bytes of UTF-8. For converted input this is an
  /// estimate, which is exact at the end.
  [[nodiscard]] std::uint64_t source_bytes(std::uint64_t text_bytes) const noexcept;

 private:
  struct closer {
    void operator()(void* converter) const noexcept;
  };
  void detect();
  void read_source();
  void convert();

  byte_source& source_;
  std::string name_;
  std::unique_ptr<void, closer> converter_;  // of iconv; null for UTF-8
  std::size_t unit_bytes_ = 0;               // 0 until the encoding is detected
  std::string encoded_;                      // read, but not yet converted
  std::string text_;                         // converted; returned up to `returned_`
  std::size_t returned_ = 0;
  std::uint64_t encoded_total_ = 0;
  std::uint64_t text_total_ = 0;
  bool at_end_ = false;
};

}  // namespace ledger
