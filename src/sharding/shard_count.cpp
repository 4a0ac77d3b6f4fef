#include "sharding/shard_count.hpp"

#include "cluster/services/node_services.hpp"
#include "persistence/admission.hpp"
#include "persistence/streams/stream_store.hpp"

namespace casty::sharding {

namespace {

// A store writes nothing before its first operation.
bool can_open_copies(const std::optional<journal>& store, const std::string& type,
                     std::uint32_t num_shards) {
  streams::stream_source* const source =
      store ? detail::journal_access::streams_of(*store) : nullptr;
  try {
    return source != nullptr && source->open(type, num_shards) != nullptr;
  } catch (const error&) {
    return false;
  }
}

}  // namespace

std::uint32_t configured_num_shards(clustered_actor_system& node, const std::string& type,
                                    std::uint32_t built_in, std::uint32_t configured,
                                    const std::optional<journal>& store) {
  auto& directory = detail::cluster_services_of(node).shards;
  const bool is_in_use =
      directory.num_shards_in_use(type) == built_in ||
      (!can_open_copies(store, type, configured) && can_open_copies(store, type, built_in));
  node.log().warning(
      is_in_use ? "num_shards of the configuration is ignored, because stored data or other "
                  "members have the number of the code; set the same number in both places"
                : "num_shards of the configuration applies, because the number in the code is the "
                  "default; set the same number in both places",
      {{"type", type}, {"code", built_in}, {"configuration", configured}});
  return is_in_use ? built_in : configured;
}

}  // namespace casty::sharding
