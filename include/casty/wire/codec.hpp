/// @file
/// Encodes values to bytes and decodes them. The format is derived from their types.
///
/// Includes cereal.
#pragma once

#include <cstdint>
#include <memory>
#include <string_view>
#include <type_traits>
#include <utility>

#include "casty/core/error.hpp"
#include "casty/wire/archive.hpp"
#include "casty/wire/bytes.hpp"
#include "casty/wire/description.hpp"
#include "casty/wire/detail/spelling.hpp"
#include "casty/wire/detail/type_names.hpp"
#include "casty/wire/detail/whole_value.hpp"
#include "casty/wire/guesses.hpp"
#include "casty/wire/maker.hpp"
#include "casty/wire/schema.hpp"
#include "casty/wire/serializable.hpp"

namespace casty::wire {

/// Describes serialized bytes: the name, version and schema of their type at the time when they
/// were written. The schema of a stored value also has a mark, "#[...]", with short hashes of the
/// names of its fields and enumerators.
struct type_label {
  std::string_view name;
  std::uint32_t version = 1;
  std::string_view description;
};

namespace detail {

template <class Type>
concept bears_a_name = derived_layout<Type> || (std::is_class_v<Type> && !shaped<Type>);

[[noreturn]] void throw_unreadable(const type_label& stored, const type_label& expected);

// The title of numbers and containers is their description, because they have no name.
template <class Type>
inline constexpr std::string_view label_name_of = description_of<Type>;
template <bears_a_name Type>
inline constexpr std::string_view label_name_of<Type> = name_of<Type>;

// True if `Type` is or contains a type with serialization functions of its own.
template <class Type>
inline constexpr bool has_own_functions = true;
template <sendable Type>
inline constexpr bool has_own_functions<Type> = measured<Type>.has_own_functions;

template <class Type>
inline constexpr value_kind kind_of_value{label_name_of<Type>, has_own_functions<Type>};

// A layer above may specialize `writer` and `maker` for its messages.
template <class Type>
struct writer {
  static void write(output_archive& to, const void* value) { to(*static_cast<const Type*>(value)); }
};

template <class Type>
void encode_with(byte_buffer& to, const Type& value, origin read_from) {
  if constexpr (is_guessed<Type>) {
    guess_error<Type>::see();
  }
  detail::encode_value(to, read_from, kind_of_value<Type>, &writer<Type>::write,
                       __builtin_addressof(value));
}

template <class Type>
[[nodiscard]] Type decode_with(byte_view from, missing_fields missing, origin read_from,
                               const field_plan* plan = nullptr, ref_resolver* refs = nullptr) {
  value_reading reading(kind_of_value<Type>, from, missing, read_from, plan, refs);
  try {
    Type value = maker<Type>::make(reading.archive());
    reading.end();
    return value;
  } catch (const cereal::Exception& failed) {
    reading.fail(failed);
  }
}

// The beginning of the mark in a label: see src/wire/label_marks.hpp.
inline constexpr std::string_view mark_opening = "#[";

// The labels under which this program stores a type. They have static storage duration.
struct stored_labels {
  stored_labels(const type_label& label, const type_names* compared);

  const type_names* names;
  type_label plain;   // without a mark
  type_label titled;  // for readers that compare its name; only a type with a struct has a mark
  type_label whole;   // for other readers; a type without a struct has the mark in its name
};

// Determines how stored bytes are read into a type of the same version.
struct stored_plan {
  // @throws  `casty::error` with schema_mismatch if the bytes cannot be converted.
  stored_plan(const type_label& stored, const stored_labels& local, bool* has_skipped);
  ~stored_plan();

