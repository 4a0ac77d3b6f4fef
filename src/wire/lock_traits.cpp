#include "wire/lock_traits.hpp"

#include <algorithm>
#include <cstddef>
#include <string_view>

#include "wire/form_tree.hpp"
#include "wire/spelling.hpp"

namespace casty::wire {

namespace {

constexpr std::string_view functions_trait = "functions:";

// The form of a recursion is that of the enclosing struct.
bool is_recursion_at(const form& type, std::size_t position) {
  return type.node->parts[position]->kind == schema_kind::recursion;
}

void add_trait_lines(std::set<std::string>& lines, const form& type, const std::string& key) {
  if (const std::string trait = trait_of(type); !trait.empty()) {
    lines.insert(key + ' ' + trait + '\n');
  }
  for (std::size_t at = 0; at < type.parts.size(); ++at) {
    if (!is_recursion_at(type, at)) {
      add_trait_lines(lines, *type.parts[at], key_of_part(key, at));
    }
  }
}

// A reader skips an unknown enum by the size of its underlying type.
bool is_skipped_wrongly(const schema_node& node, std::string_view trait) {
  if (!trait.starts_with(functions_trait)) {
    return false;
  }
  const schema_tree result(trait.substr(functions_trait.size()));
  return result.root() == nullptr || result.root()->kind != schema_kind::fixed ||
         result.root()->size != node.size;
}

// @param key  Of `node` in `lock`.
bool has_unskippable_enum(const schema_node& node, const std::string& key, const lock_file& lock) {
  const auto [first, end] = lock.traits.equal_range(key);
  bool is_found = std::any_of(
      first, end, [&node](const auto& line) { return is_skipped_wrongly(node, line.second); });
  for (std::size_t at = 0; at < node.parts.size() && !is_found; ++at) {
    is_found = has_unskippable_enum(*node.parts[at], key_of_part(key, at), lock);
  }
  return is_found;
}

bool has_unskippable_enum(const form& type) {
  bool is_found = is_skipped_wrongly(*type.node, trait_of(type));
  for (std::size_t at = 0; at < type.parts.size() && !is_found; ++at) {
    is_found = !is_recursion_at(type, at) && has_unskippable_enum(*type.parts[at]);
  }
  return is_found;
}

// Walks a type of the program and its locked schema side by side.
class trait_comparison {
 public:
  trait_comparison(const detail::locked_program& program, const lock_file& lock,
                   bool is_stored) noexcept
      : program_(&program), lock_(&lock), is_stored_(is_stored) {}

  // @param field  The innermost field around the type, as the beginning of a reason.
  void compare(const form& type, const schema_node& locked, const std::string& key,
               const std::string& field) {
    if (type.node->kind != locked.kind) {  // a recursion, or a change that the schemas show
      return;
    }
    if (locked.kind == schema_kind::structure) {
      compare_structs(type, locked, key);
      return;
    }
    add(field, locked.kind == schema_kind::own_functions ? judge_class(type, locked)
                                                         : judge_trait(type, key));
    for (std::size_t at = 0; at < std::min(type.parts.size(), locked.parts.size()); ++at) {
      compare(*type.parts[at], *locked.parts[at], key_of_part(key, at), field);
    }
  }

  [[nodiscard]] const judgement& worst() const noexcept { return worst_; }

 private:
  void compare_structs(const form& type, const schema_node& locked, const std::string& key) {
    const std::string name(type.node->name);
    if (locked.parts.empty() && type.names != nullptr && type.names->was_stored_empty &&
        !lock_->traits.contains(key)) {
      add(name, {compatibility::broken,
                 " has no fields there, because casty up to 0.5 stored and sent such a struct "
                 "without them; see casty's changelog, and then write the lock again"});
    }
    const std::string obstacle = ", and an enum with functions for cereal in it cannot be skipped";
    for (std::size_t at = 0; at < std::max(type.parts.size(), locked.parts.size()); ++at) {
      const std::string field = "field " + std::to_string(at + 1) + " of " + name + ": ";
      if (at >= type.parts.size()) {
        if (has_unskippable_enum(*locked.parts[at], key_of_part(key, at), *lock_)) {
          add(field, {compatibility::broken, "it is removed" + obstacle});
        }
      } else if (at < locked.parts.size()) {
        compare(*type.parts[at], *locked.parts[at], key_of_part(key, at), field);
      } else if (has_unskippable_enum(*type.parts[at])) {
        add(field, {is_stored_ ? compatibility::no_rollback : compatibility::broken,
                    "it is added" + obstacle});
      }
    }
  }

