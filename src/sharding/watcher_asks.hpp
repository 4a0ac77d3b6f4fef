/// @file
/// Marks the asks of `behaviors::watching` on their way to the entity. Only they may share a reply.
#pragma once

#include "casty/sharding/detail/shard_parcel.hpp"

namespace casty::detail {

/// While this object exists, `kind_of_asker` returns `sender_kind::watcher` for the given actor.
class asking_watcher {
 public:
  explicit asking_watcher(const cell* watcher) noexcept { current() = watcher; }
  asking_watcher(const asking_watcher&) = delete;
  asking_watcher& operator=(const asking_watcher&) = delete;
  ~asking_watcher() { current() = nullptr; }

  [[nodiscard]] static bool is(const cell* asker) noexcept { return asker == current(); }

 private:
  [[nodiscard]] static const cell*& current() noexcept {
    static constinit thread_local const cell* watcher = nullptr;
    return watcher;
  }
};

}  // namespace casty::detail
