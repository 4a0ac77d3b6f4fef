#include "wire/names_plan.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

#include "casty/core/error.hpp"
#include "wire/label_marks.hpp"
#include "wire/lock_names.hpp"

namespace casty::wire {

namespace {

using word_list = std::vector<std::string>;

// Two words of one type may have the same hash, so the place `at` is tried first.
std::optional<std::size_t> place_of(const word_list& words, const std::string& word,
                                    std::size_t at) {
  if (word.empty()) {
    return std::nullopt;
  }
  if (at < words.size() && words[at] == word) {
    return at;
  }
  const auto found = std::ranges::find(words, word);
  return found == words.end() ? std::nullopt
                              : std::optional(static_cast<std::size_t>(found - words.begin()));
}

// Returns both places of the first word that has two.
std::optional<std::pair<std::size_t, std::size_t>> first_move(const word_list& own,
                                                              const word_list& other) {
  for (std::size_t at = 0; at < own.size(); ++at) {
    if (const std::size_t place = place_of(other, own[at], at).value_or(at); place != at) {
      return std::pair(at, place);
    }
  }
  return std::nullopt;
}

// Unlike the words of a variant, these names have their namespaces. The schema has them, so they
// are also known for a writer without a signature.
word_list names_of_alternatives(const schema_node& variant) {
  word_list names;
  for (const schema_node* const each : variant.parts) {
    names.emplace_back(name_without_mark(each->name));
  }
  word_list unique = names;
  for (std::string& each : unique) {
    each = std::ranges::count(names, each) == 1 ? each : "";
  }
  return unique;
}

}  // namespace

names_plan::value_table::value_table(const word_list& from, const word_list& to)
    : has_moved_name(first_move(from, to).has_value()) {
  for (std::size_t at = 0; at < from.size(); ++at) {
    std::optional<std::size_t> place = place_of(to, from[at], at);
    const bool is_renamed = at < to.size() && !to[at].empty();
    if (!place && !has_moved_name && (from[at].empty() || is_renamed)) {
      place = at;
    }
    values.push_back(place ? std::optional(static_cast<std::int64_t>(*place)) : std::nullopt);
  }
}

bool names_plan::value_table::is_identity() const noexcept {
  return !has_moved_name && std::ranges::all_of(values, &std::optional<std::int64_t>::has_value);
}

std::optional<std::int64_t> names_plan::value_table::convert(std::int64_t value) const noexcept {
  if (value >= 0 && value < std::ssize(values)) {
    return values[static_cast<std::size_t>(value)];
  }
  return has_moved_name ? std::nullopt : std::optional(value);
}

// Walks both schemas side by side, as far as they have the same shape.
class names_plan::comparison {
 public:
  comparison(names_plan& plan, signature_segments segments, bool is_peer) noexcept
      : plan_(&plan), segments_(std::move(segments)), is_peer_(is_peer) {}

  // @param replies  The number of replies around this part.
  void compare(const form& local, const schema_node& other, unsigned replies) {
    const auto found = segments_.find(&other);
    const signature_segment own = segment_of(local);
    const bool has_signature = found != segments_.end();
    if (local.node->kind != other.kind ||
        own.revision != (has_signature ? found->second.revision : 0)) {
      return;
    }
    if (other.kind == schema_kind::variant) {
      const word_list names = names_of_alternatives(*local.node);
      if (const auto moved = first_move(names, names_of_alternatives(other))) {
        refuse(text_of_move(local, names[moved->first], moved->first, moved->second));
      }
    }
    if (has_signature && local.names != nullptr && !local.names->is_own) {
      compare_segments(local, own, found->second, replies);
    }
    for (std::size_t at = 0; at < std::min(local.parts.size(), other.parts.size()); ++at) {
      if (local.node->parts[at]->kind != schema_kind::recursion) {
        compare(*local.parts[at], *other.parts[at],
                replies + (other.kind == schema_kind::reply ? 1 : 0));
      }
    }
  }

