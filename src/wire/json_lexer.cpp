#include "wire/json_lexer.hpp"

#include <algorithm>
#include <charconv>
#include <cstddef>
#include <iterator>

#include <boost/locale/utf.hpp>

#include "core/utf8.hpp"

namespace casty::wire {

namespace {

void append_character(std::string& to, unsigned code) {
  boost::locale::utf::utf_traits<char>::encode(code, std::back_inserter(to));
}

// Counts the leading bytes of a string's content that stand for themselves, and need no decoding.
std::size_t length_of_plain_ascii(std::string_view text) noexcept {
  std::size_t length = 0;
  for (const char letter : text) {
    if (letter < ' ' || letter > '~' || letter == '"' || letter == '\\') {
      break;
    }
    ++length;
  }
  return length;
}

// Explains the usual mistakes of people and of JSON libraries.
std::string hint_for(std::string_view json, std::string_view found, std::string_view wanted) {
  const std::size_t previous =
      json.substr(0, json.size() - found.size()).find_last_not_of(" \t\r\n");
  if ((found.starts_with('}') || found.starts_with(']')) && previous != std::string_view::npos &&
      json[previous] == ',') {
    return "; JSON allows no comma after the last element";
  }
  if (found.starts_with("//") || found.starts_with("/*")) {
    return "; JSON allows no comments";
  }
  if (wanted.ends_with("number") && found.starts_with('"') &&
      found.find_first_of("-0123456789") == 1) {
    return "; send it without quotes";
  }
  if (found.starts_with("null")) {
    return "; only an optional, a list or a map may be null";
  }
  return found.starts_with("NaN") || found.starts_with("Infinity")
             ? "; JSON needs quotes around NaN and Infinity"
             : "";
}

}  // namespace

json_lexer::json_lexer(std::string_view json) noexcept : json_(json), left_(json) {
  (void)take_at_once("\xEF\xBB\xBF");
}

bool json_lexer::is_at_end() noexcept {
  left_.remove_prefix(std::min(left_.find_first_not_of(" \t\r\n"), left_.size()));
  return left_.empty();
}

bool json_lexer::is_at_text() noexcept { return !is_at_end() && left_.front() == '"'; }

bool json_lexer::take_at_once(std::string_view token) noexcept {
  const bool is_next = left_.starts_with(token);
  left_.remove_prefix(is_next ? token.size() : 0);
  return is_next;
}

bool json_lexer::take(std::string_view token) noexcept {
  return !is_at_end() && take_at_once(token);
}

void json_lexer::require(bool is_met, std::string_view wanted) const {
  if (!is_met) {
    throw json_mistake{"expected " + std::string(wanted) +
                       (left_.empty() ? ", but the text ends"
                                      : " at byte " + std::to_string(json_.size() - left_.size())) +
                       hint_for(json_, left_, wanted)};
  }
}

void json_lexer::expect(std::string_view token, std::string_view wanted) {
  require(take(token), wanted);
}

std::string json_lexer::text(std::string_view wanted) {
  expect("\"", wanted);
  std::string made;
  while (!take_at_once("\"")) {
    if (const std::size_t plain = length_of_plain_ascii(left_); plain != 0) {
      made.append(left_.substr(0, plain));
      left_.remove_prefix(plain);
      continue;
    }
    const auto next =
        left_.empty() ? casty::detail::character() : casty::detail::first_character(left_);
    require(next.length != 0 && next.code >= ' ',
            "UTF-8 without control characters, up to a quote");
    const std::string_view letter = left_.substr(0, next.length);
    left_.remove_prefix(next.length);
    letter == "\\" ? append_escaped(made) : (void)made.append(letter);
  }
  return made;
}

unsigned json_lexer::code_unit() {
  const std::string_view digits = left_.substr(0, 4);
  unsigned code = 0;
  require(std::from_chars(digits.begin(), digits.end(), code, 16).ptr - digits.begin() == 4,
          "four hexadecimal digits");
  left_.remove_prefix(4);
  return code;
}

void json_lexer::append_escaped(std::string& to) {
  constexpr std::string_view escapes = "\"\\/bfnrt";
  if (const std::size_t at = left_.empty() ? escapes.size() : escapes.find(left_.front());
      at < escapes.size()) {
    to += "\"\\/\b\f\n\r\t"[at];
    left_.remove_prefix(1);
    return;
  }
  require(take_at_once("u"), "an escape of JSON");
  unsigned code = code_unit();
  if (code >= 0xD800 && code <= 0xDFFF) {
    const unsigned low = code < 0xDC00 && take_at_once("\\u") ? code_unit() : 0;
    require(low >= 0xDC00 && low <= 0xDFFF, "a pair of surrogates");
    code = 0x10000 + ((code - 0xD800) << 10U) + (low - 0xDC00);
  }
  append_character(to, code);
}

bool json_lexer::take_digits() noexcept {
  const std::size_t count = std::min(left_.find_first_not_of("0123456789"), left_.size());
  left_.remove_prefix(count);
  return count != 0;
}

std::string_view json_lexer::number(std::string_view wanted) {
  (void)is_at_end();
  const std::string_view begin = left_;
  (void)take_at_once("-");
  bool is_valid = (take_at_once("0") || take_digits()) && (!take_at_once(".") || take_digits());
  if (is_valid && (take_at_once("e") || take_at_once("E"))) {
    (void)(take_at_once("+") || take_at_once("-"));
    is_valid = take_digits();
  }
  require(is_valid, wanted);
  return begin.substr(0, begin.size() - left_.size());
}

}  // namespace casty::wire
