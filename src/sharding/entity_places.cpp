#include "sharding/entity_places.hpp"

namespace casty::sharding {

entity_places::entity_places(const detail::shard_type_options& type)
    : type_(type.name), pinned_to_(type.pinned_to), owners_(type.num_shards) {}

entity_places::~entity_places() {
  for (const detail::actor_handle& each : described_) {
    detail::describe_receiver(each, {});
  }
}

void entity_places::describe(const detail::actor_handle& actor, std::uint32_t shard,
                             const char* prefix) {
  {
    const std::lock_guard lock(mutex_);
    described_.push_back(actor);
  }
  detail::describe_receiver(actor, [this, shard, prefix] { return text_of(shard, prefix); });
}

void entity_places::set_owner(std::uint32_t shard, const std::string& address) {
  const std::lock_guard lock(mutex_);
  owners_.at(shard) = address;
}

void entity_places::clear_owners() {
  const std::lock_guard lock(mutex_);
  owners_.assign(owners_.size(), {});
}

void entity_places::set_obstacle(const std::string& obstacle) {
  const std::lock_guard lock(mutex_);
  obstacle_ = obstacle;
}

detail::receiver_text entity_places::text_of(std::uint32_t shard, const char* prefix) const {
  const std::lock_guard lock(mutex_);
  detail::receiver_text text{prefix + ("'" + type_ + "'"), obstacle_};
  // A type has one obstacle, which may name only the first of the shards that wait.
  if (const std::string own = "shard " + std::to_string(shard);
      obstacle_.find("shard ") != std::string::npos &&
      obstacle_.find(own + ' ') == std::string::npos) {
    text.obstacle = "the request is for " + own + ", which may wait like another: " + obstacle_;
  }
  if (!owners_[shard].empty()) {
    text.place += " on " + owners_[shard];
  } else if (obstacle_.empty() && pinned_to_.empty()) {
    text.obstacle = "its shard has no owner";
  } else if (obstacle_.empty()) {
    text.obstacle = "its shard is pinned to " + pinned_to_[shard % pinned_to_.size()] +
                    ", which is not a member";
  }
  return text;
}

}  // namespace casty::sharding
