/// @file
/// The activity of a system between two readings of its metrics, in JSON: rates, times and load.
#pragma once

#include <cstdint>
#include <string>

#include "casty/runtime/metrics.hpp"
#include "runtime/scheduler/worker_pool.hpp"

namespace casty::observe {

struct reading {
  metrics_snapshot metrics;
  std::int64_t taken_at = 0;
};

/// Has the members `interval_seconds`, `rates`, `totals`, `times`, `workers`, `messages`, `actors`,
/// `stored_work` and `entity_types`.
[[nodiscard]] std::string activity_json(detail::worker_pool& system, const reading& earlier,
                                        const reading& later);

/// Has the members `failures` and `dead_letters`.
[[nodiscard]] std::string losses_json(const detail::system_services& system);

}  // namespace casty::observe
