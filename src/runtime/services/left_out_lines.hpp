/// @file
/// Counts the lines that a limited log has left out.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <mutex>
#include <string>
#include <string_view>
#include <tuple>

#include "runtime/services/log_sink.hpp"
#include "runtime/services/logged_reasons.hpp"
#include "runtime/state/cell.hpp"

namespace casty::detail {

/// A kind of line, as its count appears in the log. Only the values of its fields are copied.
struct counted_line {
  struct field {
    std::string_view key = {};  // empty: none
    std::string_view value = {};
  };

  log_level level;
  std::string_view text;
  field first;
  field second = {};
};

/// A flood must not fill the log, but its size must not be lost either. limited_log.hpp decides
/// when the counts are written.
///
/// @thread  Any.
class left_out_lines {
 public:
  /// True if no count was open, so that the caller must arrange a call of `write_due`.
  ///
  /// @param path  Is called for the first line of a count.
  [[nodiscard]] bool add(const counted_line& line, std::int64_t due,
                         const std::function<std::string()>& path);
  /// False if no count is left.
  bool write_due(const log_sink& log, std::int64_t now) noexcept;

  worker_timer timer;  // of the first worker
  logged_reasons reasons;

 private:
  struct count {
    counted_line line;  // without the values
    std::string path;
    std::int64_t due;
    std::uint64_t lines = 0;
  };
  using count_table =
      std::map<std::tuple<std::string_view, std::string, std::string>, count, std::less<>>;

  std::mutex mutex_;
  count_table counts_;
};

}  // namespace casty::detail
