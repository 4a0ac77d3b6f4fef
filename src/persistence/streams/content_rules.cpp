#include "persistence/streams/content_rules.hpp"

#include <algorithm>
#include <cstddef>

#include "persistence/admission.hpp"

namespace casty::streams {

namespace {

constexpr std::size_t plain_samples_max = 256;

bool is_name_of_user(std::string_view name) noexcept {
  return !name.empty() && !name.starts_with("casty.");
}

// A text above all names with the same first word: "bank/alice" stands for "bank/bob", too.
std::string end_of_word(const std::string& name) {
  const std::size_t separator = name.find_first_of("/:|.-_ 0123456789");
  return separator == std::string::npos ? name
                                        : std::max(name, name.substr(0, separator + 1) + '\xFF');
}

}  // namespace

void add_plain_entities(journal_contents& contents, const name_finder& name_after) {
  for (auto name = name_after(std::string(detail::claims_prefix));
       name && name->starts_with(detail::claims_prefix); name = name_after(*name)) {
    add_plain_entity(contents, *name);
  }
  for (auto name = name_after(""); name && contents.plain_samples.size() < plain_samples_max;
       name = name_after(end_of_word(*name))) {
    if (is_name_of_user(*name)) {
      contents.has_plain_events = true;
      contents.plain_samples.push_back(*name);
    }
  }
}

void add_plain_entity(journal_contents& contents, std::string_view name) {
  contents.has_plain_events = contents.has_plain_events || is_name_of_user(name);
  if (name.starts_with(detail::claims_prefix)) {
    name.remove_prefix(detail::claims_prefix.size());
    if (std::ranges::count(contents.claims, name) == 0) {
      contents.claims.emplace_back(name);
    }
  }
}

bool add_replicated_entity(journal_contents::replicated_type& type, std::string_view name) {
  if (type.sample.empty() && is_name_of_user(name)) {
    type.sample = name;
  }
  type.is_data = type.is_data || name.starts_with(data_shard_prefix);
  type.has_entities = type.has_entities || type.is_data || is_name_of_user(name);
  return type.has_entities;
}

}  // namespace casty::streams