  // An enum that needs no table in one place must not get the table of another place.
  void drop_identities() {
    std::erase_if(plan_->enums_, [this](const auto& each) {
      return each.second.to_local.is_identity() &&
             (!is_peer_ || each.second.to_other.is_identity());
    });
  }

 private:
  void compare_segments(const form& local, const signature_segment& own,
                        const signature_segment& other, unsigned replies) {
    const std::string type(local.label);
    const bool is_enum = local.node->kind == schema_kind::fixed;
    if (local.node->kind == schema_kind::own_functions) {
      plan_->has_other_clock_ |= !other.trait.empty() && own.trait != other.trait;
    } else if (is_enum && own.trait != other.trait) {
      refuse("the enum " + type + " has other functions for cereal");
    } else if (own.trait.empty() && !other.trait.empty()) {
      refuse("the keys of the type " + type + " are unique here, but can repeat there");
    } else if (is_enum && local.functions == nullptr) {
      add_tables(local, own.words, other.words, replies);
    } else if (!is_enum || local.functions->result != "text") {  // the text is its own name
      refuse_move(local, own.words, other.words);
    }
  }

  void add_tables(const form& local, const word_list& own, const word_list& other,
                  unsigned replies) {
    const enum_tables made{std::string(local.label), {other, own}, {own, other}};
    const enum_tables& known = plan_->enums_.try_emplace(local.names->enum_key, made).first->second;
    const bool are_unchanged = known.to_local.is_identity() && made.to_local.is_identity();
    if (!are_unchanged && known.to_local != made.to_local) {
      refuse("the enum " + made.label + " stands for two different enums there");
    } else if (replies > 1) {  // the writer of such a reply has no plan
      refuse_move(local, own, other);
    }
  }

  void refuse_move(const form& local, const word_list& own, const word_list& other) {
    if (const auto moved = first_move(own, other)) {
      refuse(
          text_of_move(local, std::string(local.words[moved->first]), moved->first, moved->second));
    }
  }

  void refuse(std::string reason) {
    if (plan_->refusal_.empty()) {
      plan_->refusal_ = std::move(reason);
    }
  }

  names_plan* plan_;
  signature_segments segments_;
  bool is_peer_;
};

names_plan::names_plan(const form& local, const schema_node& other, std::string_view signature,
                       bool is_peer) {
  comparison both(*this, read_signature(other, signature), is_peer);
  both.compare(local, other, 0);
  both.drop_identities();
}

std::int64_t names_plan::local_value(std::uint64_t key, std::int64_t other) const {
  const auto found = enums_.find(key);
  const auto converted = found == enums_.end() ? other : found->second.to_local.convert(other);
  if (!converted) {
    throw error(errc::schema_mismatch,
                "another program has written the value " + std::to_string(other) + " of " +
                    found->second.label +
                    ", whose enumerator this program lacks; add that enumerator, with its name");
  }
  return *converted;
}

std::int64_t names_plan::other_value(std::uint64_t key, std::int64_t local) const {
  const auto found = enums_.find(key);
  const auto converted = found == enums_.end() ? local : found->second.to_other.convert(local);
  if (!converted) {
    throw error(errc::schema_mismatch, "the asker lacks the enumerator with the value " +
                                           std::to_string(local) + " of " + found->second.label +
                                           "; use it only when all nodes and clients are updated");
  }
  return *converted;
}

std::vector<std::string_view> enumerators_as_written(const form& part,
                                                     const signature_segment& written) {
  const signature_segment own = segment_of(part);
  if (own.revision != written.revision || !first_move(own.words, written.words)) {
    return part.words;
  }
  std::vector<std::string_view> words;
  for (const std::string& each : written.words) {
    const std::optional<std::size_t> place = place_of(own.words, each, words.size());
    words.push_back(place ? part.words[*place] : std::string_view());
  }
  return words;
}

}  // namespace casty::wire
