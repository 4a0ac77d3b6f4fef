/// @file
/// Applies the deprecated fields of the settings.
#pragma once

#include "casty/config/settings.hpp"

namespace casty::detail {

/// Makes each deprecated field equal to its successor.
void join_names(actor_settings& settings) noexcept;
void join_names(configuration& config) noexcept;

}  // namespace casty::detail
