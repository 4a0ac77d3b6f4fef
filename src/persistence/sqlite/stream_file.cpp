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
  for (const std::int64_t stream : tables.begin_purge()) {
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
  } catch (const stream_damage& damage) {
    note_damage(damage);
    throw failure(errc::corrupt, file_.path() + ": " + without_code(damage), false);
  } catch (const error& damage) {
    throw failure(damage.code(), file_.path() + ": " + without_code(damage), false);
  }
}

void stream_file::open() {
  has_tables_ = stream_catalog::exists_in(file_);
  is_log_checkable_ = false;
  if (!has_tables_) {
    return;
  }
  create_tables();
  for (const std::int64_t stream : incomplete_streams(file_)) {
    damaged_[stream] = "the damaged file that it has replaced may have had further records";
  }
  try {
    (void)tables();
  } catch (const error&) {
    return;  // the next operation tries again, and reports the error
  }
}

void stream_file::close(const journal_status& status) {
  fail_backups(status);
  tables_.reset();
}

// The check finds the other damaged streams again.
void stream_file::note_replacement(const replacement& done) {
  damaged_.clear();
  replaced_ = done;
  described_.clear();
  findings_.add_damage({});
}

void stream_file::require_description(const std::string& type) const {
  if (replaced_ && !described_.contains(type)) {
    throw failure(errc::corrupt, replaced_->damage, false);
  }
}

// A history, or an erased copy, has nothing to repair.
void stream_file::note_damage(const stream_damage& damage) {
  if (stream_tables::open_copy* const copy = tables()->find_stream(damage.stream())) {
    copy->is_damaged = true;
    if (damaged_.emplace(damage.stream(), without_code(damage)).second) {
      findings_.add_damage(tables_->type_of(*copy));
    }
  } else if (!tables_->has_stream(damage.stream())) {
    file_.fail_damaged(without_code(damage));
  }
}

bool stream_file::verify_next(std::int64_t& stream) {
  return tables() != nullptr && tables_->verify_next(stream);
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
    if (tables_ == nullptr) {
      index_sums::create_in(file_);
    }
    prepare_log();
  } catch (const failure& failed) {
    if (failed.code() != errc::full) {  // queries need no space
      throw;
    }
  }
}

stream_tables* stream_file::tables() {
  if (!has_tables_ || tables_ != nullptr) {
    return tables_.get();
  }
  try {
    tables_ = std::make_unique<stream_tables>(file_, limits_);
  } catch (const failure&) {
    throw;
  } catch (const error& damage) {
    file_.fail_damaged(without_code(damage));
  }
  for (const auto& [stream, reason] : damaged_) {
    if (stream_tables::open_copy* const copy = tables_->find_stream(stream)) {
      copy->is_damaged = true;
    }
  }
  publish_num_shards();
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
      // A list with an absent store keeps the type from beginning empty.
      const streams::store_list list = predecessor_of(file_).may_have_other_stores
                                           ? streams::store_list{1, {request.new_id ^ 2U}}
                                           : streams::store_list();
      found = &tables_->add_store({request.type, request.new_id, request.num_shards, list});
      has_new_store_ = true;
    }
    if (found->stored.num_shards != request.num_shards) {
      return {
          streams::other_num_shards(request.type, found->stored.num_shards, request.num_shards)};
    }
    deletes_erased_rows_ = true;
    streams::store_description description{.id = found->stored.id, .list = found->stored.list};
    for (const auto& [shard, copy] : found->copies) {
      description.copies[shard] = copy->stored.state;
      if (copy->is_damaged) {
        description.damaged[shard] = file_.path() + ": " + damaged_.at(copy->stream);
      }
    }
    findings_.described(request.type);
    if (replaced_ && described_.insert(request.type).second) {
      description.file_damage = replaced_->damage;
      description.kept_file = replaced_->kept_file;
      newly_described_.push_back(request.type);
    }
    for (const auto& [key, history] : found->histories) {
      description.histories[key.first][key.second] = history.stored.state;
    }
    return description;
  });
}

journal_status stream_file::run(const write_store& request) {
  return naming_file([&] {
    require_description(request.type);
    auto* const found = tables() == nullptr ? nullptr : tables_->find_store(request.type);
    return found == nullptr ? streams::store_without_id() : tables_->write(*found, request.write);
  });
}

template <class Reply, class Request, class Query>
Reply stream_file::query_copy(const copy_request<Request>& request, Reply empty,
                              const Query& query) {
  return naming_file([&] {
    require_description(request.type);
    auto* const copy =
        tables() == nullptr ? nullptr : tables_->find_copy(request.type, request.shard);
    if (copy != nullptr && copy->is_damaged) {
      throw error(errc::corrupt, damaged_.at(copy->stream));
    }
    return copy == nullptr ? std::move(empty)
                           : read_times_.measure([&] { return query(*copy, request.request); });
  });
}

// On a full disk, each step would be rolled back, and the query would never end.
step_deadline stream_file::deadline_of_query(bool is_step) const noexcept {
  return is_step && !loses_changes_
             ? step_deadline(limits_.load_time, file_, limits_.step_reads_min)
             : step_deadline();
}

