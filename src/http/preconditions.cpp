#include "http/preconditions.hpp"

#include <cstddef>
#include <span>
#include <string_view>

#include "casty/sharding/detail/request_route.hpp"
#include "core/hex_text.hpp"

namespace casty::http {

namespace {

// A proxy that compresses a response marks its tag as weak, with the prefix W/.
enum class weak_tags : bool { differ, match };

// A tag cannot contain a quote, so each occurrence of a quoted tag is an element of the list.
bool lists_tag(std::string_view list, std::string_view tag, weak_tags rule) {
  for (std::size_t at = list.find(tag); at != std::string_view::npos; at = list.find(tag, at + 1)) {
    if (rule == weak_tags::match || !list.substr(0, at).ends_with("W/")) {
      return true;
    }
  }
  return list == "*";
}

}  // namespace

// The tag hashes the JSON, because a deployment can change a reply without any new event.
response conditional_response(response success, const preconditions& conditions,
                              std::string_view varying_header) {
  const byte_view json = std::as_bytes(std::span(success.body));
  const std::string tag = '"' + detail::hex_of_number(detail::hash_of_fields(json)) + '"';
  if (!conditions.if_match.empty() && !lists_tag(conditions.if_match, tag, weak_tags::differ)) {
    return response_of({412, "precondition_failed", "If-Match does not list the reply's ETag"});
  }
  if (lists_tag(conditions.if_none_match, tag, weak_tags::match)) {
    success = {304};
  }
  success.cache_control = "private, no-cache";
  success.headers = "ETag: " + tag + "\r\nVary: Accept";
  success.headers.append(varying_header.empty() ? "" : ", ").append(varying_header).append("\r\n");
  return success;
}

void refuse_preconditions(const preconditions& conditions) {
  if ((!conditions.if_match.empty() && conditions.if_match != "*") ||
      conditions.if_none_match == "*") {
    throw problem{412, "precondition_failed",
                  "a POST or a stream has no ETag for If-Match or If-None-Match; send the "
                  "condition as a field of the message"};
  }
}

}  // namespace casty::http
