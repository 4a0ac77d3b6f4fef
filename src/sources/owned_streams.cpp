#include "sources/owned_streams.hpp"

#include <memory>
#include <mutex>
#include <vector>

#include "core/fork_locks.hpp"
#include "sources/source_side.hpp"

namespace casty::detail {

namespace {

struct stream_owners {
  std::mutex mutex;
  owned_stream::table sides;
};

// Sinks and readers may outlive their system, and static objects.
stream_owners& owners_of_streams() {
  static auto* const owners = new stream_owners;
  return *owners;
}

[[gnu::constructor]] void hold_owners_during_fork() { hold_during_fork(owners_of_streams().mutex); }

}  // namespace

owned_stream::owned_stream(const actor_handle& opener, source_side& side) {
  actor_handle top = opener;
  for (actor_handle above = top; above.actor != nullptr; above = parent_of(above.actor)) {
    top = above;
  }
  const std::lock_guard lock(owners_of_streams().mutex);
  entry_ = owners_of_streams().sides.emplace(std::pair(top.actor, top.generation), &side);
}

owned_stream::~owned_stream() {
  const std::lock_guard lock(owners_of_streams().mutex);
  owners_of_streams().sides.erase(entry_);
}

bool break_streams_below(const actor_handle& top, std::string_view reason) {
  std::vector<std::weak_ptr<source_side>> found;
  {
    const std::lock_guard lock(owners_of_streams().mutex);
    for (auto [each, end] = owners_of_streams().sides.equal_range({top.actor, top.generation});
         each != end; ++each) {
      found.push_back(each->second->weak_from_this());
    }
  }
  bool has_broken = false;
  for (const std::weak_ptr<source_side>& each : found) {
    if (const std::shared_ptr<source_side> side = each.lock()) {
      has_broken |= side->interrupt(errc::unavailable, reason);
    }
  }
  return has_broken;
}

}  // namespace casty::detail
