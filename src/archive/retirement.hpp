/// @file
/// Retires a projection in the parts in which it is behind, for `casty cluster retire`.
#pragma once

#include <string>

#include "archive/part_client.hpp"

namespace casty::archive {

/// See sharding/storage/projection_marks.hpp.
///
/// @throws  `casty::error` with bad_argument if the type has never had that projection.
[[nodiscard]] task<void> retire_projection(part_client& client, std::string type, std::string name);

}  // namespace casty::archive
