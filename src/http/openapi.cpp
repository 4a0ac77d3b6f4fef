// Describes the routes in OpenAPI. No type contains itself, so each schema stands where it is used.
#include <cstddef>
#include <string>
#include <string_view>

#include "http/json_schema.hpp"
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

std::string responses_of(const route& described, bool int64_as_text) {
  const json_options options{int64_as_text};
  std::string text = described.value().kind == form_kind::nothing
                         ? R"("204":{"description":"Done"})"
                         : R"("200":{"description":"The reply",)" +
                               content_of("json", reply_schema_of(described.value(), options)) + '}';
  if (const form* const reason = described.rejection()) {
    text += R"(,"409":{"description":"The entity has rejected the request",)" +
            content_of("problem+json",
                       R"({"allOf":[)" + std::string(problem_ref) +
                           R"(,{"type":"object","required":["reason"],"properties":{"reason":)" +
                           reply_schema_of(*reason, options) + "}}]}") +
            '}';
  }
  return text + R"(,"default":{"description":"A failure",)" +
         content_of("problem+json", problem_ref) + '}';
}

std::string operation_of(const route& described, const std::string& message, bool int64_as_text) {
  const auto flag = [](bool value) { return std::string(value ? "true" : "false"); };
  std::string text = R"({"post":{"operationId":)" + in_quotes(described.type + '_' + message) +
                     R"(,"parameters":[{"name":"id","in":"path","required":true,)"
                     R"("schema":{"type":"string","minLength":1}})";
  if (described.options.is_event_sourced) {
    text += R"(,{"name":"Idempotency-Key","in":"header","required":)" +
            flag(described.options.requires_key) +
            R"(,"schema":{"type":"string","minLength":1,"maxLength":255}})";
  }
  // Generated clients send the content type only with a body.
  return text + R"(],"requestBody":{"required":true,)" +
         content_of("json", request_schema_of(*described.forms->root(), described.omitted())) +
         R"(},"responses":{)" + responses_of(described, int64_as_text) + "}}}";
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
  std::string paths;
  for (const auto& [names, each] : routes) {
    const std::string path = '/' + observe::percent_encoded(names.first) + "/{id}/" +
                             observe::percent_encoded(names.second);
    append_item(paths,
                in_quotes(path) + ':' + operation_of(*each, names.second, options.int64_as_text));
  }
  const bool has_token = !options.token_file.empty();
  return indented(
      R"({"openapi":"3.1.0","info":{"title":)" + in_quotes(title) + R"(,"version":"1"},"paths":{)" +
      paths + (has_token ? R"(},"security":[{"token":[]}],)" : "},") +
      R"("components":{"schemas":{"Problem":)" + std::string(problem_schema) +
      (has_token ? R"(},"securitySchemes":{"token":{"type":"http","scheme":"bearer"}}}})" : "}}}"));
}

}  // namespace casty::http
