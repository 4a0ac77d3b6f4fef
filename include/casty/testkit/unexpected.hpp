/// @file
/// `unexpected`: the exception of a failed test, and functions that print values for its text.
#pragma once

#include <cstdint>
#include <ostream>
#include <stdexcept>
#include <string>
#include <string_view>
#include <type_traits>

#include "casty/core/address.hpp"
#include "casty/core/duration.hpp"
#include "casty/meta/type_name.hpp"

namespace casty::testkit {

/// Reports that an expectation in a test has failed. `what()` contains the expected and the actual
/// value, the seed of the system, and the elapsed virtual time.
class [[gnu::visibility("default")]] unexpected : public std::runtime_error {
 public:
  unexpected(std::string_view happened, std::uint64_t seed, duration elapsed);

  [[nodiscard]] std::uint64_t seed() const noexcept { return seed_; }
  /// Virtual time since the start of the system.
  [[nodiscard]] duration after() const noexcept { return elapsed_; }

 private:
  std::uint64_t seed_;
  duration elapsed_;
};

namespace detail {

// "3 s", "1500 ms": uses the largest unit without a fraction.
[[nodiscard]] std::string text_of(duration span);
[[nodiscard]] std::string quoted(std::string_view text);
[[nodiscard]] std::string printed(const void* value,
                                  void (*print)(std::ostream& to, const void* value));

template <class Value>
concept printable = requires(std::ostream& to, const Value& value) { to << value; };

// The name of the type, followed by the value if it can be printed.
template <class Value>
[[nodiscard]] std::string text_of_value(const Value& value) {
  const std::string name(meta::type_name<Value>);
  if constexpr (std::is_same_v<Value, bool>) {
    return value ? "true" : "false";
  } else if constexpr (std::is_enum_v<Value>) {
    return name + ' ' + std::to_string(static_cast<std::underlying_type_t<Value>>(value));
  } else if constexpr (std::is_convertible_v<const Value&, std::string_view>) {
    return detail::quoted(value);
  } else if constexpr (std::is_convertible_v<const Value&, any_ref>) {
    return "the ref of " + std::string(any_ref(value).path().view());
  } else if constexpr (printable<Value>) {
    return name + ' ' + detail::printed(&value, [](std::ostream& to, const void* object) {
             to << *static_cast<const Value*>(object);
           });
  } else {
    return name;
  }
}

}  // namespace detail

}  // namespace casty::testkit
