/// @file
/// The interface of a journal that loses only the end of its writes: the stream of a shard.
#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "casty/persistence/journal.hpp"

namespace casty::detail {

/// @thread  Any.
class ordered_journal {
 public:
  virtual ~ordered_journal() = default;

  /// Like `persist_as`, but replies as soon as the events have their place. They are durable when
  /// any later write of this epoch is.
  virtual void enqueue(std::uint64_t epoch, std::string_view entity, std::uint64_t previous,
                       std::vector<stored_value> events, reply_to<journal_status> done) = 0;
};

}  // namespace casty::detail
