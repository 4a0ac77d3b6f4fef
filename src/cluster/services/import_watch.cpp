#include "cluster/services/import_watch.hpp"

#include <optional>
#include <utility>

#include "cluster/membership/record_text.hpp"

namespace casty::cluster {

namespace {

constexpr const char* released_parts_key = "casty\nreleased";

}  // namespace

void import_watch::add(const std::string& type, released_parts released) {
  if (!has_finished_ && !released.bits.empty() && released.count <= shards_of_a_type_max) {
    transport_.post([this, type, released = std::move(released)] { merge(type, released); });
  }
}

void import_watch::merge(const std::string& type, const released_parts& released) {
  released_parts& known = released_.try_emplace(type, released_parts{released.count}).first->second;
  const shard_bits former = known.bits;
  bool has_all = true;
  for (std::uint32_t part = 0; part < known.count; ++part) {
    if (has_shard_bit(released.bits, part)) {
      set_shard_bit(known.bits, part);
    }
    has_all = has_all && has_shard_bit(known.bits, part);
  }
  if (known.bits != former) {
    has_finished_ = has_finished_ || has_all;
    host_.write_record(released_parts_key, record_text(released_));
  }
}

void import_watch::record_changed(member_id /*writer*/, const std::string& key,
                                  const std::string* value) {
  if (key == released_parts_key) {
    for (const auto& [type, released] : record_value<parts_by_type>(value)) {
      add(type, released);
    }
  }
}

void import_watch::member_ended(const member_ending& /*ending*/) {
  has_finished_ = false;
  if (!std::exchange(released_, {}).empty()) {
    host_.write_record(released_parts_key, std::nullopt);
  }
}

}  // namespace casty::cluster
