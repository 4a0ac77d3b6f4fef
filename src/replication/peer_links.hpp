/// @file
/// Sends notes to the replicators of other members, which it looks up when it first needs them.
///
/// Notes may be lost with a link, or while a lookup fails. Their senders repeat them.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "replication/replicator_messages.hpp"
#include "replication/stream_context.hpp"

namespace casty::replication {

class peer_links {
 public:
  peer_links(const replicator_context& ctx, const stream_context& context) noexcept
      : ctx_(ctx), context_(&context) {}

  /// Sends one message to each receiver, or several if its notes are large.
  void send(const std::vector<outbox::addressed_note>& notes);
  /// Forgets the members that do not use the type any more.
  void review();
  /// @param peer  Empty: the lookup has failed.
  void found(member_id member, std::uint64_t lookup,
             const std::optional<actor_ref<peer_traffic>>& peer);
  /// Returns the members whose links have ended with this ref.
  [[nodiscard]] std::vector<member_id> lost(const actor_ref<peer_traffic>& peer);

 private:
  struct link {
    std::uint64_t lookup = 0;  // its number; 0: none has begun
    std::optional<actor_ref<peer_traffic>> peer = {};
    note_writer notes = {};
    std::vector<peer_message> waiting = {};  // for the lookup
  };

  void send_notes(member_id member, link& to);

  replicator_context ctx_;
  const stream_context* context_;
  std::uint64_t cluster_id_ = 0;     // of the links
  std::map<member_id, link> links_;  // only to users of the type
  std::uint64_t last_lookup_ = 0;
};

}  // namespace casty::replication
