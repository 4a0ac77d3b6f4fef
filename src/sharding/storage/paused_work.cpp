#include "sharding/storage/paused_work.hpp"

#include <algorithm>

#include "sharding/storage/shard_access.hpp"

namespace casty::sharding {

void pause_before_opening(const storage_layout& layout, part_status& status) noexcept {
  const bool opens = status.is_importing || (!status.is_released && !layout.is_in_memory);
  status.is_paused = status.is_paused || opens;
}

void report_pause(const type_storage& type) {
  const bool is_paused = std::ranges::any_of(type.tokens(), [](const token_ptr& each) {
    return access_of(*each).has(storage_limit::paused);
  });
  if (type.limits().meter().is_paused.exchange(is_paused) == is_paused) {
    return;
  }
  if (is_paused) {
    type.node().log().warning(
        "an import has paused reminders, deliveries, calls, projections and queues; casty cluster "
        "resume starts them",
        {{"type", type.layout().type}});
  } else {
    type.node().log().info("this node has no paused shards any more",
                           {{"type", type.layout().type}});
  }
}

}  // namespace casty::sharding