  missing_fields missing = missing_fields::refused;
  std::shared_ptr<const field_plan> fields;
};

// True if `stored` has fields at the end of structs that `local` lacks, and is otherwise equal.
[[nodiscard]] bool has_more_fields(std::string_view stored, std::string_view local);

}  // namespace detail

template <class Type>
  requires serializable<Type> || detail::describable<Type>
inline constexpr type_label label_of{detail::label_name_of<Type>, version_of<Type>,
                                     description_of<Type>};
// A part of such a type has no portable name. `sizeof` gives the error that names the field.
template <serializable Type>
  requires(!sendable<Type>)
inline constexpr type_label label_of<Type>{{}, sizeof(explain(detail::stored_flaw<Type>{})), {}};

/// True if bytes with the name `name` contain a `Type`, in its current or an earlier version.
template <class Type>
  requires serializable<Type> || sendable<Type>
[[nodiscard]] constexpr bool is_titled(std::string_view name) noexcept {
  if constexpr (detail::bears_a_name<Type>) {
    return wire::is_called<Type>(name);
  } else {
    return name == detail::label_name_of<Type> ||
           (name.starts_with(detail::mark_opening) &&
            name.substr(name.find(']') + 1) == detail::label_name_of<Type>);
  }
}

namespace detail {

template <class Type>
[[nodiscard]] const stored_labels& labels_of() {
  static const stored_labels known(label_of<Type>, compared_names_of<Type>);
  return known;
}

// Like `is_titled`, but also accepts the spelling of another compiler; see `accept_spelling`.
template <class Type>
[[nodiscard]] bool accept_title(std::string_view name) {
  return wire::is_titled<Type>(name) ||
         detail::accept_spelling({label_name_of<Type>, spelling_of<Type>}, name);
}

}  // namespace detail

/// True if `decode_stored` finds every field of `Type` in bytes with this label, or passes them to
/// an upcaster. False if a field would get its default value, or if the bytes cannot be read.
template <serializable Type>
[[nodiscard]] bool is_complete(const type_label& stored) noexcept {
  if (stored.version == version_of<Type>) {
    return wire::extends(description_of<Type>, stored.description) &&
           wire::extends(stored.description, description_of<Type>);
  }
  if constexpr (upcasted<Type>) {
    return stored.version < version_of<Type> && wire::is_complete<older_of<Type>>(stored);
  } else {
    return false;
  }
}

/// Appends the encoded `value` to `to`. If the function throws, `to` is unchanged.
///
/// @throws  `casty::error` with `errc::bad_argument` if the nesting exceeds `nesting_max`;
///          `std::bad_alloc`; exceptions from the serialization functions of the type.
/// @cost    Linear. No allocation if `to` has enough capacity.
template <class Type>
void encode(byte_buffer& to, const Type& value) {
  if constexpr (!detail::writable<Type>) {
    decltype(explain(detail::flaw<Type>{}))::see();
  } else {
    detail::encode_with(to, value, detail::origin::peer);
  }
}

/// Like `encode`, for bytes that `decode_stored` will read. The limits that protect a node from its
/// peers do not apply: a hash table may have any number of equal keys, and shared objects may form
/// cycles and long chains.
template <class Type>
void encode_stored(byte_buffer& to, const Type& value) {
  if constexpr (!detail::writable<Type>) {
    decltype(explain(detail::flaw<Type>{}))::see();
  } else {
    if constexpr (!serializable<Type>) {
      cannot_be_read_back<decltype(explain(detail::flaw<Type>{}))>::see();
    }
    detail::encode_with(to, value, detail::origin::storage);
  }
}

/// Decodes a value, which must use all bytes of `from`. Allocates memory only for data that was
/// read.
///
/// @throws  `casty::error` with `errc::corrupt`, and the position, if the bytes are invalid.
template <class Type>
[[nodiscard]] Type decode(byte_view from) {
  if constexpr (!serializable<Type>) {
    decltype(explain(detail::flaw<Type>{}))::see();
    casty::detail::throw_error(errc::bad_argument);
  } else {
    return detail::decode_with<Type>(from, missing_fields::refused, detail::origin::peer);
  }
}

/// True if a later program has written bytes with this label: they have a higher version than
/// `Type`, or fields that `Type` lacks.
template <serializable Type>
[[nodiscard]] bool is_newer(const type_label& stored) {
  if (stored.version == version_of<Type>) {
    return detail::has_more_fields(stored.description, description_of<Type>);
  }
  if constexpr (upcasted<Type>) {
    return stored.version > version_of<Type> || wire::is_newer<older_of<Type>>(stored);
  } else {
    return stored.version > version_of<Type>;
  }
}

/// Like `decode`, for bytes that may be older than `Type`. Fields may be missing at the end of
/// structs. Bytes of a lower version are converted by the upcasters in `casty::schema`. If the
/// label is from a journal, enumerators are matched by their names, and a moved field is refused.
/// It reads all that `encode_stored` writes, so it is not meant for bytes of strangers.
///
/// @param has_skipped  If it is not null, the bytes may also have further fields at the end of
///                     structs, unless `is_exact<Type>`. Then it is set to true.
/// @throws  `casty::error` with `errc::schema_mismatch`, and both schemas, if the bytes cannot be
///          converted. With `errc::corrupt` if they are invalid.
template <serializable Type>
[[nodiscard]] Type decode_stored(const type_label& stored, byte_view from, bool* has_skipped) {
  constexpr detail::origin storage = detail::origin::storage;
  if constexpr (!sendable<Type>) {
    // `label_of` gives the error.
  } else if (stored.version == version_of<Type>) {
    const detail::stored_plan plan(stored, detail::labels_of<Type>(),
                                   is_exact<Type> ? nullptr : has_skipped);
    return detail::decode_with<Type>(from, plan.missing, storage, plan.fields.get());
  } else if constexpr (upcasted<Type>) {
    using older = older_of<Type>;
    static_assert(version_of<older> < version_of<Type>,
                  "casty::schema: upcast takes a type of a lower version");
    static_assert(wire::is_called<Type>(name_of<older>),
                  "casty::schema: the parameter of upcast needs the name of the newer type, "
                  "or one of its former names");
    if (stored.version < version_of<Type>) {
      return schema<Type>::upcast(wire::decode_stored<older>(stored, from, has_skipped));
    }
  } else if constexpr (detail::declares_upcast<Type>) {
    upcast_is_ignored<Type>::see();
  }
  detail::throw_unreadable(stored, label_of<Type>);
}
template <serializable Type>
[[nodiscard]] Type decode_stored(const type_label& stored, byte_view from) {
  return wire::decode_stored<Type>(stored, from, nullptr);
}

}  // namespace casty::wire
