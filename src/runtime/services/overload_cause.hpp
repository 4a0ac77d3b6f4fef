/// @file
/// `overload_cause`: the queue because of which an ask to an entity was refused.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>

namespace casty::detail {

/// docs/reference/overload.md has a row for each.
enum class overload_cause : std::uint8_t { blocked_worker, entity, worker, start, link };
inline constexpr std::size_t overload_causes = static_cast<std::size_t>(overload_cause::link) + 1;

/// The values of the label `cause` in the metrics, by `overload_cause`.
inline constexpr std::array overload_cause_names{"blocked_worker", "entity", "worker", "start",
                                                 "link"};
static_assert(overload_cause_names.size() == overload_causes);

}  // namespace casty::detail
