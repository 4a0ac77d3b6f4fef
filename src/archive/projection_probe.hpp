/// @file
/// Finds the parts in which a projection does not reach the end of the events.
#pragma once

#include <string>
#include <vector>

#include "archive/part_client.hpp"

namespace casty::archive {

/// Appends a marker to each part, and returns those in which the projection has not stored it.
/// Parts that take no marker now are left out.
///
/// @param patience  The wait ends after this time without progress in any part, or at `deadline`.
[[nodiscard]] task<std::vector<part_ref>> parts_behind(part_client& client,
                                                       std::vector<part_ref> parts,
                                                       std::string projection, duration patience,
                                                       duration deadline = duration::max());

}  // namespace casty::archive
