#include "casty/core/detail/dangling_views.hpp"

#include <any>
#include <array>
#include <cstddef>
#include <filesystem>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

namespace {

using casty::detail::fills_view_with_temporary;

template <class Field>
struct Message {
  unsigned number;
  Field field;
  std::string text;
};
template <class Field, class Argument>
constexpr bool warns = fills_view_with_temporary<Message<Field>, int, Argument, std::string>;

static_assert(warns<std::string_view, std::string>);
static_assert(warns<const std::string_view, const std::string>);
static_assert(warns<std::u16string_view, std::u16string>);
static_assert(warns<std::optional<std::string_view>, std::string>);
static_assert(warns<std::span<const char>, std::string>);
static_assert(warns<std::span<const int>, std::vector<int>>);
static_assert(warns<std::span<const int, 2>, std::array<int, 2>>);
static_assert(fills_view_with_temporary<std::string_view, std::string>);

// The data may outlive the message.
struct Interned {
  operator std::string_view() const { return "text"; }
};
static_assert(!warns<std::string_view, const std::string&>);
static_assert(!warns<std::string_view, const char*>);
static_assert(!warns<std::string_view, std::string_view>);
static_assert(!warns<std::string_view, Interned>);
static_assert(!warns<std::span<const int>, std::span<int>>);

// The message owns its data.
struct Copying {
  template <std::convertible_to<std::string_view> Text>
  Copying(Text&& given) : text(std::string_view(given)) {}
  std::string text;
};
struct Measuring {
  template <class Range>
  constexpr Measuring(const Range& range) : size(range.size()) {}
  std::size_t size;
};
struct Constructed {
  explicit Constructed(std::string_view given) : text(given) {}
  std::string text;
};
static_assert(!warns<std::string, std::string>);
static_assert(!warns<std::vector<int>, std::vector<int>>);
static_assert(!warns<std::optional<std::string>, std::string>);
static_assert(!warns<std::variant<std::string_view, std::string>, std::string>);
static_assert(!warns<std::any, std::string>);
static_assert(!warns<std::filesystem::path, std::string>);
static_assert(!warns<Copying, std::string>);
static_assert(!warns<Measuring, std::string>);
static_assert(!fills_view_with_temporary<Constructed, std::string>);

}  // namespace
