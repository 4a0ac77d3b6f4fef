#include "casty/sharding/detail/shard_number.hpp"

// OpenSSL refuses MD5 in FIPS mode.
#include <boost/uuid/detail/md5.hpp>

namespace casty::detail {

namespace {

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
  // An empty view can have a null pointer, which Boost would pass to `memcpy`.
  if (!entity_id.empty()) {
    hash.process_bytes(entity_id.data(), entity_id.size());
  }
  boost::uuids::detail::md5::digest_type digest = {};
  hash.get_digest(digest);
  return first_word(digest) % num_shards;
}

}  // namespace casty::detail
