/// @file
/// Reads `casty.toml` into a `configuration`, and writes it back.
///
/// Not part of `casty/actor.hpp`.
#pragma once

#include <exception>
#include <string>
#include <string_view>

#include "casty/config/settings.hpp"

namespace casty {

/// An error in a configuration, with its position: `casty.toml:3:5: …`. If there are several,
/// `what` has a line for each, and the position is that of the first.
class [[gnu::visibility("default")]] config_error : public std::exception {
 public:
  /// `line` 0 means the file as a whole.
  config_error(std::string_view file, std::uint32_t line, std::uint32_t column,
               std::string_view problem);

  [[nodiscard]] const std::string& file() const noexcept { return file_; }
  /// Counted from 1.
  [[nodiscard]] std::uint32_t line() const noexcept { return line_; }
  /// Counted from 1, in code points.
  [[nodiscard]] std::uint32_t column() const noexcept { return column_; }
  [[nodiscard]] const char* what() const noexcept override { return text_.c_str(); }

 private:
  std::string file_;
  std::uint32_t line_;
  std::uint32_t column_;
  std::string text_;
};

/// Maximum size of a configuration file, in bytes.
inline constexpr std::size_t config_bytes_max = 1024 * 1024;

/// Reads the nearest `casty.toml`, in the working directory or a directory above it. Returns the
/// defaults if there is none.
/// @throws  `config_error`, also if the file belongs neither to this user nor to root.
[[nodiscard]] configuration load_config();

/// Reads the file at `path`.
/// @throws  `config_error`, also if the file cannot be read or is larger than 1 MiB.
[[nodiscard]] configuration load_config(std::string_view path);

/// Parses `text`. Errors name `file` as its source.
/// @throws  `config_error`
[[nodiscard]] configuration parse_config(std::string_view text,
                                         std::string_view file = "casty.toml");

/// Writes the configuration in the format of `casty.toml`. Reading the text gives the same
/// configuration, except for values that may contain a password: secrets, and the connection
/// strings of databases. Use it to see which settings are in effect.
[[nodiscard]] std::string to_toml(const configuration& from);

}  // namespace casty
