#include "http/admission.hpp"

#include <algorithm>
#include <cctype>
#include <cstddef>
#include <optional>
#include <utility>

#include "core/error_detail.hpp"
#include "http/accept_header.hpp"
#include "http/callers.hpp"
#include "http/event_streams.hpp"
#include "http/idempotency_key.hpp"
#include "observe/query.hpp"
#include "wire/caller_field.hpp"

namespace casty::http {

namespace {

[[noreturn]] void refuse_request(std::string detail) {
  throw problem{400, "bad_request", std::move(detail)};
}

// Browsers cannot send this type to another site without asking that site first.
bool is_json_type(std::string type) {
  type.resize(std::min(type.find_first_of("; \t"), type.size()));
  return std::ranges::equal(type, std::string_view("application/json"), {},
                            [](unsigned char letter) { return std::tolower(letter); });
}

// A key belongs to its user even if the message has no `casty::caller`. Otherwise a user could get
// the stored reply of another one.
detail::request_key key_in(const request_head& head, const expose_options& options,
                           const http_options& gateway) {
  if (head.keys.empty() && !options.requires_key) {
    return {};
  }
  if (head.keys.size() != 1 || !options.is_event_sourced) {
    refuse_request(options.is_event_sourced ? "the request needs exactly one Idempotency-Key"
                                            : "this type cannot remember an Idempotency-Key");
  }
  const detail::request_key key = key_of_header(head.keys.front());
  return head.callers.empty() ? key : key_of_user(key, caller_in(head.callers, gateway));
}

struct route_path {
  route_table::key_type names;
  std::string_view encoded_id;
};

// The id may contain slashes, because a proxy that rewrites the path decodes "%2F".
route_path split_route_path(std::string_view path) {
  const std::size_t type_end = path.find('/', 1);
  const std::size_t id_end = path.rfind('/');
  if (!path.starts_with('/') || type_end >= id_end) {
    throw no_route_problem();
  }
  return {{observe::percent_decoded(path.substr(1, type_end - 1)),
           observe::percent_decoded(path.substr(id_end + 1))},
          path.substr(type_end + 1, id_end - type_end - 1)};
}

// A caller that joins the parts of its path with one slash too many would address another entity.
bool has_empty_segment(std::string_view encoded_id) noexcept {
  return encoded_id.starts_with('/') || encoded_id.ends_with('/') ||
         encoded_id.find("//") != std::string_view::npos;
}

std::string entity_id_in(const route_path& path) {
  std::string id = observe::percent_decoded(path.encoded_id);
  try {
    id.empty() ? refuse_request("the id is empty") : detail::check_entity_id(id);
  } catch (const error& refused) {
    refuse_request(std::string(detail::detail_of(refused)));
  }
  return id;
}

// Returns the position of the field.
std::optional<std::size_t> field_named(const wire::form& request, std::string_view encoded_name) {
  try {
    const std::string name = observe::percent_decoded(encoded_name);
    for (std::size_t at = 0; at < request.parts.size(); ++at) {
      if (request.words[at] == name && request.parts[at]->kind != wire::form_kind::reply) {
        return at;
      }
    }
    return std::nullopt;
  } catch (const observe::query_failure&) {
    return std::nullopt;
  }
}

// Other parameters are ignored even if they are malformed: callers add them for logs and proxies.
void check_post(const admitted_request& request, const request_head& head, std::string_view query) {
  if (!is_json_type(head.content_type)) {
    throw problem{415, "bad_content_type", "send Content-Type: application/json"};
  }
  const wire::form& message = *request.to->forms->root();
  for (const wire::query_parameter& each : observe::split_query(query)) {
    if (const auto position = field_named(message, each.first)) {
      throw problem{400, "bad_query",
                    wire::is_caller(*message.parts[*position])
                        ? "only the gateway sets this field; leave it out"
                        : "a POST does not read the query; send the field in the body",
                    false, '/' + std::string(message.words[*position])};
    }
  }
}

void complete_get(admitted_request& request, const request_head& head, std::string_view query) {
  request.is_get = true;
  for (const auto& [name, value] : observe::split_query(query)) {
    request.parameters.emplace_back(observe::percent_decoded(name),
                                    observe::percent_decoded(value));
  }
  const accepted_content accepted = content_accepted_by(head.accept);
  request.is_stream = accepted != accepted_content::json && request.to->has_stream();
  if (accepted == accepted_content::only_stream && !request.is_stream) {
    throw not_watched_problem();
  }
}

response refuse_method_of(const route& target) {
  if (target.has_get()) {
    return method_refusal("GET, HEAD, POST");
  }
  return method_refusal("POST", target.typed.is_read
                                    ? "a query cannot express the required field '" +
                                          std::string(target.field_needing_body()) + "'"
                                    : "the message is not declared as casty::read_only");
}

}  // namespace

bool is_get_or_head(const request_head& head) noexcept {
  const std::string_view method = head.method;
  return method == "GET" || method == "HEAD";
}

std::optional<response> refusal_of_body(const admitted_request& request, std::string_view body) {
  if (!request.is_get || body.empty()) {
    return std::nullopt;
  }
  return response_of(
      {400, "bad_request", "a GET has no body; send the fields as query parameters, or use POST"});
}

response method_refusal(std::string_view allowed, const std::string& cause) {
  response made = response_of(
      {405, "bad_method", cause + (cause.empty() ? "use " : "; use ") + std::string(allowed)});
  made.allowed_method = allowed;
  return made;
}

std::variant<admitted_request, response> admit_to_route(const request_head& head,
                                                        const route_registry& routes,
                                                        const http_options& options) {
  const std::string_view target = head.access.target;
  const std::size_t mark = target.find('?');
  const std::string_view query = mark == std::string_view::npos ? "" : target.substr(mark + 1);
  try {
    const route_path path = split_route_path(target.substr(0, mark));
    admitted_request request{routes.find(path.names), entity_id_in(path)};
    if (has_empty_segment(path.encoded_id)) {
      throw problem{404, "no_route",
                    "the path has an empty segment; write a slash of the id as %2F"};
    }
    if (request.to->has_caller()) {
      request.caller_name = caller_in(head.callers, options);
    }
    if (head.method == "POST") {
      check_post(request, head, query);
      request.key = key_in(head, request.to->options, options);
    } else if (is_get_or_head(head) && request.to->has_get()) {
      complete_get(request, head, query);
    } else {
      return refuse_method_of(*request.to);
    }
    request.conditions = {head.if_match, head.if_none_match};
    if (!request.is_get || request.is_stream) {
      refuse_preconditions(request.conditions);
    }
    return request;
  } catch (const problem& found) {
    return response_of(found);
  } catch (const observe::query_failure&) {
    return response_of(
        {400, "bad_request", "two hexadecimal digits must follow each % in the URL"});
  }
}

}  // namespace casty::http
