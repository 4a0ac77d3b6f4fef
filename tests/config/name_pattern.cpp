#include "config/name_pattern.hpp"

#include <array>
#include <cstddef>
#include <cstdint>
#include <random>
#include <regex>
#include <string>

#include <doctest/doctest.h>

#include "casty/config/load.hpp"

namespace {

bool applies(const std::string& expression, const std::string& name) {
  const casty::configuration config =
      casty::parse_config("[actors.'" + expression + "']\nthreads = 2\n");
  return casty::settings_for(config, name).threads.has_value();
}

std::string random_expression(std::mt19937& random, int depth) {
  constexpr std::array atoms{"a", "b", "-", ".", "[ab]", "[^a]", "\\w", "\\d"};
  constexpr std::array repetitions{"", "", "", "*", "+", "?", "{2}", "{0,2}", "*?"};
  constexpr std::array assertions{"^", "$", "\\b", "(?=a)", "(?!b-)", "(?=.*1)", "|"};
  std::string text;
  for (std::uint64_t parts = (random() % 3) + 1; parts != 0; --parts) {
    const std::uint64_t kind = random() % 8;
    if (kind == 0) {
      text += assertions.at(random() % assertions.size());
    } else {
      text += kind < 3 && depth > 0 ? '(' + random_expression(random, depth - 1) + ')'
                                    : std::string(atoms.at(random() % atoms.size()));
      text += repetitions.at(random() % repetitions.size());
    }
  }
  return text;
}

TEST_CASE("config/name_pattern: it matches the same names as std::regex") {
  std::mt19937 random(1);
  for (int each = 0; each < 500; ++each) {
    const std::string expression = random_expression(random, 1);
    const std::regex plain(expression);
    const auto pattern = casty::detail::make_pattern(expression);
    for (std::size_t tried = 0; tried < 20; ++tried) {
      std::string name;
      while (name.size() < (tried % 5) + 1) {
        name += "aab-1"[random() % 5];
      }
      CAPTURE(expression);
      CAPTURE(name);
      REQUIRE(casty::detail::matches_pattern(pattern.get(), name) == std::regex_match(name, plain));
    }
  }
}

TEST_CASE("config/name_pattern: escapes and repetitions are not taken for literal text") {
  CHECK(applies("a\\x41", "aA"));
  CHECK(applies("\\u0041b+", "Abb"));
  CHECK(applies("ab?c", "ac"));
  CHECK(applies("ab{0}c", "ac"));
  CHECK(applies("ab+?c", "abc"));
  CHECK(applies("(a)b\\1", "aba"));
  CHECK(applies("log\\.txt", "log.txt"));
  CHECK_FALSE(applies("log\\.txt", "log.text"));
}

TEST_CASE("config/name_pattern: nested repetitions need no backtracking") {
  const std::string service = "payment-processing-service-eu-west-1";

  CHECK_FALSE(applies("(\\w+-?)+-worker", service));
  CHECK(applies("(\\w+-?)+-worker", service + "-worker"));
  CHECK_FALSE(applies("(a+)+$", std::string(40, 'a') + 'b'));
  CHECK_FALSE(applies("([a-z]+-?)+\\d+", service + 'x'));
#ifdef __GLIBCXX__  // other libraries backtrack, and give up
  CHECK(applies("(a+)+b|a*", std::string(40, 'a')));
#endif
}

TEST_CASE("config/name_pattern: long names and the largest expressions fit on the stack") {
  CHECK(applies("(a|b)*", std::string(100'000, 'a')));
  CHECK(applies("(a?){1000}", "aaa"));
  CHECK(applies("a{1,4096}", "aaa"));
}

TEST_CASE("config/name_pattern: back references work, and give up instead of hanging") {
  CHECK(applies("(\\w+)-\\1", "eu-eu"));
  CHECK_FALSE(applies("(\\w+)-\\1", "eu-us"));
  CHECK_FALSE(applies("(a+)+-\\1", std::string(60, 'a')));
  CHECK_FALSE(applies("(a)*-\\1", std::string(100'000, 'a')));
}

}  // namespace
