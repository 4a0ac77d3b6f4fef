// Describes the routes in OpenAPI. No type contains itself, so each schema stands where it is used.
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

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

std::string open_object(const std::string& required, const std::string& properties) {
  return R"("type":"object","required":[)" + required + R"(],"properties":{)" + properties + '}';
}

std::string closed_object(const std::string& required, const std::string& properties) {
  return R"("type":"object","additionalProperties":false,"required":[)" + required +
         R"(],"properties":{)" + properties + '}';
}

class schema_writer {
 public:
  /// For a request, which may have 64 bits as text, and may omit fields.
  explicit schema_writer(wire::omitted_fields omitted) noexcept
      : is_request_(true), omitted_(omitted) {}
  /// For a reply.
  explicit schema_writer(const json_options& options) noexcept
      : int64_as_text_(options.int64_as_text) {}

  [[nodiscard]] std::string of(const form& type) const { return '{' + members_of(type) + '}'; }

 private:
  [[nodiscard]] std::string members_of(const form& type) const {
    switch (type.kind) {
      case form_kind::nothing:
        return closed_object("", "");
      case form_kind::boolean:
        return R"("type":"boolean")";
      case form_kind::character:
        return R"("type":"string","minLength":1,"maxLength":1)";
      case form_kind::integer:
        return integer(type) + unit_of(type);
      case form_kind::real:
        return R"("anyOf":[{"type":"number"},{"enum":["NaN","Infinity","-Infinity"]}])" +
               unit_of(type);
      case form_kind::enumeration:
        return enumeration(type);
      case form_kind::time:
        return R"("type":"string","format":"date-time")";
      case form_kind::date:
        return R"("type":"string","format":"date")";
      case form_kind::c_string:
        return R"("type":"string","maxLength":)" + std::to_string(type.node->size);
      case form_kind::bytes:
        return R"("type":"string","contentEncoding":"base64")";
      case form_kind::list:
        return R"("type":"array","items":)" + of(*type.parts.front()) +
               (type.is_array()        ? count_of(type.node->size)
                : type.has_unique_keys ? R"(,"uniqueItems":true)"
                                       : "");
      case form_kind::pairs:
        return R"("type":"array","items":{)" + tuple(type) + '}';
      case form_kind::object:
        return R"("type":"object","additionalProperties":)" + of(*type.parts.back());
      case form_kind::tuple:
        return tuple(type);
      case form_kind::optional:
        return R"("anyOf":[)" + of(*type.parts.front()) + R"(,{"type":"null"}])";
      case form_kind::variant:
        return variant(type);
      case form_kind::structure:
        return structure(type);
      default:
        return R"("type":"string")";
    }
  }

  [[nodiscard]] std::string integer(const form& type) const {
    if (type.node->size == 8) {
      return is_request_      ? R"("type":["integer","string"],"format":"int64")"
             : int64_as_text_ ? R"("type":"string","format":"int64")"
                              : R"("type":"integer","format":"int64")";
    }
    const std::int64_t count = std::int64_t{1} << (8 * type.node->size);
    const std::int64_t least = type.is_signed ? -count / 2 : 0;
    return R"("type":"integer","minimum":)" + std::to_string(least) + R"(,"maximum":)" +
           std::to_string(least + count - 1);
  }

  [[nodiscard]] static std::string unit_of(const form& type) {
    return type.numerator == 0
               ? ""
               : R"(,"description":"in units of )" + std::to_string(type.numerator) +
                     (type.denominator == 1 ? "" : '/' + std::to_string(type.denominator)) + " s\"";
  }

  [[nodiscard]] static std::string count_of(std::uint64_t count) {
    return R"(,"minItems":)" + std::to_string(count) + R"(,"maxItems":)" + std::to_string(count);
  }

  [[nodiscard]] static std::string enumeration(const form& type) {
    std::string words;
    for (const std::string_view each : type.words) {
      each.empty() ? void() : append_item(words, in_quotes(each));
    }
    return R"("title":)" + in_quotes(type.label) + R"(,"type":"string","enum":[)" + words + ']';
  }

  [[nodiscard]] std::string tuple(const form& type) const {
    std::string items;
    for (const form* const each : type.parts) {
      append_item(items, of(*each));
    }
    return R"("type":"array","prefixItems":[)" + items + ']' + count_of(type.parts.size());
  }

  [[nodiscard]] std::string variant(const form& type) const {
    std::string choices;
    for (std::size_t at = 0; at < type.parts.size(); ++at) {
      const std::string label = in_quotes(type.words[at]);
      append_item(choices, '{' + closed_object(label, label + ':' + of(*type.parts[at])) + '}');
    }
    return R"("oneOf":[)" + choices + ']';
  }

  [[nodiscard]] std::string structure(const form& type) const {
    std::string required;
    std::string properties;
    for (std::size_t at = 0; at < type.parts.size(); ++at) {
      const form& field = *type.parts[at];
      if (field.kind == form_kind::reply) {
        continue;
      }
      append_item(properties, in_quotes(type.words[at]) + ':' + of(field));
      if (!is_request_ || !wire::may_be_omitted(type, at, omitted_)) {
        append_item(required, in_quotes(type.words[at]));
      }
    }
    // A caller that validates replies must accept the added fields of a later program.
    return R"("title":)" + in_quotes(type.label) + ',' +
           (is_request_ ? closed_object(required, properties) : open_object(required, properties));
  }

  bool is_request_ = false;
  bool int64_as_text_ = false;
  wire::omitted_fields omitted_ = wire::omitted_fields::empty;
};

std::string content_of(std::string_view media_type, std::string_view schema) {
  return R"("content":{"application/)" + std::string(media_type) + R"(":{"schema":)" +
         std::string(schema) + "}}";
}

std::string responses_of(const route& described, bool int64_as_text) {
  const schema_writer schemas(json_options{int64_as_text});
  std::string text = described.value().kind == form_kind::nothing
                         ? R"("204":{"description":"Done"})"
                         : R"("200":{"description":"The reply",)" +
                               content_of("json", schemas.of(described.value())) + '}';
  if (const form* const reason = described.rejection()) {
    text += R"(,"409":{"description":"The entity has rejected the request",)" +
            content_of("problem+json",
                       R"({"allOf":[)" + std::string(problem_ref) +
                           R"(,{"type":"object","required":["reason"],"properties":{"reason":)" +
                           schemas.of(*reason) + "}}]}") +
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
         content_of("json", schema_writer(described.omitted()).of(*described.forms->root())) +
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
