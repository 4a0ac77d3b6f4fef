/// @file
/// Leveled logging of texts with typed fields. The library formats them with spdlog.
#pragma once

#include <cstdint>
#include <initializer_list>
#include <string_view>
#include <type_traits>

#include "casty/core/detail/shared_function.hpp"
#include "casty/core/log_level.hpp"

namespace casty {

/// The value of a log field: a text, a number or a bool.
class log_value {
 public:
  template <class Text>
    requires std::is_convertible_v<const Text&, std::string_view>
  log_value(const Text& text) noexcept : kind_(kind::text), text_(text) {}
  template <class Number>
    requires std::is_integral_v<Number> && std::is_signed_v<Number>
  log_value(Number number) noexcept : kind_(kind::integer), integer_(number) {}
  template <class Number>
    requires std::is_integral_v<Number> && std::is_unsigned_v<Number> &&
                 (!std::is_same_v<Number, bool>)
  log_value(Number number) noexcept : kind_(kind::natural), natural_(number) {}
  log_value(bool truth) noexcept : kind_(kind::truth), natural_(truth ? 1 : 0) {}
  log_value(double number) noexcept : kind_(kind::real), real_(number) {}

  enum class kind : std::uint8_t { text, integer, natural, truth, real };
  [[nodiscard]] kind type() const noexcept { return kind_; }
  /// Empty for the other kinds.
  [[nodiscard]] std::string_view text() const noexcept {
    return kind_ == kind::text ? text_ : std::string_view();
  }
  [[nodiscard]] std::int64_t integer() const noexcept { return integer_; }
  [[nodiscard]] std::uint64_t natural() const noexcept { return natural_; }
  [[nodiscard]] double real() const noexcept { return real_; }

 private:
  kind kind_;
  union {
    std::string_view text_;
    std::int64_t integer_;
    std::uint64_t natural_;
    double real_;
  };
};

struct log_field {
  std::string_view key;
  log_value value;
};

/// A log entry, as passed to a `log_hook`. Valid only during the call.
struct log_line {
  log_level level;
  std::string_view system;  ///< the name of the actor system
  std::string_view actor;   ///< the path of the actor that wrote it, or empty
  std::string_view text;
  std::initializer_list<log_field> fields;
};

/// Receives the log entries instead of stderr:
///
///     (const log_line&) -> anything
///
/// Its exceptions are ignored.
/// @thread  Called by any thread, and by several at once.
class log_hook {
 public:
  log_hook() noexcept = default;
  template <class Function>
    requires(!std::is_same_v<Function, log_hook> &&
             std::is_invocable_v<const Function&, const log_line&>)
  log_hook(Function function)
      : call_([function = std::move(function)](const log_line& line) { (void)function(line); }) {}

  [[nodiscard]] explicit operator bool() const noexcept { return static_cast<bool>(call_); }
  void operator()(const log_line& line) const { call_(line); }

 private:
  detail::shared_function<void(const log_line&)> call_;
};

namespace detail {

struct cell;
struct system_services;

}  // namespace detail

/// Writes to the log of an actor system, which goes to stderr or to the `log_hook` in the options.
/// Each entry contains the name of the system and the path of the actor. An entry below the log
/// level costs one comparison.
///
/// @thread  Any. The logger of an actor: only the thread of the actor.
class logger {
 public:
  using fields = std::initializer_list<log_field>;

  explicit logger(detail::system_services* system, detail::cell* actor = nullptr) noexcept
      : system_(system), actor_(actor) {}

  void trace(std::string_view text, fields values = {}) const {
    write(log_level::trace, text, values);
  }
  void debug(std::string_view text, fields values = {}) const {
    write(log_level::debug, text, values);
  }
  void info(std::string_view text, fields values = {}) const {
    write(log_level::info, text, values);
  }
  void warning(std::string_view text, fields values = {}) const {
    write(log_level::warning, text, values);
  }
  void error(std::string_view text, fields values = {}) const {
    write(log_level::error, text, values);
  }

  void write(log_level level, std::string_view text, fields values) const;

 private:
  detail::system_services* system_;
  detail::cell* actor_;
};

}  // namespace casty
