/// @file
/// The table of the editions. No other code reads the number of an edition.
#pragma once

#include <array>
#include <cstdint>
#include <string_view>

#include "casty/config/safe_defaults.hpp"
#include "casty/config/shared_configuration.hpp"

namespace casty::detail {

inline constexpr std::uint32_t first_edition = 2027;
inline constexpr std::uint32_t last_edition = 2027;

struct edition_row {
  std::string_view key;  // in `[system.safe_defaults]`
  optional_flag safe_defaults::* flag;
  std::uint32_t since;  // the first edition that turns it on; never changes after a release
};

inline constexpr std::array edition_rows = {
    edition_row{"stores_distributed_data", &safe_defaults::stores_distributed_data, 2027},
    edition_row{"derives_data_dir", &safe_defaults::derives_data_dir, 2027},
    edition_row{"waits_for_started", &safe_defaults::waits_for_started, 2027},
    edition_row{"refuses_empty_start", &safe_defaults::refuses_empty_start, 2027},
    edition_row{"requires_journal", &safe_defaults::requires_journal, 2027},
    edition_row{"refuses_client_erasure", &safe_defaults::refuses_client_erasure, 2027},
    edition_row{"corrects_snapshots", &safe_defaults::corrects_snapshots, 2027},
    edition_row{"refuses_dropped_fields", &safe_defaults::refuses_dropped_fields, 2027},
    edition_row{"compares_entity_refs", &safe_defaults::compares_entity_refs, 2027},
    edition_row{"frees_hung_slots", &safe_defaults::frees_hung_slots, 2027},
    edition_row{"keeps_configured_capacity", &safe_defaults::keeps_configured_capacity, 2027},
    edition_row{"reports_stopped_receiver", &safe_defaults::reports_stopped_receiver, 2027},
    edition_row{"strict_gateway", &safe_defaults::strict_gateway, 2027},
    edition_row{"structured_keys", &safe_defaults::structured_keys, 2027},
    edition_row{"applies_defaults", &safe_defaults::applies_defaults, 2027},
    edition_row{"refuses_doubtful_config", &safe_defaults::refuses_doubtful_config, 2027},
    edition_row{"refuses_incomplete_export", &safe_defaults::refuses_incomplete_export, 2027},
    edition_row{"pauses_renamed_import", &safe_defaults::pauses_renamed_import, 2027},
};

/// Sets each flag: from the code, then from the configuration, then from the edition.
///
/// @param edition  0: that of the configuration.
/// @throws         `casty::error` with bad_argument for an unknown edition.
[[nodiscard]] safe_defaults resolve_edition(std::uint32_t edition, const safe_defaults& code,
                                            const shared_configuration& config);

}  // namespace casty::detail
