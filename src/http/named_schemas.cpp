#include "http/named_schemas.hpp"

#include <algorithm>
#include <cstddef>
#include <map>
#include <set>
#include <utility>

#include "wire/json_scalars.hpp"

namespace casty::http {

namespace {

// Surrounds the position of an entry. JSON escapes this character, so no other text contains it.
constexpr char placeholder_mark = '\x01';

// OpenAPI also allows dots and hyphens, but the identifiers of generated code do not.
constexpr std::string_view name_characters =
    "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_";

enum class namespaces : bool { dropped, kept };

// "Page<shop::Item>" becomes "Page_Item", or "Page_shop_Item".
std::string component_name_of(std::string_view type_name, namespaces rule) {
  std::string name;
  while (!type_name.empty()) {
    const std::string_view word = type_name.substr(0, type_name.find_first_not_of(name_characters));
    type_name.remove_prefix(word.size());
    if (!word.empty() && (rule == namespaces::kept || !type_name.starts_with("::"))) {
      name.append(name.empty() ? "" : "_").append(word);
    }
    type_name.remove_prefix(type_name.empty() ? 0 : 1);
  }
  return name.empty() ? "Type" : name;
}

// Appends a number to each repeated name. A name that occurs once stays as it is.
void make_distinct(std::vector<std::string>& names) {
  const std::set<std::string> wanted(names.begin(), names.end());
  std::set<std::string> taken = {std::string(named_schemas::problem_name)};
  for (std::string& name : names) {
    const std::string stem = name + '_';
    for (unsigned number = 2; taken.contains(name); ++number) {
      if (std::string numbered = stem + std::to_string(number); !wanted.contains(numbered)) {
        name = std::move(numbered);
      }
    }
    taken.insert(name);
  }
}

}  // namespace

std::string named_schemas::reference_to(const wire::form& type, schema_use use,
                                        const std::string& schema) {
  entry added{.short_name = component_name_of(type.label, namespaces::dropped),
              .full_name = {},
              .schema = schema};
  // The schema of a value type has the name of its stored type.
  const bool has_full_name = type.kind == wire::form_kind::structure && type.check == nullptr;
  added.full_name =
      has_full_name ? component_name_of(type.node->name, namespaces::kept) : added.short_name;
  auto found = std::ranges::find_if(entries_, [&added](const entry& each) {
    return each.full_name == added.full_name && each.schema == added.schema;
  });
  if (found == entries_.end()) {
    found = entries_.insert(found, std::move(added));
  }
  found->is_in_reply = found->is_in_reply || use == schema_use::reply;
  return std::string(R"({"$ref":"#/components/schemas/)") + placeholder_mark +
         std::to_string(found - entries_.begin()) + placeholder_mark + "\"}";
}

std::string named_schemas::members() const {
  const std::vector<std::string> chosen = names();
  std::map<std::string_view, std::string_view> by_name;
  for (std::size_t at = 0; at < entries_.size(); ++at) {
    by_name[chosen[at]] = entries_[at].schema;
  }
  std::string list;
  for (const auto& [name, schema] : by_name) {
    list.append(",").append(wire::in_quotes(name)).append(":").append(schema);
  }
  return list;
}

std::string named_schemas::with_names(std::string_view text) const {
  const std::vector<std::string> chosen = names();
  std::string named;
  for (std::size_t begin = text.find(placeholder_mark); begin != std::string_view::npos;
       begin = text.find(placeholder_mark)) {
    const std::size_t end = text.find(placeholder_mark, begin + 1);
    const std::size_t position = std::stoul(std::string(text.substr(begin + 1, end - begin - 1)));
    named.append(text.substr(0, begin)).append(chosen.at(position));
    text.remove_prefix(end + 1);
  }
  return named.append(text);
}

const std::string& named_schemas::type_name_of(const entry& named) const {
  const auto is_another_type = [&named](const entry& each) {
    return each.short_name == named.short_name && each.full_name != named.full_name;
  };
  return named.short_name == problem_name || std::ranges::any_of(entries_, is_another_type)
             ? named.full_name
             : named.short_name;
}

std::vector<std::string> named_schemas::names() const {
  std::vector<std::string> chosen;
  chosen.reserve(entries_.size());
  for (const entry& named : entries_) {
    const auto is_its_reply = [&named](const entry& each) {
      return each.is_in_reply && each.full_name == named.full_name;
    };
    const bool needs_suffix = !named.is_in_reply && std::ranges::any_of(entries_, is_its_reply);
    chosen.push_back(type_name_of(named) + (needs_suffix ? "Input" : ""));
  }
  make_distinct(chosen);
  return chosen;
}

}  // namespace casty::http
