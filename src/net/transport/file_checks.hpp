/// @file
/// Looks at files for the network's thread, which must not wait for a volume that hangs.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <utility>

#include "net/transport/blocking_thread.hpp"

namespace casty::net {

/// Runs one check at a time, on a thread that begins with the first one.
///
/// @thread  The thread of the transport.
class file_checks {
 public:
  explicit file_checks(transport& transport) noexcept : transport_(&transport) {}

  /// Does nothing while an earlier check runs.
  ///
  /// @param look  May outlive this object, so it must own all that it uses.
  /// @param done  Follows on the thread of the transport, unless this object has ended.
  void begin(std::function<void()> look, std::function<void()> done) {
    if (std::exchange(*is_running_, true)) {
      return;
    }
    if (!thread_) {
      thread_.emplace(*transport_, "casty-files", end_timeout);
    }
    thread_->run(std::move(look), [state = std::weak_ptr(is_running_), done = std::move(done)] {
      if (const std::shared_ptr<bool> is_running = state.lock()) {
        *is_running = false;
        done();
      }
    });
  }

 private:
  static constexpr duration end_timeout = duration::seconds(1);

  transport* transport_;
  std::shared_ptr<bool> is_running_ = std::make_shared<bool>();
  std::optional<blocking_thread> thread_;
};

}  // namespace casty::net
