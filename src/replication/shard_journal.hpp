/// @file
/// The journal of the entities of a replicated shard. It passes their calls to the replicator.
#pragma once

#include <cstdint>
#include <memory>
#include <string_view>
#include <vector>

#include "casty/core/detail/fencing_token.hpp"
#include "casty/persistence/journal.hpp"
#include "persistence/skipping_journal.hpp"
#include "persistence/store_requests.hpp"
#include "replication/replicator_messages.hpp"

namespace casty::replication {

/// A journal that loses only the end of its writes.
///
/// @thread  Any.
class stream_journal : public event_journal, public detail::skipping_journal {
 public:
  /// Like `persist_as`, but replies as soon as the events have their place. They are durable when
  /// any later write of this epoch is.
  virtual void enqueue(std::uint64_t epoch, std::string_view entity, std::uint64_t previous,
                       std::vector<stored_value> events, reply_to<journal_status> done) = 0;
  /// Like `entities`.
  virtual void list(detail::list_request request, reply_to<entity_page> done) = 0;
};

/// @param token  Has the epoch of calls without a writer, and outlives the journal's use.
[[nodiscard]] std::shared_ptr<stream_journal> shard_journal(const replicator_ref& to,
                                                            std::uint32_t shard,
                                                            const detail::fencing_token& token);

}  // namespace casty::replication
