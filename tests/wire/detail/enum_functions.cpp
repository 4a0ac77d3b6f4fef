#include "casty/wire/detail/enum_functions.hpp"

#include <cstddef>
#include <cstdint>
#include <string>
#include <type_traits>

#include "support/enum_types.hpp"

namespace enum_functions_test {

enum class by_concept : std::uint8_t { one };
enum class in_cereal : std::uint8_t { one };
enum class for_casty : std::uint8_t { one };

template <class Archive, class Enum>
  requires std::is_same_v<Enum, by_concept>
std::string save_minimal(const Archive& archive, const Enum& value);
inline char save_minimal(const casty::wire::output_archive& /*archive*/, for_casty /*value*/) {
  return '1';
}

}  // namespace enum_functions_test

namespace cereal {

template <class Archive>
std::string save_minimal(Archive& archive, const enum_functions_test::in_cereal& value);

}  // namespace cereal

namespace enum_functions_test {

using casty::wire::detail::enum_with_functions;

static_assert(enum_with_functions<enum_types::AsText>);
static_assert(enum_with_functions<enum_types::Reversed>);
static_assert(enum_with_functions<enum_types::Split>);
static_assert(enum_with_functions<enum_types::Versioned>);
static_assert(enum_with_functions<by_concept>);
static_assert(enum_with_functions<in_cereal>);
static_assert(enum_with_functions<for_casty>);

static_assert(!enum_with_functions<enum_types::Plain>);
static_assert(!enum_with_functions<enum_types::ForTextArchives>);
static_assert(!enum_with_functions<std::byte>);
static_assert(!enum_with_functions<int>);
static_assert(!enum_with_functions<std::string>);

}  // namespace enum_functions_test
