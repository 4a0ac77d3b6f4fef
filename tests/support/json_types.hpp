/// @file
/// Types with each form of JSON, and classes that are stored as other types.
#pragma once

#include <array>
#include <chrono>
#include <compare>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <stdexcept>
#include <string>
#include <tuple>
#include <utility>
#include <variant>
#include <vector>

#include "casty/wire/schema.hpp"

namespace json_types {

class Money {
 public:
  explicit Money(std::int64_t cents) : cents_(cents) {
    if (cents < 0) {
      throw std::invalid_argument("a secret reason");
    }
  }
  [[nodiscard]] std::int64_t cents() const noexcept { return cents_; }
  friend auto operator<=>(const Money&, const Money&) = default;

 private:
  std::int64_t cents_;
};

/// An aggregate that casty could not take apart.
struct Code {
  char letters[3];  // NOLINT(modernize-avoid-c-arrays)

  friend auto operator<=>(const Code&, const Code&) = default;
};

}  // namespace json_types

template <>
struct casty::stored_as<json_types::Money> {
  static std::int64_t to_stored(const json_types::Money& money) { return money.cents(); }
  static json_types::Money from_stored(std::int64_t cents) { return json_types::Money(cents); }
};
template <>
struct casty::stored_as<json_types::Code> {
  static std::string to_stored(const json_types::Code& code) { return {&code.letters[0], 3}; }
  static json_types::Code from_stored(const std::string& text) {
    return text.size() == 3 ? json_types::Code{{text[0], text[1], text[2]}}
                            : throw std::invalid_argument("no code");
  }
};

namespace json_types {

// NOLINTNEXTLINE(readability-identifier-naming): a type of the user
enum class Speed : std::int16_t { normal, express = 2, rocket = 300 };
struct Line {
  std::string item;
  std::uint16_t count;

  friend bool operator==(const Line&, const Line&) = default;
};
struct Paid {
  Money amount;

  friend bool operator==(const Paid&, const Paid&) = default;
};
struct Everything {
  bool flag = false;
  char letter = 'a';
  std::int8_t small = 0;
  std::uint64_t large = 0;
  float single = 0;
  double real = 0;
  std::string text = {};
  std::vector<std::byte> bytes = {};
  Speed speed = {};
  std::optional<Line> line = {};
  std::variant<std::monostate, Paid, std::string, Speed> choice = {};
  std::vector<bool> flags = {};
  std::set<std::int32_t> numbers = {};
  std::map<Code, Money> prices = {};
  std::map<std::int8_t, Line> lines = {};
  std::multimap<std::string, bool> votes = {};
  std::array<std::uint8_t, 2> pair = {};
  std::tuple<std::int64_t, std::string> both = {};
  std::chrono::milliseconds span = {};
  std::chrono::sys_time<std::chrono::microseconds> time = {};
  std::chrono::year_month_day date = std::chrono::year(2027) / 1 / 31;

  friend bool operator==(const Everything&, const Everything&) = default;
};

}  // namespace json_types
