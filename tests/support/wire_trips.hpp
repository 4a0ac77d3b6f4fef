// Encodes and decodes values, for the tests of the archives.
#pragma once

#include <cstddef>
#include <span>
#include <vector>

#include "casty/wire/codec.hpp"

namespace wire_trips {

using bytes = std::vector<unsigned char>;

template <class Type>
bytes bytes_of(const Type& value) {
  casty::wire::byte_buffer buffer;
  casty::wire::encode(buffer, value);
  bytes written;
  for (const std::byte each : buffer.view()) {
    written.push_back(std::to_integer<unsigned char>(each));
  }
  return written;
}

template <class Type>
Type decoded(const bytes& written) {
  return casty::wire::decode<Type>(std::as_bytes(std::span(written)));
}

template <class Type>
Type reread(const Type& value) {
  return wire_trips::decoded<Type>(wire_trips::bytes_of(value));
}

}  // namespace wire_trips
