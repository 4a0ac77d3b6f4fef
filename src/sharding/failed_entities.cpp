#include "sharding/failed_entities.hpp"

#include <algorithm>
#include <utility>

#include "casty/core/detail/fencing_token.hpp"
#include "runtime/messaging/failure_reasons.hpp"

namespace casty::sharding {

namespace {

constexpr duration failure_tick = duration::milliseconds(250);
// 2, 4 and then 8 s, so that an entity replies within 10 s of the repair of the cause.
constexpr int first_back_off_ticks = 8;
constexpr unsigned back_off_doublings_max = 2;
constexpr int forget_after_ticks = 240;

}  // namespace

void failed_entities::add(const std::string& id, unsigned failed_starts, dead_letter_reason reason,
                          std::string text) {
  if (failed_.empty()) {
    host_.wake_after(shard_timer::failed_starts, failure_tick);
  }
  const unsigned doublings =
      std::min(failed_starts - detail::failed_starts_max, back_off_doublings_max);
  failed_[id] = {.failed_starts = failed_starts,
                 .reason = reason,
                 .ticks_left = first_back_off_ticks << doublings,
                 .text = std::move(text)};
}

bool failed_entities::backs_off(const std::string& id) const {
  const auto found = failed_.find(id);
  return found != failed_.end() && found->second.ticks_left > 0;
}

void failed_entities::refuse(shard_parcel& ask) const {
  const failure& failed = failed_.at(ask.entity());
  const detail::reason_scope explained(failed.text);
  ask.drop(host_.self(), failed.reason);
}

unsigned failed_entities::take(const std::string& id) {
  const auto taken = failed_.extract(id);
  return taken.empty() ? 0 : taken.mapped().failed_starts;
}

std::vector<std::string> failed_entities::tick() {
  std::vector<std::string> ids;
  for (auto& [id, each] : failed_) {
    if (--each.ticks_left == 0) {
      ids.push_back(id);
    }
  }
  std::erase_if(failed_,
                [](const auto& each) { return each.second.ticks_left < -forget_after_ticks; });
  if (!failed_.empty()) {
    host_.wake_after(shard_timer::failed_starts, failure_tick);
  }
  return ids;
}

}  // namespace casty::sharding