template <class Reply, class Request, class Query>
Reply stream_file::query_index(const copy_request<Request>& request,
                               std::optional<std::string_view> entity, const Query& query) {
  return query_copy(request, Reply(), [&](open_copy& copy, const Request& /*request*/) {
    stream_entities* const index =
        tables_->try_entities_of(copy, entity, deadline_of_query(request.is_step));
    return index == nullptr ? detail::refusal<Reply>(streams::unfinished_query())
                            : query(*index, copy);
  });
}

streams::stream_page stream_file::run(const copy_request<read_records>& request) {
  return query_copy(
      request, streams::stream_page{.is_last = true}, [&](auto& copy, const auto& query) {
        stream_chunks& chunks = tables_->chunks_of(copy, deadline_of_query(request.is_step));
        const step_deadline deadline = deadline_of_query(request.is_step);
        streams::record_page_builder page(copy.stored.state.end, query.bytes_max);
        chunks.scan(copy.stream, query.previous, copy.stored.state.end,
                    [&](streams::record_ptr record) {
                      return page.add(std::move(record), deadline.has_passed());
                    });
        return page.finish();
      });
}

event_page stream_file::run(const copy_request<detail::load_request>& request) {
  const detail::load_request& query = request.request;
  return query_index<event_page>(request, query.entity, [&](auto& index, auto& copy) {
    return index.load(copy.stream, query.entity, query.previous, query.count_max,
                      query.is_step ? step_deadline(limits_.load_time) : step_deadline());
  });
}

snapshot_result stream_file::run(const copy_request<detail::find_request>& request) {
  const std::string& entity = request.request.entity;
  return query_index<snapshot_result>(request, entity, [&](auto& index, auto& copy) {
    return index.load_snapshot(copy.stream, entity);
  });
}

entity_page stream_file::run(const copy_request<detail::list_request>& request) {
  return query_index<entity_page>(request, {}, [&](auto& index, auto& copy) {
    return index.names(copy.stream, request.request, deadline_of_query(request.is_step));
  });
}

event_stream_page stream_file::run(const copy_request<detail::read_request>& request) {
  return query_index<event_stream_page>(request, {}, [&](auto& index, auto& copy) {
    return index.events(copy.stream, request.request.previous,
                        streams::visible_end(copy.stored.state), request.request.count_max,
                        deadline_of_query(request.is_step));
  });
}

journal_status stream_file::run(const copy_request<apply_deletions>& request) {
  return query_copy(request, journal_status(), [&](auto& copy, const auto& /*query*/) {
    return tables_->apply_large_deletions(copy, deadline_of_query(request.is_step))
               ? journal_status()
               : streams::unfinished_query();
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
  newly_described_.clear();
  is_deleting_ = false;
  if (tables_ != nullptr) {
    loses_changes_ = loses_changes_ && !tables_->has_changes();
    tables_->after_commit();
    if (std::exchange(has_new_store_, false)) {
      publish_num_shards();
    }
    for (stream_entities::repeat& each : tables_->take_repeats()) {
      if (const stream_tables::open_copy* const copy = tables_->find_stream(each.stream)) {
        findings_.add_repeat(tables_->type_of(*copy),
                             {copy->stored.shard, std::move(each.entity), each.sequence});
      }
    }
  }
}

void stream_file::roll_back() noexcept {
  for (const std::string& each : std::exchange(newly_described_, {})) {
    described_.erase(each);
  }
  if (std::exchange(is_deleting_, false)) {
    deletes_erased_rows_ = false;
  }
  if (tables_ != nullptr && tables_->has_changes()) {
    loses_changes_ = true;
    tables_.reset();
  }
}

void stream_file::queue_backup(const back_up_store& request, reply_to<journal_status> done) {
  backups_.push_back({request, std::move(done)});
}

bool stream_file::continue_backup(bool is_purged) {
  journal_status status;
  try {
    if (backup_ == nullptr) {
      backup_ = std::make_unique<file_backup>(file_, backups_.front().request.path);
    }
    if (!backup_->is_complete()) {
      if (backup_->step(limits_.step_bytes, {limits_.step_time, file_, limits_.step_reads_min})) {
        database& copy = backup_->open_copy();
        if (!is_purged || tables_ == nullptr) {  // without the tables, erased rows are not deleted
          purge_backup(copy, limits_);
        }
        replace_store_ids(copy, backups_.front().request);
      }
      return true;
    }
    if (!backup_->check_step()) {
      return true;
    }
    backup_->publish();
  } catch (const error& failed) {
    status = {failed.code(),
              failed.code() == errc::corrupt
                  ? file_.path() + " is damaged, so it has no backup: " + without_code(failed)
                  : failed.what()};
  } catch (const std::exception& failed) {
    status = {errc::unavailable, failed.what()};
  }
  backup_.reset();
  const bool is_damaged = status.failure == errc::corrupt;
  backups_.front().done.tell(std::move(status));
  backups_.pop_front();
  return !is_damaged;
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
    return tables() == nullptr ? std::vector<std::int64_t>() : tables_->begin_purge();
  });
}

bool stream_file::purge(std::int64_t stream, step_deadline deadline) {
  return naming_file([&] { return tables()->purge(stream, deadline); });
}

bool stream_file::is_behind() const noexcept { return tables_ != nullptr && tables_->is_behind(); }

void stream_file::continue_indexing() {
  naming_file([this] { tables_->continue_indexing(); });
}

bool stream_file::take_deletions() noexcept {
  return tables_ != nullptr && tables_->take_deletions();
}

}  // namespace casty::sqlite