  // Two types can have one name. Then the lock has several lines for a key, and any may match.
  [[nodiscard]] judgement judge_trait(const form& type, const std::string& key) const {
    const std::string trait = trait_of(type);
    const auto [first, end] = lock_->traits.equal_range(key);
    const auto matches = [&trait](const auto& line) { return line.second == trait; };
    return trait.empty() || first == end || std::any_of(first, end, matches)
               ? judgement()
               : judge_other_trait(type, first->second);
  }

  // The schema hides the fields, so another name may be another class instead of a renaming.
  [[nodiscard]] judgement judge_class(const form& type, const schema_node& locked) const {
    if (type.node->name == locked.name) {
      return {};
    }
    const std::string change =
        std::string(type.node->name) + " here, " + std::string(locked.name) + " there";
    const auto sample =
        std::ranges::find(program_->samples, type.node->text, &detail::locked_sample::description);
    const auto locked_bytes = lock_->samples.find(locked.text);
    if (sample != program_->samples.end() && locked_bytes != lock_->samples.end()) {
      return digits_of(sample->bytes) == locked_bytes->second
                 ? judgement()
                 : judgement{compatibility::broken, change + ", and their samples differ"};
    }
    if (type.names != nullptr && type.names->is_called != nullptr &&
        type.names->is_called(locked.name)) {
      return {};
    }
    return {compatibility::broken,
            change + "; if the class was only renamed, list the old name in its former_names"};
  }

  void add(const std::string& place, const judgement& found) {
    worst_.keep_worse({found.verdict, place + found.reason});
  }

  const detail::locked_program* program_;
  const lock_file* lock_;
  bool is_stored_;
  judgement worst_;
};

}  // namespace

std::string trait_of(const form& type) {
  const schema_node& node = *type.node;
  if (node.kind == schema_kind::set || node.kind == schema_kind::map) {
    return type.has_unique_keys ? "unique" : "multi";
  }
  if (type.functions != nullptr) {
    return std::string(functions_trait).append(type.functions->result);
  }
  if (node.kind == schema_kind::fixed && type.names != nullptr && !type.names->spellings.empty()) {
    return "number";
  }
  return node.kind == schema_kind::structure && node.parts.empty() ? "empty" : "";
}

judgement judge_other_trait(const form& type, std::string_view locked) {
  if (locked == "multi") {
    return {compatibility::broken, "keys are unique here, but can repeat there"};
  }
  if (locked == "unique") {
    return {compatibility::no_rollback, "keys can repeat here, but are unique there"};
  }
  const char* const change = locked == "number"          ? " has gained"
                             : type.functions == nullptr ? " has lost its"
                                                         : " has other";
  return {compatibility::broken,
          "the enum " + std::string(type.label) + change + " functions for cereal"};
}

std::set<std::string> trait_lines_of(const detail::locked_type& type) {
  std::set<std::string> lines;
  if (const form_tree forms(type.label.description, type.names); forms.root() != nullptr) {
    add_trait_lines(lines, *forms.root(), key_of_type(trait_prefix, type.label));
  }
  return lines;
}

judgement judge_traits(const detail::locked_program& program, const detail::locked_type& type,
                       const type_label& locked, const lock_file& lock) {
  const form_tree forms(type.label.description, type.names);
  const std::string description =
      respell({type.label.description, type.spelled}, locked.description).text;
  const schema_tree locked_schema(description);
  trait_comparison comparison(program, lock, type.is_stored);
  if (forms.root() != nullptr && locked_schema.root() != nullptr) {
    comparison.compare(*forms.root(), *locked_schema.root(), key_of_type(trait_prefix, locked), "");
  }
  return comparison.worst();
}

}  // namespace casty::wire
