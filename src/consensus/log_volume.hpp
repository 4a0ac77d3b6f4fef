/// @file
/// A place for the agreed log that a platform supplies in place of the file in `data_dir`.
#pragma once

#include <functional>
#include <memory>

#include "consensus/raft_storage.hpp"

namespace casty::consensus {

/// @thread  The event loop.
class log_volume {
 public:
  /// Opens the log. The storage calls `after_write` after it has reported the result of a write.
  ///
  /// @throws  `casty::error` with unavailable while an earlier storage is open, or still writes.
  [[nodiscard]] virtual std::unique_ptr<raft_storage> open(std::function<void()> after_write) = 0;

 protected:
  ~log_volume() = default;
};

}  // namespace casty::consensus
