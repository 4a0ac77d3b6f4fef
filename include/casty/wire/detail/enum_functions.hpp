/// @file
/// Detects enums with serialization functions of their own. The schema of such an enum names its
/// underlying type, like the schema of any enum, but its bytes can be anything.
///
/// Includes cereal.
#pragma once

#include <type_traits>
#include <utility>

#include <cereal/cereal.hpp>

#include "casty/wire/archive_classes.hpp"

namespace casty::wire::detail {

namespace enum_probing {

// cereal has a `save_minimal` for all enums, with these parameters. This rival makes a call
// ambiguous, unless the program has a function that is a better match than both.
template <class Archive, class Enum>
void CEREAL_SAVE_MINIMAL_FUNCTION_NAME(const Archive& archive, const Enum& value);

template <class Enum>
using minimal_form = std::remove_cvref_t<decltype(CEREAL_SAVE_MINIMAL_FUNCTION_NAME(
    std::declval<output_archive&>(), std::declval<const Enum&>()))>;

template <class Enum, cereal::specialization Form>
concept selects =
    !std::is_base_of_v<std::false_type, cereal::specialize<output_archive, Enum, Form>>;

// These functions compete with cereal's `save_minimal`, so the program has to select them.
template <class Enum>
concept selects_other_functions = selects<Enum, cereal::specialization::non_member_serialize> ||
                                  selects<Enum, cereal::specialization::non_member_load_save>;

}  // namespace enum_probing

/// An enum that the program's own `save_minimal` writes.
template <class Type>
concept enum_with_minimal_form = std::is_enum_v<Type> && requires {
  typename enum_probing::minimal_form<Type>;
} && !enum_probing::selects_other_functions<Type>;

/// An enum that a function of the program writes. Functions for other archives do not count.
template <class Type>
concept enum_with_functions = std::is_enum_v<Type> && (enum_with_minimal_form<Type> ||
                                                       enum_probing::selects_other_functions<Type>);

}  // namespace casty::wire::detail
