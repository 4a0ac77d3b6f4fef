#include "persistence/sqlite/chunk_cache.hpp"

#include <iterator>

namespace casty::sqlite {

namespace {

std::size_t cached_bytes(const record_chunk& chunk) noexcept {
  constexpr std::size_t node_bytes = 160;  // of the map, with the headers of three allocations
  return node_bytes + chunk.content.capacity() +
         chunk.entries.capacity() * sizeof(record_chunk::entry);
}

}  // namespace

const record_chunk* chunk_cache::find(std::int64_t stream, std::uint64_t index) const {
  const auto found = chunks_.lower_bound({stream, index});
  const bool covers =
      found != chunks_.end() && found->first.first == stream && found->second.previous < index;
  return covers ? &found->second : nullptr;
}

void chunk_cache::add(std::int64_t stream, record_chunk&& chunk) {
  const key added{stream, chunk.last};
  const std::size_t bytes = cached_bytes(chunk);
  if (chunks_.try_emplace(added, std::move(chunk)).second) {
    bytes_ += bytes;
  }
  while (bytes_ > bytes_max_) {
    const auto later = chunks_.lower_bound(evicted_);
    evicted_ = std::prev(later == chunks_.begin() ? chunks_.end() : later)->first;
    remove(evicted_.first, evicted_.second, evicted_.second);
  }
}

void chunk_cache::remove(std::int64_t stream, std::uint64_t from, std::uint64_t to) {
  auto next = chunks_.lower_bound({stream, from});
  while (next != chunks_.end() && next->first <= key(stream, to)) {
    bytes_ -= cached_bytes(next->second);
    next = chunks_.erase(next);
  }
}

}  // namespace casty::sqlite
