#include "casty/sharding/detail/shard_number.hpp"

#include <cstddef>
#include <string>

#include "casty/core/error.hpp"
#include "casty/sharding/detail/shard_region.hpp"
#include "cluster/shard_table.hpp"
#include "net/transport/host_and_port.hpp"

// OpenSSL refuses MD5 in FIPS mode.
#include <boost/uuid/detail/md5.hpp>

namespace casty::detail {

using cluster::shards_of_a_type_max;

namespace {

constexpr std::size_t entity_id_bytes_max = 1024;

// Boost returns four words, and 16 bytes since version 1.86.
template <class Digest>
std::uint32_t first_word(const Digest& digest) noexcept {
  if constexpr (sizeof(digest[0]) == 1) {
    return std::uint32_t{digest[0]} << 24U | std::uint32_t{digest[1]} << 16U |
           std::uint32_t{digest[2]} << 8U | std::uint32_t{digest[3]};
  } else {
    return digest[0];
  }
}

}  // namespace

std::uint32_t shard_number(std::string_view entity_id, std::uint32_t num_shards) {
  boost::uuids::detail::md5 hash;
  hash.process_bytes(entity_id.data(), entity_id.size());
  boost::uuids::detail::md5::digest_type digest = {};
  hash.get_digest(digest);
  return first_word(digest) % num_shards;
}

void check_entity_id(std::string_view id) {
  if (id.size() > entity_id_bytes_max) {
    throw error(errc::too_large, "the id of an entity has " + std::to_string(id.size()) +
                                     " bytes; the limit is " + std::to_string(entity_id_bytes_max));
  }
}

void check_deadline(duration deadline) {
  if (deadline <= duration()) {
    throw error(errc::bad_argument, "the deadline of exactly_once must be positive");
  }
}

void check_is_shard(clustered_actor_system& node, const actor_handle& actor, const void* protocol) {
  const std::shared_ptr<shard_observer> region =
      actor.actor == nullptr ? nullptr
                             : shards_of(node).find(type_in_path(any_ref(actor).path().view()));
  if (region == nullptr || region->protocol() != protocol) {
    throw error(errc::bad_argument, "only an entity of behaviors::sharded can be passivated");
  }
}

void check_shard_type(const shard_type_options& type) {
  if (type.name.empty()) {
    throw error(errc::bad_name, "entities need the name of a type, which is the same on all nodes");
  }
  if (type.num_shards == 0 || type.num_shards > shards_of_a_type_max) {
    throw error(errc::bad_argument, "num_shards of '" + type.name + "' is " +
                                        std::to_string(type.num_shards) + "; allowed are 1 to " +
                                        std::to_string(shards_of_a_type_max));
  }
  if (!type.pinned_to.empty() && (type.strategy || !type.role.empty())) {
    throw error(
        errc::bad_argument,
        "pinned_to of '" + type.name + "' already places all shards; remove its role and strategy");
  }
  for (const std::string& address : type.pinned_to) {
    (void)net::parts_of(address);
  }
}

std::string type_in_path(std::string_view shard_actor) {
  const std::string_view name = shard_actor.substr(shard_actor.rfind('/') + 1);
  return std::string(name.substr(0, name.rfind(':')));
}

void throw_unknown_type(std::string_view type, std::string_view id) {
  throw error(errc::unavailable, "a message refers to the entity '" + std::string(id) + "' of '" +
                                     std::string(type) + "', but this node does not use that type");
}

}  // namespace casty::detail
