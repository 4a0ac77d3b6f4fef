/// @file
/// Lists, retries and drops the stored messages of an entity, and sends it a message, for the
/// program `casty`. The folder sharding implements it.
#pragma once

#include <functional>
#include <string>

#include "casty/cluster/detail/shard_directory.hpp"
#include "casty/persistence/journal.hpp"
#include "persistence/messages/entity_task.hpp"
#include "persistence/messages/order_reports.hpp"
#include "persistence/messages/work_listing.hpp"

namespace casty::cluster {

/// See `carry_out_order`.
struct work_order {
  std::string type;
  std::string id;
  casty::detail::operator_task task;
  std::function<void(const journal_status& status, const casty::detail::work_listing& listing)>
      done;
};

/// Returns at once. Calls `done` once, from any thread.
///
/// @throws  `casty::error` with bad_argument or too_large.
void start_work_order(clustered_actor_system& node, work_order order);

/// See `run_sent_message`.
struct message_order {
  std::string type;
  std::string id;
  std::string message;
  std::string json;
  bool may_create;
  std::function<void(const casty::detail::send_report& report)> done;
};

/// Returns at once. Calls `done` once, from any thread. The message is never sent twice.
void start_message_order(clustered_actor_system& node, message_order order);

}  // namespace casty::cluster
