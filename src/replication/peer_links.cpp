#include "replication/peer_links.hpp"

#include <utility>

#include "casty/cluster/system.hpp"
#include "replication/replicator.hpp"

namespace casty::replication {

namespace {

// A message ends after the note that passes this size. With the largest record, it fits a frame.
constexpr std::size_t message_bytes = std::size_t{1} << 20U;
// No records are sent before the peer has replied, so these messages are small.
constexpr std::size_t waiting_messages_max = 64;

}  // namespace

void peer_links::send(const std::vector<outbox::addressed_note>& notes) {
  for (const auto& [member, content] : notes) {
    auto known = links_.find(member);
    if (known == links_.end()) {
      if (!context_->view->users.contains(member)) {
        continue;
      }
      known = links_.try_emplace(member).first;
    }
    link& to = known->second;
    to.notes.append(content);
    // The reply to a piece must not wait for the next one.
    if (to.notes.size() >= message_bytes || std::holds_alternative<page_piece>(content.body)) {
      send_notes(member, to);
    }
  }
  for (auto& [member, to] : links_) {
    if (to.notes.size() != 0) {
      send_notes(member, to);
    }
  }
}

void peer_links::send_notes(member_id member, link& to) {
  const cluster::copy_view& view = *context_->view;
  peer_message message{view.cluster_id, view.self, member, context_->store, to.notes.take()};
  if (to.peer) {
    to.peer->tell(std::move(message));
    return;
  }
  if (to.waiting.size() < waiting_messages_max) {
    to.waiting.push_back(std::move(message));
  }
  if (to.lookup != 0) {
    return;
  }
  to.lookup = ++last_lookup_;
  auto reply =
      node_of(ctx_.system())
          .lookup<peer_traffic>("/user/" + replicator_name(context_->type), view.users.at(member));
  ctx_.pipe_to_self(
      std::move(reply), [member, lookup = to.lookup](const result<actor_ref<peer_traffic>>& ended) {
        return call_of([member, lookup, peer = ended ? std::optional(*ended) : std::nullopt](
                           replicator& self) { self.peers().found(member, lookup, peer); });
      });
}

void peer_links::found(member_id member, std::uint64_t lookup,
                       const std::optional<actor_ref<peer_traffic>>& peer) {
  const auto known = links_.find(member);
  if (known == links_.end() || known->second.lookup != lookup) {
    return;
  }
  if (!peer) {
    links_.erase(known);
    return;
  }
  known->second.peer = peer;
  // Two links may have the same ref, one after the other. Only its first watch counts.
  ctx_.watch_with(*peer, call_of([ended = *peer](replicator& self) { self.peer_lost(ended); }));
  for (peer_message& each : std::exchange(known->second.waiting, {})) {
    peer->tell(std::move(each));
  }
}

std::vector<member_id> peer_links::lost(const actor_ref<peer_traffic>& peer) {
  std::vector<member_id> members;
  std::erase_if(links_, [&](const auto& each) {
    if (each.second.peer == peer) {
      members.push_back(each.first);
    }
    return each.second.peer == peer;
  });
  return members;
}

// The members of a new cluster get the same numbers again.
void peer_links::review() {
  const cluster::copy_view& view = *context_->view;
  const bool is_new = std::exchange(cluster_id_, view.cluster_id) != view.cluster_id;
  std::erase_if(links_,
                [&](const auto& each) { return is_new || !view.users.contains(each.first); });
}

}  // namespace casty::replication
