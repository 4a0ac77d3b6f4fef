/// @file
/// Finds out which of cereal's forms of serialization function exist for a type.
///
/// cereal's own traits instantiate over 30 classes for each type and archive. These concepts are
/// much cheaper, and decide the two common cases: a type has no function, or only a free `save` and
/// `load`. cereal decides all other cases.
///
/// Includes cereal.
#pragma once

#include <cstdint>

#include <cereal/cereal.hpp>

namespace casty::wire::detail {

// `Version` is empty, or the type of the last parameter of a versioned function.
template <class Archive, class Type, class... Version>
concept has_serialize = requires(Archive& archive, Type& value, Version... version) {
  cereal::access::member_serialize(archive, value, version...);
} || requires(Archive& archive, Type& value, Version... version) {
  CEREAL_SERIALIZE_FUNCTION_NAME(archive, value, version...);
};

template <class Archive, class Type, class... Version>
concept has_save_minimal = requires(Archive& archive, Type& value, Version... version) {
  cereal::access::member_save_minimal_non_const(archive, value, version...);
} || requires(Archive& archive, Type& value, Version... version) {
  CEREAL_SAVE_MINIMAL_FUNCTION_NAME(archive, value, version...);
};

template <class Archive, class Type, class... Version>
concept has_member_save = requires(Archive& archive, Type& value, Version... version) {
  cereal::access::member_save_non_const(archive, value, version...);
};
template <class Archive, class Type, class... Version>
concept has_free_save = requires(Archive& archive, Type& value, Version... version) {
  CEREAL_SAVE_FUNCTION_NAME(archive, value, version...);
};

template <class Archive, class Type, class... Version>
concept has_member_load = requires(Archive& archive, Type& value, Version... version) {
  cereal::access::member_load(archive, value, version...);
};
template <class Archive, class Type, class... Version>
concept has_free_load = requires(Archive& archive, Type& value, Version... version) {
  CEREAL_LOAD_FUNCTION_NAME(archive, value, version...);
};

template <class Archive, class Type, class... Version>
concept has_load_minimal = requires(Archive& archive, Type& value, Version... version) {
  cereal::access::member_load_minimal(archive, value, cereal::traits::detail::AnyConvert(),
                                      version...);
} || requires(Archive& archive, Type& value, Version... version) {
  CEREAL_LOAD_MINIMAL_FUNCTION_NAME(archive, value, cereal::traits::detail::AnyConvert(),
                                    version...);
};

// Any function that writes `Type`, except a free `save` without a version.
template <class Output, class Type>
concept has_other_writer =
    has_serialize<Output, Type> || has_member_save<Output, Type> ||
    has_save_minimal<Output, Type> || has_serialize<Output, Type, std::uint32_t> ||
    has_member_save<Output, Type, std::uint32_t> || has_save_minimal<Output, Type, std::uint32_t> ||
    has_free_save<Output, Type, std::uint32_t>;

// Any function that reads `Type`, except a free `load` without a version.
template <class Input, class Type>
concept has_other_reader =
    has_serialize<Input, Type> || has_member_load<Input, Type> || has_load_minimal<Input, Type> ||
    has_serialize<Input, Type, std::uint32_t> || has_member_load<Input, Type, std::uint32_t> ||
    has_load_minimal<Input, Type, std::uint32_t> || has_free_load<Input, Type, std::uint32_t>;

// If these hold, cereal has no choice, so an archive can call the function itself.
template <class Output, class Type>
concept has_only_free_save = has_free_save<Output, const Type> && !has_other_writer<Output, Type>;
template <class Input, class Type>
concept has_only_free_load = has_free_load<Input, Type> && !has_other_reader<Input, Type>;

}  // namespace casty::wire::detail
