#include "config/name_pattern.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <iterator>
#include <regex>
#include <vector>

#include "casty/core/error.hpp"

namespace casty::detail {

namespace {

// std::regex compiles and matches with recursion. These limits bound its depth.
constexpr std::size_t pattern_bytes_max = 4096;
constexpr std::size_t pattern_depth_max = 64;
constexpr std::size_t pattern_elements_max = 4096;  // with the repetitions written out

constexpr std::int64_t backtracking_steps_max = 1'000'000;
constexpr std::uintptr_t backtracking_stack_bytes_max = std::uintptr_t{256} << 10U;

struct pattern_shape {
  std::size_t depth = 0;
  std::size_t elements = 0;
  bool has_back_reference = false;
};

// The position of the `]` that ends the class at `begin`.
std::size_t end_of_class(std::string_view expression, std::size_t begin) noexcept {
  std::size_t at = begin + 1;
  for (; at < expression.size() && expression[at] != ']'; ++at) {
    const std::string_view pair = expression.substr(at, 2);
    if (pair == "[:" || pair == "[." || pair == "[=") {
      at = std::min(expression.find(']', at + 2), expression.size());
    } else if (expression[at] == '\\') {
      ++at;
    }
  }
  return at;
}

// How many copies `{2}`, `{2,}` or `{2,5}` needs.
std::size_t copies_in(std::string_view bounds) noexcept {
  std::size_t greatest = 1;
  std::size_t number = 0;
  for (const char each : bounds) {
    number = each < '0' || each > '9' ? 0 : (number * 10) + static_cast<std::size_t>(each - '0');
    number = std::min(number, pattern_elements_max + 1);
    greatest = std::max(greatest, number);
  }
  return bounds.ends_with(',') ? greatest + 1 : greatest;
}

// Mistakes in the syntax are left to std::regex.
pattern_shape shape_of(std::string_view expression) {
  pattern_shape shape;
  std::vector<std::size_t> group_begins;  // in elements
  std::size_t last = 0;                   // the elements to which a repetition would apply
  for (std::size_t at = 0; at < expression.size() && shape.elements <= pattern_elements_max; ++at) {
    const char letter = expression[at];
    if (letter == '{') {
      const std::size_t end = std::min(expression.find('}', at), expression.size());
      const std::size_t copies = copies_in(expression.substr(at, end - at));
      shape.elements += last * (copies - 1);
      last *= copies;
      at = end;
      continue;
    }
    ++shape.elements;
    last = letter == '*' || letter == '+' || letter == '?' ? last + 1 : 1;
    if (letter == '(') {
      group_begins.push_back(shape.elements - 1);
      shape.depth = std::max(shape.depth, group_begins.size());
    } else if (letter == ')' && !group_begins.empty()) {
      last = shape.elements - group_begins.back();
      group_begins.pop_back();
    } else if (letter == '[') {
      at = end_of_class(expression, at);
    } else if (letter == '\\' && ++at < expression.size()) {
      shape.has_back_reference |= expression[at] >= '1' && expression[at] <= '9';
    }
  }
  return shape;
}

struct backtracking_exhausted {};

struct backtracking_budget {
  void spend() {
    const auto frame = reinterpret_cast<std::uintptr_t>(__builtin_frame_address(0));
    first_frame = first_frame == 0 ? frame : first_frame;
    if (--steps < 0 || frame + backtracking_stack_bytes_max < first_frame) {
      throw backtracking_exhausted();
    }
  }

  std::int64_t steps = backtracking_steps_max;
  std::uintptr_t first_frame = 0;
};

// Each step of a match compares its position with the end. With a budget, that ends the match.
struct name_iterator {
  using iterator_category = std::bidirectional_iterator_tag;
  using value_type = char;
  using difference_type = std::ptrdiff_t;
  using pointer = const char*;
  using reference = const char&;

  reference operator*() const noexcept { return *letter; }
  name_iterator& operator++() noexcept { return *this = {letter + 1, budget}; }
  name_iterator& operator--() noexcept { return *this = {letter - 1, budget}; }
  name_iterator operator++(int) noexcept { return {letter++, budget}; }
  name_iterator operator--(int) noexcept { return {letter--, budget}; }
  bool operator==(const name_iterator& other) const {
    if (budget != nullptr) {
      budget->spend();
    }
    return letter == other.letter;
  }

  const char* letter = nullptr;
  backtracking_budget* budget = nullptr;
};

// The text with which each match begins, and with which it ends. Most names fail this test, which
// is much quicker than `std::regex`.
struct literal_ends {
  std::string first;
  std::string last;
};

literal_ends literal_ends_of(std::string_view expression) {
  constexpr std::string_view special = "\\^$.*+?()[]{}|";
  const std::size_t begin = expression.find_first_of(special);
  if (begin == std::string_view::npos || expression.find('|') != std::string_view::npos) {
    return {};
  }
  // A repetition may leave out the letter before it, and an escape may take several letters.
  const bool repeats = begin != 0 && expression.find_first_of("*+?{") == begin;
  const std::size_t end = expression.find_last_of(special);
  return {std::string(expression.substr(0, repeats ? begin - 1 : begin)),
          std::string(expression[end] == '\\' ? "" : expression.substr(end + 1))};
}

struct compiled_pattern {
  std::regex expression;
  bool backtracks;
  literal_ends ends;
};

}  // namespace

std::string excess_of_pattern(std::string_view expression) {
  if (expression.size() > pattern_bytes_max) {
    return "has " + std::to_string(expression.size()) + " bytes; the limit is 4096";
  }
  const pattern_shape shape = shape_of(expression);
  if (shape.depth > pattern_depth_max) {
    return "has " + std::to_string(shape.depth) + " nested groups; the limit is 64";
  }
  if (shape.elements > pattern_elements_max) {
    return "has more than 4096 elements when its repetitions are written out; use * or +";
  }
  return {};
}

std::shared_ptr<const void> make_pattern(const std::string& expression) {
  if (const std::string excess = excess_of_pattern(expression); !excess.empty()) {
    throw error(errc::bad_argument, "a regular expression in the configuration " + excess);
  }
#ifdef __GLIBCXX__
  // This extension of libstdc++ follows all paths at the same time, letter by letter.
  if (!shape_of(expression).has_back_reference) {
    constexpr auto linear =
        std::regex::ECMAScript | std::regex::nosubs | std::regex_constants::__polynomial;
    return std::make_shared<const compiled_pattern>(
        compiled_pattern{std::regex(expression, linear), false, literal_ends_of(expression)});
  }
#endif
  return std::make_shared<const compiled_pattern>(
      compiled_pattern{std::regex(expression), true, literal_ends_of(expression)});
}

bool matches_pattern(const void* pattern, std::string_view name) {
  const auto& compiled = *static_cast<const compiled_pattern*>(pattern);
  if (!name.starts_with(compiled.ends.first) || !name.ends_with(compiled.ends.last)) {
    return false;
  }
  backtracking_budget budget;
  backtracking_budget* const used = compiled.backtracks ? &budget : nullptr;
  try {
    return std::regex_match(name_iterator{std::to_address(name.begin()), used},
                            name_iterator{std::to_address(name.end()), used}, compiled.expression);
  } catch (const backtracking_exhausted&) {
    return false;
  } catch (const std::regex_error&) {  // libc++ has a limit of its own
    return false;
  }
}

}  // namespace casty::detail
