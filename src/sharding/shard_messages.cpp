#include "casty/sharding/detail/shard_messages.hpp"

#include <cstddef>
#include <cstdint>
#include <string>

namespace casty::wire::detail {

template struct message_transfer<casty::detail::shard_flush>;
template struct message_transfer<casty::detail::shard_flushed>;
template struct message_transfer<casty::detail::shard_call>;

}  // namespace casty::wire::detail

namespace casty::detail {

namespace {

constexpr std::size_t routed_fields = wire::member_count<routed<int>>;
static_assert(routed_fields == 3, "the functions below know each field");

}  // namespace

void begin_routed(wire::output_archive& to, const shard_header& header, const std::string& entity) {
  to.enter();
  to.bytes().append_varint(routed_fields);
  to(header);
  to(entity);
}

void begin_routed(wire::input_archive& from, shard_header& header, std::string& entity) {
  from.enter();
  if (const std::uint64_t stored = from.read_fields(routed_fields); stored != routed_fields) {
    wire::detail::throw_other_fields(from.bytes(), stored, routed_fields);
  }
  from(header);
  from(entity);
}

}  // namespace casty::detail
