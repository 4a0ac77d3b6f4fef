/// @file
/// Turns JSON into casty's bytes, in one pass. The form limits the depth, because it has no cycles.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "casty/wire/json.hpp"
#include "wire/form_tree.hpp"

namespace casty::wire {

/// The rule for the fields that an object lacks.
enum class omitted_fields : bool {
  empty,  ///< Only an optional may be missing, and is then empty.
  /// An optional and a field after the `reply_to` may be missing, and get their default member
  /// initializers. Decode the bytes with `missing_fields::marked`.
  initialized,
};

/// True if the rule gives the field at `position` of a struct its default member initializer.
[[nodiscard]] bool gets_initializer(const form& type, std::size_t position, omitted_fields rule);
/// True if JSON may lack the field at `position` of a struct.
[[nodiscard]] bool may_be_omitted(const form& type, std::size_t position, omitted_fields rule);

/// True if `null` stands for an empty container, as Go writes a nil slice or map.
[[nodiscard]] bool is_empty_if_null(const form& type) noexcept;

/// Leaves a part of the gateway's 64 MiB for the body itself, and for the response.
inline constexpr std::size_t request_memory_max = std::size_t{56} << 20U;

/// The failure for JSON whose value would need too much memory.
class json_too_large : public json_error {
 public:
  using json_error::json_error;
};

struct request_bytes {
  std::string bytes;             ///< Decode them with `missing_fields::marked`.
  std::size_t memory_bytes = 0;  ///< Of the decoded message during its ask: see `memory_estimate`.
};

/// Reads the JSON of a caller. Unlike `from_json`, it refuses likely mistakes, such as a rounded
/// number, and values that are invalid for their type, such as February 31.
///
/// @param caller_name  Fills each `casty::caller`, which the JSON then must not have. Without it,
///                     such a field is an ordinary one.
/// @throws  `json_error`; `json_too_large` above `request_memory_max`.
[[nodiscard]] request_bytes read_request(const form& request, std::string_view json,
                                         omitted_fields omitted,
                                         std::optional<std::string_view> caller_name = {});

}  // namespace casty::wire
