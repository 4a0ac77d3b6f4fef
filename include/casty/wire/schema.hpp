/// @file
/// `casty::schema`: names and versions of serialized types, and conversions from older versions.
#pragma once

#include <cstdint>
#include <string_view>
#include <type_traits>
#include <utility>

#include "casty/meta/type_name.hpp"
#include "casty/wire/bytes.hpp"

namespace casty {

/// Specialize this template for your own types. All members are optional:
///
///     template <>
///     struct casty::schema<bank::Deposited> {
///       static constexpr std::string_view name = "bank.Deposited";      // default: declared name
///       static constexpr std::uint32_t version = 2;                     // default: 1
///       static constexpr std::string_view former_names[] = {"Paid"};    // can still be read
///       static bank::Deposited upcast(const bank::DepositedV1& older);  // from a lower version
///       static constexpr bool is_exact = true;                          // see `wire::is_exact`
///       static constexpr bool is_lossless = true;                       // see wire/guesses.hpp
///       static bank::Deposited sample();                                // see `wire::check_lock`
///       static constexpr std::uint32_t names_revision = 1;              // see below
///     };
///
/// A reader matches enumerators by their names, and refuses a field that has changed its place. If
/// you have exchanged names on purpose, and the stored values are right, raise `names_revision`.
///
/// A new field at the end with a default value needs no specialization: a reader defaults missing
/// fields, and skips unknown ones. Every other change of a stored type needs a new version, and an
/// upcaster from the old type. Give both types the `name` under which the data was stored.
template <class Type>
struct schema {};

/// Specialize this template to store a class as another type, before the first use of that class:
///
///     template <>
///     struct casty::stored_as<Money> {
///       static std::int64_t to_stored(const Money& money) { return money.cents(); }
///       static Money from_stored(std::int64_t cents) { return Money(cents); }
///     };
///
/// The class then has the schema, the bytes and the JSON of the other type. It needs no default
/// constructor, except in a `std::array` or a `std::unique_ptr`. `from_stored` may refuse a value
/// with an exception, but must accept all values that were ever stored.
template <class Type>
struct stored_as {
  using unspecialized = Type;
};

namespace wire {

namespace detail {

// Other enums have a compiler-defined size, and most received values would be undefined behavior.
template <class Type>
concept fixed_enum = std::is_enum_v<Type> && portable_number<std::underlying_type_t<Type>> &&
                     requires { Type{std::underlying_type_t<Type>{}}; };

template <class Type>
concept has_stored_as = requires(const Type& value) {
  stored_as<Type>::from_stored(stored_as<Type>::to_stored(value));
};

}  // namespace detail

/// A type with a `casty::stored_as`. Pointers and arrays cannot have one, and the supported numbers
/// and enums are always stored as they are.
template <class Type>
concept converted =
    (std::is_class_v<Type> || !(portable_number<Type> || detail::fixed_enum<Type> ||
                                std::is_pointer_v<Type> || std::is_array_v<Type>)) &&
    detail::has_stored_as<Type>;
template <converted Type>
using stored_form =
    std::remove_cvref_t<decltype(stored_as<Type>::to_stored(std::declval<const Type&>()))>;

/// The 64-bit hash of a description: FNV-1a (Fowler, Noll, Vo 1991).
[[nodiscard]] constexpr std::uint64_t fingerprint_of_text(std::string_view description) noexcept {
  std::uint64_t hash = 0xCBF29CE484222325U;
  for (const char letter : description) {
    hash = (hash ^ static_cast<unsigned char>(letter)) * 0x100000001B3U;
  }
  return hash;
}

namespace detail {

template <class Type>
concept has_unused_stored_as = (__is_class(Type) || __is_enum(Type)) && !converted<Type> &&
                               !requires { typename stored_as<Type>::unspecialized; };

// The name is ambiguous in this class if the schema declares it, too, in whatever form.
struct rival_upcast {
  int upcast;
};
template <class Type>
struct upcast_probe : schema<Type>, rival_upcast {};
template <class Type>
concept declares_upcast = requires { schema<Type>::version; } && !__is_final(schema<Type>) &&
                          !requires { &upcast_probe<Type>::upcast; };

struct declared {
  static constexpr std::size_t length_max = 256;

