/// @file
/// Encodes a `store_record` as the value of a gossip record.
#pragma once

#include <string>
#include <vector>

#include "cluster/membership/record_text.hpp"
#include "cluster/services/store_record.hpp"

namespace casty::cluster {

/// The value begins with these fields. One byte may follow, for `is_damaged` or else `is_warming`.
struct common_store_fields {
  bool is_durable = false;
  store_id store = 0;
  bool is_blank = false;
  bool has_failed = false;
  bool is_slow = false;
  host_list list = {};
  std::vector<side_history> histories = {};
  bool is_refused = false;
};

/// It would encode all fields. Call `store_record_text`.
template <>
std::string record_text(const store_record& value) = delete;

inline constexpr char damaged_store_byte = 1;
inline constexpr char warming_store_byte = 2;

[[nodiscard]] inline std::string store_record_text(const store_record& record) {
  std::string text = record_text(
      common_store_fields{record.is_durable, record.store, record.is_blank, record.has_failed,
                          record.is_slow, record.list, record.histories, record.is_refused});
  if (record.is_damaged) {
    text += damaged_store_byte;
  } else if (record.is_warming) {
    text += warming_store_byte;
  }
  return text;
}

/// Returns the default value for a missing or invalid record.
[[nodiscard]] inline store_record store_record_value(const std::string* text) {
  auto record = record_value<store_record>(text);
  if (text != nullptr) {
    const std::string common = store_record_text(record);
    record.is_damaged = text->starts_with(common + damaged_store_byte);
    record.is_warming = text->starts_with(common + warming_store_byte);
  }
  return record;
}

}  // namespace casty::cluster
