#include "wire/json_lexer.hpp"

#include <charconv>
#include <cstddef>
#include <iterator>

#include <boost/locale/utf.hpp>

#include "core/utf8.hpp"
#include "wire/plain_text.hpp"

namespace casty::wire {

namespace {

void append_character(std::string& to, unsigned code) {
  boost::locale::utf::utf_traits<char>::encode(code, std::back_inserter(to));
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

void json_lexer::throw_expected(std::string_view wanted) const {
  throw json_mistake{"expected " + std::string(wanted) +
                     (left_.empty() ? ", but the text ends"
                                    : " at byte " + std::to_string(json_.size() - left_.size())) +
                     hint_for(json_, left_, wanted)};
}

[[gnu::always_inline]] inline std::string_view json_lexer::take_plain_text() noexcept {
  const std::string_view plain = left_.substr(0, length_of_plain_text(left_));
  left_.remove_prefix(plain.size());
  return plain;
}

std::string_view json_lexer::text(std::string_view wanted, std::string& decoded) {
  expect("\"", wanted);
  const std::string_view plain = take_plain_text();
  if (take_at_once("\"")) [[likely]] {
    return plain;
  }
  decoded = plain;
  append_rest_of_text(decoded);
  return decoded;
}

std::string json_lexer::text(std::string_view wanted) {
  std::string decoded;
  return std::string(text(wanted, decoded));
}

[[gnu::noinline]] void json_lexer::append_rest_of_text(std::string& to) {
  while (!take_at_once("\"")) {
    const auto next =
        left_.empty() ? casty::detail::character() : casty::detail::first_character(left_);
    require(next.length != 0 && next.code >= ' ',
            "UTF-8 without control characters, up to a quote");
    const std::string_view letter = left_.substr(0, next.length);
    left_.remove_prefix(next.length);
    letter == "\\" ? append_escaped(to) : (void)to.append(letter);
    to.append(take_plain_text());
  }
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

inline bool json_lexer::take_digits() noexcept {
  std::size_t count = 0;
  while (count < left_.size() && left_[count] >= '0' && left_[count] <= '9') {
    ++count;
  }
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
