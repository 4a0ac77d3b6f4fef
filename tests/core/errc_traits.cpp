#include "core/errc_traits.hpp"

#include <fstream>
#include <sstream>
#include <string>
#include <vector>

#include <doctest/doctest.h>

#include "support/source_path.hpp"

namespace errc_traits_test {

namespace {

using casty::errc;
using casty::detail::traits_of;

std::string line_of_manual(const std::string& beginning) {
  std::ifstream manual(support::source_path("docs/errors.md"));
  for (std::string line; std::getline(manual, line);) {
    if (line.starts_with(beginning)) {
      return line;
    }
  }
  return {};
}

std::vector<std::string> cells_of(const std::string& row) {
  std::vector<std::string> cells;
  std::istringstream text(row);
  for (std::string cell; std::getline(text, cell, '|');) {
    cells.push_back(cell);
  }
  return cells;
}

TEST_CASE("core/errc_traits: errors.md has each code, and agrees with its traits") {
  const std::string final_codes = line_of_manual("These errors end an `exactly_once()` request");
  for (int number = 1; casty::to_string(static_cast<errc>(number)) != "unknown"; ++number) {
    const auto code = static_cast<errc>(number);
    const std::string name = '`' + std::string(casty::to_string(code)) + '`';
    CAPTURE(name);
    const std::vector<std::string> cells = cells_of(line_of_manual("| " + name));
    REQUIRE(cells.size() == 5);
    const std::string& cause = cells.at(2);
    const std::string& applied = cells.at(3);
    const std::string& retry = cells.at(4);

    const auto traits = traits_of(code);

    CHECK(traits.may_be_applied == (applied != " no " && applied != " not an error of a request "));
    CHECK(traits.ends_request == (final_codes.find(name) != std::string::npos));
    if (cause.find("The error has") != std::string::npos) {
      CHECK(traits.has_reason);
    }
    if (retry.starts_with(" yes") || retry == " if idempotent ") {
      CHECK_FALSE(traits.is_lasting);
    } else if (retry.starts_with(" after an update") ||
               (retry == " fails again " && !traits.may_be_applied)) {
      CHECK(traits.is_lasting);
    }
  }
}

}  // namespace

}  // namespace errc_traits_test
