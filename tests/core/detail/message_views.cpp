#include "casty/core/detail/message_views.hpp"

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

using casty::detail::has_view;

template <class Field>
struct Message {
  unsigned number;
  Field field;
  std::string text;
};
template <class Field>
constexpr bool is_refused = has_view<Message<Field>>;

static_assert(is_refused<std::string_view>);
static_assert(is_refused<const std::string_view>);
static_assert(is_refused<std::u16string_view>);
static_assert(is_refused<std::optional<std::string_view>>);
static_assert(is_refused<std::span<const char>>);
static_assert(is_refused<std::span<const int, 2>>);
static_assert(has_view<std::string_view>);

// The message owns its data, or its author has vouched for them.
class Constant {
 public:
  explicit constexpr Constant(std::string_view text) : text_(text) {}
  [[nodiscard]] std::string_view text() const { return text_; }

 private:
  std::string_view text_;
};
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
static_assert(!is_refused<Constant>);
static_assert(!is_refused<const char*>);
static_assert(!is_refused<std::string>);
static_assert(!is_refused<std::vector<int>>);
static_assert(!is_refused<std::array<int, 2>>);
static_assert(!is_refused<std::optional<std::string>>);
static_assert(!is_refused<std::variant<int, std::string>>);
static_assert(!is_refused<std::any>);
static_assert(!is_refused<std::filesystem::path>);
static_assert(!is_refused<Copying>);
static_assert(!is_refused<Measuring>);
static_assert(!has_view<Constructed>);

struct ViewBesideTemplate {
  Measuring measured;
  std::string_view text;
};
static_assert(has_view<ViewBesideTemplate>);

}  // namespace
