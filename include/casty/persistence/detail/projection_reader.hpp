/// @file
/// Reads the pages of a `behaviors::project`, and finds the events that were deleted before that.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>

#include "casty/core/task.hpp"
#include "casty/persistence/detail/journal_client.hpp"
#include "casty/persistence/journal.hpp"

namespace casty::detail {

/// A deleted event shows as a gap in the sequence numbers of its entity. So it is found at the next
/// event of that entity which the projection handles.
class projection_reader {
 public:
  using event_test = bool (*)(const stored_value& event);

  /// @param handles  Whether the protocol of the projection has an event.
  projection_reader(journal source, cell* self, event_test handles);

  /// Like `event_journal::read`. The page has an `events_missed` at each gap if the projection
  /// handles that notice. Otherwise the page ends before the gap.
  ///
  /// @throws  `casty::error` with bad_argument if such a page would be empty.
  [[nodiscard]] task<result<event_stream_page>> read(std::uint64_t previous,
                                                     std::size_t count_max) const;

 private:
  class state;

  std::shared_ptr<state> state_;
};

}  // namespace casty::detail
