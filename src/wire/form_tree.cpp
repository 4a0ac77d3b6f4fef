#include "wire/form_tree.hpp"

#include <algorithm>
#include <charconv>
#include <cstddef>
#include <memory>

#include "casty/wire/json.hpp"
#include "core/reject_if.hpp"
#include "wire/label_marks.hpp"
#include "wire/names_plan.hpp"

namespace casty::wire {

namespace {

// The spelling ends with a list such as "{Status::open, (Status)1}]", or "<Status::open, ...>]".
// Names of types contain brackets and commas, so it is read from its end.
std::vector<std::string_view> enumerators_in(std::string_view spelling) {
  std::vector<std::string_view> words;
  std::size_t end = spelling.size() - 2;
  for (std::size_t at = end - 1, depth = 1; at != 0 && depth != 0; --at) {
    const char letter = spelling[at];
    depth += letter == ')' || letter == '>' || letter == '}' ? 1U : 0U;
    depth -= letter == '(' || letter == '<' || letter == '{' ? 1U : 0U;
    if (depth == 0 || (depth == 1 && letter == ',')) {
      const std::string_view item = spelling.substr(at + 1, end - at - 1);
      const std::string_view word = item.substr(item.find_last_of(":) ") + 1);
      const bool is_cast = item.size() > word.size() && item[item.size() - word.size() - 1] == ')';
      words.push_back(is_cast || word.find_first_of("0123456789") == 0 ? "" : word);
      end = at;
    }
  }
  std::ranges::reverse(words);
  while (!words.empty() && words.back().empty()) {
    words.pop_back();
  }
  return words;
}

// "duration<i64,1,1000>" has the unit 1/1000.
void read_unit(form& made, std::string_view duration) {
  const std::size_t first = duration.find(',') + 1;
  (void)std::from_chars(&duration[first], &duration.back(), made.numerator);
  (void)std::from_chars(&duration[duration.rfind(',') + 1], &duration.back(), made.denominator);
}

void describe_fixed(form& made) {
  constexpr std::int64_t nanoseconds = 1'000'000'000;
  const schema_node* number = made.node;
  for (; !number->parts.empty(); number = number->parts.front()) {
    if (number->text.starts_with("duration<")) {
      read_unit(made, number->text);
    }
  }
  const std::string_view word = number->text;
  const bool is_plain = number == made.node;
  made.is_signed = word.starts_with('i');
  made.kind = number->kind != schema_kind::fixed ? form_kind::opaque
              : word == "nothing"                ? form_kind::nothing
              : word == "bool" && is_plain       ? form_kind::boolean
              : word == "char" && is_plain       ? form_kind::character
              : word.starts_with('f')            ? form_kind::real
                                                 : form_kind::integer;
  if (made.kind != form_kind::integer || made.names == nullptr ||
      !made.node->text.starts_with("enum<")) {
    return;
  }
  made.functions = made.names->functions;
  if (made.numerator > 0 && made.numerator <= nanoseconds && made.denominator > 0 &&
      nanoseconds % made.denominator == 0) {
    made.kind = form_kind::time;
  } else if (made.names->spellings.size() == 1) {
    made.words = enumerators_in(made.names->spellings.front());
    made.kind = made.words.empty() ? form_kind::integer : form_kind::enumeration;
  }
}

void describe_struct(form& made) {
  const bool is_date =
      name_without_mark(made.node->text) == detail::calendar_schema<std::chrono::year_month_day>;
  made.kind = is_date && made.names != nullptr ? form_kind::date : form_kind::structure;
  for (const schema_node* const each : made.node->parts) {
    const std::size_t at = made.words.size();
    const bool is_spelled = made.names != nullptr && at < made.names->spellings.size();
    made.words.push_back(is_spelled ? made.names->spellings[at] : each->field);
  }
}

form_kind kind_of_container(const form& made) {
  const form& first = *made.parts.front();
  const bool is_byte = first.kind == form_kind::integer && first.check == nullptr &&
                       first.functions == nullptr &&
                       (first.node->text == "u8" || first.label == "byte");
  switch (made.node->kind) {
    case schema_kind::list:
      return made.names != nullptr && is_byte ? form_kind::bytes : form_kind::list;
    case schema_kind::array:
      return made.has(detail::type_trait::c_string) && first.kind == form_kind::character
                 ? form_kind::c_string
                 : form_kind::list;
    case schema_kind::map:
      return made.has_unique_keys && first.kind == form_kind::text ? form_kind::object
                                                                   : form_kind::pairs;
    case schema_kind::tuple:
      return form_kind::tuple;
    case schema_kind::pointer:
      return form_kind::pointer;
    case schema_kind::optional:
      return form_kind::optional;
    case schema_kind::variant:
      return form_kind::variant;
    case schema_kind::reply:
      return form_kind::reply;
    default:
      return form_kind::list;
  }
}

}  // namespace

form_tree::form_tree(std::string_view description, const detail::type_names* names)
    : schema_(description) {
  if (schema_.root() != nullptr) {
    (void)add(*schema_.root(), names);
  }
}

form_tree::form_tree(const type_label& stored, const detail::type_names* names)
    : form_tree(stored.description, names) {
  if (root() == nullptr) {
    return;
  }
  const signature_segments written = read_signature(*schema_.root(), signature_in(stored));
  for (form& each : forms_) {
    const auto found = written.find(each.node);
    if (each.kind == form_kind::enumeration && each.functions == nullptr &&
        found != written.end()) {
      each.words = enumerators_as_written(each, found->second);
    }
  }
}

const form* form_tree::add(const schema_node& node, const detail::type_names* names) {
  if (node.kind == schema_kind::recursion) {
    return &*std::ranges::find(forms_, node.enclosing, &form::node);
  }
  form& made = forms_.emplace_back();
  made.node = &node;
  if (names != nullptr) {
    made.label = names->label;
    made.check = names->check;
    made.object_bytes = names->object_bytes;
    while (names->check != nullptr) {
      names = names->parts.front();
    }
    made.names = names;
    made.has_unique_keys =
        (node.kind == schema_kind::set || node.kind == schema_kind::map) && !names->repeats_keys;
  }
  if (node.kind == schema_kind::fixed) {
    describe_fixed(made);
    return &made;
  }
  for (const schema_node* const each : node.parts) {
    const std::size_t at = made.parts.size();
    const bool is_named = names != nullptr && at < names->parts.size();
    made.parts.push_back(add(*each, is_named ? names->parts[at] : nullptr));
    if (node.kind == schema_kind::variant) {
      made.words.push_back(is_named ? names->parts[at]->label : "");
    }
  }
  if (node.kind == schema_kind::structure) {
    describe_struct(made);
  } else if (node.kind == schema_kind::text) {
    made.kind = form_kind::text;
  } else if (!node.parts.empty()) {
    made.kind = kind_of_container(made);
  }
  return &made;
}

std::shared_ptr<const form_tree> detail::make_forms(std::string_view description,
                                                    const type_names& names) {
  auto made = std::make_shared<const form_tree>(description, &names);
  reject_if(made->root() == nullptr,
            "the schema of " + std::string(names.label) + " is too deep for JSON");
  return made;
}

}  // namespace casty::wire
