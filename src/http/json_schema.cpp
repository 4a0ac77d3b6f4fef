#include "http/json_schema.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string_view>
#include <vector>

#include "wire/caller_field.hpp"
#include "wire/json_numbers.hpp"
#include "wire/json_scalars.hpp"

namespace casty::http {

namespace {

using wire::form;
using wire::form_kind;
using wire::in_quotes;
using wire::integer_range;
using wire::integer_text;

// The unused bits before the padding are zero.
constexpr std::string_view base64_pattern =
    "^([A-Za-z0-9+/]{4})*([A-Za-z0-9+/][AQgw]==|[A-Za-z0-9+/]{2}[AEIMQUYcgkosw048]=)?$";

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

// Each choice consists of the members of a schema.
std::string any_schema_of(const std::vector<std::string>& choices) {
  std::string list;
  for (const std::string& each : choices) {
    append_member(list, '{' + each + '}');
  }
  return choices.size() == 1 ? choices.front() : R"("anyOf":[)" + list + ']';
}

// A regular expression for the digit strings from `low` to `high`, which have the same length.
std::string digits_between(std::string_view low, std::string_view high) {
  if (low == high) {
    return std::string(low);
  }
  if (low.front() == high.front()) {
    return low.front() + digits_between(low.substr(1), high.substr(1));
  }
  const std::string zeros(low.size() - 1, '0');
  const std::string nines(low.size() - 1, '9');
  char first = low.front();
  char last = high.front();
  std::string choices;
  if (low.substr(1) != zeros) {
    choices += std::string{'|', first} + digits_between(low.substr(1), nines);
    ++first;
  }
  if (high.substr(1) != nines) {
    choices += std::string{'|', last} + digits_between(zeros, high.substr(1));
    --last;
  }
  if (first <= last) {
    choices +=
        first == last ? std::string{'|', first} : std::string{'|', '[', first, '-', last, ']'};
    choices += zeros.empty() ? "" : "[0-9]{" + std::to_string(zeros.size()) + '}';
  }
  return '(' + choices.substr(1) + ')';
}

// A regular expression for a range without negative numbers. It allows leading zeros.
std::string amounts_in(integer_range range) {
  const std::string low = integer_text(range.least);
  const std::string high = integer_text(range.most);
  if (low.size() == high.size()) {
    return "0*" + digits_between(low, high);
  }
  std::string choices = digits_between(low, std::string(low.size(), '9')) + '|';
  if (high.size() > low.size() + 1) {
    choices +=
        "[1-9][0-9]{" + std::to_string(low.size()) + ',' + std::to_string(high.size() - 2) + "}|";
  }
  return "0*(" + choices + digits_between('1' + std::string(high.size() - 1, '0'), high) + ')';
}

// "minimum" and "maximum" do not apply to a number in a string, so a pattern states its range.
std::string pattern_of_range(integer_range range) {
  std::string choices;
  if (range.least == -range.most - 1) {
    choices = "|-?" + amounts_in({0, range.most}) + "|-0*" + integer_text(-range.least);
  } else {
    if (range.most >= 0) {
      choices += '|' + amounts_in({std::max<wire::wide_integer>(range.least, 0), range.most});
    }
    if (range.least <= 0) {
      choices += "|-" + amounts_in({std::max<wire::wide_integer>(-range.most, 0), -range.least});
    }
  }
  return "^(" + choices.substr(1) + R"()(\.(00?|0000+))?$)";
}

class schema_writer {
 public:
  /// For a request, which may have 64 bits as text, and may omit fields.
  schema_writer(wire::omitted_fields omitted, named_schemas& named) noexcept
      : named_(&named), is_request_(true), omitted_(omitted) {}
  /// For a reply.
  schema_writer(const json_options& options, named_schemas& named) noexcept
      : named_(&named), int64_as_text_(options.int64_as_text) {}

  [[nodiscard]] std::string of(const form& type) const {
    if (type.kind != form_kind::structure && type.kind != form_kind::enumeration) {
      return definition_of(type);
    }
    return named_->reference_to(type, is_request_ ? schema_use::request : schema_use::reply,
                                definition_of(type));
  }

  [[nodiscard]] std::string definition_of(const form& type) const {
    const std::string remark = remark_on(type);
    return '{' + members_of(type) +
           (remark.empty() ? "" : R"(,"description":)" + in_quotes(remark)) + '}';
  }

