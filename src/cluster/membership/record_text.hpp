/// @file
/// Encodes a struct as a string, such as the value of a gossip record.
#pragma once

#include <cstddef>
#include <string>

#include "casty/core/error.hpp"
#include "casty/wire/codec.hpp"

namespace casty::cluster {

template <class Value>
[[nodiscard]] std::string record_text(const Value& value) {
  wire::byte_buffer buffer;
  wire::encode(buffer, value);
  return {reinterpret_cast<const char*>(buffer.view().data()), buffer.view().size()};
}

/// Returns the default value for a missing or invalid record. A later release may append values, so
/// further bytes are ignored.
template <class Value>
[[nodiscard]] Value record_value(const std::string* text) {
  if (text == nullptr) {
    return {};
  }
  try {
    Value value;
    wire::input_archive archive;
    archive.begin({reinterpret_cast<const std::byte*>(text->data()), text->size()},
                  wire::missing_fields::defaulted);
    archive(value);
    return value;
  } catch (const error&) {
    return {};
  }
}

/// Keeps the value of a record in a map, or erases it if `text` is null.
template <class Map>
void update_record(Map& records, const typename Map::key_type& key, const std::string* text) {
  if (text == nullptr) {
    records.erase(key);
  } else {
    records[key] = record_value<typename Map::mapped_type>(text);
  }
}

}  // namespace casty::cluster
