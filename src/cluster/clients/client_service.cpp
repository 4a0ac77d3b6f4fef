#include "cluster/clients/client_service.hpp"

#include <algorithm>
#include <cstddef>
#include <vector>

#include "cluster/services/hosted_types.hpp"

namespace casty::cluster {

namespace {

// Each notice causes a poll. With many clients, several changes share one, and former owners
// forward the messages meanwhile.
constexpr std::int64_t notice_delay_a_client_ns = 200'000;

duration session_timeout_of(const cluster_timing& timing) {
  return lengthened(timing.member_lease) + timing.removal_delay;
}

}  // namespace

// While a rolling update changes the form of a type, its other members also store events, and so
// accept requests that are applied once.
//
// The form is gossip, which may arrive after the type's last change in the agreed log. So updates
// repeat a newly hosted type until each client has either polled or lost its session.
void client_service::mark_if_hosted(client_update& update, const std::string& type,
                                    state_cursor known) {
  const cluster_state& state = *host_.state();
  const auto hosts_type = [&records = core_()->records(),
                           key = hosted_key(type)](const auto& each) {
    return records.find(each.first, key) != nullptr;
  };
  if (!state.get().shards.contains(type) || std::ranges::none_of(state.members(), hosts_type)) {
    hosted_since_.erase(type);
    return;
  }
  const duration now = transport_.boot_time();
  const duration age = now - hosted_since_.try_emplace(type, now).first->second;
  if (!update.types.contains(type)) {
    if (age > session_timeout_of(state.get().timing)) {
      return;
    }
    update.types[type] = changes_of(state.get(), type, known);
  }
  update.types[type].is_hosted = true;
}

void client_service::serve(const net::node_identity& from, const client_poll& poll) {
  const cluster_state* const state = host_.state();
  const duration now = transport_.boot_time();
  if (state == nullptr || !core_()->leads_at(now)) {
    const member* const leader =
        state == nullptr ? nullptr : state->find_log(core_()->log().leader);
    reply(from.address, poll, client_redirect{leader == nullptr ? "" : leader->node.address});
    return;
  }
  if (const auto open = proposing_.find(from.address); open != proposing_.end()) {
    open->second = poll;
    return;
  }
  const cluster_state::content& agreed = state->get();
  const member_id id = poll.id == 0 ? agreed.clients.id_at(from.address) : poll.id;
  const auto row = agreed.clients.rows.find(id);
  // A store of the agreed log may have gone back to a backup.
  const bool is_of_this_log =
      poll.id == 0 || (poll.cluster_id == agreed.cluster_id && poll.cursor.index <= agreed.index);
  if (!is_of_this_log || row == agreed.clients.rows.end() || row->second.address != from.address ||
      row->second.session != poll.session) {
    if (poll.id == 0 && !poll.is_leaving) {
      admit(from, poll);
    } else {
      reply(from.address, poll, client_removal{});
    }
  } else if (poll.is_leaving) {
    propose(from, poll, remove_members{{id}});
  } else if (leases_->renew(now, id, poll.cursor.index)) {
    updated_[id] = from.address;
    client_update update = update_for(*state, poll, id);
    for (const std::string& type : poll.new_types) {
      mark_if_hosted(update, type, {});
    }
    for (const std::string& type : poll.known_types) {
      mark_if_hosted(update, type, poll.cursor);
    }
    reply(from.address, poll, std::move(update));
  }
}

void client_service::admit(const net::node_identity& from, const client_poll& poll) {
  const cluster_state& state = *host_.state();
  const client_table& clients = state.get().clients;
  const auto admitting =
      std::ranges::count_if(proposing_, [](const auto& each) { return each.second.id == 0; });
  if (clients.rows.size() + static_cast<std::size_t>(admitting) >= clients_max_ &&
      clients.id_at(from.address) == 0) {
    reply(
        from.address, poll,
        client_refusal{true, "the cluster has its clients_max of " + std::to_string(clients_max_) +
                                 " clients; see casty cluster clients"});
    return;
  }
  propose(from, poll,
          admit_client{
              {from.address, poll.session, poll.label, node_.source_of(from), from.incarnation}});
}

void client_service::propose(const net::node_identity& from, const client_poll& poll,
                             const change& wanted) {
  proposing_[from.address] = poll;
  host_.propose(wanted, [this, from](change_result result) {
    const auto open = proposing_.extract(from.address);
    if (result == change_result::applied && !open.empty()) {
      serve(from, open.mapped());
    }
  });
}

// The membership may be among the callers, and would end at an error.
void client_service::reply(const std::string& address, const client_poll& poll,
                           decltype(client_reply::content) content) {
  client_reply made{poll.number, poll.sent_at, core_() == nullptr ? 0 : core_()->cluster_id(),
                    std::move(content)};
  std::vector<std::byte> bytes = encode(made);
  if (bytes.size() >= net::frame_bytes_max) {
    made.content =
        client_refusal{false, "the types of this client have too many shards for one message"};
    bytes = encode(made);
  }
  refusals_ += std::holds_alternative<client_refusal>(made.content) ? 1U : 0U;
  node_.send_best_effort(address, net::lane::control, bytes);
}

void client_service::state_changed(const cluster_state& state, member_id /*self*/) {
  const std::map<member_id, client_row>& clients = state.get().clients.rows;
  std::erase_if(updated_, [&](const auto& each) { return !clients.contains(each.first); });
  if (clients.empty()) {
    return;
  }
  node_.set_client_session_timeout(session_timeout_of(state.get().timing));
  std::uint64_t changed_at = 0;
  for (const auto& [name, type] : state.get().shards) {
    changed_at = std::max(changed_at, last_change_of(state, name));
  }
  if (changed_at == types_changed_at_ && leader_ == state.get().leader &&
      members_ == state.members()) {
    return;
  }
  types_changed_at_ = changed_at;
  leader_ = state.get().leader;
  members_ = state.members();
  if (notifying_ == nullptr && !updated_.empty()) {
    notifying_ = transport_.after(
        duration::nanoseconds(std::ssize(clients) * notice_delay_a_client_ns), [this] {
          for (const auto& [id, address] : std::exchange(updated_, {})) {
            reply(address, {}, client_notice{});
          }
          notifying_.reset();
        });
  }
}

void client_service::member_ended(const member_ending& /*ending*/) {
  proposing_.clear();
  updated_.clear();
}

}  // namespace casty::cluster
