#include "cluster/state/cluster_state.hpp"

#include <algorithm>
#include <iterator>
#include <ranges>
#include <utility>

#include "casty/core/error.hpp"
#include "casty/wire/codec.hpp"

namespace casty::cluster {

namespace {

// The admission of a client raises `required_level` to this value.
constexpr std::uint8_t level_with_clients = 7;

// Logs in a `data_dir` may be from an earlier version, whose structs had fewer fields.
template <class Type>
Type decode_stored(byte_view bytes) {
  return wire::detail::decode_with<Type>(bytes, wire::missing_fields::defaulted,
                                         wire::detail::origin::peer);
}

template <class Value>
std::vector<std::byte> to_bytes(const Value& value) {
  wire::byte_buffer buffer;
  wire::encode(buffer, value);
  const byte_view bytes = buffer.view();
  return {bytes.begin(), bytes.end()};
}

bool is_within_limits(const node_description& node) noexcept {
  return node.address.size() <= cluster_state::name_bytes_max &&
         node.version.size() <= cluster_state::name_bytes_max &&
         node.roles.size() <= cluster_state::roles_max &&
         std::ranges::all_of(node.roles, [](const std::string& role) {
           return role.size() <= cluster_state::name_bytes_max;
         });
}

change_result applied_if(bool has_changed) noexcept {
  return has_changed ? change_result::applied : change_result::unchanged;
}

}  // namespace

std::vector<node_incarnation> identities(const std::vector<node_description>& nodes) {
  std::vector<node_incarnation> result;
  std::ranges::transform(nodes, std::back_inserter(result), identity);
  return result;
}

// The log ids are random, so no two clusters have the same id.
std::uint64_t cluster_id_of(const std::vector<node_description>& founders) noexcept {
  std::uint64_t hash = 0;
  for (const node_description& each : founders) {
    hash = (hash ^ each.log_id) * 0x9E3779B97F4A7C15U;
    hash ^= hash >> 32;
  }
  return hash == 0 ? 1 : hash;
}

std::vector<std::byte> encode(const node_description& node) { return to_bytes(node); }

std::vector<std::byte> encode(const command& proposed) { return to_bytes(proposed); }

command decode_command(byte_view bytes) { return decode_stored<command>(bytes); }

// One command while it is applied. Each `apply` returns the result of a change.
struct cluster_state::application {
  content& state;
  member_id proposer;
  std::vector<cluster_event> events = {};

  void publish(member_event_kind kind, const member& subject) {
    events.push_back(member_event{kind, subject});
  }

  void take_from_barrier(member_id id, std::map<std::string, barrier>::iterator& waiting) {
    std::erase(waiting->second.arrived, id);
    waiting = waiting->second.arrived.empty() ? state.barriers.erase(waiting) : std::next(waiting);
  }

  bool remove(member_id id) {
    const auto removed = state.members.extract(id);
    if (removed.empty()) {
      return state.clients.rows.erase(id) != 0;
    }
    state.requests.remove(id);
    for (auto waiting = state.barriers.begin(); waiting != state.barriers.end();) {
      take_from_barrier(id, waiting);
    }
    remove_member(state.shards, state.index, id);
    remove_member(state.copies, state.index, id);
    publish(member_event_kind::removed, removed.mapped());
    return true;
  }

  change_result apply(const admit& admitted) {
    if (!is_within_limits(admitted.node)) {
      return change_result::too_large;
    }
    const auto earlier = std::ranges::find_if(state.members, [&](const auto& each) {
      return each.second.node.address == admitted.node.address;
    });
    if (earlier != state.members.end()) {
      // A late command must not replace a member by an earlier incarnation.
      if (earlier->second.node.incarnation >= admitted.node.incarnation) {
        return change_result::unchanged;
      }
      remove(earlier->first);
    } else if (state.members.size() >= members_max) {
      return change_result::too_large;
    }
    state.members[state.index] = {.id = state.index, .node = admitted.node};
    return change_result::applied;
  }

