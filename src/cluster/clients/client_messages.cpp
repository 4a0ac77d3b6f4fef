#include "cluster/clients/client_messages.hpp"

#include <algorithm>
#include <utility>
#include <variant>

#include "casty/core/error.hpp"
#include "casty/wire/codec.hpp"
#include "cluster/previous/client_messages.hpp"

namespace casty::cluster {

namespace {

constexpr std::size_t type_names_bytes_max = 250;  // they are part of an error

template <class Message>
std::vector<std::byte> bytes_of_message(const Message& message) {
  wire::byte_buffer buffer;
  wire::encode(buffer, message);
  return {buffer.view().begin(), buffer.view().end()};
}

std::string names_of_types(const shard_table& types) {
  std::string names;
  for (const auto& [name, type] : types) {
    if (names.size() + name.size() > type_names_bytes_max) {
      return names + " ...";
    }
    names += (names.empty() ? "'" : ", '") + name + "'";
  }
  return names;
}

template <class Type>
void replace_head(Type& known, const Type& head, std::uint32_t num_shards) {
  auto rows = std::move(known.rows);
  known = head;
  known.rows = std::move(rows);
  known.rows.resize(num_shards);
}

}  // namespace

// A row without an owner or without copies does not show when it has changed.
changed_type changes_of(const cluster_state::content& state, const std::string& name,
                        state_cursor since) {
  const shard_type& type = state.shards.at(name);
  const replicated_type* const copies = find_copies(state.copies, name);
  changed_type changed{
      .head = {.definition = type.definition, .hosts = type.hosts, .changed_at = type.changed_at}};
  if (copies != nullptr) {
    changed.copies = {
        .rules = copies->rules, .stores = copies->stores, .changed_at = copies->changed_at};
  }
  const copy_row none;
  for (std::uint32_t shard = 0; shard < type.rows.size(); ++shard) {
    const shard_row& owner = type.rows[shard];
    const copy_row& set = copies == nullptr ? none : copies->rows[shard];
    if (owner.epoch > since.epoch || owner.owner == 0 || set.version > since.index ||
        (copies != nullptr && set.in_sync.empty())) {
      changed.rows.push_back({shard, owner, set});
    }
  }
  return changed;
}

std::vector<std::byte> encode(const client_poll& poll) { return bytes_of_message(poll); }
std::vector<std::byte> encode(const client_reply& reply) { return bytes_of_message(reply); }

client_poll decode_poll(byte_view bytes) {
  constexpr std::size_t bytes_max = 2 * types_of_a_client_max * cluster_state::name_bytes_max;
  if (bytes.size() <= bytes_max) {
    auto poll = wire::decode<client_poll>(bytes);
    if (poll.label.size() <= cluster_state::name_bytes_max &&
        poll.known_types.size() + poll.new_types.size() <= previous::names_of_a_poll_max) {
      return poll;
    }
  }
  throw error(errc::corrupt, "the poll of a client is too large");
}

client_reply decode_client_reply(byte_view bytes) {
  auto reply = wire::detail::decode_with<client_reply>(bytes, wire::missing_fields::defaulted,
                                                       wire::detail::origin::peer);
  if (auto* const update = std::get_if<client_update>(&reply.content)) {
    previous::read_hosted_marks(*update);
  }
  return reply;
}

std::uint64_t last_change_of(const cluster_state& state, const std::string& type) {
  const auto found = state.get().shards.find(type);
  const replicated_type* const copies = find_copies(state.get().copies, type);
  return std::max(found == state.get().shards.end() ? 0 : found->second.changed_at,
                  copies == nullptr ? 0 : copies->changed_at);
}

client_update update_for(const cluster_state& state, const client_poll& poll, member_id id) {
  const cluster_state::content& agreed = state.get();
  client_update update{.id = id,
                       .cursor = {agreed.index, agreed.epoch_base + agreed.index},
                       .timing = agreed.timing,
                       .required_level = previous::level_for_clients,
                       .leader = agreed.leader};
  if (poll.cursor.index != agreed.index) {
    update.members = agreed.members;
  }
  const auto add = [&](const std::string& name, state_cursor since) {
    if (last_change_of(state, name) > since.index && !update.types.contains(name)) {
      update.types[name] = changes_of(agreed, name, since);
    }
  };
  for (const std::string& name : poll.new_types) {
    add(name, {});
  }
  if (update.types.size() < poll.new_types.size()) {
    update.type_names = names_of_types(agreed.shards);
  }
  for (const std::string& name : poll.known_types) {
    add(name, poll.cursor);
  }
  return update;
}

cluster_state updated(cluster_state::content known, const client_update& update) {
  known.index = update.cursor.index;
  known.epoch_base = update.cursor.epoch - update.cursor.index;
  known.timing = update.timing;
  known.leader = update.leader;
  known.clients = {.rows = {{update.id, {}}}, .admitted = 1};
  if (!update.members.empty()) {
    known.members = update.members;
  }
  if (update.id == 0 || known.members.contains(update.id)) {
    throw error(errc::corrupt, "a client gets an invalid id");
  }
  for (const auto& [name, changed] : update.types) {
    const std::uint32_t num_shards = changed.head.definition.num_shards;
    if (num_shards > shards_of_a_type_max ||
        std::ranges::any_of(changed.rows,
                            [&](const changed_row& each) { return each.shard >= num_shards; })) {
      throw error(errc::corrupt, "a client gets a shard that its type does not have");
    }
    shard_type& type = known.shards[name];
    replicated_type& copies = known.copies[name];
    replace_head(type, changed.head, num_shards);
    replace_head(copies, changed.copies.value_or(replicated_type()), num_shards);
    type.users = {update.id};
    for (const changed_row& each : changed.rows) {
      type.rows[each.shard] = each.owner;
      copies.rows[each.shard] = each.copies;
    }
    if (!changed.copies) {
      known.copies.erase(name);
    }
  }
  return {std::in_place, std::move(known)};
}

}  // namespace casty::cluster
