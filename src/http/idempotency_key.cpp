#include "http/idempotency_key.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>

#include "casty/sharding/detail/request_route.hpp"
#include "core/hex_text.hpp"
#include "http/problems.hpp"

namespace casty::http {

namespace {

// Reads an item of RFC 8941, section 4.2.3, whose value is a string.
class structured_key_reader {
 public:
  explicit structured_key_reader(std::string_view value) noexcept : rest_(value) {}

  [[nodiscard]] std::string read() {
    std::string key = read_string();
    while (take(';')) {
      skip_parameter();
    }
    require(rest_.empty());
    return key;
  }

 private:
  static bool is_digit(char letter) noexcept { return letter >= '0' && letter <= '9'; }
  static bool is_lower(char letter) noexcept { return letter >= 'a' && letter <= 'z'; }
  static bool is_alpha(char letter) noexcept {
    return is_lower(letter) || (letter >= 'A' && letter <= 'Z');
  }

  static void require(bool holds) {
    if (!holds) {
      throw problem{400, "bad_request",
                    "a quoted Idempotency-Key must be one string as in RFC 8941"};
    }
  }

  // Zero at the end, which no rule accepts.
  [[nodiscard]] char peek() const noexcept { return rest_.empty() ? '\0' : rest_.front(); }

  bool take(char wanted) noexcept {
    const bool is_next = rest_.starts_with(wanted);
    rest_.remove_prefix(is_next ? 1 : 0);
    return is_next;
  }

  // Skips digits, the accepted letters and the listed signs, and returns their number.
  std::size_t skip(bool (*accepts)(char), std::string_view signs = {}) noexcept {
    std::size_t count = 0;
    for (; is_digit(peek()) || accepts(peek()) || signs.find(peek()) != std::string_view::npos;
         ++count) {
      rest_.remove_prefix(1);
    }
    return count;
  }

  std::string read_string() {
    require(take('"'));
    std::string text;
    while (!take('"')) {
      const bool is_escaped = take('\\');
      const char letter = peek();
      require(is_escaped ? letter == '"' || letter == '\\' : letter >= ' ' && letter <= '~');
      text += letter;
      rest_.remove_prefix(1);
    }
    return text;
  }

  void skip_parameter() {
    rest_.remove_prefix(std::min(rest_.find_first_not_of(' '), rest_.size()));
    require(is_lower(peek()) || peek() == '*');
    skip(is_lower, "_-.*");
    if (!take('=')) {
      return;
    }
    if (peek() == '"') {
      read_string();
    } else if (take('?')) {
      require(take('0') || take('1'));
    } else if (take(':')) {
      skip(is_alpha, "+/=");
      require(take(':'));
    } else if (is_alpha(peek()) || peek() == '*') {
      skip(is_alpha, "!#$%&'*+-.^_`|~:/");
    } else {
      skip_number();
    }
  }

  void skip_number() {
    take('-');
    const std::size_t digits = skip(is_digit);
    require(digits >= 1 && digits <= 15);
    if (take('.')) {
      const std::size_t decimals = skip(is_digit);
      require(digits <= 12 && decimals >= 1 && decimals <= 3);
    }
  }

  std::string_view rest_;
};

}  // namespace

detail::request_key key_of_header(std::string_view value) {
  try {
    return value.starts_with('"') ? detail::key_of_caller(structured_key_reader(value).read())
                                  : detail::key_of_caller(value);
  } catch (const error&) {
    throw problem{400, "bad_request", "an Idempotency-Key has 1 to 255 bytes"};
  }
}

// No header contains a line feed, and the hashes have a fixed length. So the hashed text is
// unambiguous, and a request without a user cannot spell it as its key.
detail::request_key key_of_user(const detail::request_key& key, std::string_view user) {
  const detail::request_key user_hash = detail::key_of_caller(user);
  std::string text = "\n";
  for (const std::uint64_t each : {user_hash.high, user_hash.low, key.high, key.low}) {
    text += detail::hex_of_number(each);
  }
  return detail::key_of_caller(text);
}

}  // namespace casty::http
