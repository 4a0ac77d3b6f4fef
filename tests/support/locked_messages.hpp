/// @file
/// The messages that casty's own actors send between nodes, for tests/sharding/messages.lock.
#pragma once

#include "casty/sharding/detail/shard_parcel.hpp"
#include "casty/wire/schema_lock.hpp"
#include "persistence/messages/entity_task.hpp"
#include "persistence/messages/order_reports.hpp"
#include "persistence/messages/work_listing.hpp"
#include "sharding/storage/part_messages.hpp"

namespace locked {

using SentMessages = casty::wire::sent<
    casty::detail::shard_flush, casty::detail::shard_flushed, casty::detail::shard_call,
    casty::sharding::part_request, casty::detail::delivery_task, casty::detail::erasure_task,
    casty::detail::publication_task, casty::detail::operator_task, casty::detail::outcome_task,
    casty::detail::attempt_task, casty::detail::send_report, casty::detail::state_report,
    casty::detail::work_listing>;

}  // namespace locked
