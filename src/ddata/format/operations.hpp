/// @file
/// The operations of a data shard, and their replies.
///
/// Journals store the codes. A changed meaning needs a new code, and one release must read a code
/// before a later one sends it.
#pragma once

#include <compare>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "casty/core/error.hpp"
#include "casty/ddata/detail/data_handle.hpp"
#include "ddata/format/record.hpp"

namespace casty::ddata {

using detail::data_kind;

/// Each comment names the fields, and after the arrow the result. `fields.hpp` has the structs.
enum class op_code : std::uint8_t {
  // Prefixes, which have no reply.
  select = 1,  ///< `selection_fields`: the structure of the next operations
  terms = 8,   ///< `terms_fields`: a time and a limit for the next operation

  // Reads.
  counter_get = 2,  ///< -> number
  get = 3,          ///< key -> value or absent
  contains = 4,     ///< key -> number
  size = 5,         ///< -> number; as `value` if the shard has the definition of the map or set
  /// `page_fields` -> a value that has a record for each entry (key; value; other: label), with the
  /// number 1 if more entries follow
  page = 6,
  peek = 7,  ///< -> value or absent

  // Changes.
  counter_add = 32,       ///< number: the amount, as zigzag -> the new value
  counter_subtract = 33,  ///< the same
  define = 34,            ///< stores the definition of a map or set, or checks it
  put = 35,               ///< `put_fields` -> whether the key is new
  erase = 36,             ///< key -> whether it existed
  /// `comparison_fields` -> whether it matched; the stored value if that has another label
  compare_and_set = 37,
  destroy = 38,  ///< -> whether it had content
  enqueue = 39,  ///< `claim_fields`, with a claim only if it may wait -> the size, or queued
  /// `claim_fields` -> absent, queued, or a value. Its number is 0 if the element was removed, and
  /// else 1 + its counted attempts.
  take = 40,
  acquire = 41,  ///< `claim_fields` -> ticket, absent or queued
  arrive = 42,   ///< `claim_fields` -> done or queued
  end = 43,      ///< `end_fields` -> `claim_state`
  ack = 44,      ///< the same, but a reserved element does not return

  // Changes that always have `terms`. A `publish` needs them only once in its batch.
  expire = 45,        ///< key, unless it is a counter -> whether it exists
  extend = 46,        ///< `end_fields` -> `claim_state`
  fail_first = 47,    ///< -> whether there was an element
  retry_failed = 48,  ///< number: most elements -> the number of moved ones
  publish = 49,       ///< value -> the number of subscribers
  /// number: claim; key, of a map; mark: 1 for a renewal -> as `get`, with the revision as number
  subscribe = 50,
  unsubscribe = 51,    ///< number: claim -> 1, because the client had the subscription
  add_entity = 52,     ///< key: type; value: id -> whether it is new
  remove_entity = 53,  ///< the same -> whether it existed
};

[[nodiscard]] constexpr bool is_prefix(op_code code) noexcept {
  return code == op_code::select || code == op_code::terms;
}
[[nodiscard]] constexpr bool is_read(op_code code) noexcept {
  return code >= op_code::counter_get && code <= op_code::peek;
}
[[nodiscard]] constexpr bool is_change(op_code code) noexcept {
  return code >= op_code::counter_add && code <= op_code::remove_entity;
}
/// Whether the operation may have to run again: its batch may be read-only, or its reply large.
[[nodiscard]] constexpr bool may_run_again(op_code code) noexcept {
  return is_read(code) || code == op_code::take || code == op_code::compare_and_set ||
         code == op_code::subscribe;
}

/// The state in which `end` or `ack` has found a claim.
enum class claim_state : std::uint8_t { unknown, waiting, granted };

/// A notice is a reply with its ticket in `mark`, and its claim in `count`.
enum class reply_code : std::uint8_t {
  done = 1,    ///< number
  value = 2,   ///< number; value; key: its label, or empty for that of the handle
  absent = 3,  ///< there is no value, element or permit
  queued = 4,  ///< a notice will have the result
  again = 5,   ///< not executed, because the replies are too large already
  failed = 6,  ///< number: the `errc`; value: the reason
};

/// After this size, the remaining operations of a batch get the reply `again`. So a replay
/// needs replies of the same sizes in each release.
inline constexpr std::size_t reply_bytes_max = std::size_t{4} << 20U;

inline void reply_with(std::string& replies, reply_code code, std::uint64_t number = 0) {
  append(replies, {.code = code_of(code), .number = number});
}
inline void reply_with(std::string& replies, errc failure, std::string_view reason) {
  append(replies,
         {.code = code_of(reply_code::failed), .number = code_of(failure), .value = reason});
}

/// A member of a cluster. A new cluster uses the same ids of members again.
struct session_id {
  std::uint64_t cluster_id = 0;
  std::uint64_t member = 0;

  friend auto operator<=>(const session_id&, const session_id&) = default;
};

/// The id of a structure is the byte of its kind, and its name.
[[nodiscard]] inline data_kind kind_in(std::string_view id) noexcept {
  return static_cast<data_kind>(id.empty() ? 0 : id.front());
}
[[nodiscard]] inline bool is_queue(std::string_view id) noexcept {
  return kind_in(id) == data_kind::queue || kind_in(id) == data_kind::failed_queue;
}
/// The failed elements of a queue have its name, and so its shard.
[[nodiscard]] inline std::string failed_id_of(std::string_view queue) {
  return static_cast<char>(data_kind::failed_queue) + std::string(queue.substr(1));
}

}  // namespace casty::ddata
