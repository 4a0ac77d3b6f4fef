/// @file
/// `names_plan`: compares the names of a type with those of the program that has written a value.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "wire/names_signature.hpp"

namespace casty::wire {

/// Bytes have no names, so the same bytes can have another meaning in another program.
///
/// - An enumerator that has moved gets the value that it has in the reading program.
/// - An enumerator that this program lacks is refused, when a value has it.
/// - A field or an alternative that has moved refuses the whole type. So do keys that could repeat
///   and are now unique, and other functions for cereal of an enum.
/// - A name that has replaced another one is a renaming, unless some enumerator has moved, too.
///
/// @thread  Any.
class names_plan {
 public:
  names_plan() = default;
  /// @param signature  Of the other program; empty if it is unknown.
  /// @param is_peer    This program also writes values for the other one.
  names_plan(const form& local, const schema_node& other, std::string_view signature, bool is_peer);

  /// "'cents' is field 2 of Paid here, and field 1 there". Empty if the type can be read.
  [[nodiscard]] const std::string& refusal() const noexcept { return refusal_; }
  /// True if the archives need this plan.
  [[nodiscard]] bool affects_values() const noexcept { return !enums_.empty() || has_other_clock_; }
  /// Whether the other program's system clock has another unit. Only known for a type that
  /// contains a class with functions for cereal.
  [[nodiscard]] bool has_other_clock() const noexcept { return has_other_clock_; }

  /// See `detail::local_enumerator`.
  [[nodiscard]] std::int64_t local_value(std::uint64_t key, std::int64_t other) const;
  [[nodiscard]] std::int64_t other_value(std::uint64_t key, std::int64_t local) const;

 private:
  // Converts the values of an enum in one direction.
  struct value_table {
    value_table(const std::vector<std::string>& from, const std::vector<std::string>& to);
    [[nodiscard]] bool is_identity() const noexcept;
    // Nothing if the reader lacks the enumerator.
    [[nodiscard]] std::optional<std::int64_t> convert(std::int64_t value) const noexcept;
    friend bool operator==(const value_table&, const value_table&) = default;

    std::vector<std::optional<std::int64_t>> values;
    // Then a value without a name, such as a combination of flags, has lost its meaning.
    bool has_moved_name = false;
  };
  struct enum_tables {
    std::string label;
    value_table to_local;
    value_table to_other;
  };
  class comparison;

  std::string refusal_;
  std::map<std::uint64_t, enum_tables> enums_;  // by `detail::enum_key_of`
  bool has_other_clock_ = false;
};

/// Gives the values of an enum the names that they had for their writer, for JSON.
///
/// @param part  Has the names of this program.
[[nodiscard]] std::vector<std::string_view> enumerators_as_written(
    const form& part, const signature_segment& written);

}  // namespace casty::wire
