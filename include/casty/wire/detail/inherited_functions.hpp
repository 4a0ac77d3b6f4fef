/// @file
/// Finds out whether the functions that cereal would call for a class are those of a base class.
/// They then leave out the fields of the class itself.
///
/// Includes cereal.
#pragma once

#include <array>
#include <concepts>
#include <cstddef>
#include <cstdint>
#include <type_traits>
#include <utility>

#include <cereal/cereal.hpp>

#include "casty/meta/initializers.hpp"
#include "casty/wire/detail/cereal_functions.hpp"
#include "casty/wire/probing.hpp"

namespace casty::wire::detail {

// A pointer to an inherited member is a pointer into the base class.
template <class Class, class Function>
constexpr std::type_identity<Class> class_of(Function Class::* /*member*/) noexcept {
  return {};
}

enum class member_form : std::uint8_t { serialize, save, save_minimal };

struct member_inspection {};
using inspector_note = meta::detail::type_note<member_inspection, 0>;

}  // namespace casty::wire::detail

// The functions may be private, with `cereal::access` as a friend. Only code within that class can
// take their address. So this specialization, which nothing calls, defines such code as a lambda,
// and notes the lambda's type. The lambda returns the class that declares the function, or `Type`
// if the function is overloaded.
template <>
inline casty::wire::detail::member_inspection*
cereal::access::construct<casty::wire::detail::member_inspection>() {
  namespace own = casty::wire::detail;
  using archive = casty::wire::probing::output;
  [[maybe_unused]] const auto inspector = []<class Type, own::member_form Form>() {
    if constexpr (Form == own::member_form::serialize && requires {
                    own::class_of(&Type::template CEREAL_SERIALIZE_FUNCTION_NAME<archive>);
                  }) {
      return decltype(own::class_of(&Type::template CEREAL_SERIALIZE_FUNCTION_NAME<archive>)){};
    } else if constexpr (Form == own::member_form::save && requires {
                           own::class_of(&Type::template CEREAL_SAVE_FUNCTION_NAME<archive>);
                         }) {
      return decltype(own::class_of(&Type::template CEREAL_SAVE_FUNCTION_NAME<archive>)){};
    } else if constexpr (Form == own::member_form::save_minimal && requires {
                           own::class_of(
                               &Type::template CEREAL_SAVE_MINIMAL_FUNCTION_NAME<archive>);
                         }) {
      return decltype(own::class_of(&Type::template CEREAL_SAVE_MINIMAL_FUNCTION_NAME<archive>)){};
    } else {
      return std::type_identity<Type>{};
    }
  };
  (void)casty::meta::detail::write_type_note<own::inspector_note, decltype(inspector)>{};
  return nullptr;
}

