/// @file
/// The memory of a struct, in which a constant expression can take the addresses of its fields.
#pragma once

namespace casty::wire::detail {

// The value is never constructed. A constant expression cannot subtract the addresses of a field
// and its struct, but it can compare the field's address with the addresses of these bytes.
template <class Struct>
union overlay {
  constexpr overlay() noexcept : nothing() {}
  overlay(const overlay&) = delete;
  overlay& operator=(const overlay&) = delete;
  constexpr ~overlay() {}  // NOLINT(modernize-use-equals-default): that one would be deleted

  char nothing;
  char bytes[sizeof(Struct)];  // NOLINT(modernize-avoid-c-arrays): no function can be called
  Struct value;
};

}  // namespace casty::wire::detail
