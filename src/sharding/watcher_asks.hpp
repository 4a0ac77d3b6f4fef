/// @file
/// Marks the asks of `behaviors::watching` on their way to the entity. Only they may share a reply.
#pragma once

#include <bit>
#include <cstdint>

#include "casty/sharding/detail/shard_parcel.hpp"

namespace casty::detail {

/// This value has no enumerator, so the schema of `shard_header` stays the same. Release 0.5
/// forwards it unchanged, and treats it like `sender_kind::entity`.
inline constexpr auto watcher_sender = std::bit_cast<sender_kind>(std::uint8_t{4});

/// While this object exists, `kind_of_asker` returns `watcher_sender` for the given actor.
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
