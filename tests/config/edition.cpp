// How the code, the file and the edition decide each flag. Their effects have their own tests.
#include "config/edition.hpp"

#include <algorithm>
#include <cstddef>
#include <string>

#include <doctest/doctest.h>

#include "casty/actor.hpp"
#include "casty/config/load.hpp"

namespace edition_test {

using casty::safe_defaults;
using casty::detail::edition_rows;
using casty::detail::resolve_edition;
using doctest::Contains;

namespace {

std::size_t flags_on(const safe_defaults& resolved) {
  return static_cast<std::size_t>(std::ranges::count_if(
      edition_rows, [&](const auto& row) { return (resolved.*row.flag).is_on(); }));
}

std::string refusal_of(const std::string& file) try {
  const casty::actor_system system(
      {.workers = 1, .log = casty::log_level::off, .config = casty::parse_config(file)});
  return {};
} catch (const casty::error& refused) {
  return refused.what();
}

TEST_CASE("config/edition: it turns on each flag, from the code or from the file") {
  static_assert(sizeof(safe_defaults) == edition_rows.size() * sizeof(casty::optional_flag));

  CHECK(flags_on(resolve_edition(0, {}, {})) == 0);
  CHECK(flags_on(resolve_edition(2027, {}, {})) == edition_rows.size());
  CHECK(flags_on(resolve_edition(0, {}, casty::parse_config("system.edition = 2027"))) ==
        edition_rows.size());
}

TEST_CASE("config/edition: each flag has its key, and the code overrides the file") {
  for (const auto& row : edition_rows) {
    CAPTURE(row.key);
    const std::string key = "system.safe_defaults." + std::string(row.key);
    safe_defaults code;
    code.*row.flag = true;

    const safe_defaults alone = resolve_edition(0, {}, casty::parse_config(key + " = true"));
    const auto excepted = casty::parse_config(key + " = false");

    CHECK(flags_on(alone) == 1);
    CHECK((alone.*row.flag).is_on());
    CHECK(flags_on(resolve_edition(2027, {}, excepted)) == edition_rows.size() - 1);
    CHECK(flags_on(resolve_edition(0, code, excepted)) == 1);
  }
}

TEST_CASE("config/edition: an unknown edition is refused") {
  CHECK_THROWS_WITH_AS((void)resolve_edition(2028, {}, {}), Contains("only the edition 2027"),
                       casty::error);
  CHECK_THROWS_AS((void)casty::parse_config("system.edition = 27"), casty::config_error);
}

TEST_CASE("config/edition: it refuses a secret with a variable, and a wildcard") {
  for (const std::string file : {"cluster.secret = '${SECRET}'\n", "actors.'worker-*' = {}\n"}) {
    CAPTURE(file);

    CHECK(refusal_of(file).empty());
    CHECK_FALSE(refusal_of(file + "system.edition = 2027").empty());
  }
  CHECK(refusal_of("actors.'worker-.*' = {}\nsystem.edition = 2027").empty());
}

}  // namespace

}  // namespace edition_test
