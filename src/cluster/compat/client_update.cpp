#include "cluster/compat/client_update.hpp"

#include <map>
#include <optional>
#include <string>
#include <utility>
#include <variant>

#include "casty/wire/codec.hpp"

namespace casty::cluster::compat {

namespace {

// An older client refuses any further field.
struct older_type {
  shard_type head = {};
  std::optional<replicated_type> copies = {};
  std::vector<changed_row> rows = {};
};
struct older_update {
  member_id id = 0;
  state_cursor cursor = {};
  cluster_timing timing = {};
  std::uint8_t required_level = 0;
  member_id leader = 0;
  std::map<member_id, member> members = {};
  std::map<std::string, older_type> types = {};
  std::string type_names = {};
};
struct older_reply {
  std::uint64_t number = 0;
  std::int64_t sent_at = 0;
  std::uint64_t cluster_id = 0;
  std::variant<older_update, client_redirect> content = {};  // the first of its alternatives
};

}  // namespace

std::vector<std::byte> encode_for_older_client(const client_reply& reply) {
  const auto* const update = std::get_if<client_update>(&reply.content);
  if (update == nullptr) {
    return encode(reply);
  }
  older_update older{update->id,
                     update->cursor,
                     update->timing,
                     update->required_level,
                     update->leader,
                     update->members,
                     {},
                     update->type_names};
  for (const auto& [name, changed] : update->types) {
    older_type& type = older.types[name] = {changed.head, changed.copies, changed.rows};
    if (changed.is_hosted) {
      type.head.users = {0};  // each client replaces this list
    }
  }
  wire::byte_buffer bytes;
  wire::encode(bytes, older_reply{reply.number, reply.sent_at, reply.cluster_id, std::move(older)});
  return {bytes.view().begin(), bytes.view().end()};
}

client_reply reply_from_older_leader(client_reply reply) {
  if (auto* const update = std::get_if<client_update>(&reply.content)) {
    for (auto& [name, changed] : update->types) {
      changed.is_hosted = changed.is_hosted || !std::exchange(changed.head.users, {}).empty();
    }
  }
  return reply;
}

}  // namespace casty::cluster::compat
