#include "sharding/entity_queues.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

namespace casty::sharding {

std::size_t entity_queues::size_of(const std::string& id) const noexcept {
  const auto found = queues_.find(id);
  return found == queues_.end() ? 0 : found->second.size();
}

bool entity_queues::are_quiet(const std::string& id) const noexcept {
  const auto found = queues_.find(id);
  return found == queues_.end() ||
         std::ranges::all_of(found->second, [](const parcel_ptr& each) { return each->is_quiet; });
}

bool entity_queues::has_tells() const noexcept {
  return std::ranges::any_of(queues_, [](const auto& each) {
    return std::ranges::any_of(each.second, is_tell_of_program);
  });
}

void entity_queues::push(parcel_ptr parcel) {
  parcel_list& queue = queues_[parcel->entity()];
  queue.push_back(std::move(parcel));
}

void entity_queues::push_earlier(const std::string& id, parcel_list earlier) {
  if (!earlier.empty()) {
    parcel_list& queue = queues_[id];
    queue.insert(queue.begin(), std::make_move_iterator(earlier.begin()),
                 std::make_move_iterator(earlier.end()));
  }
}

void entity_queues::set_epoch(std::uint64_t epoch) noexcept {
  for (const auto& [id, queue] : queues_) {
    for (const parcel_ptr& each : queue) {
      each->header.epoch = epoch;
    }
  }
}

parcel_list entity_queues::take(const std::string& id) {
  const auto taken = queues_.extract(id);
  return taken.empty() ? parcel_list() : std::move(taken.mapped());
}

parcel_list entity_queues::take_all() {
  parcel_list parcels;
  for (auto& [id, queue] : std::exchange(queues_, {})) {
    std::ranges::move(queue, std::back_inserter(parcels));
  }
  return parcels;
}

}  // namespace casty::sharding
