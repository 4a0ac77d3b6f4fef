/// @file
/// Loads that occupy the thread of a journal only for a few milliseconds.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

#include "casty/persistence/journal.hpp"

namespace casty::detail {

/// The events of one entity are scattered over a file, so a full page can take a thousand reads of
/// the disk, during which all writes wait. Replays therefore load in steps. The public `load` does
/// not, because the size of its pages should not depend on timing.
///
/// @thread  Any.
class stepping_journal {
 public:
  virtual ~stepping_journal() = default;

  /// Like `load`, but the page also ends after `stream_limits::load_time`, once it has an event.
  virtual void load_step(std::string_view entity, std::uint64_t previous, std::size_t count_max,
                         reply_to<event_page> done) = 0;
};

}  // namespace casty::detail
