/// @file
/// The fields of the operations, by name. `from` reads them from a record, to whose bytes they then
/// refer. `bytes` encodes the record.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "ddata/format/operations.hpp"

namespace casty::ddata {

[[nodiscard]] constexpr std::uint64_t flags_of(bool first, bool second = false) noexcept {
  return (first ? 1U : 0U) | (second ? 2U : 0U);
}

struct selection_fields {
  std::string_view id = {};
  std::string_view label = {};  // of the handle's values
  // The definition of a map or set. A topic has the name of its messages in `key_schema`.
  std::uint64_t shards = 0;
  std::string_view key_schema = {};

  [[nodiscard]] static selection_fields from(const record& read) noexcept {
    return {read.key, read.value, read.count, read.other};
  }
  [[nodiscard]] std::string bytes() const {
    return encoded({code_of(op_code::select), 0, shards, 0, id, label, key_schema});
  }
};

/// 0 stands for no time, and for no limit.
///
/// | operation                                  | `time`                | `limit`        |
/// |--------------------------------------------|-----------------------|----------------|
/// | changes of an entry or a counter, `expire` | its lifetime          |                |
/// | `enqueue`, `retry_failed`                  | the delay             | `capacity`     |
/// | `take`, `extend`                           | `reserve_for`         | `attempts_max` |
/// | `end`                                      | the delay of a return |                |
struct terms_fields {
  duration time = {};
  std::uint64_t limit = 0;

  [[nodiscard]] static terms_fields from(const record& read) noexcept {
    return {time_in(read.number), read.count};
  }
  [[nodiscard]] std::string bytes() const {
    return encoded({code_of(op_code::terms), number_of(time), limit});
  }
  [[nodiscard]] bool has_time() const noexcept { return time > duration(); }
  [[nodiscard]] bool empty() const noexcept { return !has_time() && limit == 0; }
};

/// The bytes of `terms_fields` without a time and a limit.
inline constexpr std::string_view empty_terms("\x08\x00", 2);
static_assert(empty_terms[0] == static_cast<char>(op_code::terms));

struct page_fields {
  std::uint64_t entries_max = 0;
  std::uint64_t bytes_max = 0;
  std::optional<std::string_view> after_key = {};

  [[nodiscard]] static page_fields from(const record& read) noexcept {
    return {read.number, read.count, read.mark == 0 ? std::nullopt : std::optional(read.key)};
  }
  [[nodiscard]] std::string bytes() const {
    return encoded({code_of(op_code::page), entries_max, bytes_max, flags_of(after_key.has_value()),
                    after_key.value_or("")});
  }
};

struct put_fields {
  std::string_view key = {};
  std::string_view value = {};
  /// The operation fails if the stored value has fields that the label of the handle lacks.
  bool keeps_unknown_fields = false;

  [[nodiscard]] static put_fields from(const record& read) noexcept {
    return {read.key, read.value, (read.number & 1U) != 0};
  }
  [[nodiscard]] std::string bytes() const {
    return encoded({code_of(op_code::put), flags_of(keeps_unknown_fields), 0, 0, key, value});
  }
};

struct comparison_fields {
  std::string_view key = {};
  bool has_expected = false;
  bool has_desired = false;
  std::string_view expected = {};
  std::string_view desired = {};
  /// Empty for the label of the handle. If that label is spelled out, it matches no stored one, so
  /// the shard leaves the comparison to the client.
  std::string_view expected_label = {};

  /// @throws  `casty::error` with corrupt.
  [[nodiscard]] static comparison_fields from(const record& read) {
    const bool expects = (read.number & 1U) != 0;
    const record inner = expects ? record_reader(read.other).next() : record();
    return {read.key, expects, (read.number & 2U) != 0, inner.value, read.value, inner.key};
  }
  [[nodiscard]] std::string bytes() const {
    return encoded({code_of(op_code::compare_and_set), flags_of(has_expected, has_desired), 0, 0,
                    key, desired, encoded({.key = expected_label, .value = expected})});
  }
};

struct claim_fields {
  std::uint64_t claim = 0;
  std::uint64_t count = 0;  // of permits or parties
  bool may_wait = false;
  /// `take` removes an element with the label of the handle at once, and reserves any other one.
  bool removes = false;
  std::string_view party = {};
  std::string_view element = {};  // of `enqueue`

  [[nodiscard]] static claim_fields from(const record& read) noexcept {
    return {read.number,           read.count, (read.mark & 1U) != 0,
            (read.mark & 2U) != 0, read.key,   read.value};
  }
  [[nodiscard]] std::string bytes(op_code code) const {
    return encoded({code_of(code), claim, count, flags_of(may_wait, removes), party, element});
  }
};

enum class end_reason : std::uint8_t {
  released,
  /// A claim that has been granted meanwhile stays. The owner of the shard then stores the `end` of
  /// claim 0 instead, so that a replay has the same result: unknown.
  wait_over,
  unused,  ///< the program has not seen the element, so the attempt does not count
  failed,  ///< the element moves to the failed ones; only with `terms`
};

struct end_fields {
  std::uint64_t claim = 0;
  end_reason reason = end_reason::released;

  [[nodiscard]] static end_fields from(const record& read) noexcept {
    return {read.number, static_cast<end_reason>(read.mark)};
  }
  [[nodiscard]] std::string bytes(op_code code) const {
    return encoded({code_of(code), claim, 0, code_of(reason)});
  }
};

}  // namespace casty::ddata