  char text[length_max] = {};
  std::size_t length = 0;
};

// Removes unnamed namespaces, which compilers spell differently.
constexpr declared without_anonymous(std::string_view pretty) noexcept {
  declared name;
  // Plain pointers: the compiler interprets each call of a member of `std::string_view`.
  const char* const end = pretty.data() + pretty.size();
  for (const char* at = pretty.data(); at != end && name.length < declared::length_max;) {
    if (*at == '{' || *at == '(') {
      const std::string_view unnamed = *at == '{' ? "{anonymous}::" : "(anonymous namespace)::";
      if (std::string_view(at, static_cast<std::size_t>(end - at)).starts_with(unnamed)) {
        at += unnamed.size();
        continue;
      }
    }
    name.text[name.length++] = *at++;
  }
  return name;
}

template <class Type>
inline constexpr declared declared_name = detail::without_anonymous(meta::detail::pretty<Type>());

// False for templates and for types local to a function, whose names depend on the compiler.
constexpr bool is_the_same_everywhere(std::string_view name) noexcept {
  for (const char letter : name) {
    if (letter == '<' || letter == '(' || letter == '{' || letter == ' ') {
      return false;
    }
  }
  return !name.empty();
}

// True if `Type` has a portable name, by its declaration or by its `casty::schema`.
template <class Type>
inline constexpr bool has_a_name = requires {
  schema<Type>::name;
} || detail::is_the_same_everywhere({declared_name<Type>.text, declared_name<Type>.length});

template <class Type>
constexpr std::string_view name() noexcept {
  if constexpr (requires { schema<Type>::name; }) {
    return schema<Type>::name;
  } else {
    constexpr std::string_view declared{declared_name<Type>.text, declared_name<Type>.length};
    static_assert(is_the_same_everywhere(declared),
                  "casty::schema: the name of a template or of a type local to a function is "
                  "not the same everywhere; name it: casty::schema<Type>::name");
    return declared;
  }
}

template <class Type>
constexpr std::uint32_t version() noexcept {
  if constexpr (requires { schema<Type>::version; }) {
    static_assert(schema<Type>::version > 0, "casty::schema: versions begin with 1");
    return schema<Type>::version;
  } else {
    return 1;
  }
}

template <class Type>
concept marked_exact = requires { requires schema<Type>::is_exact; };

template <class Type>
concept marked_lossless = requires { requires schema<Type>::is_lossless; };

// A protocol, message or state with `static constexpr bool casty_local = true;`.
template <class Type>
concept marked_local = requires { requires Type::casty_local; };

// Identifies a struct in a `field_plan`.
constexpr std::uint64_t struct_key(std::string_view name, std::uint64_t version,
                                   std::uint64_t fields) noexcept {
  return wire::fingerprint_of_text(name) + (version << 16U) + fields;
}

template <class Newer, class Older>
std::remove_cvref_t<Older> argument_of(Newer (*)(Older));

}  // namespace detail

/// The name of `Type` in serialized data: from its `casty::schema`, or as declared, with
/// namespaces.
template <class Type>
inline constexpr std::string_view name_of = detail::name<Type>();

/// The version of `Type`, from its `casty::schema`. Default: 1.
template <class Type>
inline constexpr std::uint32_t version_of = detail::version<Type>();

/// True if `name` is the current name of `Type`, or a former one.
template <class Type>
[[nodiscard]] constexpr bool is_called(std::string_view name) noexcept {
  if (name == name_of<Type>) {
    return true;
  }
  if constexpr (requires { schema<Type>::former_names; }) {
    for (const std::string_view former : schema<Type>::former_names) {
      if (name == former) {
        return true;
      }
    }
  }
  return false;
}

/// True if `casty::schema<Type>` has an upcaster from an older version.
template <class Type>
concept upcasted = requires { &schema<Type>::upcast; };

/// The argument type of the upcaster.
template <upcasted Type>
using older_of = decltype(detail::argument_of(&schema<Type>::upcast));

}  // namespace wire

}  // namespace casty
