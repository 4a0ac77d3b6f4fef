/// @file
/// Stops the actors with exit actions or lifecycle hooks one after the other, like destructors.
///
/// An actor usually has the refs of older ones. So the youngest sibling stops first, and the next
/// one only when the messages of that stop have been handled. A parent takes no more messages when
/// its children begin to stop, and its hooks run after theirs, as in any stop. All other actors
/// keep running meanwhile, and stop together afterwards.
#pragma once

#include <cstdint>

#include "runtime/system/engine.hpp"

namespace casty::detail {

/// After `until`, the remaining actors stop in any order. Returns false if there were no actors.
///
/// @param older_ones  The top-level actors up to this number stay, with their descendants.
bool stop_in_order(engine& system, std::uint64_t older_ones, duration until);

}  // namespace casty::detail
