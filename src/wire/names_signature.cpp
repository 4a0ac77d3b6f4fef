#include "wire/names_signature.hpp"

#include <algorithm>
#include <charconv>
#include <chrono>
#include <cstddef>
#include <ratio>

#include "wire/lock_names.hpp"

namespace casty::wire {

namespace {

// With 24 bits, a new name in a type with 20 names is taken for one of them once in 800,000 times.
constexpr std::size_t hash_letters = 4;
constexpr char unnamed = '-';

std::string hash_of_word(std::string_view word) {
  constexpr std::string_view digits =
      "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+_";
  // The last letter of a word changes few of the upper bits of FNV-1a, so the lower ones are used.
  const std::uint64_t full = fingerprint_of_text(word);
  std::uint64_t hash = full ^ (full >> 32U);
  std::string text(hash_letters, ' ');
  for (char& letter : text) {
    letter = digits[hash % digits.size()];
    hash /= digits.size();
  }
  return text;
}

bool has_segment(const schema_node& node) noexcept {
  using enum schema_kind;
  return node.kind == structure || node.kind == own_functions || node.kind == variant ||
         node.kind == set || node.kind == map ||
         (node.kind == fixed && node.text.starts_with("enum<"));
}

std::string trait_in_segment(const form& part) {
  const schema_kind kind = part.node->kind;
  if (kind == schema_kind::own_functions) {
    constexpr bool has_nanoseconds = std::chrono::system_clock::period::den == std::nano::den;
    return {has_nanoseconds ? signature_segment::nanoseconds : signature_segment::microseconds};
  }
  if (part.functions != nullptr) {
    return signature_segment::enum_functions + hash_of_word(part.functions->result);
  }
  const bool has_keys = kind == schema_kind::set || kind == schema_kind::map;
  return has_keys && !part.has_unique_keys ? std::string{signature_segment::repeated_keys} : "";
}

void append_segments(std::string& text, const form& part) {
  if (has_segment(*part.node)) {
    const signature_segment segment = segment_of(part);
    text += segment.revision == 0 ? "" : std::to_string(segment.revision) + ';';
    text += segment.trait;
    for (const std::string& each : segment.words) {
      text += each.empty() ? std::string{unnamed} : each;
    }
    text += '.';
  }
  for (std::size_t at = 0; at < part.parts.size(); ++at) {
    if (part.node->parts[at]->kind != schema_kind::recursion) {
      append_segments(text, *part.parts[at]);
    }
  }
}

signature_segment read_segment(std::string_view text) {
  signature_segment segment;
  const auto take = [&text](std::size_t count) {
    const std::string_view taken = text.substr(0, count);
    text.remove_prefix(taken.size());
    return taken;
  };
  if (const std::size_t end = text.find(';'); end != std::string_view::npos) {
    const std::string_view number = take(end + 1);
    (void)std::from_chars(number.begin(), number.end(), segment.revision);
  }
  if (text.starts_with(signature_segment::enum_functions)) {
    segment.trait = take(1 + hash_letters);
  } else if (text.starts_with(signature_segment::repeated_keys) ||
             text.starts_with(signature_segment::microseconds) ||
             text.starts_with(signature_segment::nanoseconds)) {
    segment.trait = take(1);
  }
  while (!text.empty()) {
    const std::string_view word = take(text.front() == unnamed ? 1 : hash_letters);
    segment.words.emplace_back(word.size() == hash_letters ? word : std::string_view());
  }
  return segment;
}

// Removes the first segment from `text`.
std::string_view take_segment(std::string_view& text) noexcept {
  const std::string_view segment = text.substr(0, text.find('.'));
  text.remove_prefix(std::min(text.size(), segment.size() + 1));
  return segment;
}

void read_segments(const schema_node& node, std::string_view& text, signature_segments& found) {
  if (has_segment(node)) {
    if (const std::string_view segment = take_segment(text); !segment.empty()) {
      found.emplace(&node, read_segment(segment));
    }
  }
  for (std::size_t at = 0; node.kind != schema_kind::fixed && at < node.parts.size(); ++at) {
    read_segments(*node.parts[at], text, found);
  }
}

}  // namespace

signature_segment segment_of(const form& part) {
  if (part.names == nullptr || part.names->is_own || part.kind == form_kind::date) {
    return {};
  }
  signature_segment segment{part.names->revision, trait_in_segment(part)};
  for (const std::string& each : locked_words_of(part)) {
    segment.words.push_back(each == std::string{unnamed} ? "" : hash_of_word(each));
  }
  while (!segment.words.empty() && segment.words.back().empty()) {
    segment.words.pop_back();
  }
  return segment;
}

std::string signature_of(std::string_view description, const detail::type_names* names) {
  std::string text;
  if (names != nullptr) {
    if (const form_tree forms(description, names); forms.root() != nullptr) {
      append_segments(text, *forms.root());
    }
  }
  text.erase(text.find_last_not_of('.') + 1);
  return text;
}

signature_segments read_signature(const schema_node& root, std::string_view text) {
  signature_segments found;
  read_segments(root, text, found);
  return found;
}

std::size_t count_common_words(std::string_view one, std::string_view other) {
  std::size_t count = 0;
  while (!one.empty()) {
    for (const std::string& each : read_segment(take_segment(one)).words) {
      count += !each.empty() && other.find(each) != std::string_view::npos ? 1U : 0U;
    }
  }
  return count;
}

}  // namespace casty::wire
