#include "persistence/streams/kept_streams.hpp"

#include "persistence/streams/change_rules.hpp"

namespace casty::streams {

const stream_copy& kept_streams::copy(std::uint32_t shard) const noexcept {
  static const stream_copy empty;
  const auto found = copies_.find(shard);
  return found == copies_.end() ? empty : found->second;
}

journal_status kept_streams::check_num_shards(std::uint32_t num_shards) const {
  return id_ == 0 || num_shards == num_shards_ ? journal_status()
                                               : other_num_shards(type_, num_shards_, num_shards);
}

store_description kept_streams::describe(store_id new_id, std::uint32_t num_shards) {
  if (id_ == 0) {
    id_ = new_id;
    num_shards_ = num_shards;
  }
  if (journal_status status = id_ == 0 ? store_without_id() : check_num_shards(num_shards);
      status.failed()) {
    return {.status = std::move(status)};
  }
  store_description description;
  description.id = id_;
  description.list = list_;
  for (const auto& [shard, kept] : copies_) {
    description.copies.emplace_hint(description.copies.end(), shard, kept.state());
  }
  return description;
}

journal_status kept_streams::write(const store_write& write) {
  if (id_ == 0) {
    return store_without_id();
  }
  journal_status status = check_changes(
      write, num_shards_, [this](std::uint32_t shard) { return &copy(shard).state(); });
  if (status.failed()) {
    return status;
  }
  for (const stream_change& change : write.changes) {
    if (change.kind == change_kind::erase) {
      copies_.erase(change.shard);
    } else {
      copies_[change.shard].apply(change);
    }
  }
  if (write.list) {
    list_ = *write.list;
  }
  return status;
}

}  // namespace casty::streams
