#include "casty/testkit/seeds.hpp"

#include <charconv>
#include <cstdio>
#include <cstdlib>
#include <exception>
#include <string>

#include "casty/core/error.hpp"
#include "casty/runtime/detail/exception_text.hpp"
#include "casty/testkit/unexpected.hpp"

namespace casty::testkit::detail {

std::optional<std::uint64_t> whole_number(std::string_view text) {
  std::uint64_t number = 0;
  const char* end = text.data() + text.size();
  const auto [parsed_end, failure] = std::from_chars(text.data(), end, number);
  return failure == std::errc() && parsed_end == end ? std::optional(number) : std::nullopt;
}

std::optional<std::uint64_t> number_in(const char* variable) {
  const char* value = std::getenv(variable);
  if (value == nullptr) {
    return std::nullopt;
  }
  const std::optional<std::uint64_t> number = whole_number(value);
  if (!number) {
    throw error(errc::bad_argument, std::string(variable) + "=\"" + value +
                                        "\" in the environment is not a whole number below 2^64");
  }
  return number;
}

seed_range::seed_range(std::uint64_t count) : first(1), last(count), log(log_level::off) {
  if (count == 0) {
    throw error(errc::bad_argument,
                "a test needs at least one seed: without a run, it would always pass");
  }
  if (const auto chosen = number_in("CASTY_SEED")) {
    first = last = *chosen;
    log = log_level::warning;
  }
}

void rethrow_with_seed(std::uint64_t seed) {
  std::fprintf(stderr, "casty::testkit: failed under seed %llu; CASTY_SEED=%llu repeats it alone\n",
               static_cast<unsigned long long>(seed), static_cast<unsigned long long>(seed));
  try {
    throw;
  } catch (const unexpected&) {
    throw;  // contains the seed already
  } catch (const std::exception&) {
    std::throw_with_nested(
        unexpected("thrown: " + casty::detail::text_of_current_exception(), seed, {}));
  }
}

}  // namespace casty::testkit::detail
