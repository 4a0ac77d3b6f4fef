/// @file
/// The messages between clients and data shards. They are a part of the protocol between nodes.
#pragma once

#include <cstdint>
#include <string>

#include "casty/actor.hpp"
#include "wire/fixed_name.hpp"

namespace casty::ddata {

enum class request_kind : std::uint8_t {
  batch,   ///< the reply has a record for each operation
  watch,   ///< the reply has notices above `notices_seen`, or none after some time
  survey,  ///< the reply is an encoded `shard_summary`
  /// `operations` and `number` are a `list_range`; the reply is an encoded `shard_list`.
  list,
  follow,  ///< the reply has the feed after the revision in `number`: see `feed_code`
  // For these two, see `cluster::data_order`.
  end_subscriptions,  ///< `operations` has a `remove_entity` for each entity
  drop_history,
};

struct data_replies {
  static constexpr fixed_name stored_name{"casty.data_replies"};

  /// errc{}, or the reason why the request had no effect. After unavailable, the client repeats it.
  std::uint8_t refusal = 0;
  std::string bytes = {};  // for a refusal: its text
};

/// See `batch_view` for the fields.
struct data_request {
  static constexpr fixed_name stored_name{"casty.data_request"};

  request_kind kind;
  std::uint64_t cluster_id;
  std::uint64_t member;
  std::uint64_t number;
  std::uint64_t open_from;
  std::uint64_t notices_seen;
  std::string operations;
  casty::reply_to<data_replies> reply_to;
};

struct data_protocol : protocol<data_request> {
  static constexpr fixed_name stored_name{"casty.data_shard"};
};

}  // namespace casty::ddata
