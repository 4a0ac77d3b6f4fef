/// @file
/// Recognizes structs that were stored without their fields. Releases up to 0.5 did that if the
/// first field had an unconstrained constructor template.
///
/// Includes cereal.
#pragma once

#include <string_view>

#include "casty/meta/fields.hpp"
#include "casty/wire/archive_classes.hpp"
#include "casty/wire/members.hpp"

namespace casty::wire::detail {

template <class Type>
concept was_stored_empty =
    derived_layout<Type> && !adapted_for_hana<Type> && meta::detail::was_counted_as_empty<Type>;

/// If the next struct in stored bytes has no fields, skips it, notifies the innermost
/// `lost_fields_watch` of the thread, and returns true. It checks the bytes instead of the schema,
/// because the schema omits the structs within a class that has functions for cereal.
///
/// @param name  Of a struct that `was_stored_empty`. It has static storage duration.
[[nodiscard]] bool skip_lost_fields(input_archive& from, std::string_view name);

/// Observes what its thread decodes while it exists. It must not exist across a `co_await`.
class lost_fields_watch {
 public:
  lost_fields_watch() noexcept;
  lost_fields_watch(const lost_fields_watch&) = delete;
  lost_fields_watch& operator=(const lost_fields_watch&) = delete;
  ~lost_fields_watch();

  /// The name of the last struct that has lost its fields. Empty if there was none.
  [[nodiscard]] std::string_view found() const noexcept { return found_; }

 private:
  mutable std::string_view found_;
  std::string_view* outer_;
};

}  // namespace casty::wire::detail
