/// @file
/// Ends a projection at its first failure.
#pragma once

#include <exception>
#include <utility>

#include "casty/actor.hpp"
#include "casty/persistence.hpp"

namespace ledger {

/// Without a strategy, a projection waits for an unavailable journal. A command must end instead.
[[nodiscard]] inline casty::behavior<casty::projection_step> stop_at_failure(
    casty::behavior<casty::projection_step> projection) {
  const casty::one_for_one_strategy stopping{
      .decider = [](const std::exception_ptr& /*failure*/) { return casty::directive::stop; }};
  return casty::behaviors::supervise(std::move(projection), stopping);
}

}  // namespace ledger
