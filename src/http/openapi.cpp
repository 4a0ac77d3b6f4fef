// Describes the routes in OpenAPI.
#include <array>
#include <cstddef>
#include <map>
#include <string>
#include <string_view>

#include "http/json_schema.hpp"
#include "http/named_schemas.hpp"
#include "http/rejections.hpp"
#include "http/route_table.hpp"
#include "observe/query.hpp"
#include "wire/json_scalars.hpp"

namespace casty::http {

namespace {

using wire::form;
using wire::form_kind;
using wire::in_quotes;

constexpr std::string_view problem_schema =
    R"({"type":"object","required":["status","code","detail","may_be_applied"],"properties":{)"
    R"("status":{"type":"integer"},"code":{"type":"string"},"detail":{"type":"string"},)"
    R"("pointer":{"type":"string"},"may_be_applied":{"type":"boolean"}}})";
constexpr std::string_view problem_ref = R"({"$ref":"#/components/schemas/Problem"})";

void append_item(std::string& list, const std::string& item) {
  list += (list.empty() ? "" : ",") + item;
}

std::string content_of(std::string_view media_type, std::string_view schema) {
  return R"("content":{"application/)" + std::string(media_type) + R"(":{"schema":)" +
         std::string(schema) + "}}";
}

// A status with which the gateway itself answers.
struct failure_status {
  unsigned status;
  std::string_view name;
  std::string_view description;
};

constexpr auto failure_statuses = std::to_array<failure_status>({
    {400, "BadRequest", "The request is invalid; pointer names a wrong field"},
    {401, "BadToken", "The token, or the user that a proxy names, is missing or invalid"},
    {403, "BadHost", "The header Host is not allowed"},
    {404, "NoRoute", "This gateway does not have the route"},
    {405, "BadMethod", "The route does not have the method"},
    {406, "NotWatched", "The route has no stream of events"},
    {408, "TooSlow", "The request has arrived too slowly"},
    {412, "PreconditionFailed", "The condition in If-Match or If-None-Match is not met"},
    {413, "BodyTooLarge", "The body or its decoded message is too large"},
    {415, "BadContentType", "The type or the encoding of the content is not supported"},
    {422, "KeyReused", "The Idempotency-Key was used for another request"},
    {431, "HeadersTooLarge", "The headers are too large"},
    {500, "Failed", "The request has failed; do not retry it automatically"},
    {501, "BadTransferCoding", "The transfer coding is not supported"},
    {503, "NotApplied", "The request was not applied; retry it after the time in Retry-After"},
    {504, "UnknownOutcome", "The outcome is unknown; retry a POST only with its Idempotency-Key"},
});

constexpr std::string_view etag_header = R"("headers":{"ETag":{"schema":{"type":"string"}}})";
constexpr std::string_view stream_description =
    "The reply, or server-sent events. The data of an unnamed event is the current reply as JSON. "
    "The data of the events 'rejected' and 'failed' is a problem. Each event replaces all earlier "
    "ones.";

std::string problem_response(std::string_view description, std::string_view schema = problem_ref) {
  return R"({"description":)" + in_quotes(description) + ',' + content_of("problem+json", schema) +
         '}';
}

std::string shared_responses() {
  std::string list;
  for (const failure_status& each : failure_statuses) {
    append_item(list, in_quotes(each.name) + ':' + problem_response(each.description));
  }
  return list;
}

// If the gateway uses the same status for a failure, the response may lack a reason.
std::string rejection_response(const std::string& reason_schema, bool shares_status) {
  return problem_response(shares_status ? "The entity has rejected the request. Without a reason, "
                                          "the gateway has refused it"
                                        : "The entity has rejected the request",
                          R"({"allOf":[)" + std::string(problem_ref) + R"(,{"type":"object",)" +
                              (shares_status ? "" : R"("required":["reason"],)") +
                              R"("properties":{"reason":)" + reason_schema + "}}]}");
}

std::string parameter_of(std::string_view name, std::string_view place, bool is_required,
                         const std::string& schema) {
  return R"({"name":)" + in_quotes(name) + R"(,"in":)" + in_quotes(place) + R"(,"required":)" +
         (is_required ? "true" : "false") + R"(,"schema":)" + schema + '}';
}

// Describes the POST or the GET of a route.
class operation_writer {
 public:
  operation_writer(const route& described, const http_options& options, named_schemas& named,
                   bool is_get) noexcept
      : route_(&described), options_(&options), named_(&named), is_get_(is_get) {}

  [[nodiscard]] std::string text() const {
    const form& request = *route_->forms->root();
    const std::string name = route_->type + '_' + std::string(request.label);
    std::string members = R"("operationId":)" + in_quotes(is_get_ ? "get_" + name : name) +
                          R"(,"parameters":[)" + parameters() + ']';
    if (!is_get_) {  // generated clients send the content type only with a body
      members += R"(,"requestBody":{"required":true,)" +
                 content_of("json", body_schema_of(request, route_->omitted(), *named_)) + '}';
    }
    return '{' + members + R"(,"responses":{)" + responses() + "}}";
  }

