/// @file
/// The requests with which any member reads and writes the parts of a type, at one of its hosts.
/// They are a part of the protocol between nodes.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "casty/actor.hpp"
#include "persistence/streams/record_codec.hpp"
#include "wire/fixed_name.hpp"

namespace casty::sharding {

/// A host ends a hold by itself after this time.
inline constexpr duration hold_timeout = duration::seconds(2);

enum class part_operation : std::uint8_t {
  // About all shards of the host. The reply's `number` counts those that it owns and is not handing
  // off; for `release`, without a break since the `hold` with the same `number`.
  describe = 0,  // replies with one record, which has the `type_description`
  refresh = 1,   // reads their status
  hold = 2,
  release = 3,

  // About one part.
  identify = 4,  // replies with the `names` of the host's types that have the same journal object
  list = 5,      // replies with up to `number` `names` above the one of the request
  read = 6,      // replies with the events above the position `number`; `index` is their position
  digest = 7,    // like `read`, but replies with one record, which has a `content_digest`
  write = 8,     // `number` of the reply counts conflicts. A deletion means `skip_to`.

  // These reply with at most one record for each of the first `number` of the request's `names`.
  last_events = 9,
  snapshots = 10,
  deletions = 11,  // up to the oldest event

  // These reply with `names`.
  omit_blank = 12,     // the request's names that have events of their own since their last erasure
  find_unerased = 13,  // the first entity with data whose name begins with the one of the request

  // About all shards of distributed data. See `cluster::data_order`.
  end_subscriptions = 14,
  drop_history = 15,

  // About one part. Replies with the `number` of a new marker for projections.
  add_marker = 16,
  // Replies with at most one record: the events of the request's name above its `number`. The
  // reply's `number` is that of the last event. With `with_times`, the host keeps the times of the
  // events, and so may reply with several records.
  history = 17,
};

/// The arguments of a request, or its results.
struct part_values {
  std::uint64_t number = 0;
  std::vector<std::string> names = {};
  std::string records = {};  // see `record_packer`
  bool with_times = false;
};

// A `list` may also tell which names `omit_blank` would keep. A node of 0.7 refuses a value in a
// new field, so this uses two fields that it ignores there.

[[nodiscard]] inline part_values list_with_marks(std::uint64_t count_max, std::string previous) {
  return {.number = count_max, .names = {std::move(previous)}, .with_times = true};
}
[[nodiscard]] inline bool wants_marks(const part_values& request) noexcept {
  return request.with_times;
}
/// For the next of the `names`.
inline void add_mark(part_values& listed, bool is_kept) { listed.records += is_kept ? '1' : '0'; }
/// False if the host has not found out.
[[nodiscard]] inline bool is_marked_as_kept(const part_values& listed, std::size_t at) noexcept {
  return at < listed.records.size() && listed.records[at] == '1';
}

struct part_reply {
  static constexpr fixed_name stored_name{"casty.part_reply"};

  std::uint8_t failure = 0;  // an `errc`
  std::string detail = {};
  part_values values = {};
};

struct part_request {
  static constexpr fixed_name stored_name{"casty.part_request"};

  std::uint8_t operation;
  std::uint32_t part;
  part_values values;
  casty::reply_to<part_reply> reply_to;
};

struct part_traffic : protocol<part_request> {
  static constexpr fixed_name stored_name{"casty.part_server"};
};

/// The same on all nodes.
[[nodiscard]] std::string part_server_name(const std::string& type);

/// Builds `part_values::records`.
class record_packer {
 public:
  /// A record without an index gets one that the codec accepts. Events with different times become
  /// several records.
  void add(streams::stream_record& record);
  void add(streams::record_kind kind, std::string entity, std::uint64_t number,
           std::optional<stored_value> value = {});
  [[nodiscard]] std::size_t size() const noexcept { return bytes_.size(); }
  [[nodiscard]] std::string text() const;

 private:
  streams::record_encoder encoder_;
  wire::byte_buffer bytes_;
};

/// @throws  `casty::error` with corrupt.
void for_each_record(const std::string& records,
                     const std::function<void(const streams::stream_record&)>& visit);
/// The records of a `write`.
///
/// @param joins_times  Joins the events that `record_packer` has separated, so that they need only
///                     one append. A stream cannot store such a record.
/// @throws             `casty::error` with corrupt.
[[nodiscard]] std::deque<streams::stream_record> records_to_write(const std::string& records,
                                                                  bool joins_times);
/// The value of a reply with one record.
///
/// @throws  `casty::error` with corrupt.
[[nodiscard]] stored_value only_value(const std::string& records);

/// A checksum of stored values that does not depend on their order. Archives store it.
struct content_digest {
  // Archives have this name, which was derived from the C++ name.
  static constexpr fixed_name stored_name{"casty::sharding::content_digest"};

  std::uint64_t count = 0;
  std::uint64_t sum = 0;

  void add(std::string_view entity, std::uint64_t sequence, const stored_type& type,
           byte_view bytes);
  void add(std::string_view text, std::uint64_t number);
  void add(const content_digest& other) noexcept {
    count += other.count;
    sum += other.sum;
  }

  friend bool operator==(const content_digest&, const content_digest&) = default;
};

}  // namespace casty::sharding
