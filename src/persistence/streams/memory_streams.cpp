#include "persistence/streams/memory_streams.hpp"

#include <string>
#include <utility>

#include "persistence/streams/change_rules.hpp"

namespace casty::streams {

class memory_streams::opened_store final : public stream_store {
 public:
  // The caller holds the mutex.
  opened_store(std::shared_ptr<memory_streams> source, entry& opened, std::uint32_t num_shards)
      : source_(std::move(source)), entry_(opened), num_shards_(num_shards) {
    entry_.is_in_use = true;
  }
  ~opened_store() override {
    const std::lock_guard lock(source_->entries_mutex_);
    entry_.is_in_use = false;
  }

  void describe(store_id new_id, reply_to<store_description> done) override {
    done.tell(entry_.data.describe(new_id, num_shards_));
  }
  void write(store_write changes, reply_to<journal_status> done) override {
    done.tell(entry_.data.write(changes));
  }
  void read(std::uint32_t shard, std::uint64_t previous, std::size_t bytes_max,
            reply_to<stream_page> done) override {
    done.tell(entry_.data.copy(shard).read(previous, bytes_max));
  }
  void load(std::uint32_t shard, std::string_view entity, std::uint64_t previous,
            std::size_t count_max, reply_to<event_page> done) override {
    done.tell(source_->has_plain_events(entity)
                  ? detail::refusal<event_page>(entity_outside_streams(entity))
                  : entry_.data.copy(shard).load(entity, previous, count_max));
  }
  void load_snapshot(std::uint32_t shard, std::string_view entity,
                     reply_to<snapshot_result> done) override {
    done.tell(entry_.data.copy(shard).load_snapshot(entity));
  }
  void entities(std::uint32_t shard, std::string_view previous, std::size_t count_max,
                reply_to<entity_page> done) override {
    done.tell(entry_.data.copy(shard).entities(previous, count_max));
  }
  void events(std::uint32_t shard, std::uint64_t previous, std::size_t count_max,
              reply_to<event_stream_page> done) override {
    done.tell(entry_.data.copy(shard).events(previous, count_max));
  }
  void backup(const std::string& /*path*/, store_id /*new_id*/,
              reply_to<journal_status> done) override {
    done.tell({errc::bad_argument, "the journal of '" + entry_.data.type() +
                                       "' is in memory; only a journal in a file has backups"});
  }

 private:
  std::shared_ptr<memory_streams> source_;
  entry& entry_;
  std::uint32_t num_shards_;
};

std::shared_ptr<stream_store> memory_streams::open(std::string_view type,
                                                   std::uint32_t num_shards) {
  const std::lock_guard lock(entries_mutex_);
  journal_status mismatch;
  for (entry& each : entries_) {
    if (!each.is_in_use && each.data.type() == type) {
      mismatch = each.data.check_num_shards(num_shards);
      if (!mismatch.failed()) {
        return std::make_shared<opened_store>(shared_from_this(), each, num_shards);
      }
    }
  }
  if (mismatch.failed()) {
    throw error(mismatch.failure, mismatch.detail);
  }
  entries_.push_back({kept_streams(std::string(type))});
  return std::make_shared<opened_store>(shared_from_this(), entries_.back(), num_shards);
}

std::vector<const kept_streams*> memory_streams::stores(std::string_view type) const {
  const std::lock_guard lock(entries_mutex_);
  std::vector<const kept_streams*> found;
  for (const entry& each : entries_) {
    if (each.data.type() == type) {
      found.push_back(&each.data);
    }
  }
  return found;
}

}  // namespace casty::streams
