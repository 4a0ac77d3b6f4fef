/// @file
/// The compile errors for types that cannot be serialized, or that would lose data. Each names the
/// responsible field.
#pragma once

#include <type_traits>

#include "casty/core/detail/diagnostic.hpp"
#include "casty/meta/type_name.hpp"
#include "casty/wire/schema.hpp"

namespace casty {

/// The position of a field in its struct, from 1. The position 0 stands for the whole type.
template <unsigned Position>
struct field;

/// Takes the place of the field type in an error, if the reason lies within the nested struct
/// `Type`.
template <class Type, class Place, class FieldType>
struct nested;

/// Takes the place of the field type in an error. The struct has a base class, so its fields cannot
/// be listed. Adapt the struct for Boost.Hana.
struct base_class;
/// Takes the place of the field type in an error. A struct with a built-in array must be adapted
/// for Boost.Hana.
struct built_in_array;
/// Takes the place of the field type in an error. No reference can refer to a bit field, nor with
/// g++ to a field of a packed struct.
struct bit_field_or_packed;
/// Takes the place of the field type in an error. Use `std::variant`, which knows its alternative.
struct anonymous_union;
/// Takes the place of the field type in an error. Adapt the outer struct for Boost.Hana.
struct anonymous_struct;
/// Takes the place of the field type in an error. The struct has more than 100 fields, where each
/// element of a built-in array counts, or a `std::tuple_size` that hides its fields.
template <class Type>
struct unknown_fields_of;
/// Takes the place of the field type in an error. cereal can write `Type`, but not read it.
template <class Type>
struct without_load_function;
/// Takes the place of the field type in an error. `Type` has `casty_local = true`.
template <class Type>
struct marked_as_local;

namespace wire::detail {

// The reason at the end of a path through nested structs.
template <class FieldType>
struct innermost : std::type_identity<FieldType> {};
template <class Type, class Place, class FieldType>
struct innermost<nested<Type, Place, FieldType>> : innermost<FieldType> {};

template <class FieldType, class... Reasons>
concept caused_by = (std::is_same_v<typename innermost<FieldType>::type, Reasons> || ...);

// A type of std_types.hpp. Compares names, because the headers of these types are expensive.
template <class Type>
concept optional_std_type = meta::detail::pretty<Type>().starts_with("std::") &&
                            (meta::type_name<Type>.starts_with("bitset<") ||
                             meta::type_name<Type>.starts_with("complex<") ||
                             meta::type_name<Type>.starts_with("expected<"));

}  // namespace wire::detail

/// Diagnostic for a `Type` that cannot be serialized. The field at this position is, or contains, a
/// `FieldType` for one of these reasons:
///
/// - It is neither a number, an enum with a fixed type (`enum class`, `enum e : int`), an
///   aggregate, a container of these, nor a type with a `casty::stored_as`, or with serialization
///   functions for cereal.
/// - It is a container whose elements take no bytes.
/// - It is stored or sent to other nodes, but its name depends on the compiler, as the name of a
///   template does. Set a name in `casty::schema`.
/// - It is a time point of another clock than `std::chrono::system_clock`.
// diagnostic
template <class Type, class Place, class FieldType>
struct cannot_be_serialized : detail::diagnostic {
  static_assert(detail::is_free_of<cannot_be_serialized>,
                "casty::wire: a field cannot be serialized; change its type, specialize "
                "casty::stored_as for that type, or list a class's members in "
                "BOOST_HANA_ADAPT_STRUCT (a template also needs a name in casty::schema)");
};

template <class Type, class Place, class FieldType>
  requires wire::detail::caused_by<FieldType, base_class, built_in_array, anonymous_struct>
struct cannot_be_serialized<Type, Place, FieldType> : detail::diagnostic {
  static_assert(detail::is_free_of<cannot_be_serialized>,
                "casty::wire: a field cannot be serialized, because its struct has a base class, a "
                "built-in array or an anonymous struct; list all fields, also inherited ones, in "
                "BOOST_HANA_ADAPT_STRUCT(Struct, fields...)");
};

template <class Type, class Place, class FieldType>
  requires wire::detail::caused_by<FieldType, bit_field_or_packed, anonymous_union>
struct cannot_be_serialized<Type, Place, FieldType> : detail::diagnostic {
  static_assert(detail::is_free_of<cannot_be_serialized>,
                "casty::wire: a field cannot be serialized, because it is a bit field, a union or "
                "packed; specialize casty::stored_as for its struct, or list the fields of a "
                "packed struct in BOOST_HANA_ADAPT_STRUCT");
};

template <class Type, class Place, class FieldType>
  requires std::is_enum_v<typename wire::detail::innermost<FieldType>::type>
struct cannot_be_serialized<Type, Place, FieldType> : detail::diagnostic {
  static_assert(detail::is_free_of<cannot_be_serialized>,
                "casty::wire: a field cannot be serialized, because its enum has no fixed "
                "portable type; declare it as `enum Name : int`, or give it a casty::stored_as");
};

template <class Type, class Place, class FieldType>
  requires wire::detail::optional_std_type<typename wire::detail::innermost<FieldType>::type>
struct cannot_be_serialized<Type, Place, FieldType> : detail::diagnostic {
  static_assert(detail::is_free_of<cannot_be_serialized>,
                "casty::wire: a field cannot be serialized, because its standard type has no "
                "schema; include casty/wire/std_types.hpp in place of cereal's header for the "
                "type, or specialize casty::stored_as for it");
};

template <class Type, class Place, class Local>
struct cannot_be_serialized<Type, Place, marked_as_local<Local>> : detail::diagnostic {
  static_assert(detail::is_free_of<cannot_be_serialized>,
                "casty::wire: a type with casty_local cannot be stored or reach another node; use "
                "it only within its process, or remove the mark");
};

/// Diagnostic for a field whose type has no default constructor. A value is decoded into a
/// default-constructed one, so add that constructor, or a `casty::stored_as`.
// diagnostic
template <class Type, class Place, class FieldType>
struct field_needs_a_default_constructor : detail::diagnostic {
  static_assert(detail::is_free_of<field_needs_a_default_constructor>,
                "casty::wire: a field cannot be read, because its type has no default constructor; "
                "add one, or specialize casty::stored_as for that type");
};

/// Diagnostic for a field that is a constant or a reference.
// diagnostic
template <class Type, class Place, class FieldType>
struct field_cannot_be_assigned : detail::diagnostic {
  static_assert(detail::is_free_of<field_cannot_be_assigned>,
                "casty::wire: a field cannot be read, because it is const or a reference; "
                "make it a plain value");
};

/// Diagnostic for an accessor of Boost.Hana that returns a copy or a constant, as a getter does.
// diagnostic
template <class Type, class Place, class Result>
struct accessor_is_read_only : detail::diagnostic {
  static_assert(detail::is_free_of<accessor_is_read_only>,
                "casty::wire: a field cannot be read, because its accessor for Boost.Hana returns "
                "a copy or a constant; write `[](auto& self) -> auto& { ... }`, or specialize "
                "casty::stored_as for the class");
};

// diagnostic
/// Diagnostic for `wire::encode_stored` with a type that can only be written. `Reason` is the
/// diagnostic that decoding would give.
template <class Reason>
struct cannot_be_read_back : detail::diagnostic {
  static_assert(detail::is_free_of<cannot_be_read_back>,
                "casty::wire::encode_stored: the type has a const field, only a save or only "
                "getters, so it cannot be read back; make it readable, or call wire::encode");
};

// diagnostic
/// Diagnostic for a container whose comparator or hash function has a state. Only the elements are
/// serialized, so the reader sorts or hashes them with the object that its own container has.
template <class Type, class Place, class Container>
struct comparator_is_not_serialized : detail::diagnostic {
  static_assert(detail::is_free_of<comparator_is_not_serialized>,
                "casty::wire: the state of a container's comparator or hasher is lost; use one "
                "without a state, or casty::stored_as, or set is_lossless in casty::schema (if "
                "stored bytes change, add a version and an upcaster)");
};

// diagnostic
/// Diagnostic for a class whose only serialization functions are those of a base class.
template <class Type, class Place, class Derived>
struct only_the_base_is_serialized : detail::diagnostic {
  static_assert(detail::is_free_of<only_the_base_is_serialized>,
                "casty::wire: a class inherits its serialization, so its own fields are lost; give "
                "it its own functions, or casty::stored_as, or set is_lossless in casty::schema "
                "(if stored bytes change, add a version and an upcaster)");
};

// diagnostic
/// Diagnostic for a struct that has more fields than its adaptation for Boost.Hana lists.
template <class Type, class Place, class Adapted>
struct field_is_not_adapted : detail::diagnostic {
  static_assert(detail::is_free_of<field_is_not_adapted>,
                "casty::wire: the adaptation for Boost.Hana leaves out a field, which is lost; "
                "list it, or set is_lossless in casty::schema");
};

// diagnostic
/// Diagnostic for an adaptation whose names cannot identify the fields in a schema or in JSON.
template <class Type, class Place, class Adapted>
struct adapted_name_is_ambiguous : detail::diagnostic {
  static_assert(detail::is_free_of<adapted_name_is_ambiguous>,
                "casty::wire: the adaptation for Boost.Hana repeats a name, or has one of "
                "/{}<>,=*^ in a name; list each field once under a plain name (for a stored type, "
                "add a version and an upcaster)");
};

// diagnostic
/// Diagnostic for an `upcast` in `casty::schema` whose parameter type cannot be deduced.
template <class Type>
struct upcast_is_ignored : detail::diagnostic {
  static_assert(
      detail::is_free_of<upcast_is_ignored>,
      "casty::schema: an upcast that is overloaded, a template or private is never called; keep "
      "one public function for the previous version, and give that version its own upcast");
};

// diagnostic
/// Diagnostic for a `casty::stored_as` without effect. It is malformed, or it would change the
/// bytes that release 0.5 has stored.
template <class Type>
struct stored_as_is_ignored : detail::diagnostic {
  static_assert(detail::is_free_of<stored_as_is_ignored>,
                "casty::stored_as: other functions write this type, as they did in release 0.5; "
                "add `static constexpr bool replaces_functions = true;` to the specialization, "
                "unless such data is stored");
};

template <class Type>
  requires(!wire::detail::has_stored_as<Type> && !wire::detail::fixed_enum<Type>)
struct stored_as_is_ignored<Type> : detail::diagnostic {
  static_assert(
      detail::is_free_of<stored_as_is_ignored>,
      "casty::stored_as: the specialization is ignored; give it the public static functions "
      "`Stored to_stored(const Type&)` and `Type from_stored(Stored)`, or remove it");
};

template <wire::detail::fixed_enum Enum>
struct stored_as_is_ignored<Enum> : detail::diagnostic {
  static_assert(detail::is_free_of<stored_as_is_ignored>,
                "casty::stored_as: an enum with a fixed type is always stored as its number; "
                "remove the specialization, or wrap the enum in a class");
};

}  // namespace casty
