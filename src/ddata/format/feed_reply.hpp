/// @file
/// The reply to `follow`: the entries of a shard's feed for one session.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

#include "ddata/format/operations.hpp"

namespace casty::ddata {

/// A channel is a topic or a watched key. Its name has the id of the structure, and the key.
using channel_name = std::pair<std::string, std::string>;
using channel_view = std::pair<std::string_view, std::string_view>;

struct channel_order {
  using is_transparent = void;
  bool operator()(const channel_view& left, const channel_view& right) const noexcept {
    return left < right;
  }
};

/// The memory of an entry or of a waiting message, besides its bytes. A replay depends on it.
inline constexpr std::size_t feed_entry_overhead = 64;

/// Each comment names the fields. `number` is a revision.
enum class feed_code : std::uint8_t {
  gap = 1,      ///< count: a claim; number: the last dropped entry of its channel
  channel = 2,  ///< of the next entries. key: id; value: key; other: the label of their values
  value = 3,    ///< number; value
  erased = 4,   ///< number
  end = 5,      ///< number: the reply has all entries up to it
  unknown = 6,  ///< the shard does not have the subscriptions of the session
};

}  // namespace casty::ddata
