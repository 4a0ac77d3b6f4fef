/// @file
/// Carries out `casty entity --send` and `casty dump`, whose replies contain the user's values.
#pragma once

#include <string>

#include "casty/actor.hpp"
#include "cluster/admin/admin_jobs.hpp"
#include "cluster/services/entity_dump.hpp"
#include "cluster/services/entity_orders.hpp"

namespace casty::cluster {

/// The result of a job is a line with a JSON object, and then so many `bytes` of output. The
/// program prints these unchanged, so that numbers and escapes stay as the gateway writes them.
///
/// @thread  The event loop.
class value_admin {
 public:
  explicit value_admin(actor_system& node) noexcept : node_(&node) {}

  /// Returns the id of a job. Its result has the fields of a `send_report`.
  [[nodiscard]] std::string send(duration now, message_order asked);
  /// The same for a `dump_page`.
  [[nodiscard]] std::string dump(duration now, dump_request asked);
  /// Until the job has ended, the object lacks `bytes`.
  ///
  /// @throws  `request_refusal` if the job is unknown, or will never end.
  [[nodiscard]] std::string take_result(const std::string& id);

 private:
  actor_system* node_;
  admin_jobs<std::string> results_;  // empty until the job has ended
};

}  // namespace casty::cluster
