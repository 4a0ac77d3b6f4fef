/// @file
/// Encodes a struct as the value of a gossip record.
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

}  // namespace casty::cluster
