/// @file
/// The declared name of a type, without RTTI.
#pragma once

#include <string_view>

namespace casty::meta {

namespace detail {

template <class Type>
constexpr std::string_view signature() noexcept {
  return {__PRETTY_FUNCTION__, sizeof(__PRETTY_FUNCTION__) - 1};
}
// The text around the name is the same for all types, so it is searched once.
inline constexpr std::size_t name_start = signature<double>().find("double");
inline constexpr std::size_t around_name = signature<double>().size() - (sizeof("double") - 1);

template <class Type>
constexpr std::string_view pretty() noexcept {
  return {signature<Type>().data() + name_start, signature<Type>().size() - around_name};
}

// Returns the part after the last "::" outside of template arguments.
constexpr std::string_view unqualified(std::string_view name) noexcept {
  std::size_t start = 0;
  int depth = 0;
  const char* const text = name.data();
  for (std::size_t at = 0, size = name.size(); at < size; ++at) {
    const char letter = text[at];
    if (letter == '<' || letter == '(')
      ++depth;
    if (letter == '>' || letter == ')')
      --depth;
    if (depth == 0 && letter == ':')
      start = at + 1;
  }
  return name.substr(start);
}

}  // namespace detail

/// The name of `Type` as declared, without namespaces: "Deposit". Used in logs and dead letters.
/// Messages between nodes use other names.
template <class Type>
inline constexpr std::string_view type_name = detail::unqualified(detail::pretty<Type>());

}  // namespace casty::meta
