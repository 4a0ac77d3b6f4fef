// For libFuzzer: `from_json` accepts only valid JSON, and its values have exact round trips.
// The same holds for the bodies and queries of the gateway, whose bytes must always be decodable.
#include "casty/wire/json.hpp"

#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include <boost/json/src.hpp>

#include "support/json_enums.hpp"
#include "support/json_types.hpp"
#include "wire/json_query.hpp"
#include "wire/json_reader.hpp"

namespace {

namespace wire = casty::wire;
using namespace json_types;

struct Scalars {
  std::optional<std::int64_t> number = 10;
  std::optional<std::string> text = "text";
  std::optional<bool> flag = true;
  std::optional<json_enums::Rights> rights = json_enums::Rights::read;
  std::optional<json_enums::Wide> wide = json_enums::Wide::far;
  std::optional<std::chrono::sys_days> day = std::chrono::sys_days();
  std::optional<std::chrono::system_clock::time_point> time = std::chrono::sys_days();
};

void require_json(std::string_view text) {
  text.remove_prefix(text.starts_with("\xEF\xBB\xBF") ? 3 : 0);
  boost::system::error_code failed;
  (void)boost::json::parse({text.data(), text.size()}, failed);
  if (failed && failed != boost::json::error::exponent_overflow) {
    std::abort();
  }
}

// An exception of the decoder is a finding, too.
template <class Type>
void require_round_trip(const wire::request_bytes& request) {
  const std::string written = casty::to_json(
      wire::detail::decode_with<Type>(std::as_bytes(std::span(request.bytes)),
                                      wire::missing_fields::marked, wire::detail::origin::peer));
  if (request.memory_bytes < sizeof(Type) || request.memory_bytes > wire::request_memory_max ||
      casty::to_json(casty::from_json<Type>(written)) != written) {
    std::abort();
  }
}

template <class Type>
void try_as_body(std::string_view text) {
  for (const auto omitted : {wire::omitted_fields::empty, wire::omitted_fields::initialized}) {
    wire::request_bytes request;
    try {
      request = wire::read_request(*wire::detail::forms_of<Type>().root(), text, omitted);
    } catch (const casty::json_error&) {
      return;
    }
    require_json(text);
    require_round_trip<Type>(request);
  }
}

void try_as_parameter(std::size_t field, std::string_view value) {
  const wire::form& type = *wire::detail::forms_of<Scalars>().root();
  const std::array query{wire::query_parameter(type.words[field % type.words.size()], value)};
  wire::request_bytes request;
  try {
    request = wire::read_query(type, query, wire::omitted_fields::initialized);
  } catch (const casty::json_error& mistake) {
    if (mistake.pointer() != '/' + query[0].first) {
      std::abort();
    }
    return;
  }
  require_round_trip<Scalars>(request);
}

template <class Type>
void try_as(std::string_view text) {
  try_as_body<Type>(text);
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
  static const std::string scalars = casty::to_json(Scalars{});
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  try_as<std::vector<std::variant<double, std::string, std::int64_t, Line>>>(text);
  try_as<std::map<std::string, std::vector<std::uint8_t>>>(text);
  try_as<float>(text);
  require_json(casty::to_json(std::string(text)));
  if (size >= 3) {
    const std::size_t at = ((data[0] * 256U) + data[1]) % valid.size();
    try_as<Everything>(std::string(valid).replace(at, data[2] % 16U, text.substr(3)));
    try_as<Scalars>(
        std::string(scalars).replace(at % scalars.size(), data[2] % 32U, text.substr(3)));
    try_as_parameter(data[0], text.substr(3));
  }
  return 0;
}
