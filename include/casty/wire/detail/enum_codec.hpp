/// @file
/// Lets compiled code call the serialization functions of an enum, whose schema does not describe
/// its bytes.
///
/// Includes cereal.
#pragma once

#include <cstdint>
#include <string_view>

#include "casty/wire/description.hpp"
#include "casty/wire/detail/cereal_functions.hpp"
#include "casty/wire/detail/enum_functions.hpp"

namespace casty::wire::detail {

/// An enum whose functions can write and read a single value. Versioned functions cannot, because
/// cereal writes the version only before the first value in an archive.
template <class Enum>
concept enum_with_codec =
    (enum_with_minimal_form<Enum> &&
     requires(input_archive& from, Enum& value, const enum_probing::minimal_form<Enum>& stored) {
       CEREAL_LOAD_MINIMAL_FUNCTION_NAME(from, value, stored);
     }) ||
    (enum_probing::selects_other_functions<Enum> &&
     (has_serialize<input_archive, Enum> || has_free_load<input_archive, Enum>));

struct enum_codec {
  std::string_view result;  // the schema of what `save_minimal` returns; otherwise "*"
  // These convert between the bytes and the number of the enumerator, which is sign-extended. They
  // are null unless the type is an `enum_with_codec`.
  void (*write)(output_archive& to, std::uint64_t number) = nullptr;
  std::uint64_t (*read)(input_archive& from) = nullptr;
};

template <class Enum>
consteval enum_codec make_enum_codec() {
  enum_codec made{"*"};
  if constexpr (enum_with_minimal_form<Enum>) {
    if constexpr (sendable<enum_probing::minimal_form<Enum>>) {
      made.result = description_of<enum_probing::minimal_form<Enum>>;
    }
  }
  if constexpr (enum_with_codec<Enum>) {
    made.write = [](output_archive& to, std::uint64_t number) {
      const auto value = static_cast<Enum>(number);
      to(value);
    };
    made.read = [](input_archive& from) {
      Enum value{};
      from(value);
      return static_cast<std::uint64_t>(value);
    };
  }
  return made;
}
template <class Enum>
inline constexpr enum_codec made_enum_codec = detail::make_enum_codec<Enum>();

template <class Type>
inline constexpr const enum_codec* enum_codec_of = nullptr;
template <enum_with_functions Enum>
inline constexpr const enum_codec* enum_codec_of<Enum> = &made_enum_codec<Enum>;

}  // namespace casty::wire::detail
