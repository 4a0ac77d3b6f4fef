#include "http/callers.hpp"

#include <algorithm>
#include <cctype>
#include <cstddef>

#include "core/reject_if.hpp"
#include "core/utf8.hpp"
#include "http/problems.hpp"
#include "wire/caller_field.hpp"
#include "wire/json_scalars.hpp"

namespace casty::http {

namespace {

static_assert(schema<caller>::name == wire::caller_schema_name);

constexpr std::size_t caller_bytes_max = 255;

// The characters of a token in RFC 9110, section 5.6.2.
constexpr std::string_view header_name_characters =
    "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789!#$%&'*+-.^_`|~";

// No type of a route contains itself. A reply may name any user.
bool contains_caller(const wire::form& type) {
  const auto is_in_part = [](const wire::form* part) { return contains_caller(*part); };
  return wire::is_caller(type) ||
         (type.kind != wire::form_kind::reply && std::ranges::any_of(type.parts, is_in_part));
}

// A proxy may join the lines of a repeated header with commas, and a client may have sent one of
// these lines.
bool is_one_name(std::string_view value) noexcept {
  if (value.empty() || value.size() > caller_bytes_max) {
    return false;
  }
  while (!value.empty()) {
    const detail::character first = detail::first_character(value);
    if (first.length == 0 || first.code == ',' || detail::is_control(first.code)) {
      return false;
    }
    value.remove_prefix(first.length);
  }
  return true;
}

}  // namespace

void check_caller_header(std::string_view name) {
  const std::string subject = "http_options::caller_header is " + wire::in_quotes(name);
  reject_if(name.find_first_not_of(header_name_characters) != std::string_view::npos,
            subject + ", which is not the name of a header; use a name such as X-User");
  const auto in_lower_case = [](unsigned char letter) { return std::tolower(letter); };
  reject_if(std::ranges::equal(name, std::string_view("authorization"), {}, in_lower_case),
            subject + ", which holds the token; use a name such as X-User");
}

void check_caller_fields(const route& added, const http_options& options) {
  const wire::form& request = *added.forms->root();
  const std::string label(request.label);
  const auto nested = std::ranges::find_if(request.parts, [](const wire::form* field) {
    return !wire::is_caller(*field) && contains_caller(*field);
  });
  if (nested != request.parts.end()) {
    const auto position = static_cast<std::size_t>(nested - request.parts.begin());
    throw error(errc::bad_argument,
                "the field '" + std::string(request.words[position]) + "' of " + label +
                    " contains a casty::caller, but the gateway fills only a direct field of a "
                    "request; move it there, or use a std::string to name another user");
  }
  if (added.has_caller()) {
    reject_if(options.caller_header.empty(),
              label + " has a casty::caller; set http_options::caller_header to the header in " +
                  "which your proxy names the user");
    reject_if(options.token_file.empty(),
              label + " has a casty::caller; set http_options::token_file, so that only your " +
                  "proxy can name a user");
  }
}

std::string caller_in(std::span<const std::string> values, const http_options& options) {
  if (values.size() != 1) {
    throw problem{401, "bad_caller",
                  "the request needs exactly one header " + options.caller_header};
  }
  if (!is_one_name(values.front())) {
    throw problem{401, "bad_caller",
                  "the header " + options.caller_header +
                      " must have 1 to 255 bytes of UTF-8, without commas or control characters"};
  }
  return values.front();
}

}  // namespace casty::http
