/// @file
/// The waits of an entity for its storage: for a place before a call, and for the call itself.
#pragma once

#include <cstdint>

#include "casty/runtime/ask.hpp"
#include "runtime/services/place_pool.hpp"

namespace casty::detail {

class replay_line;
struct entity_meter;

/// The limits of a type on this node, as one shard sees them.
struct storage_places {
  place_pool* replays;
  place_pool* long_replays;
  place_pool* writes;
  place_pool* large_snapshots;
  std::uint32_t shard;
  entity_meter* meter;
  replay_line* line;  // of `long_replays`
};

/// Lets a coroutine of an actor await a place. The wait has no timeout, because other places are
/// only held during calls that have one. The place ends with this object, or with `take`.
class place_wait {
 public:
  place_wait(cell* actor, place_pool& pool, std::uint32_t group);

  [[nodiscard]] bool await_ready() const noexcept { return !place_.was_queued(); }
  [[nodiscard]] bool await_suspend(std::coroutine_handle<> waiting) {
    return granted_.get()->phase != ask_phase::ready && await_reply(granted_.get(), waiting);
  }
  /// True if the place was not free at once.
  bool await_resume() const noexcept { return place_.was_queued(); }
  [[nodiscard]] place_pool::place take() noexcept { return std::move(place_); }

 private:
  place_pool::place place_;
  ask_handle granted_;
};
template <>
inline constexpr bool is_own_awaitable<place_wait> = true;

/// While it exists, the `ask_queue` of the entity counts its delay as one of the storage.
class storage_wait {
 public:
  storage_wait(cell* actor, bool is_recovery) noexcept;
  storage_wait(const storage_wait&) = delete;
  storage_wait& operator=(const storage_wait&) = delete;
  ~storage_wait();

 private:
  cell* actor_;
};

/// A write that its journal has not finished at once. It counts even if the pool is full: the
/// handler has run already.
class open_write {
 public:
  /// @param places  Null: the actor has no limits.
  open_write(cell* actor, const storage_places* places)
      : wait_(actor, false),
        place_(places == nullptr ? place_pool::place() : places->writes->take(places->shard)) {}

 private:
  storage_wait wait_;
  place_pool::place place_;
};

}  // namespace casty::detail
