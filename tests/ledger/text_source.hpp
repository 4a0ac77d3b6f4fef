/// A text as a byte source that can be read in small pieces, and a sink that keeps its text.
#pragma once

#include <algorithm>
#include <cstddef>
#include <span>
#include <string>
#include <string_view>
#include <utility>

#include "ledger/bytes.hpp"

namespace ledger_tests {

class text_source : public ledger::byte_source {
 public:
  /// @param bytes_max  The most bytes per read.
  explicit text_source(std::string text, std::size_t bytes_max = SIZE_MAX)
      : text_(std::move(text)), bytes_max_(bytes_max) {}

  [[nodiscard]] std::size_t read(std::span<char> buffer) override {
    largest_read_ = std::max(largest_read_, buffer.size());
    const std::size_t bytes = std::min({buffer.size(), bytes_max_, text_.size() - at_});
    std::copy_n(text_.data() + at_, bytes, buffer.data());
    at_ += bytes;
    return bytes;
  }
  [[nodiscard]] const std::string& whole() const { return text_; }
  [[nodiscard]] std::size_t largest_read() const { return largest_read_; }

 private:
  std::string text_;
  std::size_t bytes_max_;
  std::size_t at_ = 0;
  std::size_t largest_read_ = 0;
};

class text_sink : public ledger::byte_sink {
 public:
  void write(std::string_view text) override { text_ += text; }
  [[nodiscard]] const std::string& text() const { return text_; }

 private:
  std::string text_;
};

}  // namespace ledger_tests
