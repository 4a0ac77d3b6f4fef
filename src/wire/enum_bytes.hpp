/// @file
/// Converts between the number of an enumerator and the bytes that the enum's own functions write.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "casty/wire/detail/enum_codec.hpp"

namespace casty::wire {

/// @throws  `casty::error` with corrupt if the enum's function refuses the bytes.
[[nodiscard]] std::uint64_t read_enum(const detail::enum_codec& functions, byte_reader& from);

/// True if the enum's function reads exactly these bytes as that number.
[[nodiscard]] bool is_read_as(const detail::enum_codec& functions, std::string_view bytes,
                              std::uint64_t number);

/// Nothing if the enum's function refuses the number.
[[nodiscard]] std::optional<std::string> bytes_of_enum(const detail::enum_codec& functions,
                                                       std::uint64_t number);

}  // namespace casty::wire
