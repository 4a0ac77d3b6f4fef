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

/// Each comment names the fields of the record, and after the arrow the result.
enum class op_code : std::uint8_t {
  /// Chooses the structure of the next operations, and has no reply. key: its id; value: the label
  /// of the handle's values; count: `shards` of a map or set; other: the schema of its keys.
  select = 1,

  // Reads.
  counter_get = 2,  ///< -> number
  get = 3,          ///< key -> value or absent
  contains = 4,     ///< key -> number
  size = 5,         ///< -> number
  /// number: most entries; count: most bytes; mark: 1 to begin after `key` -> a value that has a
  /// record for each entry (key; value; other: label), with the number 1 if more entries follow
  page = 6,
  peek = 7,  ///< -> value or absent

  // Changes.
  counter_add = 32,       ///< number: zigzag -> the new value
  counter_subtract = 33,  ///< the same
  define = 34,            ///< stores the definition of a map or set, or checks it
  put = 35,               ///< key, value; number: `put_flags` -> whether the key is new
  erase = 36,             ///< key -> whether it existed
  /// key; number: `cas_flags`; value: desired; other: a record with the expected value, and its
  /// label as the key -> whether it matched; the stored value if that has another label
  compare_and_set = 37,
  destroy = 38,  ///< -> whether it had content
  enqueue = 39,  ///< value -> the size
  /// number: claim; mark: `claim_flags` -> a value with the number 1 if it is reserved, absent, or
  /// queued
  take = 40,
  acquire = 41,  ///< number: claim; count: permits; mark: `claim_flags` -> ticket, absent or queued
  arrive = 42,   ///< number: claim; count: parties; key: the party -> done or queued
  end = 43,      ///< number: claim -> `claim_state`
  ack = 44,      ///< the same, but a reserved element does not return
};

[[nodiscard]] constexpr bool is_read(op_code code) noexcept {
  return code >= op_code::counter_get && code <= op_code::peek;
}
[[nodiscard]] constexpr bool is_change(op_code code) noexcept {
  return code >= op_code::counter_add && code <= op_code::ack;
}
/// Whether the operation may have to run again: its batch may be read-only, or its reply large.
[[nodiscard]] constexpr bool may_run_again(op_code code) noexcept {
  return is_read(code) || code == op_code::take || code == op_code::compare_and_set;
}

namespace put_flags {
/// The operation fails if the stored value has fields that the label of the handle lacks.
inline constexpr std::uint64_t keeps_unknown_fields = 1;
}  // namespace put_flags

namespace cas_flags {
inline constexpr std::uint64_t has_expected = 1;
inline constexpr std::uint64_t has_desired = 2;
}  // namespace cas_flags

namespace claim_flags {
inline constexpr std::uint64_t may_wait = 1;
/// An element with the label of the handle is removed at once. Any other one is reserved.
inline constexpr std::uint64_t removes = 2;
}  // namespace claim_flags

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

/// After this size, the remaining operations of a batch get the reply `again`.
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

}  // namespace casty::ddata
