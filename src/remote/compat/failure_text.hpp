/// @file
/// The failures of asks in protocols 4 to 7, whose facts are codes and the ends of sentences.
#pragma once

#include <cstdint>
#include <string_view>

#include "remote/failure_notice.hpp"

namespace casty::remote::compat {

/// Returns a failure without facts, which has only codes that this version knows.
[[nodiscard]] sent_failure failure_for_older_peer(std::uint16_t version, sent_failure failure);

/// Finds the facts in the code and the reason, and removes their words from the reason.
///
/// @param request  The name of the request that fails; empty if it is not known.
[[nodiscard]] sent_failure failure_from_older_peer(sent_failure failure, std::string_view request);

}  // namespace casty::remote::compat
