#include "wire/lock_names.hpp"

#include <algorithm>
#include <cstddef>
#include <functional>
#include <iterator>
#include <sstream>
#include <vector>

#include "wire/form_tree.hpp"

namespace casty::wire {

namespace {

using named_form_visitor = std::function<void(const std::string& path, const form& type,
                                              const std::vector<std::string>& words)>;

void visit_named(const form& type, const std::string& path, std::set<const form*>& visited,
                 const named_form_visitor& visit) {
  if (!visited.insert(&type).second) {
    return;
  }
  if (!type.words.empty()) {
    visit(path, type, locked_words_of(type));
  }
  for (std::size_t at = 0; at < type.parts.size(); ++at) {
    visit_named(*type.parts[at], path + (path == "@" ? "" : ".") + std::to_string(at + 1), visited,
                visit);
  }
}

void visit_named(const detail::locked_type& type, const named_form_visitor& visit) {
  const form_tree forms(type.label.description, type.names);
  if (std::set<const form*> visited; forms.root() != nullptr) {
    visit_named(*forms.root(), "@", visited, visit);
  }
}

judgement judge_words(const form& type, const std::vector<std::string>& words,
                      std::string_view line) {
  const std::vector<std::string> locked = words_in_lock_line(line);
  const std::string owner = " of " + std::string(type.label);
  if (type.names != nullptr && type.names->required_fields > locked.size()) {
    return {compatibility::broken, place_in(type, type.names->required_fields - 1) + owner +
                                       " is new, and has no default"};
  }
  judgement found;
  for (std::size_t at = 0; at < std::max(locked.size(), words.size()); ++at) {
    const std::string old_name = at < locked.size() ? locked[at] : "-";
    const std::string new_name = at < words.size() ? words[at] : "-";
    const auto new_place =
        static_cast<std::size_t>(std::ranges::find(words, old_name) - words.begin());
    if (new_name != old_name && old_name != "-" && new_place != words.size()) {
      return {compatibility::broken, text_of_move(type, old_name, new_place, at)};
    }
    if (new_name == "-" && old_name != "-" && type.kind == form_kind::enumeration) {
      return {compatibility::broken, ("'" + old_name + "', " + place_in(type, at)).append(owner) +
                                         ", is removed, or has a value above 127"};
    }
    if (new_name != old_name) {
      // An earlier program passes an unknown value to its handlers, and has no name for its JSON.
      const bool is_new_value = old_name == "-" && type.kind == form_kind::enumeration;
      found.keep_worse({is_new_value ? compatibility::no_rollback : compatibility::compatible,
                        place_in(type, at).append(owner) +
                            (old_name == "-" ? " is new" : " was '" + old_name + "'")});
    }
  }
  return found;
}

// The beginning of the lines of a type's names.
std::string names_key(const type_label& type) {
  return std::string(names_prefix) + std::string(type.name) + '/' + std::to_string(type.version) +
         ' ';
}

}  // namespace

std::string place_in(const form& type, std::size_t at) {
  return type.kind == form_kind::enumeration ? "value " + std::to_string(at)
         : type.kind == form_kind::variant   ? "alternative " + std::to_string(at + 1)
                                             : "field " + std::to_string(at + 1);
}

std::string text_of_move(const form& type, const std::string& word, std::size_t own_place,
                         std::size_t other_place) {
  return ("'" + word + "' is " + place_in(type, own_place) + " of ").append(type.label) +
         " here, and " + place_in(type, other_place) + " there";
}

// Alternatives without a name of their own cannot change places without a change of the schema.
std::vector<std::string> locked_words_of(const form& type) {
  std::vector<std::string> words;
  for (const std::string_view each : type.words) {
    const bool is_clear = !each.empty() && std::ranges::count(type.words, each) == 1;
    std::string& word = words.emplace_back(is_clear ? each : "-");
    std::erase(word, ' ');
  }
  return words;
}

std::vector<std::string> words_in_lock_line(std::string_view line) {
  std::istringstream stream{std::string(line)};
  return {std::istream_iterator<std::string>(stream), std::istream_iterator<std::string>()};
}

std::set<std::string> name_lines_of(const detail::locked_type& type) {
  std::set<std::string> lines;
  visit_named(type, [&](const std::string& path, const form& /*named*/, const auto& words) {
    std::string line = names_key(type.label) + path;
    for (const std::string& each : words) {
      line += ' ' + each;
    }
    lines.insert(line + '\n');
  });
  return lines;
}

// Two types can have one name. Then the lock has several lines for a path, and the best one counts.
judgement judge_names(const detail::locked_type& type, const type_label& locked,
                      const lock_file& lock) {
  judgement worst;
  visit_named(type, [&](const std::string& path, const form& named, const auto& words) {
    std::vector<judgement> candidates;
    for (auto [line, end] = lock.names.equal_range(names_key(locked) + path); line != end; ++line) {
      candidates.push_back(judge_words(named, words, line->second));
    }
    if (!candidates.empty()) {
      worst.keep_worse(std::ranges::min(candidates, {}, &judgement::verdict));
    }
  });
  return worst;
}

}  // namespace casty::wire
