/// @file
/// Requests whose types have names that clash, or that OpenAPI does not allow, for
/// named_schemas_cli.py.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "casty/http/gateway.hpp"

namespace clashing {

// clang-format off
// NOLINTBEGIN(readability-identifier-naming): types of the user
namespace north {
struct Item { bool is_new; };
enum class Color : std::uint8_t { red };
}  // namespace north
namespace south {
struct Item { std::string name; };
enum class Color : std::uint8_t { blue };
}  // namespace south

template <class Element>
struct Page { std::vector<Element> elements; };
struct Row { bool is_full; };
struct Filter { bool is_strict; };
struct Problem { std::string text; };
struct Größe { bool is_large; };
// NOLINTEND(readability-identifier-naming)

struct Catalog { Page<Row> rows; Page<north::Item> left; Page<south::Item> right;
                 north::Color top; south::Color bottom; Problem problem; Größe size; };
struct Browse { Filter filter; Row after; casty::reply_to<Catalog> reply_to; };
struct Revisit { Row row; casty::reply_to<Row> reply_to; };
// clang-format on

}  // namespace clashing

template <class Element>
struct casty::schema<clashing::Page<Element>> {
  static constexpr std::string_view name = "Page";
};
template <>
struct casty::schema<clashing::Page<clashing::Row>> {
  static constexpr std::string_view name = "Page<clashing::Row>";
};

namespace clashing {

struct Library : casty::protocol<Browse, Revisit> {};

inline void expose(casty::http_gateway& api) {
  api.expose<Browse, Revisit>(casty::entity_type<Library>("catalogs"));
}

}  // namespace clashing