 private:
  [[nodiscard]] std::string parameters() const {
    std::string list = parameter_of("id", "path", true, R"({"type":"string","minLength":1})");
    if (has_key()) {
      append_item(list, parameter_of("Idempotency-Key", "header", route_->options.requires_key,
                                     R"({"type":"string","minLength":1,"maxLength":255})"));
    }
    if (!is_get_) {
      return list;
    }
    const form& request = *route_->forms->root();
    const wire::omitted_fields rule = route_->omitted();
    for (std::size_t at = 0; at < request.parts.size(); ++at) {
      if (const form& field = *request.parts[at]; wire::is_scalar(field)) {
        append_item(
            list, parameter_of(request.words[at], "query", !wire::may_be_omitted(request, at, rule),
                               request_schema_of(wire::without_optional(field), rule, *named_)));
      }
    }
    for (const std::string_view header : {"If-Match", "If-None-Match"}) {
      append_item(list, parameter_of(header, "header", false, R"({"type":"string"})"));
    }
    return list;
  }

  [[nodiscard]] std::string responses() const {
    std::map<unsigned, std::string> by_status = successes();
    for (const failure_status& each : failure_statuses) {
      if (can_fail_with(each.status)) {
        by_status[each.status] =
            R"({"$ref":"#/components/responses/)" + std::string(each.name) + "\"}";
      }
    }
    for (const auto& [status, schema] :
         rejection_schemas_of(*route_, {options_->int64_as_text}, *named_)) {
      const bool shares_status = by_status.contains(status);
      by_status[status] = rejection_response(schema, shares_status);
    }
    std::string list;
    for (const auto& [status, response] : by_status) {
      append_item(list, in_quotes(std::to_string(status)) + ':' + response);
    }
    return list + R"(,"default":)" + problem_response("A failure");
  }

  [[nodiscard]] std::map<unsigned, std::string> successes() const {
    const std::string headers = is_get_ ? ',' + std::string(etag_header) : "";
    std::map<unsigned, std::string> by_status;
    std::string schema = R"({"type":"null"})";
    std::string content;
    if (route_->value().kind == form_kind::nothing) {
      by_status[204] = R"({"description":"Done")" + headers + '}';
    } else {
      schema = reply_schema_of(route_->value(), {options_->int64_as_text}, *named_);
      content = R"("application/json":{"schema":)" + schema + '}';
    }
    // Generators unite all content types of a status, so a stream has the schema of its events.
    const bool has_stream = is_get_ && route_->has_stream();
    if (has_stream) {
      append_item(content, R"("text/event-stream":{"schema":)" + schema + '}');
    }
    if (!content.empty()) {
      by_status[200] = R"({"description":)" +
                       in_quotes(has_stream ? stream_description : "The reply") + headers +
                       R"(,"content":{)" + content + "}}";
    }
    if (is_get_) {
      by_status[304] = R"({"description":"If-None-Match lists the reply's ETag")" + headers + '}';
    }
    return by_status;
  }

  [[nodiscard]] bool can_fail_with(unsigned status) const noexcept {
    switch (status) {
      case 401:
        return !options_->token_file.empty();
      case 403:
        return options_->token_file.empty();
      case 406:
        return is_get_ && !route_->has_stream();
      case 422:
        return has_key();
      default:
        return true;
    }
  }

  [[nodiscard]] bool has_key() const noexcept {
    return !is_get_ && route_->options.is_event_sourced;
  }

  const route* route_;
  const http_options* options_;
  named_schemas* named_;
  bool is_get_;
};

std::string operations_of(const route& described, const http_options& options,
                          named_schemas& named) {
  std::string list =
      R"("post":)" + operation_writer(described, options, named, /*is_get=*/false).text();
  if (described.has_get()) {
    list += R"(,"get":)" + operation_writer(described, options, named, /*is_get=*/true).text();
  }
  return '{' + list + '}';
}

std::string indented(std::string_view json) {
  std::string text;
  std::size_t depth = 0;
  bool is_in_text = false;
  for (std::size_t at = 0; at < json.size(); ++at) {
    const char letter = json[at];
    if (is_in_text || letter == '"' || json.substr(at, 2) == "{}" || json.substr(at, 2) == "[]") {
      const std::size_t count = letter == '\\' || (!is_in_text && letter != '"') ? 2 : 1;
      is_in_text = is_in_text != (letter == '"');
      text += json.substr(at, count);
      at += count - 1;
    } else if (letter == '}' || letter == ']') {
      text += '\n' + std::string(2 * --depth, ' ') + letter;
    } else if (letter == '{' || letter == '[' || letter == ',') {
      depth += letter == ',' ? 0 : 1;
      text += std::string{letter, '\n'} + std::string(2 * depth, ' ');
    } else {
      text += letter == ':' ? ": " : std::string(1, letter);
    }
  }
  return text + '\n';
}

}  // namespace

std::string openapi_of(const route_table& routes, std::string_view title,
                       const http_options& options) {
  named_schemas named;
  std::string paths;
  for (const auto& [names, each] : routes) {
    const std::string path = '/' + observe::percent_encoded(names.first) + "/{id}/" +
                             observe::percent_encoded(names.second);
    append_item(paths, in_quotes(path) + ':' + operations_of(*each, options, named));
  }
  const bool has_token = !options.token_file.empty();
  return indented(named.with_names(
      R"({"openapi":"3.1.0","info":{"title":)" + in_quotes(title) + R"(,"version":"1"},"paths":{)" +
      paths + (has_token ? R"(},"security":[{"token":[]}],)" : "},") +
      R"("components":{"responses":{)" + shared_responses() + R"(},"schemas":{)" +
      in_quotes(named_schemas::problem_name) + ':' + std::string(problem_schema) + named.members() +
      (has_token ? R"(},"securitySchemes":{"token":{"type":"http","scheme":"bearer"}}}})"
                 : "}}}")));
}

}  // namespace casty::http
