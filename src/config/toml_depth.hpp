/// @file
/// Limits the nesting of a TOML text. toml++ recurses for each part of a dotted key, without a
/// limit.
#pragma once

#include <string_view>

namespace casty::detail {

/// Other mistakes are left to the parser.
///
/// @throws  `config_error`
void check_depth(std::string_view text, std::string_view file);

}  // namespace casty::detail
