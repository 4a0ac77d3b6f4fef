#include "http/json_schema.hpp"

#include <cstddef>
#include <cstdint>
#include <string_view>

#include "wire/json_scalars.hpp"

namespace casty::http {

namespace {

using wire::form;
using wire::form_kind;
using wire::in_quotes;

void append_member(std::string& list, const std::string& item) {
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
      each.empty() ? void() : append_member(words, in_quotes(each));
    }
    return R"("title":)" + in_quotes(type.label) + R"(,"type":"string","enum":[)" + words + ']';
  }

  [[nodiscard]] std::string tuple(const form& type) const {
    std::string items;
    for (const form* const each : type.parts) {
      append_member(items, of(*each));
    }
    return R"("type":"array","prefixItems":[)" + items + ']' + count_of(type.parts.size());
  }

  [[nodiscard]] std::string variant(const form& type) const {
    std::string choices;
    for (std::size_t at = 0; at < type.parts.size(); ++at) {
      const std::string label = in_quotes(type.words[at]);
      append_member(choices, '{' + closed_object(label, label + ':' + of(*type.parts[at])) + '}');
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
      append_member(properties, in_quotes(type.words[at]) + ':' + of(field));
      if (!is_request_ || !wire::may_be_omitted(type, at, omitted_)) {
        append_member(required, in_quotes(type.words[at]));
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

}  // namespace

std::string request_schema_of(const form& type, wire::omitted_fields omitted) {
  return schema_writer(omitted).of(type);
}

std::string reply_schema_of(const form& type, const json_options& options) {
  return schema_writer(options).of(type);
}

}  // namespace casty::http