  change_result apply(const set_up& /*change*/) {
    const auto found = state.members.find(proposer);
    if (found == state.members.end() || found->second.status != member_status::joining) {
      return change_result::unchanged;
    }
    found->second.status = member_status::up;
    publish(member_event_kind::up, found->second);
    return change_result::applied;
  }

  change_result apply(const leave& /*change*/) {
    const auto found = state.members.find(proposer);
    if (found == state.members.end() || found->second.status == member_status::leaving) {
      return change_result::unchanged;
    }
    found->second.status = member_status::leaving;
    publish(member_event_kind::left, found->second);
    return change_result::applied;
  }

  change_result apply(const set_reachable& changed) {
    const auto found = state.members.find(changed.member);
    if (found == state.members.end() || found->second.is_reachable == changed.is_reachable) {
      return change_result::unchanged;
    }
    found->second.is_reachable = changed.is_reachable;
    publish(changed.is_reachable ? member_event_kind::reachable : member_event_kind::unreachable,
            found->second);
    return change_result::applied;
  }

  change_result apply(const remove_members& removed) {
    bool has_removed = false;
    for (const member_id id : removed.members) {
      has_removed |= remove(id);
    }
    return applied_if(has_removed);
  }

  static change_result apply(const unused_change& /*unused*/) { return change_result::unchanged; }

  change_result apply(const arrive& arrival) {
    const auto found = state.barriers.find(arrival.barrier);
    if (found == state.barriers.end() &&
        (arrival.barrier.size() > name_bytes_max || state.barriers.size() >= barriers_max)) {
      return change_result::too_large;
    }
    if (found != state.barriers.end() && found->second.parties != arrival.parties) {
      return change_result::parties_differ;
    }
    barrier& reached = state.barriers[arrival.barrier];
    reached.parties = arrival.parties;
    if (std::ranges::find(reached.arrived, proposer) != reached.arrived.end()) {
      return change_result::unchanged;
    }
    reached.arrived.push_back(proposer);
    if (reached.arrived.size() >= reached.parties) {
      events.push_back(barrier_released{arrival.barrier, std::move(reached.arrived)});
      state.barriers.erase(arrival.barrier);
    }
    return change_result::applied;
  }

  change_result apply(const withdraw& withdrawn) {
    auto found = state.barriers.find(withdrawn.barrier);
    if (found == state.barriers.end() ||
        std::ranges::find(found->second.arrived, proposer) == found->second.arrived.end()) {
      return change_result::unchanged;
    }
    take_from_barrier(proposer, found);
    return change_result::applied;
  }

  [[nodiscard]] std::uint64_t new_epoch() const noexcept { return state.epoch_base + state.index; }

  change_result apply(const use_shards& used) {
    if (used.type.size() > name_bytes_max || used.definition.protocol.size() > name_bytes_max) {
      return change_result::too_large;
    }
    if (!keeps_copies(state.copies, used)) {
      return change_result::type_differs;
    }
    return cluster::apply(state.shards, state.index, proposer, used) ? change_result::applied
                                                                     : change_result::type_differs;
  }

  // Skips new owners that may lack events of a replicated shard. `kept` is not skipped.
  void skip_outsiders(const std::string& type, std::vector<owner_change>& changes,
                      member_id kept) const {
    if (const replicated_type* const copies = find_copies(state.copies, type)) {
      std::erase_if(changes, [&](const owner_change& each) {
        return each.owner != kept && !may_own(*copies, each.shard, each.owner);
      });
    }
  }

  change_result apply(assign_shards assigned) {
    skip_outsiders(assigned.type, assigned.changes, 0);
    return applied_if(cluster::apply(state.shards, state.index, new_epoch(), assigned));
  }

  change_result apply(release_shards released) {
    skip_outsiders(released.type, released.changes, proposer);
    return applied_if(cluster::apply(state.shards, state.index, new_epoch(), proposer, released));
  }

