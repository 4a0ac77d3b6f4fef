/// @file
/// Detects types with serialization functions for cereal.
///
/// Includes cereal.
#pragma once

#include <cereal/cereal.hpp>
#if __has_include(<cereal/version.hpp>)
#include <cereal/version.hpp>
#endif
#if !defined(CEREAL_VERSION) || CEREAL_VERSION < 10302
#error "casty needs cereal 1.3.2 or later"
#endif

#include "casty/wire/bytes.hpp"
#include "casty/wire/detail/cereal_functions.hpp"

namespace casty::wire {

class input_archive;

// An archive that is never written to. It only checks which functions exist.
namespace probing {

struct output : cereal::OutputArchive<output> {
  output();
};

template <portable_number Number>
void save(output&, const Number&);
template <class Value>
void save(output&, const cereal::NameValuePair<Value>&);
template <class Size>
void save(output&, const cereal::SizeTag<Size>&);
template <class Number>
void save(output&, const cereal::BinaryData<Number>&);

}  // namespace probing

/// A type that cereal can write, through functions of the type or through those of cereal.
template <class Type>
concept known_to_cereal =
    // Not `has_free_save`: after a failed lookup, clang would also try the `save` of this
    // namespace, which depends on this concept. clang 22 caches the wrong result of that recursion.
    (cereal::traits::has_non_member_save<Type, probing::output>::value ||
     detail::has_other_writer<probing::output, Type> ||
     cereal::traits::is_specialized<Type, probing::output>::value) &&
    cereal::traits::is_output_serializable<Type, probing::output>::value;

namespace detail {

// True if a type that is `known_to_cereal` also has a function that reads it. `load_and_construct`
// counts, although it reads only an object behind a pointer. Needs `casty/wire/archive.hpp`.
template <class Type>
concept readable_by_cereal =
    has_other_reader<input_archive, Type> || has_free_load<input_archive, Type> ||
    cereal::traits::has_load_and_construct<Type, input_archive>::value;

}  // namespace detail

}  // namespace casty::wire
