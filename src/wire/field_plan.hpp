/// @file
/// Compares two schemas of a type, and tells the archives which fields only one of them has.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "casty/wire/bytes.hpp"
#include "casty/wire/codec.hpp"
#include "wire/names_plan.hpp"
#include "wire/schema_tree.hpp"

namespace casty::wire {

/// Two schemas fit if they differ only by fields at the end of structs, and by alternatives at the
/// end of variants. The exceptions:
///
/// - The other schema adds a field that cannot be skipped: it contains a ref, a `reply_to`, or a
///   type with serialization functions of its own.
/// - The other schema adds a field to the key of a map or set. Different keys could become equal.
/// - A reply within a reply differs. Its writer does not know the other schema.
///
/// Times may have the `detail::time_form` of another standard library.
///
/// For a peer, the exceptions apply in both directions, and the names of structs must be equal.
///
/// @thread  Any.
class field_plan {
 public:
  /// @param names      Of the local type. With them, the plan also compares the names.
  /// @param signature  Of the other program's names; empty if it is unknown.
  field_plan(std::string_view local, std::string_view other, detail::origin source,
             const detail::type_names* names = nullptr, std::string_view signature = {});

  [[nodiscard]] const std::string& other_schema() const noexcept { return other_text_; }
  /// `fits` does not consider them.
  [[nodiscard]] const names_plan& names() const noexcept { return names_; }
  [[nodiscard]] bool fits() const noexcept { return difference_.empty(); }
  /// Why the schemas do not fit: "field 2 of Deposit: i64 here, text there".
  [[nodiscard]] const std::string& difference() const noexcept { return difference_; }
  /// The first field that only the other schema has: "field 3 of Deposit". Empty if there is none.
  [[nodiscard]] const std::string& unknown_field() const noexcept { return unknown_field_; }
  /// The first field that only the local schema has.
  [[nodiscard]] const std::string& missing_field() const noexcept { return missing_field_; }
  /// Like `missing_field`, without casty's own structs, whose readers can do without a new field.
  [[nodiscard]] const std::string& dropped_field() const noexcept { return dropped_field_; }
  /// The same for alternatives: "alternative 3 in field 1 of Chosen".
  [[nodiscard]] const std::string& unknown_alternative() const noexcept {
    return unknown_alternative_;
  }
  [[nodiscard]] const std::string& missing_alternative() const noexcept {
    return missing_alternative_;
  }
  [[nodiscard]] bool has_same_fields() const noexcept {
    return unknown_field_.empty() && missing_field_.empty();
  }
  /// The form that times of the `local` form have in the other schema.
  [[nodiscard]] detail::time_form other_form_of(detail::time_form local) const noexcept {
    return other_forms_.at(static_cast<std::size_t>(local)).value_or(local);
  }
  /// About the memory of this object.
  [[nodiscard]] std::size_t bytes() const noexcept;

  // `key` is the `detail::struct_key` of a local struct with `known` fields.

  /// The number of fields that both schemas have.
  [[nodiscard]] std::uint64_t common_fields(std::uint64_t key, std::uint64_t known) const noexcept;
  /// Skips the fields from `known` to `stored`.
  ///
  /// @throws  `casty::error` with corrupt.
  void skip_fields(byte_reader& from, std::uint64_t key, std::uint64_t known,
                   std::uint64_t stored) const;

 private:
  class comparison;

  std::string other_text_;
  schema_tree other_;
  std::map<std::uint64_t, const schema_node*> other_structs_;    // by the key of the local struct
  std::array<std::optional<detail::time_form>, 4> other_forms_;  // by the local form
  std::string difference_;
  std::string unknown_field_;
  std::string missing_field_;
  std::string dropped_field_;
  std::string unknown_alternative_;
  std::string missing_alternative_;
  names_plan names_;
};

}  // namespace casty::wire
