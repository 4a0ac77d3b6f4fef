#include "persistence/sqlite/stream_file.hpp"

#include <exception>
#include <utility>

#include "persistence/sqlite/file_backup.hpp"
#include "persistence/sqlite/stream_tables.hpp"
#include "persistence/streams/change_rules.hpp"
#include "persistence/streams/page_builders.hpp"

namespace casty::sqlite {

namespace {

// The text of an error is "casty: CODE: DETAIL".
std::string without_code(const error& failed) {
  const std::string text = failed.what();
  return text.substr(text.find(' ', text.find(' ') + 1) + 1);
}

void replace_store_ids(database& copy, const back_up_store& request) {
  if (!stream_catalog::exists_in(copy)) {
    return;
  }
  copy.execute("BEGIN");
  stream_catalog catalog(copy);
  for (auto& [id, row] : catalog.read()) {
    if (auto* const stored = std::get_if<store_row>(&row)) {
      stored->id = stored->type == request.type
                       ? request.new_id
                       : streams::id_in_backup(request.new_id, stored->type);
      catalog.replace(id, row);
    }
  }
  catalog.write_head();
  copy.execute("COMMIT");
}

void purge_backup(database& copy, const stream_limits& limits) {
  if (!stream_catalog::exists_in(copy)) {
    return;
  }
  copy.execute("BEGIN");
  stream_tables tables(copy, limits);
  for (const std::int64_t stream : tables.streams_of_copies()) {
    tables.purge(stream);
  }
  while (tables.has_erased_streams()) {
    tables.delete_erased_rows();
  }
  tables.finish_transaction();
  copy.execute("COMMIT");
}

}  // namespace

stream_file::stream_file(database& file, const stream_limits& limits)
    : file_(file), limits_(limits) {}

stream_file::~stream_file() = default;

// The decoders of rows do not have the path.
template <class Work>
auto stream_file::naming_file(const Work& work) {
  try {
    return work();
  } catch (const failure&) {
    throw;
  } catch (const error& damage) {
    throw failure(damage.code(), file_.path() + ": " + without_code(damage), false);
  }
}

// Other files are not checked: without `waits_for_disk`, and after earlier releases, a crash may
// leave a log that looks damaged.
void stream_file::check_log() {
  has_tables_ = stream_catalog::exists_in(file_);
  if (has_tables_ && file_.is_log_damaged()) {
    file_.keep_log_at_close();  // otherwise the next attempt would find an intact, older file
    throw failure(errc::corrupt,
                  file_.path() +
                      ": its write-ahead log is damaged; move the file and its log away, and the "
                      "node gets new copies from the other nodes",
                  true);
  }
}

void stream_file::open() {
  if (!has_tables_) {
    return;
  }
  create_tables();
  try {
    (void)tables();
  } catch (const error&) {
    return;  // the next operation tries again, and reports the error
  }
}

// See `is_write_ahead_log_damaged` for the empty log.
void stream_file::prepare_log() {
  if (has_tables_ && !is_log_checkable_) {
    file_.empty_log();
    is_log_checkable_ = true;
  }
}

void stream_file::create_tables() {
  if (!has_tables_) {
    stream_catalog::create_in(file_);
    has_tables_ = true;
  }
  try {
    prepare_log();
  } catch (const failure& failed) {
    if (failed.code() != errc::full) {  // queries need no space
      throw;
    }
  }
}

stream_tables* stream_file::tables() {
  if (damage_) {
    throw error(*damage_);
  }
  if (has_tables_ && tables_ == nullptr) {
    tables_ = std::make_unique<stream_tables>(file_, limits_);
    publish_num_shards();
  }
  return tables_.get();
}

void stream_file::publish_num_shards() {
  const std::lock_guard lock(num_shards_mutex_);
  for (const auto& [type, opened] : tables_->stores()) {
    num_shards_[type] = opened.stored.num_shards;
  }
}

std::uint32_t stream_file::num_shards_of(std::string_view type) const {
  const std::lock_guard lock(num_shards_mutex_);
  const auto found = num_shards_.find(type);
  return found == num_shards_.end() ? 0 : found->second;
}

streams::store_description stream_file::run(const describe_store& request) {
  return naming_file([&]() -> streams::store_description {
    const stream_tables::open_store* found = tables()->find_store(request.type);
    if (found == nullptr && request.new_id == 0) {
      return {.status = streams::store_without_id()};
    }
    if (found == nullptr) {
      found = &tables_->add_store({request.type, request.new_id, request.num_shards});
      has_new_store_ = true;
    }
    if (found->stored.num_shards != request.num_shards) {
      return {
          streams::other_num_shards(request.type, found->stored.num_shards, request.num_shards)};
    }
    deletes_erased_rows_ = true;
    streams::store_description description;
    description.id = found->stored.id;
    description.list = found->stored.list;
    for (const auto& [shard, copy] : found->copies) {
      description.copies[shard] = copy->stored.state;
    }
    for (const auto& [key, history] : found->histories) {
      description.histories[key.first][key.second] = history.stored.state;
    }
    return description;
  });
}

journal_status stream_file::run(const write_store& request) {
  return naming_file([&] {
    auto* const found = tables() == nullptr ? nullptr : tables_->find_store(request.type);
    return found == nullptr ? streams::store_without_id() : tables_->write(*found, request.write);
  });
}

template <class Reply, class Request, class Query>
Reply stream_file::query_copy(const copy_request<Request>& request, Reply empty,
                              const Query& query) {
  return naming_file([&] {
    auto* const copy =
        tables() == nullptr ? nullptr : tables_->find_copy(request.type, request.shard);
    return copy == nullptr ? std::move(empty) : query(*copy, request.request);
  });
}

streams::stream_page stream_file::run(const copy_request<read_records>& request) {
  return query_copy(
      request, streams::stream_page{.is_last = true}, [this](auto& copy, const auto& query) {
        streams::record_page_builder page(copy.stored.state.end, query.bytes_max);
        tables_->chunks_of(copy).scan(
            copy.stream, query.previous, copy.stored.state.end,
            [&page](streams::record_ptr record) { return page.add(std::move(record)); });
        return page.finish();
      });
}

event_page stream_file::run(const copy_request<detail::load_request>& request) {
  return query_copy(request, event_page(), [this](auto& copy, const auto& query) {
    return tables_->entities_of(copy, query.entity)
        .load(copy.stream, query.entity, query.previous, query.count_max);
  });
}

snapshot_result stream_file::run(const copy_request<detail::find_request>& request) {
  return query_copy(request, snapshot_result(), [this](auto& copy, const auto& query) {
    return tables_->entities_of(copy, query.entity).load_snapshot(copy.stream, query.entity);
  });
}

entity_page stream_file::run(const copy_request<detail::list_request>& request) {
  return query_copy(request, entity_page(), [this](auto& copy, const auto& query) {
    return tables_->entities_of(copy).names(copy.stream, query.previous, query.count_max);
  });
}

event_stream_page stream_file::run(const copy_request<detail::read_request>& request) {
  return query_copy(request, event_stream_page(), [this](auto& copy, const auto& query) {
    return tables_->entities_of(copy).events(
        copy.stream, query.previous, streams::visible_end(copy.stored.state), query.count_max);
  });
}

journal_status stream_file::run(const back_up_store& request) {
  if (request.type.empty()) {
    return {};
  }
  return naming_file([&] {
    const bool has_id = tables() != nullptr && tables_->find_store(request.type) != nullptr;
    return has_id && request.new_id != 0 ? journal_status() : streams::store_without_id();
  });
}

std::optional<std::string> stream_file::type_of(std::string_view entity) {
  return naming_file([&]() -> std::optional<std::string> {
    if (tables() == nullptr) {
      return std::nullopt;
    }
    for (const auto& [type, opened] : tables_->stores()) {
      for (const auto& [shard, copy] : opened.copies) {
        if (tables_->has_entity(*copy, entity)) {
          return type;
        }
      }
    }
    return std::nullopt;
  });
}

void stream_file::before_commit() {
  if (tables_ != nullptr) {
    if (!is_log_checkable_ && tables_->has_changes()) {
      throw failure(errc::full, file_.path() + ": database or disk is full", false);
    }
    naming_file([this] { tables_->finish_transaction(); });
  }
}

void stream_file::after_commit() {
  is_deleting_ = false;
  if (tables_ != nullptr) {
    tables_->after_commit();
    if (std::exchange(has_new_store_, false)) {
      publish_num_shards();
    }
  }
}

void stream_file::roll_back() noexcept {
  if (std::exchange(is_deleting_, false)) {
    deletes_erased_rows_ = false;
  }
  if (tables_ != nullptr && tables_->has_changes()) {
    tables_.reset();
  }
}

void stream_file::queue_backup(const back_up_store& request, reply_to<journal_status> done) {
  backups_.push_back({request, std::move(done)});
}

void stream_file::continue_backup(bool is_purged) {
  journal_status status;
  try {
    if (backup_ == nullptr) {
      backup_ = std::make_unique<file_backup>(file_, backups_.front().request.path);
    }
    if (!backup_->step(limits_.step_bytes)) {
      return;
    }
    database& copy = backup_->open_copy();
    if (!is_purged || tables_ == nullptr) {  // without the tables, erased rows are not deleted
      purge_backup(copy, limits_);
    }
    replace_store_ids(copy, backups_.front().request);
    backup_->publish();
  } catch (const error& failed) {
    status = {failed.code(), failed.what()};
  } catch (const std::exception& failed) {
    status = {errc::unavailable, failed.what()};
  }
  backup_.reset();
  backups_.front().done.tell(std::move(status));
  backups_.pop_front();
}

void stream_file::fail_backups(const journal_status& status) {
  backup_.reset();
  for (const queued_backup& each : std::exchange(backups_, {})) {
    each.done.tell(status);
  }
}

bool stream_file::has_erased_rows() const noexcept {
  return deletes_erased_rows_ && tables_ != nullptr && tables_->has_erased_streams();
}

void stream_file::delete_erased_rows() {
  is_deleting_ = true;
  tables_->delete_erased_rows();
}

std::vector<std::int64_t> stream_file::begin_purge() {
  prepare_log();
  deletes_erased_rows_ = true;
  return naming_file([this] {
    return tables() == nullptr ? std::vector<std::int64_t>() : tables_->streams_of_copies();
  });
}

void stream_file::purge(std::int64_t stream) {
  naming_file([&] { tables()->purge(stream); });
}

bool stream_file::take_deletions() noexcept {
  return tables_ != nullptr && tables_->take_deletions();
}

}  // namespace casty::sqlite
