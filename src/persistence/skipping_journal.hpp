/// @file
/// The functions for imports, which only the journals of casty have. With them, an entity can
/// continue behind events that it never had in the journal.
#pragma once

#include <cstdint>
#include <string_view>

#include "casty/persistence/journal.hpp"

namespace casty::detail {

/// @thread  Any.
class skipping_journal {
 public:
  virtual ~skipping_journal() = default;

  /// Like `delete_to`, but the entity's next event is above `sequence` in any case.
  virtual void skip_to(std::string_view entity, std::uint64_t sequence,
                       reply_to<journal_status> done) = 0;
  /// Lets all open operations share one commit, which writes each page of a file only once.
  virtual void commit_in_bulk() {}
};

}  // namespace casty::detail