namespace casty::wire::detail {

using member_inspector = decltype(noted_type(inspector_note{}))::type;

template <class Type, member_form Form>
using declaring_class =
    typename decltype(member_inspector{}.template operator()<Type, Form>())::type;

// These overloads match every class exactly. So they win against a function for a base class, and
// lose against a function for the class itself, which is more specialized.
namespace rivals {

struct chosen {};

template <class... Arguments>
chosen CEREAL_SERIALIZE_FUNCTION_NAME(Arguments&&...);
template <class... Arguments>
chosen CEREAL_SAVE_FUNCTION_NAME(Arguments&&...);
template <class... Arguments>
chosen CEREAL_SAVE_MINIMAL_FUNCTION_NAME(Arguments&&...);

template <class Type, class... Version>
concept win_against = requires(probing::output& archive, const probing::output& constant_archive,
                               Type& value, const Type& constant, Version... version) {
  { CEREAL_SERIALIZE_FUNCTION_NAME(archive, value, version...) } -> std::same_as<chosen>;
  { CEREAL_SAVE_FUNCTION_NAME(archive, constant, version...) } -> std::same_as<chosen>;
  {
    CEREAL_SAVE_MINIMAL_FUNCTION_NAME(constant_archive, constant, version...)
  } -> std::same_as<chosen>;
};

}  // namespace rivals

// A base such as `Reflected<Order>` knows the class that derives from it. A base with fields,
// such as `Identified<Order>`, may write only those fields.
template <class Base, class Type>
inline constexpr bool is_template_of = false;
template <template <class...> class Base, class... Arguments, class Type>
inline constexpr bool is_template_of<Base<Arguments...>, Type> =
    (std::is_same_v<Arguments, Type> || ...);

// A field of a derived class may lie in the padding at the end of its base, so equal sizes prove
// nothing. The sizes must stay equal with each number of further bytes.
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wnon-virtual-dtor"
template <class Class, std::size_t Bytes>
struct extended_by : Class {
  std::array<char, Bytes> further_bytes;
};
#pragma GCC diagnostic pop
template <class Base, class Type, std::size_t... Bytes>
consteval bool end_alike(std::index_sequence<Bytes...> /*padding*/) {
  return ((sizeof(extended_by<Base, Bytes + 1>) == sizeof(extended_by<Type, Bytes + 1>)) && ...);
}
template <class Base, class Type>
concept only_overrides = std::is_polymorphic_v<Base> && !std::is_final_v<Type> &&
                         std::is_destructible_v<Type> && sizeof(Base) == sizeof(Type) &&
                         detail::end_alike<Base, Type>(std::make_index_sequence<alignof(Type)>{});

// All fields of a class with standard layout are declared in one class of its hierarchy.
template <class Base, class Type>
concept reaches_fields_of =
    std::is_same_v<Base, Type> || (is_template_of<Base, Type> && std::is_empty_v<Base>) ||
    (std::is_standard_layout_v<Type> && !std::is_empty_v<Base>) || only_overrides<Base, Type>;

template <class Type, member_form Form, class... Version>
concept has_member =
    (Form == member_form::serialize &&
     requires(probing::output& archive, Type& value, Version... version) {
       cereal::access::member_serialize(archive, value, version...);
     }) ||
    (Form == member_form::save && has_member_save<probing::output, Type, Version...>) ||
    (Form == member_form::save_minimal &&
     requires(probing::output& archive, Type& value, Version... version) {
       cereal::access::member_save_minimal_non_const(archive, value, version...);
     });

template <class Type, member_form Form>
concept has_any_member = has_member<Type, Form> || has_member<Type, Form, std::uint32_t>;
template <class Type, member_form Form>
concept has_whole_member =
    has_any_member<Type, Form> && reaches_fields_of<declaring_class<Type, Form>, Type>;

template <class Type, member_form Form>
concept declares_member =
    has_any_member<Type, Form> && std::is_same_v<declaring_class<Type, Form>, Type>;
template <class Type>
concept declares_a_function =
    declares_member<Type, member_form::serialize> || declares_member<Type, member_form::save> ||
    declares_member<Type, member_form::save_minimal>;

// Initializes a base class of `Derived`, and notes the type of that base.
template <class Derived>
struct base_finder {
  using note = meta::detail::type_note<base_finder, 0>;

  template <class Base>
  static consteval auto note_base() {
    if constexpr (!meta::detail::has_note<note, Base>) {
      (void)meta::detail::write_type_note<note, Base>{};
    }
  }
  template <class Base>
    requires(std::is_base_of_v<Base, Derived> && !std::is_same_v<const Base, const Derived> &&
             requires { note_base<Base>(); })
  operator Base() const&& noexcept {
    __builtin_unreachable();
  }
};
template <class Type>
using noted_base =
    std::remove_cv_t<typename decltype(noted_type(typename base_finder<Type>::note{}))::type>;

/// An aggregate that adds neither a field nor a serialization function to its `noted_base`.
template <class Type>
concept is_written_as_its_base =
    std::is_class_v<Type> && std::is_aggregate_v<Type> && !declares_a_function<Type> &&
    rivals::win_against<Type> && rivals::win_against<Type, std::uint32_t> &&
    meta::initializer_count<Type> == 1 && meta::detail::fits_into<Type, base_finder<Type>> &&
    requires { typename noted_base<Type>; } && known_to_cereal<noted_base<Type>>;

// True if a class derives from one base, and adds no field. The base itself need not be known.
template <class Type>
concept only_renames_its_base = std::is_standard_layout_v<Type> &&
                                (!std::is_aggregate_v<Type> || meta::initializer_count<Type> == 1);

template <class Type, member_form... Forms>
consteval bool is_written_whole() {
  if constexpr (std::is_empty_v<Type> || (has_whole_member<Type, Forms> || ...)) {
    return true;
  } else {
    return !rivals::win_against<Type> || !rivals::win_against<Type, std::uint32_t> ||
           (!(has_any_member<Type, Forms> || ...) && only_renames_its_base<Type>);
  }
}

/// True if cereal writes only a base class of `Type`, which may have further fields.
template <class Type>
concept inherits_its_functions =
    std::is_class_v<Type> &&
    !detail::is_written_whole<Type, member_form::serialize, member_form::save,
                              member_form::save_minimal>();

}  // namespace casty::wire::detail