  change_result apply(const raise_epochs& raised) {
    if (raised.floor > epoch_max) {
      return change_result::too_large;
    }
    if (new_epoch() < raised.floor) {
      state.epoch_base = raised.floor - state.index;
    }
    cluster::apply(state.shards, state.index, new_epoch(), raised);
    return change_result::applied;
  }

  change_result apply(const host_first& first) {
    return applied_if(cluster::apply(state.shards, state.index, proposer, first));
  }

  template <class... Arguments>
  change_result apply_to_copies(const Arguments&... arguments) {
    const copy_command current{state.copies, state.shards, state.index, new_epoch(), proposer};
    return applied_if(cluster::apply(current, arguments...));
  }

  // An earlier change of the command may have removed the proposer.
  change_result apply(const open_store& opened) {
    const auto found = state.members.find(proposer);
    return found == state.members.end() ? change_result::unchanged
                                        : apply_to_copies(found->second.node.address, opened);
  }
  change_result apply(const close_store& closed) { return apply_to_copies(closed); }
  change_result apply(const drain_store& drained) { return apply_to_copies(drained); }
  change_result apply(const set_in_sync& wanted) { return apply_to_copies(wanted); }
  change_result apply(const recover_shards& recovered) { return apply_to_copies(recovered); }

  change_result apply(const admit_client& admitted) {
    const client_row& client = admitted.client;
    std::map<member_id, client_row>& rows = state.clients.rows;
    const member_id earlier = state.clients.id_at(client.address);
    if (earlier != 0 && rows.at(earlier).session >= client.session) {
      return change_result::unchanged;
    }
    if ((earlier == 0 && rows.size() >= clients_of_a_cluster_max) ||
        std::max({client.address.size(), client.label.size(), client.host.size()}) >
            name_bytes_max) {
      return change_result::too_large;
    }
    rows.erase(earlier);
    rows[state.index] = client;
    ++state.clients.admitted;
    state.required_level = std::max(state.required_level, level_with_clients);
    return change_result::applied;
  }

