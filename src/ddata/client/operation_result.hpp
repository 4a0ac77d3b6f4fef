/// @file
/// Passes the replies of a batch to the operations.
#pragma once

#include "ddata/client/batch_lanes.hpp"
#include "ddata/client/client_claims.hpp"
#include "ddata/client/client_subscriptions.hpp"
#include "ddata/client/definition_gates.hpp"

namespace casty::ddata {

struct result_context {
  batch_lanes& lanes;
  definition_gates& gates;
  client_claims& claims;
  client_subscriptions& subscriptions;
  duration now;
};

/// Completes the futures. Operations that need another step return to the lanes.
void complete(open_batch& batch, const result_context& context);

}  // namespace casty::ddata
