/// @file
/// Calls the serialization functions that take a class version, while a value is written.
///
/// cereal would add each such class to a global hash table, without a lock. `CEREAL_THREAD_SAFE`
/// adds the lock, but all sources of a program must agree on that macro. So casty calls these
/// functions itself, and only reads the table.
///
/// Includes cereal.
#pragma once

#include <cstddef>
#include <cstdint>
#include <typeinfo>

#include <cereal/cereal.hpp>

#include "casty/wire/detail/cereal_functions.hpp"

namespace casty::wire::detail {

// True if cereal would select a function that `Exists`. `IsSpecified` is the matching trait for
// `cereal::specialize`.
template <class Output, class Type, template <class, class> class Exists,
          template <class, class> class IsSpecified>
concept selects =
    Exists<Type, Output>::value &&
    (!cereal::traits::is_specialized<Type, Output>::value || IsSpecified<Type, Output>::value);

template <class Output, class Type>
concept versioned_member_serialize =
    selects<Output, Type, cereal::traits::has_member_versioned_serialize,
            cereal::traits::is_specialized_member_versioned_serialize>;
template <class Output, class Type>
concept versioned_free_serialize =
    selects<Output, Type, cereal::traits::has_non_member_versioned_serialize,
            cereal::traits::is_specialized_non_member_versioned_serialize>;
template <class Output, class Type>
concept versioned_member_save = selects<Output, Type, cereal::traits::has_member_versioned_save,
                                        cereal::traits::is_specialized_member_versioned_save>;
template <class Output, class Type>
concept versioned_free_save = selects<Output, Type, cereal::traits::has_non_member_versioned_save,
                                      cereal::traits::is_specialized_non_member_versioned_save>;
template <class Output, class Type>
concept versioned_member_save_minimal =
    selects<Output, Type, cereal::traits::has_member_versioned_save_minimal,
            cereal::traits::is_specialized_member_versioned_save_minimal>;
template <class Output, class Type>
concept versioned_free_save_minimal =
    selects<Output, Type, cereal::traits::has_non_member_versioned_save_minimal,
            cereal::traits::is_specialized_non_member_versioned_save_minimal>;

// The first condition is the cheapest to compile. cereal reports a type with conflicting functions.
template <class Output, class Type>
concept written_with_version =
    (has_serialize<Output, Type, std::uint32_t> || has_member_save<Output, Type, std::uint32_t> ||
     has_free_save<Output, Type, std::uint32_t> || has_save_minimal<Output, Type, std::uint32_t>) &&
    cereal::traits::is_output_serializable<Type, Output>::value &&
    !cereal::traits::has_invalid_output_versioning<Type, Output>::value &&
    (versioned_member_serialize<Output, Type> || versioned_free_serialize<Output, Type> ||
     versioned_member_save<Output, Type> || versioned_free_save<Output, Type> ||
     versioned_member_save_minimal<Output, Type> || versioned_free_save_minimal<Output, Type>);

// The table also has the versions from a `CEREAL_CLASS_VERSION` in another source file.
template <class Type>
[[nodiscard]] std::uint32_t registered_version() {
  using table = cereal::detail::StaticObject<cereal::detail::Versions>;
  const auto lock = table::lock();
  const auto& versions = table::getInstance().mapping;
  if (const auto found = versions.find(typeid(Type).hash_code()); found != versions.end()) {
    return found->second;
  }
  return cereal::detail::Version<Type>::version;
}

template <class Output, class Type>
void write_with_version(Output& archive, const Type& value) {
  static const std::size_t type_hash = typeid(Type).hash_code();
  static const std::uint32_t version = detail::registered_version<Type>();
  archive.write_version_once(type_hash, version);
  if constexpr (versioned_member_serialize<Output, Type>) {
    cereal::access::member_serialize(archive, const_cast<Type&>(value), version);
  } else if constexpr (versioned_free_serialize<Output, Type>) {
    CEREAL_SERIALIZE_FUNCTION_NAME(archive, const_cast<Type&>(value), std::uint32_t{version});
  } else if constexpr (versioned_member_save<Output, Type>) {
    cereal::access::member_save(archive, value, version);
  } else if constexpr (versioned_free_save<Output, Type>) {
    CEREAL_SAVE_FUNCTION_NAME(archive, value, std::uint32_t{version});
  } else if constexpr (versioned_member_save_minimal<Output, Type>) {
    archive(cereal::access::member_save_minimal(archive, value, version));
  } else {
    archive(CEREAL_SAVE_MINIMAL_FUNCTION_NAME(archive, value, std::uint32_t{version}));
  }
}

}  // namespace casty::wire::detail
