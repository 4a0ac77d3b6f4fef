/// @file
/// Finds the entry of `[actors]` for a name, and adds the defaults to it.
#pragma once

#include <string_view>

#include "casty/config/settings.hpp"

namespace casty::detail {

// Whether the name must match exactly. Other names are regular expressions.
[[nodiscard]] bool is_exact(std::string_view name) noexcept;
// Null if no entry applies to the name.
[[nodiscard]] const named_actor_settings* entry_for(const configuration& from,
                                                    std::string_view name);
// The entry for a name, without the defaults.
[[nodiscard]] actor_settings own_settings_for(const configuration& from, std::string_view name);
// Values that `settings` lack come from `below`.
[[nodiscard]] actor_settings inherit(actor_settings settings, const actor_settings& below);

}  // namespace casty::detail
