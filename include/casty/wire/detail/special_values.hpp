/// @file
/// Writes and reads the types of special_types.hpp: those with a `casty::stored_as` or with their
/// own functions, pointers, and cereal's wrappers for base classes and deferred data.
///
/// Each function serves both archives. `Value` may be const if it is written.
///
/// Includes cereal.
#pragma once

#include <bit>
#include <cstddef>
#include <functional>
#include <memory>
#include <type_traits>
#include <typeinfo>
#include <utility>

#include <cereal/cereal.hpp>

#include "casty/core/detail/diagnostic.hpp"
#include "casty/wire/archive_classes.hpp"
#include "casty/wire/detail/class_versions.hpp"
#include "casty/wire/detail/object_tracker.hpp"
#include "casty/wire/detail/one_encoding.hpp"
#include "casty/wire/detail/polymorphic.hpp"
#include "casty/wire/detail/special_types.hpp"
#include "casty/wire/diagnostics.hpp"
#include "casty/wire/elements.hpp"

namespace casty {

// diagnostic
/// Diagnostic for a `long double`, `wchar_t` or `__int128` in a serialization function for cereal.
template <class Number>
struct number_is_not_portable : detail::diagnostic {
  static_assert(detail::is_free_of<number_is_not_portable>,
                "casty::wire: a serialization function uses a number whose format depends on the "
                "platform; convert it, or specialize casty::stored_as for it");
};

namespace wire::detail {

template <class Archive>
concept writes = std::is_same_v<Archive, output_archive>;

template <class Archive, class Type>
concept has_function_for =
    (writes<Archive> && cereal::traits::is_output_serializable<Type, Archive>::value) ||
    (!writes<Archive> && cereal::traits::is_input_serializable<Type, Archive>::value);

// Calls the function that cereal would choose.
template <class Archive, class Value>
void call_function(Archive& archive, Value& value) {
  using cereal::epilogue, cereal::prologue;
  using plain = std::remove_const_t<Value>;
  if constexpr (!writes<Archive>) {
    if constexpr (has_only_free_load<Archive, Value>) {
      prologue(archive, value);
      (void)CEREAL_LOAD_FUNCTION_NAME(archive, value);
      epilogue(archive, value);
    } else {
      static_cast<cereal::InputArchive<Archive>&>(archive)(value);
    }
  } else if constexpr (has_only_free_save<Archive, plain>) {
    prologue(archive, value);
    (void)CEREAL_SAVE_FUNCTION_NAME(archive, std::as_const(value));
    epilogue(archive, value);
  } else if constexpr (written_with_version<Archive, plain>) {
    prologue(archive, value);
    detail::write_with_version(archive, value);
    epilogue(archive, value);
  } else {
    static_cast<cereal::OutputArchive<Archive>&>(archive)(value);
  }
}

template <class Archive, class Value>
void convert_value(Archive& archive, Value& value) {
  using plain = std::remove_const_t<Value>;
  const auto start = archive.tracker().now();
  if constexpr (writes<Archive>) {
    const stored_form<plain>& stored = stored_as<plain>::to_stored(std::as_const(value));
    archive(stored);
  } else {
    value =
        static_cast<plain>(stored_as<plain>::from_stored(maker<stored_form<plain>>::make(archive)));
  }
  if constexpr (may_be_tracked<stored_form<plain>>) {
    archive.tracker().expire(start, held_by::shared_pointer);
  }
}

// The schema does not show what a class's own functions write. There, a `stored_as` for an enum or
// a number must not change the bytes that cereal produces without it.
template <class Archive, class Value>
void process_converted(Archive& archive, Value& value) {
  using cereal::epilogue, cereal::prologue;
  if constexpr (!std::is_class_v<Value>) {
    if constexpr (has_function_for<Archive, std::remove_const_t<Value>>) {
      if (archive.functions().is_running) {
        return detail::call_function(archive, value);
      }
    }
  }
  prologue(archive, value);
  detail::convert_value(archive, value);
  epilogue(archive, value);
}
template <class Archive, class Numbers>
void process_converted_numbers(Archive& archive, Numbers& numbers) {
  if (archive.functions().is_running) {
    detail::call_function(archive, numbers);
  } else if constexpr (!counted<std::remove_const_t<Numbers>>) {
    for (auto& each : numbers) {
      archive(each);
    }
  } else if constexpr (writes<Archive>) {
    wire::save_elements(archive, numbers);
  } else {
    wire::load_elements(archive, numbers);
  }
}

// Deferred data follows the outermost class with its own functions, which may be moved afterwards.
template <class Archive, class Value>
void process_opaque(Archive& archive, Value& value) {
  if constexpr (optional_std_type<std::remove_const_t<Value>>) {
    (void)&encoding_note<std::remove_const_t<Value>, encoded_by::functions>;
  }
  const own_function_scope scope(archive.functions());
  const auto start = archive.tracker().now();
  detail::call_function(archive, value);
  if (scope.is_outermost() && archive.tracker().now().deferments != start.deferments) {
    archive.tracker().finish(start, archive.bytes());
  }
}

template <class Archive, class Data>
void process_deferred(Archive& archive, const cereal::DeferredData<Data>& deferred) {
  using plain = std::remove_cvref_t<Data>;
  std::function<void()> process = [&archive, data = deferred]() mutable { archive(data.value); };
  std::function<void()> repeat;
  if constexpr (std::is_default_constructible_v<plain> && writes<Archive>) {
    repeat = process;
  } else if constexpr (std::is_default_constructible_v<plain>) {
    repeat = [&archive] {
      struct holder {  // `plain` may be an array
        plain data;
      };
      auto discarded = holder();
      archive(discarded.data);
    };
  }
  archive.tracker().defer(std::move(process), std::move(repeat));
}

// As in cereal, a base class has no prologue and epilogue of its own.
template <class Archive, class Base>
void process_base(Archive& archive, Base* base) {
  using plain = std::remove_const_t<Base>;
  if constexpr (requires { requires converted<plain> && (!ignores_stored_as<plain>); }) {
    archive.enter();
    detail::convert_value(archive, *base);
    archive.leave();
  } else if constexpr (requires {
                         requires writes<Archive> && written_with_version<Archive, plain>;
                       }) {
    archive.enter();
    detail::write_with_version(archive, *base);
    archive.leave();
  } else {
    // The constructor would register `Base` as its own base class.
    auto wrapper = std::bit_cast<cereal::base_class<Base>>(base);
    static_cast<std::conditional_t<writes<Archive>, cereal::OutputArchive<Archive>,
                                   cereal::InputArchive<Archive>>&>(archive)(wrapper);
  }
}

template <class Archive, class Pointer>
void process_pointer(Archive& archive, Pointer& pointer) {
  using part = std::remove_cv_t<typename Pointer::element_type>;
  // The schema of any other base would state fields that a derived class does not match.
  if constexpr (requires {
                  requires std::is_polymorphic_v<part> && opaque_class<part> && (!converted<part>);
                }) {
    static_assert(polymorphic::serialized_base<part>::is_listed);
  }
  const auto start = archive.tracker().now();
  detail::call_function(archive, pointer);
  if constexpr (may_be_tracked<part>) {
    constexpr bool is_shared = is_instance_of<std::remove_const_t<Pointer>, std::shared_ptr>;
    archive.tracker().hold(start, is_shared ? held_by::shared_pointer : held_by::unique_pointer);
  }
}

// The writer's elements do not move. They expire, too, so that it refuses what cannot be read.
template <class Archive, class Value>
void process_moving(Archive& archive, Value& value, held_by owner_max) {
  const auto start = archive.tracker().now();
  detail::call_function(archive, value);
  archive.tracker().expire(start, owner_max);
}

template <class Archive, class Value>
void process_special(Archive& archive, Value& value) {
  using plain = std::remove_const_t<Value>;
  if constexpr (ignores_stored_as<plain>) {
    stored_as_is_ignored<plain>::see();
  } else if constexpr (converted<plain>) {
    detail::process_converted(archive, value);
  } else if constexpr (has_converted_numbers<plain>) {
    detail::process_converted_numbers(archive, value);
  } else if constexpr (is_instance_of<plain, cereal::DeferredData>) {
    detail::process_deferred(archive, value);
  } else if constexpr (is_instance_of<plain, cereal::base_class>) {
    detail::process_base(archive, value.base_ptr);
  } else if constexpr (is_instance_of<plain, cereal::virtual_base_class>) {
    static const std::size_t type_hash = typeid(plain).hash_code();
    if (archive.tracker().add_base(type_hash, value.base_ptr)) {
      detail::process_base(archive, value.base_ptr);
    }
  } else if constexpr (owning_pointer<plain>) {
    detail::process_pointer(archive, value);
  } else if constexpr (is_instance_of<plain, cereal::MapItem>) {
    // The map destroys an item whose key it already has.
    detail::process_moving(archive, value, held_by::unique_pointer);
  } else if constexpr (moves_tracked_parts<plain>) {
    detail::process_moving(archive, value, held_by::value);
  } else if constexpr (opaque_class<plain>) {
    detail::process_opaque(archive, value);
  } else if constexpr (has_function_for<Archive, plain>) {
    detail::call_function(archive, value);
  } else {
    number_is_not_portable<plain>::see();
  }
}

}  // namespace wire::detail

}  // namespace casty
