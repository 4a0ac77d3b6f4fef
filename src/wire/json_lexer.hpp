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

  [[nodiscard, gnu::always_inline]] bool is_at_end() noexcept {
    while (!left_.empty() && is_white_space(left_.front())) {
      left_.remove_prefix(1);
    }
    return left_.empty();
  }
  [[nodiscard]] bool is_at_text() noexcept { return !is_at_end() && left_.front() == '"'; }
  /// False if another token is next.
  [[nodiscard, gnu::always_inline]] bool take(std::string_view token) noexcept {
    return take_at_once(token) || (!is_at_end() && take_at_once(token));
  }
  /// @param wanted  Completes "expected ".
  [[gnu::always_inline]] void expect(std::string_view token, std::string_view wanted) {
    require(take(token), wanted);
  }
  /// Returns a part of the JSON, or else `decoded` if the string has escapes.
  [[nodiscard]] std::string_view text(std::string_view wanted, std::string& decoded);
  [[nodiscard]] std::string text(std::string_view wanted);
  /// As it is written.
  [[nodiscard]] std::string_view number(std::string_view wanted);
  /// @throws  `json_mistake`, which names `wanted` and the current place.
  void require(bool is_met, std::string_view wanted) const {
    if (!is_met) [[unlikely]] {
      throw_expected(wanted);
    }
  }

 private:
  [[nodiscard]] static bool is_white_space(char letter) noexcept {
    return letter <= ' ' && (letter == ' ' || letter == '\n' || letter == '\r' || letter == '\t');
  }
  [[nodiscard, gnu::always_inline]] bool take_at_once(std::string_view token) noexcept {
    const bool is_next =
        token.size() == 1 ? left_.starts_with(token.front()) : left_.starts_with(token);
    if (is_next) {
      left_.remove_prefix(token.size());
    }
    return is_next;
  }
  [[noreturn]] void throw_expected(std::string_view wanted) const;
  [[nodiscard]] std::string_view take_plain_text() noexcept;
  /// Up to the closing quote.
  void append_rest_of_text(std::string& to);
  [[nodiscard]] bool take_digits() noexcept;
  [[nodiscard]] unsigned code_unit();
  void append_escaped(std::string& to);

  std::string_view json_;
  std::string_view left_;
};

}  // namespace casty::wire
