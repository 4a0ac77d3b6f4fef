/// @file
/// Writes log lines to stderr, or passes them to the hook of the user.
#pragma once

#include <exception>
#include <memory>
#include <string>
#include <string_view>

#include "casty/core/error.hpp"
#include "casty/runtime/detail/exception_text.hpp"
#include "casty/runtime/log.hpp"

namespace spdlog {
class logger;
}

namespace casty::detail {

/// Formats fields as log lines show them: "key=value key=value".
[[nodiscard]] std::string text_of(logger::fields fields);

/// The code and the text of an exception. The code of a foreign one is `handler_failed`.
[[nodiscard]] error error_of_exception(const std::exception_ptr& failure);

/// @thread  Any.
struct log_sink {
  log_sink(std::string_view system, log_level least, log_hook hook);

  [[nodiscard]] bool writes(log_level level) const noexcept { return level >= least_; }
  /// From now on, lines below the log level are passed to effect sinks, too, but never written.
  void pass_all() noexcept { least_ = log_level::trace; }
  /// `path` is the path of the actor, or empty.
  void write(log_level level, std::string_view text, logger::fields fields,
             std::string_view path = {}) const noexcept;
  /// An error line with the type and text of an exception.
  void write_exception(std::string_view text, const std::exception_ptr& failure,
                       std::string_view path = {}) const noexcept;

 private:
  std::string system_;
  log_level least_;    // lower levels are dropped
  log_level written_;  // lower levels are not written
  log_hook hook_;
  std::shared_ptr<spdlog::logger> lines_;
};

}  // namespace casty::detail
