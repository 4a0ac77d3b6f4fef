/// @file
/// Reads the tokens of JSON (RFC 8259), and accepts nothing else.
#pragma once

#include <string>
#include <string_view>

namespace casty::wire {

/// Each reader of a struct or a container adds its place to the front of `pointer`.
struct json_mistake {
  std::string reason;
  std::string pointer = {};
  bool is_too_large = false;  // the JSON may be valid, but its value needs too much memory
};

/// The functions skip white space first, and throw a `json_mistake`.
class json_lexer {
 public:
  /// Ignores a byte order mark.
  explicit json_lexer(std::string_view json) noexcept;

  [[nodiscard]] bool is_at_end() noexcept;
  [[nodiscard]] bool is_at_text() noexcept;
  /// False if another token is next.
  [[nodiscard]] bool take(std::string_view token) noexcept;
  /// @param wanted  Completes "expected ".
  void expect(std::string_view token, std::string_view wanted);
  [[nodiscard]] std::string text(std::string_view wanted);
  /// As it is written.
  [[nodiscard]] std::string_view number(std::string_view wanted);
  /// @throws  `json_mistake`, which names `wanted` and the current place.
  void require(bool is_met, std::string_view wanted) const;

 private:
  [[nodiscard]] bool take_at_once(std::string_view token) noexcept;
  [[nodiscard]] bool take_digits() noexcept;
  [[nodiscard]] unsigned code_unit();
  void append_escaped(std::string& to);

  std::string_view json_;
  std::string_view left_;
};

}  // namespace casty::wire