 private:
  [[nodiscard]] std::string members_of(const form& type) const {
    switch (type.kind) {
      case form_kind::nothing:
        return is_request_ ? closed_object("", "") : open_object("", "");
      case form_kind::boolean:
        return R"("type":"boolean")";
      case form_kind::character:
        return R"("type":"string","minLength":1,"maxLength":1)" + pattern(R"(^[\x00-\x7F]$)");
      case form_kind::integer:
        return integer(type, wire::range_of(type));
      case form_kind::real:
        return real(type);
      case form_kind::enumeration:
        return enumeration(type);
      case form_kind::time:
        return time(type);
      case form_kind::date:
        return date(type);
      case form_kind::c_string:
        return R"("type":"string","maxLength":)" + std::to_string(type.node->size) +
               pattern(R"(^[^\x00]*$)");
      case form_kind::bytes:
        return container(type, "string") + R"(,"contentEncoding":"base64")" +
               pattern(base64_pattern);
      case form_kind::list:
        return array(type, of(*type.parts.front()));
      case form_kind::pairs:
        return array(type, '{' + tuple(type) + '}');
      case form_kind::object:
        return container(type, "object") + R"(,"additionalProperties":)" + of(*type.parts.back());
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

  // States units, and the rules for which JSON Schema has no keyword.
  [[nodiscard]] std::string remark_on(const form& type) const {
    if (type.numerator != 0 && type.kind != form_kind::time) {
      return wire::unit_text_of(type);
    }
    if (!is_request_) {
      return "";
    }
    const form& checked = type.kind == form_kind::object ? *type.parts.front() : type;
    if (checked.check != nullptr || checked.functions != nullptr) {
      return (&checked == &type ? "a valid " : "each key is a valid ") + std::string(checked.label);
    }
    switch (type.kind) {
      case form_kind::time:
        return is_request_ && wire::counts_days(type) ? "a date, or a midnight in UTC"
                                                      : wire::limits_of_time(type);
      case form_kind::c_string:
        return "at most " + std::to_string(type.node->size) + " bytes of UTF-8";
      case form_kind::pairs:
        return type.has_unique_keys ? "pairs with distinct keys" : "";
      default:
        return "";
    }
  }

  [[nodiscard]] std::string pattern(std::string_view expression) const {
    return is_request_ ? R"(,"pattern":)" + in_quotes(expression) : "";
  }

  [[nodiscard]] std::string container(const form& type, std::string_view json_type) const {
    return is_request_ && wire::is_empty_if_null(type)
               ? R"("type":[)" + in_quotes(json_type) + R"(,"null"])"
               : R"("type":)" + in_quotes(json_type);
  }

  [[nodiscard]] std::string array(const form& type, const std::string& items) const {
    return container(type, "array") + R"(,"items":)" + items +
           (type.is_array()        ? count_of(type.node->size)
            : type.has_unique_keys ? R"(,"uniqueItems":true)"
                                   : "");
  }

  [[nodiscard]] std::string integer(const form& type, integer_range range) const {
    const std::string limits =
        R"(,"minimum":)" + integer_text(range.least) + R"(,"maximum":)" + integer_text(range.most);
    if (type.node->size != 8) {
      return R"("type":"integer")" + limits;
    }
    if (is_request_) {
      return R"("type":["integer","string"],"format":"int64")" + limits +
             pattern(pattern_of_range(range));
    }
    return int64_as_text_ ? R"("type":"string","format":"int64")"
                          : R"("type":"integer","format":"int64")";
  }

  [[nodiscard]] std::string real(const form& type) const {
    // Larger numbers round to infinity.
    const std::string most =
        type.node->size == sizeof(float) ? "3.4028235677973366e+38" : "1.7976931348623157e+308";
    const std::string limits =
        is_request_ ? R"(,"minimum":-)" + most + R"(,"maximum":)" + most : "";
    return any_schema_of(
        {R"("type":"number")" + limits, R"("enum":["NaN","Infinity","-Infinity"])"});
  }

  [[nodiscard]] std::string time(const form& type) const {
    std::vector<std::string> choices{R"("type":"string","format":"date-time")"};
    if (is_request_) {
      if (wire::counts_days(type)) {
        choices.emplace_back(R"("type":"string","format":"date")");
      }
      for (const wire::wide_integer each : wire::extreme_counts_of(type)) {
        choices.push_back(integer(type, {each, each}) +
                          R"(,"description":"the first or the last time")");
      }
    } else if (const integer_range range = wire::range_of(type);
               !wire::text_of_count(type, range.least) || !wire::text_of_count(type, range.most)) {
      choices.push_back(integer(type, range) + R"(,"description":"outside the years 0 to 9999")");
    }
    return any_schema_of(choices);
  }

  [[nodiscard]] std::string date(const form& type) const {
    std::vector<std::string> choices{R"("type":"string","format":"date")"};
    if (!is_request_) {
      choices.push_back(structure(type) + R"(,"description":"an invalid date")");
    }
    return any_schema_of(choices);
  }

  [[nodiscard]] static std::string count_of(std::uint64_t count) {
    return R"(,"minItems":)" + std::to_string(count) + R"(,"maxItems":)" + std::to_string(count);
  }

  [[nodiscard]] std::string enumeration(const form& type) const {
    std::string words;
    for (const std::string_view each : type.words) {
      each.empty() ? void() : append_member(words, in_quotes(each));
    }
    std::vector<std::string> choices{R"("type":"string","enum":[)" + words + ']'};
    if (is_request_) {
      for (const integer_range each : wire::numbers_of_enum(type)) {
        choices.push_back(integer(type, each));
      }
    } else if (!type.has(wire::detail::type_trait::names_only)) {
      choices.push_back(integer(type, wire::range_of(type)));
    }
    return R"("title":)" + in_quotes(type.label) + ',' + any_schema_of(choices);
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
      if (field.kind == form_kind::reply || (is_request_ && wire::is_caller(field))) {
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

  named_schemas* named_;
  bool is_request_ = false;
  bool int64_as_text_ = false;
  wire::omitted_fields omitted_ = wire::omitted_fields::empty;
};

}  // namespace

std::string body_schema_of(const form& request, wire::omitted_fields omitted,
                           named_schemas& named) {
  return schema_writer(omitted, named).definition_of(request);
}

std::string request_schema_of(const form& type, wire::omitted_fields omitted,
                              named_schemas& named) {
  return schema_writer(omitted, named).of(type);
}

std::string reply_schema_of(const form& type, const json_options& options, named_schemas& named) {
  return schema_writer(options, named).of(type);
}

}  // namespace casty::http
