/// @file
/// Lets a struct of casty declare the name under which it is stored or sent, beside its fields.
#pragma once

#include <concepts>
#include <string_view>

#include "casty/wire/schema.hpp"

namespace casty {

/// The type of the member `stored_name`. A derived struct inherits that name.
struct fixed_name {
  std::string_view text;
};

template <class Type>
  requires std::same_as<decltype(Type::stored_name), const fixed_name>
struct schema<Type> {
  static constexpr std::string_view name = Type::stored_name.text;
};

}  // namespace casty
