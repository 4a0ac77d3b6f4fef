// For libFuzzer: `from_json` accepts only valid JSON, and its values have exact round trips.
#include "casty/wire/json.hpp"

#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <string>
#include <string_view>

#include <boost/json/src.hpp>

#include "support/json_types.hpp"

namespace {

using namespace json_types;

void require_json(std::string_view text) {
  text.remove_prefix(text.starts_with("\xEF\xBB\xBF") ? 3 : 0);
  boost::system::error_code failed;
  (void)boost::json::parse({text.data(), text.size()}, failed);
  if (failed && failed != boost::json::error::exponent_overflow) {
    std::abort();
  }
}

template <class Type>
void try_as(std::string_view text) {
  std::string written;
  try {
    written = casty::to_json(casty::from_json<Type>(text));
  } catch (const casty::json_error&) {
    return;
  }
  require_json(text);
  require_json(written);
  if (casty::to_json(casty::from_json<Type>(written)) != written) {
    std::abort();
  }
}

}  // namespace

// The input is a whole text, and also replaces a part of a valid one.
// NOLINTNEXTLINE(readability-identifier-naming)
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  static const std::string valid = casty::to_json(Everything{.choice = Paid{Money(1)}});
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  try_as<std::vector<std::variant<double, std::string, std::int64_t, Line>>>(text);
  try_as<std::map<std::string, std::vector<std::uint8_t>>>(text);
  try_as<float>(text);
  require_json(casty::to_json(std::string(text)));
  if (size >= 3) {
    const std::size_t at = ((data[0] * 256U) + data[1]) % valid.size();
    try_as<Everything>(std::string(valid).replace(at, data[2] % 16U, text.substr(3)));
  }
  return 0;
}
