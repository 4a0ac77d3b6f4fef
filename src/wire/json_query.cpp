#include "wire/json_query.hpp"

#include <algorithm>
#include <cstddef>
#include <string_view>

#include "core/utf8.hpp"
#include "wire/caller_field.hpp"
#include "wire/json_lexer.hpp"
#include "wire/json_numbers.hpp"
#include "wire/json_scalars.hpp"

namespace casty::wire {

namespace {

bool is_json_number(std::string_view text) {
  try {
    return text.find_first_of("-0123456789") == 0 && json_lexer(text).number("") == text;
  } catch (const json_mistake&) {
    return false;
  }
}

// A value that is not exactly one token gets quotes, so it cannot add other fields to the JSON.
std::string json_of_parameter(const form& request, const query_parameter& parameter) {
  const auto& [name, value] = parameter;
  const auto at =
      static_cast<std::size_t>(std::ranges::find(request.words, name) - request.words.begin());
  if (at == request.words.size() || request.parts[at]->kind == form_kind::reply ||
      is_caller(*request.parts[at])) {
    return "null";  // the reader refuses the name
  }
  if (!is_scalar(*request.parts[at])) {
    throw json_error('/' + name, "a query cannot hold this field; send it in the body of a POST");
  }
  if (!casty::detail::is_utf8(value)) {
    throw json_error('/' + name, "expected UTF-8");
  }
  const form_kind kind = without_optional(*request.parts[at]).kind;
  const bool is_text =
      kind == form_kind::text || kind == form_kind::c_string || kind == form_kind::character;
  // A time can have a '+' only after its seconds.
  const bool is_time = kind == form_kind::time || kind == form_kind::date;
  const std::size_t first_plus = is_time ? std::string_view("2027-01-31T12:00:00").size() : 0;
  if (const std::size_t space = value.find(' ');
      !is_text && space != std::string::npos && space >= first_plus) {
    throw json_error('/' + name, "the value contains a space; in a query, write '+' as %2B");
  }
  if (kind == form_kind::integer && looks_grouped(value)) {
    throw json_error('/' + name, "the point may separate thousands; send only digits");
  }
  const bool is_token = kind == form_kind::boolean
                            ? value == "true" || value == "false"
                            : !is_text && kind != form_kind::bytes && is_json_number(value);
  return is_token ? value : in_quotes(value);
}

}  // namespace

const form& without_optional(const form& type) noexcept {
  return type.kind == form_kind::optional ? *type.parts.front() : type;
}

bool is_scalar(const form& type) noexcept {
  switch (without_optional(type).kind) {
    case form_kind::boolean:
    case form_kind::character:
    case form_kind::integer:
    case form_kind::real:
    case form_kind::enumeration:
    case form_kind::time:
    case form_kind::date:
    case form_kind::text:
    case form_kind::c_string:
    case form_kind::bytes:
      return true;
    default:
      return false;
  }
}

request_bytes read_query(const form& request, std::span<const query_parameter> parameters,
                         omitted_fields omitted, std::optional<std::string_view> caller_name) {
  std::string json = "{";
  for (const query_parameter& each : parameters) {
    json += json.size() == 1 ? "" : ",";
    append_json_text(json, each.first);
    json.append(":").append(json_of_parameter(request, each));
  }
  try {
    return read_request(request, json + '}', omitted, caller_name);
  } catch (const json_too_large&) {
    throw;
  } catch (const json_error& mistake) {
    // The caller has not written this JSON, so a position in it would mislead.
    const std::string_view reason = mistake.reason();
    throw json_error(std::string(mistake.pointer()),
                     std::string(reason.substr(0, reason.find(" at byte "))));
  }
}

}  // namespace casty::wire
