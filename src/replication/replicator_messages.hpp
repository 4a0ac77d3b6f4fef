/// @file
/// The messages of a replicator: from its peers, from entities, from its store and from its node.
#pragma once

#include <cstdint>
#include <string>
#include <utility>

#include "casty/actor.hpp"
#include "casty/core/detail/shared_function.hpp"
#include "persistence/streams/stream_store.hpp"
#include "replication/write_queue.hpp"
#include "wire/fixed_name.hpp"

namespace casty::replication {

class replicator;

/// Notes for the replicator of another member.
struct peer_message {
  static constexpr fixed_name stored_name{"casty.replication_notes"};

  std::uint64_t cluster_id = 0;
  member_id from = 0;
  member_id to = 0;
  store_id store = 0;      // of the sender; 0: it has none that is open
  std::string notes = {};  // bytes; a string is serialized in one piece
};
struct peer_traffic : protocol<peer_message> {
  static constexpr fixed_name stored_name{"casty.replicator"};
};

/// The replicator sends it to itself. So the messages in its mailbox share a write.
struct flush_due {};
/// A call that the replicator makes in its turn.
struct replicator_call {
  detail::shared_function<void(replicator&)> call;
};

struct replicator_messages
    : protocol<peer_message, write_request, flush_due, replicator_call, journal_status,
               streams::store_description, streams::stream_page, event_page, snapshot_result,
               entity_page, event_stream_page> {};
using replicator_ref = actor_ref<replicator_messages>;
using replicator_context = actor_context<replicator_messages>;

template <class Call>
[[nodiscard]] replicator_call call_of(Call call) {
  return {detail::shared_function<void(replicator&)>(std::move(call))};
}

/// The same on all nodes.
[[nodiscard]] inline std::string replicator_name(const std::string& type) {
  return "_replicator:" + type;
}

}  // namespace casty::replication
