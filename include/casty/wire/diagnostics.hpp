/// @file
/// The compile errors for types that cannot be serialized, and the warnings for types that may lose
/// data. Each names the responsible field.
#pragma once

#include "casty/core/detail/diagnostic.hpp"

namespace casty {

/// The position of a field in its struct, from 1. The position 0 stands for the whole type.
template <unsigned Position>
struct field;

/// Takes the place of the field type in an error, if the reason lies within the nested struct
/// `Type`.
template <class Type, class Place, class FieldType>
struct nested;

/// Takes the place of the field type in an error. The struct has a base class, so its fields cannot
/// be listed. Make the base a field, or write serialization functions for cereal.
struct base_class;
/// Takes the place of the field type in an error. Built-in arrays are not supported; use
/// `std::array`.
struct built_in_array;
/// Takes the place of the field type in an error. No reference can refer to a bit field, nor with
/// g++ to a field of a packed struct.
struct bit_field_or_packed;
/// Takes the place of the field type in an error. Use `std::variant`, which knows its alternative.
struct anonymous_union;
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
                "casty::wire: a field cannot be serialized; change its type, or specialize "
                "casty::stored_as for that type or for its struct (a template with supported "
                "fields needs only a name in casty::schema)");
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
                "specialize casty::stored_as for that type");
};

/// Diagnostic for a field that is a constant or a reference.
// diagnostic
template <class Type, class Place, class FieldType>
struct field_cannot_be_assigned : detail::diagnostic {
  static_assert(detail::is_free_of<field_cannot_be_assigned>,
                "casty::wire: a field cannot be read, because it is const or a reference; "
                "make it a plain value");
};

/// Warning for a container whose comparator or hash function has a state. Only the elements are
/// serialized, so the reader sorts or hashes them with the object that its own container has.
template <class Type, class Place, class Container>
struct comparator_is_not_serialized {
  template <class...>
  [[deprecated(
      "casty::wire: the state of a container's comparator or hasher is lost; use one without a "
      "state, or casty::stored_as, or set is_lossless in casty::schema (if stored bytes change, "
      "add a version and an upcaster)")]]
  static constexpr void warning() {}
};

/// Warning for a class whose only serialization functions are those of a base class.
template <class Type, class Place, class Derived>
struct only_the_base_is_serialized {
  template <class...>
  [[deprecated(
      "casty::wire: a class inherits its serialization, so its own fields are lost; give it its "
      "own functions, or casty::stored_as, or set is_lossless in casty::schema (if stored bytes "
      "change, add a version and an upcaster)")]]
  static constexpr void warning() {}
};

/// Warning for an aggregate that has more fields than its adaptation for Boost.Hana lists.
template <class Type, class Place, class Adapted>
struct field_is_not_adapted {
  template <class...>
  [[deprecated(
      "casty::wire: the adaptation for Boost.Hana leaves out a field, which is lost; list it, or "
      "set is_lossless in casty::schema")]]
  static constexpr void warning() {}
};

/// Warning for a `casty::stored_as` of an enum with a fixed type. Such an enum is always stored as
/// its number, so that existing data stays readable.
template <class Enum>
struct stored_as_is_ignored_for {
  template <class...>
  [[deprecated(
      "casty::stored_as: an enum with a fixed type is always stored as its number; remove the "
      "specialization, or wrap the enum in a class")]]
  static constexpr void warning() {}
};

}  // namespace casty
