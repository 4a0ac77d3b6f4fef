#include "simulation/disk_streams.hpp"

#include <string>
#include <utility>

#include "casty/core/error.hpp"
#include "persistence/memory_journal.hpp"
#include "persistence/streams/change_rules.hpp"
#include "persistence/streams/kept_streams.hpp"

namespace casty::simulation {

namespace {

journal_status damaged_status() { return {errc::corrupt, "the simulation has damaged a copy"}; }

journal_status make_backup(disk& storage, const disk_file& original, const std::string& type,
                           const std::string& path, streams::store_id new_id) {
  if (new_id == 0) {
    return streams::store_without_id();
  }
  if (storage.find(path) != nullptr) {
    return streams::backup_exists(path);
  }
  disk_file backup = original.copy();
  for (auto& [name, store] : backup.stores) {
    if (!store.damaged().empty()) {
      return damaged_status();
    }
    if (store.id() != 0) {
      store.replace_id(name == type ? new_id : streams::id_in_backup(new_id, name));
    }
  }
  storage.add(path, std::move(backup));
  return {};
}

class disk_store final : public streams::stream_store {
 public:
  disk_store(disk::handle handle, streams::kept_streams& data, std::uint32_t num_shards) noexcept
      : handle_(std::move(handle)), data_(&data), num_shards_(num_shards) {}

  void describe(streams::store_id new_id, reply_to<streams::store_description> done) override {
    run(data_->id() == 0, std::move(done), [data = data_, new_id, num_shards = num_shards_] {
      return data->describe(new_id, num_shards);
    });
  }
  void write(streams::store_write changes, reply_to<journal_status> done) override {
    run(true, std::move(done),
        [data = data_, written = std::move(changes)] { return data->write(written); });
  }
  void read(std::uint32_t shard, std::uint64_t previous, std::size_t bytes_max,
            reply_to<streams::stream_page> done) override {
    query(shard, std::move(done), [data = data_, shard, previous, bytes_max] {
      return data->copy(shard).read(previous, bytes_max);
    });
  }
  void load(std::uint32_t shard, std::string_view entity, std::uint64_t previous,
            std::size_t count_max, reply_to<event_page> done) override {
    query(shard, std::move(done),
          [data = data_, plain = handle_.file->plain, shard, name = std::string(entity), previous,
           count_max] {
            return casty::detail::streams_in_memory(plain).has_plain_events(name)
                       ? casty::detail::refusal<event_page>(streams::entity_outside_streams(name))
                       : data->copy(shard).load(name, previous, count_max);
          });
  }
  void load_snapshot(std::uint32_t shard, std::string_view entity,
                     reply_to<snapshot_result> done) override {
    query(shard, std::move(done), [data = data_, shard, name = std::string(entity)] {
      return data->copy(shard).load_snapshot(name);
    });
  }
  void entities(std::uint32_t shard, std::string_view previous, std::size_t count_max,
                reply_to<entity_page> done) override {
    query(shard, std::move(done), [data = data_, shard, name = std::string(previous), count_max] {
      return data->copy(shard).entities(name, count_max);
    });
  }
  void events(std::uint32_t shard, std::uint64_t previous, std::size_t count_max,
              reply_to<event_stream_page> done) override {
    query(shard, std::move(done), [data = data_, shard, previous, count_max] {
      return data->copy(shard).events(previous, count_max);
    });
  }
  void backup(const std::string& path, streams::store_id new_id,
              reply_to<journal_status> done) override {
    run(true, std::move(done), [handle = handle_, type = data_->type(), path, new_id] {
      return make_backup(*handle.storage, *handle.file, type, path, new_id);
    });
  }
  [[nodiscard]] streams::store_findings take_findings() override {
    return {.has_damage = !data_->damaged().empty() && handle_.storage->finds_damage()};
  }

 private:
  template <class Reply, class Act>
  void query(std::uint32_t shard, reply_to<Reply> done, Act act) {
    run(false, std::move(done), [data = data_, shard, act = std::move(act)] {
      return data->damaged().contains(shard) ? casty::detail::refusal<Reply>(damaged_status())
                                             : act();
    });
  }
  // `act`: () -> Reply. The disk keeps the file while the process has operations in progress.
  template <class Reply, class Act>
  void run(bool writes, reply_to<Reply> done, Act act) {
    handle_.ask(writes, std::move(done),
                [act = std::move(act)](const reply_to<Reply>& reply) { reply.tell(act()); });
  }

  disk::handle handle_;
  streams::kept_streams* data_;  // in the file of the handle
  std::uint32_t num_shards_;
};

}  // namespace

std::shared_ptr<streams::stream_store> open_streams(const disk::handle& handle,
                                                    std::string_view type,
                                                    std::uint32_t num_shards) {
  const std::string name(type);
  streams::kept_streams& data = handle.file->stores.try_emplace(name, name).first->second;
  auto store = std::make_shared<disk_store>(handle, data, num_shards);
  if (!handle.is_alive()) {
    return store;  // its operations have no effect
  }
  std::weak_ptr<streams::stream_store>& user = handle.storage->user_of(data);
  const journal_status status =
      user.expired() ? data.check_num_shards(num_shards) : streams::store_in_use(type);
  if (status.failed()) {
    throw error(status.failure, status.detail);
  }
  user = store;
  return store;
}

}  // namespace casty::simulation
