/// @file
/// The pause of stored work and projections after `import_options::is_paused` (decision 131).
#pragma once

#include "sharding/storage/type_storage.hpp"

namespace casty::sharding {

inline constexpr const char* paused_import_note =
    "Reminders, deliveries, calls and projections are paused, also after a restart. To start "
    "them, run casty cluster resume.";

/// Call it before an import opens the part. A part that is open already stays as it is, so that a
/// repeated import does not undo a `resume`.
void pause_before_opening(const storage_layout& layout, part_status& status) noexcept;
/// Updates the finding about the pause, and logs each change. Only the status reader calls it.
void report_pause(const type_storage& type);

}  // namespace casty::sharding
