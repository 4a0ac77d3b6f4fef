#include "wire/spelling.hpp"

#include <cxxabi.h>

#include <algorithm>
#include <cstdlib>
#include <memory>
#include <set>
#include <vector>

#include "wire/times.hpp"
#include "wire/warn_once.hpp"

namespace casty::wire {

namespace {

using name_list = std::vector<std::string_view>;

// The words of a description or of a C++ type, with their namespaces. One colon ends a prefix.
name_list names_in(std::string_view text) {
  name_list names;
  while (!text.empty()) {
    std::string_view name = text.substr(0, text.find_first_of("/{}<>,=*^ "));
    text.remove_prefix(std::min(text.size(), name.size() + 1));
    if (name.find(':') != name.find("::")) {
      name.remove_prefix(name.find(':') + 1);
    }
    names.push_back(name);
  }
  return names;
}

bool has_name(const name_list& names, std::string_view name) {
  return std::ranges::find(names, name) != names.end();
}

// The name as g++ spells it. Empty without a type.
std::string full_name_of(const std::type_info* type) {
  const std::unique_ptr<char, void (*)(void*)> demangled(
      type == nullptr ? nullptr : abi::__cxa_demangle(type->name(), nullptr, nullptr, nullptr),
      &std::free);
  std::string name = demangled == nullptr ? "" : demangled.get();
  const auto erase_all = [&name](std::string_view first, std::string_view last) {
    for (auto at = name.find(first); at != std::string::npos; at = name.find(first, at)) {
      name.erase(at, name.find(last, at) + last.size() - at);
    }
  };
  erase_all("(anonymous namespace)", "::");
  erase_all("[abi:", "]");
  return name;
}

// v1, v2_3, abi_v3, _V2, __1, __cxx11
bool looks_like_version(std::string_view scope) noexcept {
  const std::string_view stem = scope.substr(0, scope.find_first_of("0123456789"));
  return stem.size() < scope.size() &&
         (stem == "v" || stem == "V" || stem.ends_with("_v") || stem.starts_with('_'));
}

// True if `shorter` is `longer` without some of the namespaces that `may_omit` accepts.
template <class MayOmit>
bool abbreviates(std::string_view shorter, std::string_view longer, MayOmit may_omit) {
  for (auto end = longer.find("::"); end != std::string_view::npos; end = longer.find("::")) {
    if (shorter.starts_with(longer.substr(0, end + 2))) {
      shorter.remove_prefix(end + 2);
    } else if (!may_omit(longer.substr(0, end))) {
      return false;
    }
    longer.remove_prefix(end + 2);
  }
  return shorter == longer;
}

enum class name_match : std::uint8_t { none, assumed, certain };

name_match match_name(detail::spelling spelled, std::string_view own, std::string_view other) {
  using enum name_match;
  if (spelled.author == detail::spelled_by::gcc) {
    return abbreviates(other, own, looks_like_version) ? assumed : none;
  }
  const auto is_longer = [own](std::string_view name) {
    return abbreviates(own, name, [](std::string_view /*scope*/) { return true; });
  };
  if (spelled.author == detail::spelled_by::user || !is_longer(other)) {
    return none;
  }
  const std::string full_name = full_name_of(spelled.type);
  const name_list known = names_in(full_name);
  if (std::ranges::any_of(known, is_longer)) {
    return has_name(known, other) ? certain : none;
  }
  // The mangled name lacks the types of fields.
  return abbreviates(own, other, looks_like_version) ? assumed : none;
}

}  // namespace

bool may_be_name_from_clang(const detail::spelled_text& own, std::string_view other) {
  return own.spelled.author == detail::spelled_by::gcc &&
         abbreviates(other, own.text, [](std::string_view /*scope*/) { return true; });
}

bool differ_only_in_namespaces(std::string_view one, std::string_view other) {
  const auto unqualified = [](std::string_view name) { return name.substr(name.rfind(':') + 1); };
  const std::string left = with_common_times(one);
  const std::string right = with_common_times(other);
  return std::ranges::equal(names_in(left), names_in(right), {}, unqualified, unqualified);
}

void warn_of_assumed(std::string_view own, std::string_view other) {
  warn_once(other, " is read as " + std::string(own) +
                       ", because compilers spell inline namespaces differently; if these are two "
                       "types, set casty::schema<Type>::name");
}

respelled_text respell(const detail::spelled_text& own, std::string_view other) {
  const name_list own_names = names_in(own.text);
  const name_list other_names = names_in(other);
  std::set<std::string_view> candidates(own_names.begin(), own_names.end());
  for (const std::string_view name : other_names) {
    candidates.erase(name);
  }
  respelled_text result;
  std::size_t copied = 0;
  for (const std::string_view name : other_names) {
    const auto matches = [&](std::string_view each) {
      return match_name(own.spelled, each, name) != name_match::none;
    };
    if (std::ranges::count_if(candidates, matches) == 1 && !has_name(own_names, name)) {
      const std::string_view found = *std::ranges::find_if(candidates, matches);
      result.is_assumed |= match_name(own.spelled, found, name) == name_match::assumed;
      const auto at = static_cast<std::size_t>(name.data() - other.data());
      result.text.append(other.substr(copied, at - copied)).append(found);
      copied = at + name.size();
    }
  }
  result.text.append(other.substr(copied));
  return result;
}

bool detail::accept_spelling(const spelled_text& own, std::string_view other) {
  const respelled_text found = respell(own, other);
  if (with_common_times(found.text) != with_common_times(own.text)) {
    return false;
  }
  if (found.is_assumed) {
    warn_of_assumed(own.text, other);
  }
  return true;
}

}  // namespace casty::wire
