#include "persistence/sqlite/index_lag.hpp"

#include <functional>

#include "persistence/sqlite/stream_inbox.hpp"

namespace casty::sqlite {

namespace {

// Limits the rows that one step writes, and the memory of a summary. With fewer, the rows of a
// large stream rarely share a page: see `bench/run service --filter million`.
constexpr std::size_t due_entities = 1024;

}  // namespace

void index_lag::add(std::span<const streams::record_ptr> records) {
  for (const streams::record_ptr& record : records) {
    weight_ += inbox_weight(*record);
    // The snapshot that a new one replaces can wait for the next purge.
    compacts_ = compacts_ || record->kind == streams::record_kind::deletion;
    if (has_all_names_) {
      const std::size_t hash = std::hash<std::string_view>()(record->entity);
      const auto place = std::ranges::lower_bound(names_, hash);
      if (place == names_.end() || *place != hash) {
        names_.insert(place, hash);
        has_all_names_ = names_.size() < 2 * due_entities;
      }
    }
  }
}

bool index_lag::may_have(std::string_view entity) const noexcept {
  return !has_all_names_ ||
         std::ranges::binary_search(names_, std::hash<std::string_view>()(entity));
}

bool index_lag::is_due(const stream_limits& limits) const noexcept {
  return names_.size() >= due_entities || weight_ >= due_weight(limits);
}

bool index_lag::is_urgent(const stream_limits& limits) const noexcept {
  return compacts_ || !has_all_names_ || weight_ >= 2 * due_weight(limits);
}

std::size_t index_lag::due_weight(const stream_limits& limits) const noexcept {
  return std::min(limits.lag_weight, names_.size() * limits.lag_weight_per_entity);
}

}  // namespace casty::sqlite