  change_result apply(const require_level& required) {
    if (required.level <= state.required_level) {
      return change_result::unchanged;
    }
    state.required_level = required.level;
    return change_result::applied;
  }
};

cluster_state::cluster_state(const first_state& first) {
  content_.cluster_id = first.cluster_id;
  content_.epoch_base = first.epoch_base;
  content_.timing = first.timing;
  content_.required_quorum = first.required_quorum;
  content_.founders = first.founders;
  for (const node_description& founder : first.founders) {
    const member_id id = ++content_.index;
    content_.members[id] = {.id = id, .node = founder, .status = member_status::up};
  }
}

cluster_state::cluster_state(byte_view snapshot)
    : cluster_state(std::in_place, decode_stored<content>(snapshot)) {}

cluster_state::cluster_state(std::in_place_t /*tag*/, content received)
    : content_(std::move(received)) {
  const bool is_consistent = std::ranges::all_of(content_.members, [&](const auto& each) {
    return each.first == each.second.id && each.first <= content_.index &&
           is_within_limits(each.second.node);
  });
  if (!is_consistent || content_.members.size() > members_max || !is_valid(content_.timing) ||
      !cluster::is_consistent(content_.shards) ||
      !cluster::is_consistent(content_.copies, content_.shards)) {
    throw error(errc::corrupt, "the snapshot of the cluster state contains impossible values");
  }
}

void cluster_state::take_over(std::uint64_t cluster_id) noexcept {
  // More commands than the rest of the earlier cluster can ever agree on.
  constexpr std::uint64_t epochs_of_the_rest = std::uint64_t{1} << 32U;
  content_.cluster_id = cluster_id;
  content_.epoch_base += epochs_of_the_rest;
  ++content_.take_overs;
}

std::vector<std::byte> cluster_state::snapshot() const { return to_bytes(content_); }

command_result cluster_state::apply(std::uint64_t index, const command& agreed) {
  content_.index = index;
  command_result result{.proposer = agreed.proposer, .request = agreed.request};
  if (!content_.members.contains(agreed.proposer)) {
    return result;
  }
  if (!content_.requests.admit(agreed.proposer, agreed.request)) {
    result.result = static_cast<change_result>(
        content_.requests.result(agreed.proposer, agreed.request).value_or(0));
    return result;
  }
  application applied{content_, agreed.proposer};
  for (const change& each : agreed.changes) {
    const change_result effect =
        std::visit([&](const auto& changed) { return applied.apply(changed); }, each);
    if (result.result == change_result::none) {
      result.result = effect;
    }
  }
  if (result.result == change_result::none) {
    result.result = change_result::applied;  // an empty command, to read all before it
  }
  content_.requests.set_result(agreed.proposer, agreed.request,
                               static_cast<std::uint64_t>(result.result));
  result.events = std::move(applied.events);
  return result;
}

std::vector<cluster_event> cluster_state::start_term(std::uint64_t index, std::uint64_t leader,
                                                     byte_view description) {
  content_.index = index;
  application applied{content_, 0};
  if (!description.empty()) {
    applied.apply(admit{decode_stored<node_description>(description)});
  }
  const member* const found = find_log(leader);
  const member_id id = found == nullptr ? 0 : found->id;
  if (std::exchange(content_.leader, id) != id && found != nullptr) {
    applied.publish(member_event_kind::leads, *found);
  }
  return std::move(applied.events);
}

std::vector<cluster_event> cluster_state::advance_to(cluster_state later) {
  const content old = std::exchange(content_, std::move(later.content_));
  std::vector<cluster_event> events;
  for (const auto& [id, each] : old.members) {
    if (!content_.members.contains(id)) {
      events.push_back(member_event{member_event_kind::removed, each});
    }
  }
  for (const auto& [id, each] : content_.members) {
    const auto known = old.members.find(id);
    const member previous = known == old.members.end() ? member() : known->second;
    const bool was_up = previous.status != member_status::joining;
    if (!was_up && each.status != member_status::joining) {
      events.push_back(member_event{member_event_kind::up, each});
    }
    if (previous.status != member_status::leaving && each.status == member_status::leaving) {
      events.push_back(member_event{member_event_kind::left, each});
    }
    if (previous.is_reachable != each.is_reachable) {
      events.push_back(member_event{
          each.is_reachable ? member_event_kind::reachable : member_event_kind::unreachable, each});
    }
  }
  if (const member* const leader = find(content_.leader);
      leader != nullptr && content_.leader != old.leader) {
    events.push_back(member_event{member_event_kind::leads, *leader});
  }
  return events;
}

std::vector<member_id> cluster_state::member_ids() const {
  const auto ids = std::views::keys(content_.members);
  return {ids.begin(), ids.end()};
}

std::vector<member_id> cluster_state::sender_ids() const {
  std::vector<member_id> ids = member_ids();
  std::ranges::copy(std::views::keys(content_.clients.rows), std::back_inserter(ids));
  std::ranges::sort(ids);
  return ids;
}

const member* cluster_state::find(member_id id) const noexcept {
  const auto found = content_.members.find(id);
  return found == content_.members.end() ? nullptr : &found->second;
}

const member* cluster_state::find(const node_incarnation& node) const noexcept {
  const member* const found = find_address(node.address);
  return found != nullptr && found->node.incarnation == node.incarnation ? found : nullptr;
}

const member* cluster_state::find_log(std::uint64_t log_id) const noexcept {
  const auto found = std::ranges::find_if(
      content_.members, [&](const auto& each) { return each.second.node.log_id == log_id; });
  return found == content_.members.end() ? nullptr : &found->second;
}

const member* cluster_state::find_address(const std::string& address) const noexcept {
  const auto found = std::ranges::find_if(
      content_.members, [&](const auto& each) { return each.second.node.address == address; });
  return found == content_.members.end() ? nullptr : &found->second;
}

bool cluster_state::is_waiting(member_id id, const std::string& barrier) const noexcept {
  const auto found = content_.barriers.find(barrier);
  return found != content_.barriers.end() &&
         std::ranges::find(found->second.arrived, id) != found->second.arrived.end();
}

}  // namespace casty::cluster
