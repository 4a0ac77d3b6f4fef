/// @file
/// The findings about a paused import, and about erasures that have left data.
#pragma once

#include <cstdint>
#include <vector>

#include "observe/node_source.hpp"
#include "runtime/services/measures.hpp"

namespace casty::observe {

void add_work_findings(std::vector<finding>& to, const detail::entity_meter& meter,
                       std::int64_t now);

}  // namespace casty::observe
