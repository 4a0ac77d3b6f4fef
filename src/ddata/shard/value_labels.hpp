/// @file
/// The stored values of a data shard, and the labels of their types.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "casty/core/error.hpp"
#include "ddata/format/operations.hpp"

namespace casty::ddata {

struct data_value {
  std::string bytes = {};
  std::uint32_t label = 0;     // in `value_labels`
  std::uint32_t attempts = 0;  // of an element of a queue
};

/// The codes of the records of a checkpoint. Each comment names the fields.
enum class state_code : std::uint8_t {
  label = 1,      ///< key
  counter = 2,    ///< key: id; number: zigzag; mark: deadline
  map = 3,        ///< key: id; count: shards; other: schema of the keys; number: 1 if defined here
  entry = 4,      ///< of the last map. key; value; number: label; mark: deadline
  numbers = 5,    ///< number: last ticket; count: last position
  contended = 6,  ///< key: id; count: permits or parties
  /// Of the last `contended`. count: position; value; number: label; mark: attempts
  element = 7,
  waiter = 8,    ///< likewise. count: position; key: party; other: a record that names the claim
  holder = 9,    ///< the same, and mark: ticket, or position of the element; value; number: label
  notice = 10,   ///< mark: ticket; other: likewise; number: 1 + the result of an `enqueue`
  session = 11,  ///< number: cluster; count: member; mark: next batch; key: "r" if it is removed
  replies = 12,  ///< of the last session. number: batch; value

  // Only in a shard that has seen `terms`. The `other` of a claim with terms continues with them,
  // and with a record of its deadline (number) and the attempts of its element (count).
  time = 13,      ///< number: the time of the shard; count: the wall clock
  delayed = 14,   ///< like `element`; other: a record whose number is the end of the delay
  producer = 15,  ///< like `waiter`; value; number: label

  // Only in a shard that has had subscribers.
  revision = 16,  ///< number
  /// key: id; value: key; other: name of the type; number: last dropped; count: 1 if undelivered
  channel = 17,
  entity = 18,        ///< of the last channel. key: type; value: id
  feed_entry = 19,    ///< likewise. count: revision; value; number: label; mark: 1 for an erasure
  subscription = 20,  ///< number: cluster; count: member; mark: claim; key and value: channel
};

/// Numbers the labels in the order of their first use. A program has few types, so none is removed.
class value_labels {
 public:
  [[nodiscard]] std::uint32_t add(std::string_view label) {
    if (last_ >= labels_.size() || labels_[last_] != label) {
      const auto number = static_cast<std::uint32_t>(labels_.size());
      const auto [found, is_new] = numbers_.try_emplace(std::string(label), number);
      if (is_new) {
        labels_.emplace_back(label);
      }
      last_ = found->second;
    }
    return last_;
  }
  [[nodiscard]] std::string_view of(const data_value& value) const { return labels_[value.label]; }
  /// Empty if the value has the label `known`.
  [[nodiscard]] std::string_view unless(std::string_view known, const data_value& value) const {
    return of(value) == known ? std::string_view() : of(value);
  }

  void save(std::string& to) const {
    for (const std::string& each : labels_) {
      append(to, {.code = code_of(state_code::label), .key = each});
    }
  }
  /// @throws  `casty::error` with corrupt.
  [[nodiscard]] data_value restored(const record& saved) const {
    if (saved.number >= labels_.size()) {
      throw error(errc::corrupt, "a value in a checkpoint has an unknown label");
    }
    return {std::string(saved.value), static_cast<std::uint32_t>(saved.number)};
  }

 private:
  std::vector<std::string> labels_;
  std::map<std::string, std::uint32_t> numbers_;
  std::uint32_t last_ = 0;
};

}  // namespace casty::ddata
