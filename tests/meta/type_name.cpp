#include "casty/meta/type_name.hpp"

#include <doctest/doctest.h>

namespace shop::orders {

struct Placed {};
template <class Item>
struct Box {};

}  // namespace shop::orders

namespace {

using casty::meta::type_name;

static_assert(type_name<int> == "int");
static_assert(type_name<shop::orders::Placed> == "Placed");
// The compiler's text around the name has this type, too, and ends with a bracket.
#ifdef _LIBCPP_VERSION  // it tells clang to print the alias
static_assert(type_name<std::string_view> == "string_view");
#else
static_assert(type_name<std::string_view>.starts_with("basic_string_view<char"));
static_assert(type_name<std::string_view>.ends_with(">"));
#endif
static_assert(type_name<int[3]>.ends_with("[3]"));

TEST_CASE("meta/type_name: a name is what its author declared, without namespaces") {
  CHECK(type_name<shop::orders::Box<shop::orders::Placed>>.substr(0, 4) == "Box<");
  struct Local {};
  CHECK(type_name<Local> == "Local");
}

}  // namespace
