#include "wire/moved_names.hpp"

#include <algorithm>
#include <cstddef>
#include <functional>
#include <set>

#include "wire/form_tree.hpp"
#include "wire/lock_names.hpp"
#include "wire/lock_traits.hpp"

namespace casty::wire {

namespace {

constexpr const char* unnamed_word = "-";

// The first text that is not empty ends the search.
using part_search = std::function<std::string(const std::string& path, const form& part)>;

std::string search_parts(const form& part, const std::string& path, std::set<const form*>& visited,
                         const part_search& search) {
  if (!visited.insert(&part).second) {
    return {};
  }
  std::string found = search(path, part);
  for (std::size_t at = 0; at < part.parts.size() && found.empty(); ++at) {
    const std::string inner = path + (path == "@" ? "" : ".") + std::to_string(at + 1);
    found = search_parts(*part.parts[at], inner, visited, search);
  }
  return found;
}

std::string search_parts(const detail::named_value& type, const part_search& search) {
  const form_tree forms(type.label->description, type.names);
  std::set<const form*> visited;
  return forms.root() == nullptr ? "" : search_parts(*forms.root(), "@", visited, search);
}

// An enum has a word for each of 128 values, and most of them have no name.
std::vector<std::string> named_words_of(const form& part) {
  std::vector<std::string> words = locked_words_of(part);
  while (!words.empty() && words.back() == unnamed_word) {
    words.pop_back();
  }
  return words;
}

std::string find_moved_word(const form& part, const std::vector<std::string>& other) {
  const std::vector<std::string> words = named_words_of(part);
  for (std::size_t at = 0; at < words.size(); ++at) {
    const auto found = std::ranges::find(other, words[at]);
    const auto other_place = static_cast<std::size_t>(found - other.begin());
    if (words[at] != unnamed_word && found != other.end() && other_place != at) {
      return text_of_move(part, words[at], at, other_place);
    }
  }
  return {};
}

std::string find_other_trait(const form& part, const std::string& stored) {
  const std::string trait = trait_of(part);
  if (trait.empty() || stored.empty() || trait == stored || trait == "empty" || stored == "empty") {
    return {};
  }
  const judgement judged = judge_other_trait(part, stored);
  return judged.verdict == compatibility::broken ? judged.reason : "";
}

std::string find_change(const form& part, const names_by_path& stored, const std::string& path) {
  const auto known = stored.find(path);
  if (known == stored.end()) {
    return {};
  }
  const std::string moved = find_moved_word(part, known->second.words);
  return moved.empty() ? find_other_trait(part, known->second.trait) : moved;
}

}  // namespace

names_by_path names_in(const detail::named_value& type) {
  names_by_path names;
  (void)search_parts(type, [&names](const std::string& path, const form& part) {
    if (part_names found{named_words_of(part), trait_of(part)}; found != part_names()) {
      names.emplace(path, std::move(found));
    }
    return std::string();
  });
  return names;
}

std::string first_moved_name(const detail::named_value& type, const names_by_path& stored) {
  return search_parts(type, [&stored](const std::string& path, const form& part) {
    return find_change(part, stored, path);
  });
}

std::string first_moved_field(const detail::named_value& type, const names_by_path& stored) {
  return search_parts(type, [&stored](const std::string& path, const form& part) {
    const bool is_matched = part.kind == form_kind::enumeration && part.functions == nullptr;
    return is_matched ? std::string() : find_change(part, stored, path);
  });
}

void update_names(names_by_path& stored, const names_by_path& own) {
  for (const auto& [path, part] : own) {
    part_names& known = stored[path];
    known.trait = part.trait;
    known.words.resize(std::max(known.words.size(), part.words.size()), unnamed_word);
    for (std::size_t at = 0; at < part.words.size(); ++at) {
      known.words[at] = part.words[at] == unnamed_word ? known.words[at] : part.words[at];
    }
  }
}

}  // namespace casty::wire
