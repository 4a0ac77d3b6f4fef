#include "wire/lock_json.hpp"

#include <algorithm>
#include <cstddef>
#include <string_view>
#include <vector>

#include "wire/caller_field.hpp"
#include "wire/form_tree.hpp"
#include "wire/json_reader.hpp"

namespace casty::wire {

namespace {

omitted_fields omission_rule_of(const detail::locked_route& route) noexcept {
  return route.applies_defaults ? omitted_fields::initialized : omitted_fields::empty;
}

std::string_view word_for_rule(const detail::locked_route& route) noexcept {
  return route.applies_defaults ? "defaults" : "plain";
}

std::string key_of_access(const type_label& request) {
  return key_of_type(json_prefix, request) + "access";
}

// Empty if the schema determines the JSON.
std::string_view json_type_of(const form& type, const detail::locked_route& route) noexcept {
  if (type.kind == form_kind::reply && type.parts.front()->kind == form_kind::variant) {
    return route.replies_with_variant ? "variant" : "verdict";
  }
  if (type.node->kind == schema_kind::map) {
    return type.kind == form_kind::object ? "object" : "array";
  }
  if (type.is_array()) {
    return type.kind == form_kind::c_string ? "string" : "array";
  }
  if (type.node->kind == schema_kind::list && type.parts.front()->node->size == 1) {
    return type.kind == form_kind::bytes ? "string" : "array";
  }
  if (type.node->text.starts_with("enum<")) {
    return type.kind == form_kind::integer ? "number" : "string";
  }
  return {};
}

void add_json_lines(std::set<std::string>& lines, const form& type, const std::string& key,
                    const detail::locked_route& route) {
  if (const std::string_view word = json_type_of(type, route); !word.empty()) {
    lines.insert((key + ' ').append(word) + '\n');
  }
  for (std::size_t at = 0; at < type.parts.size(); ++at) {
    if (type.node->parts[at]->kind != schema_kind::recursion) {
      add_json_lines(lines, *type.parts[at], key_of_part(key, at), route);
    }
  }
}

// Walks a request of the program and its locked schema side by side.
class json_comparison {
 public:
  json_comparison(const detail::locked_route& route, const lock_file& lock) noexcept
      : route_(&route), lock_(&lock) {}

  [[nodiscard]] judgement judge(const form& request, const schema_node& schema,
                                const type_label& locked) {
    // Two types of entities can serve one request with different options.
    for (auto [line, end] = lock_->json.equal_range(key_of_type(json_prefix, locked)); line != end;
         ++line) {
      if (locked_rule_.empty() || line->second.starts_with(word_for_rule(*route_))) {
        locked_rule_ = words_in_lock_line(line->second);
      }
    }
    compare(request, schema, {key_of_type("", locked)});
    for (std::size_t at = 0; at < request.parts.size() && at < request.words.size(); ++at) {
      if (had_default(request.words[at]) && !is_caller(*request.parts[at]) &&
          !may_be_omitted(request, at, omission_rule_of(*route_))) {
        refuse(name_in(request, at) + " has lost its default, so HTTP callers must send it");
      }
    }
    if (!route_->is_read && lock_->json.contains(key_of_access(locked))) {
      refuse(std::string(request.label) + " is no longer read_only, but HTTP callers use GET");
    }
    return worst_;
  }

 private:
  struct place {
    std::string key;  // without the prefix of its line
    bool is_in_reply = false;
    bool is_whole_reply = false;
  };

  void compare(const form& type, const schema_node& locked, const place& where) {
    if (type.node->kind != locked.kind) {  // a change that the schemas show
      return;
    }
    compare_json_types(type, where);
    const bool is_verdict =
        where.is_whole_reply && type.kind == form_kind::variant && !route_->replies_with_variant;
    if (!is_verdict) {
      compare_names(type, where);
    }
    if (type.kind == form_kind::structure && !where.is_in_reply) {
      compare_omissions(type, locked.parts.size());
    }
    if (type.kind == form_kind::structure && type.parts.size() < locked.parts.size()) {
      refuse("field " + std::to_string(type.parts.size() + 1) + " of " + std::string(type.label) +
             " is removed, but HTTP callers " + (where.is_in_reply ? "read it" : "send it"));
    }
    const bool is_reply = type.kind == form_kind::reply;
    for (std::size_t at = 0; at < std::min(type.parts.size(), locked.parts.size()); ++at) {
      compare(*type.parts[at], *locked.parts[at],
              {key_of_part(where.key, at), where.is_in_reply || is_reply, is_reply});
    }
  }

