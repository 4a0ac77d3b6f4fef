/// @file
/// Writes the file of rejected lines.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "ledger/line.hpp"
#include "ledger/line_parser.hpp"
#include "ledger/output_file.hpp"

namespace ledger {

/// The text that is shown for a rejected line: its first 200 bytes, without an incomplete character
/// at the end. Invalid UTF-8, control characters and backslashes are written as `\xHH` for each of
/// their bytes.
[[nodiscard]] std::string reject_text(std::string_view text);

/// The file is created with the first rejected line. Without rejected lines, there is no file.
class rejects {
 public:
  explicit rejects(std::string path) : path_(std::move(path)) {}

  /// @throws  file_error.
  void add(const line& rejected, reject_reason reason);

  [[nodiscard]] std::uint64_t count() const noexcept { return count_; }
  /// The number of the first rejected line, its reason, and the rule that it has broken.
  [[nodiscard]] const std::string& first_cause() const noexcept { return first_cause_; }
  [[nodiscard]] const std::string& path() const noexcept { return path_; }

  /// See `output_file`.
  void complete();
  /// Renames the file to its final name. Without rejected lines, removes the file of an earlier
  /// run.
  void publish();

 private:
  std::string path_;
  std::optional<output_file> file_;
  std::uint64_t count_ = 0;
  std::string first_cause_;
};

}  // namespace ledger
