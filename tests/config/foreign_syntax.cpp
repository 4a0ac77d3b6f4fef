#include "config/foreign_syntax.hpp"

#include <string>
#include <string_view>
#include <vector>

#include <doctest/doctest.h>

#include "casty/config/load.hpp"

namespace {

using casty::parse_config;
using casty::detail::expression_for_wildcards;
using casty::detail::has_variable;

TEST_CASE("config/foreign_syntax: variables of shells and templates are detected") {
  for (const std::string_view value :
       {"${KEY}", "a${key:-b}c", "$KEY_2", "$HOME/data", "$(cat key)", "%KEY%", "{{ key }}",
        "user=a password=$KEY"}) {
    CHECK_MESSAGE(has_variable(value), std::string(value));
  }
  for (const std::string_view value :
       {"", "$", "%", "%%", "$5", "pa$SW", "$Xy7", "}${", "a%20B%20"}) {
    CHECK_FALSE_MESSAGE(has_variable(value), std::string(value));
  }
}

TEST_CASE("config/foreign_syntax: a variable in a secret is an error that does not show it") {
  CHECK_THROWS_WITH_AS(
      (void)parse_config("[cluster]\nsecret = '${KEY}'\n"),
      "casty.toml:2:10: 'secret' in [cluster] seems to contain a variable, but casty does not "
      "replace variables and uses the text as it is; write the value, or set it in the code",
      casty::config_error);
}

TEST_CASE("config/foreign_syntax: variables in arrays and tables give warnings") {
  const casty::configuration config = parse_config(
      "[cluster]\nseed_nodes = ['a:1', '$SEED:1']\naddress_map = { '$A:1' = 'b:1', 'c:1' = '$D:1' "
      "}");

  CHECK(config.warnings.size() == 3);
}

TEST_CASE("config/foreign_syntax: wildcards are translated, and regular expressions are not") {
  CHECK(expression_for_wildcards("*-pump**") == ".*-pump.*");
  CHECK(expression_for_wildcards("pump-?") == "pump-.");
  CHECK(expression_for_wildcards("pump*|fan??") == "pump.*|fan..");
  for (const std::string_view name :
       {"pump-.*", "pump\\d*", "pump[-]*", "(ab)*", "pumps?", "a|b"}) {
    CHECK(expression_for_wildcards(name).empty());
  }
}

TEST_CASE("config/foreign_syntax: a name with a wildcard is an error that names the expression") {
  CHECK_THROWS_WITH_AS((void)parse_config("[actors.'pump-*']\nmailbox.capacity = 3\n"),
                       "casty.toml:1:9: 'pump-*' is a regular expression; '*' and '?' are not "
                       "wildcards, so write \"pump-.*\"",
                       casty::config_error);
}

TEST_CASE("config/foreign_syntax: the error for a leading wildcard names the expression") {
  CHECK_THROWS_WITH_AS((void)parse_config("[actors.'*-pump']\n"),
                       doctest::Contains("write \".*-pump\""), casty::config_error);
}

}  // namespace