  void compare_json_types(const form& type, const place& where) {
    const auto line = lock_->json.find(std::string(json_prefix) + where.key);
    const std::string own(json_type_of(type, *route_));
    if (!own.empty() && line != lock_->json.end() && line->second != own) {
      refuse("the JSON of " + std::string(type.label) + " has the type " + own + " here, and " +
             std::string(line->second) + " there");
    }
  }

  // Two types can have one name. Then the lock has several lines for a key, and any may match.
  void compare_names(const form& type, const place& where) {
    const auto [first, end] = lock_->names.equal_range(std::string(names_prefix) + where.key);
    const auto differs = [&type](const auto& line) {
      return !renaming_in(type, line.second).empty();
    };
    if (first != end && std::all_of(first, end, differs)) {
      refuse(renaming_in(type, first->second));
    }
  }

  // Empty if each name in the JSON is unchanged.
  [[nodiscard]] static std::string renaming_in(const form& type, std::string_view line) {
    const std::vector<std::string> words = locked_words_of(type);
    const std::vector<std::string> locked = words_in_lock_line(line);
    for (std::size_t at = 0; at < std::min(words.size(), locked.size()); ++at) {
      const bool is_in_json = type.parts.empty() || type.parts[at]->kind != form_kind::reply;
      if (is_in_json && locked[at] != "-" && locked[at] != words[at]) {
        return name_in(type, at) + " was '" + locked[at] + "', and HTTP callers use that name";
      }
    }
    return {};
  }

  void compare_omissions(const form& type, std::size_t locked_fields) {
    const bool has_other_rule =
        !locked_rule_.empty() && locked_rule_.front() != word_for_rule(*route_);
    for (std::size_t at = 0; at < type.parts.size(); ++at) {
      if (is_caller(*type.parts[at])) {  // the gateway fills it
        continue;
      }
      const bool can_have_default = gets_initializer(type, at, omitted_fields::initialized);
      if (at >= locked_fields && !may_be_omitted(type, at, omission_rule_of(*route_))) {
        refuse(name_in(type, at) + " is new, and HTTP callers omit it; make it a std::optional" +
               (can_have_default ? ", or use applies_defaults and exposed_with_defaults" : ""));
      } else if (at < locked_fields && has_other_rule && can_have_default) {
        const bool gains = route_->applies_defaults;
        worst_.keep_worse({gains ? compatibility::compatible : compatibility::broken,
                           name_in(type, at) + (gains ? " now" : " no longer") +
                               " gets its default if an HTTP caller omits it"});
      }
    }
  }

  [[nodiscard]] bool had_default(std::string_view field) const {
    return !locked_rule_.empty() &&
           std::find(locked_rule_.begin() + 1, locked_rule_.end(), field) != locked_rule_.end();
  }

  [[nodiscard]] static std::string name_in(const form& type, std::size_t position) {
    return "'" + std::string(type.words[position]) + "' of " + std::string(type.label);
  }

  void refuse(const std::string& reason) { worst_.keep_worse({compatibility::broken, reason}); }

  const detail::locked_route* route_;
  const lock_file* lock_;
  std::vector<std::string> locked_rule_;  // the words of the request's line, if it has one
  judgement worst_;
};

}  // namespace

std::set<std::string> json_lines_of(const detail::locked_route& route) {
  const form_tree forms(route.request->label.description, route.request->names);
  const form* const request = forms.root();
  if (request == nullptr || request->kind != form_kind::structure) {
    return {};
  }
  const std::string key = key_of_type(json_prefix, route.request->label);
  std::string line = (key + ' ').append(word_for_rule(route));
  for (std::size_t at = 0; at < request->parts.size(); ++at) {
    if (gets_initializer(*request, at, omission_rule_of(route))) {
      line.append(" ").append(request->words[at]);
    }
  }
  std::set<std::string> lines{line + '\n'};
  if (route.is_read) {
    lines.insert(key_of_access(route.request->label) + " read_only\n");
  }
  add_json_lines(lines, *request, key, route);
  return lines;
}

bool was_exposed(const type_label& locked, const lock_file& lock) {
  return lock.json.contains(key_of_type(json_prefix, locked));
}

judgement judge_json(const detail::locked_route& route, const type_label& locked,
                     const lock_file& lock) {
  if (!lock.json.empty() && !was_exposed(locked, lock)) {
    return {compatibility::compatible, "its HTTP route is new"};
  }
  const form_tree forms(route.request->label.description, route.request->names);
  const schema_tree schema(locked.description);
  return forms.root() == nullptr || schema.root() == nullptr
             ? judgement()
             : json_comparison(route, lock).judge(*forms.root(), *schema.root(), locked);
}

}  // namespace casty::wire
