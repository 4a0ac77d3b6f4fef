#include "persistence/sqlite/file_journal.hpp"

#include <algorithm>
#include <cstddef>
#include <utility>

#include "core/reject_if.hpp"
#include "persistence/admission.hpp"
#include "persistence/streams/change_rules.hpp"
#include "persistence/streams/content_rules.hpp"

namespace casty::sqlite {

// All operations go through the queue of the writer, which keeps the order of their replies.
class file_journal::opened_store final : public streams::stream_store {
 public:
  // The caller holds the mutex.
  opened_store(std::shared_ptr<file_journal> source, std::string_view type,
               std::uint32_t num_shards)
      : source_(std::move(source)), type_(type), num_shards_(num_shards) {
    source_->open_types_.insert(type_);
  }
  ~opened_store() override {
    const std::lock_guard lock(source_->mutex_);
    source_->open_types_.erase(type_);
    source_->has_closed_store_ = true;
  }

  void describe(streams::store_id new_id, reply_to<streams::store_description> done) override {
    source_->writer().put(std::move(done), describe_store{type_, new_id, num_shards_});
  }
  void write(streams::store_write changes, reply_to<journal_status> done) override {
    if (is_reset(changes)) {
      has_entities_ = false;
      source_->note_reset(type_);
    } else if (!has_entities_) {
      note(changes);
    }
    source_->writer().put(std::move(done), write_store{type_, std::move(changes)});
  }
  void read(std::uint32_t shard, std::uint64_t previous, std::size_t bytes_max,
            reply_to<streams::stream_page> done) override {
    query(shard, read_records{previous, bytes_max}, std::move(done));
  }
  void load(std::uint32_t shard, std::string_view entity, std::uint64_t previous,
            std::size_t count_max, reply_to<event_page> done) override {
    query(shard, detail::load_request{std::string(entity), previous, count_max}, std::move(done));
  }
  void load_step(std::uint32_t shard, std::string_view entity, std::uint64_t previous,
                 std::size_t count_max, reply_to<event_page> done) override {
    query(shard, detail::load_request{std::string(entity), previous, count_max, true},
          std::move(done));
  }
  void load_snapshot(std::uint32_t shard, std::string_view entity,
                     reply_to<snapshot_result> done) override {
    query(shard, detail::find_request{std::string(entity)}, std::move(done));
  }
  void entities(std::uint32_t shard, std::string_view previous, std::size_t count_max,
                reply_to<entity_page> done) override {
    query(shard, detail::list_request{std::string(previous), count_max}, std::move(done));
  }
  void entities_with_types(std::uint32_t shard, std::string_view previous, std::size_t count_max,
                           reply_to<entity_page> done) override {
    query(shard, detail::list_request{std::string(previous), count_max, true}, std::move(done));
  }
  void events(std::uint32_t shard, std::uint64_t previous, std::size_t count_max,
              reply_to<event_stream_page> done) override {
    query(shard, detail::read_request{previous, count_max}, std::move(done));
  }
  [[nodiscard]] bool use_steps() noexcept override {
    uses_steps_ = true;
    return true;
  }
  void await_deletions(std::uint32_t shard, reply_to<journal_status> done) override {
    query(shard, apply_deletions(), std::move(done));
  }
  void backup(const std::string& path, streams::store_id new_id,
              reply_to<journal_status> done) override {
    source_->writer().put(std::move(done), back_up_store{type_, path, new_id});
  }
  [[nodiscard]] duration usual_read_time() const noexcept override {
    return source_->writer().store().usual_read_time();
  }
  [[nodiscard]] streams::store_findings take_findings() override {
    return source_->writer().store().findings().take(type_);
  }

 private:
  // The last step of a drop. Its erasures only repeat durable ones, so its outcome does not matter.
  [[nodiscard]] bool is_reset(const streams::store_write& written) const {
    return written.list && *written.list == streams::store_list() &&
           std::cmp_equal(std::ranges::count(written.changes, streams::change_kind::erase,
                                             &streams::stream_change::kind),
                          num_shards_);
  }

  void note(const streams::store_write& written) {
    streams::journal_contents::replicated_type type{
        .name = type_,
        .num_shards = num_shards_,
        .has_peers = written.list && written.list->stores.size() > 1};
    for (const streams::stream_change& change : written.changes) {
      for (const streams::record_ptr& record : change.records) {
        if (record != nullptr) {  // the store refuses such a write
          has_entities_ = streams::add_replicated_entity(type, record->entity);
        }
      }
    }
    source_->note_store(type);
  }

  template <class Request, class Reply>
  void query(std::uint32_t shard, Request request, reply_to<Reply> done) {
    source_->writer().put(std::move(done),
                          copy_request<Request>{type_, shard, std::move(request), uses_steps_});
  }

  std::shared_ptr<file_journal> source_;
  std::string type_;
  std::uint32_t num_shards_;
  bool has_entities_ = false;
  bool uses_steps_ = false;
};

file_journal::file_journal(const std::string& path, const sqlite_options& options, const char* vfs,
                           const stream_limits& limits)
    : grouped_journal(options.group_max, path, options, vfs, limits),
      medium_(options.waits_for_disk ? streams::store_medium::file
                                     : streams::store_medium::unsynced_file),
      contents_(writer().store().contents()) {
  if (std::ranges::any_of(contents_.replicated,
                          [](const auto& each) { return each.has_entities && !each.is_data; })) {
    note_hidden_events();
  }
}

void file_journal::persist(std::string_view entity, std::uint64_t previous,
                           std::vector<stored_value> events, reply_to<journal_status> done) {
  note_plain_entity(entity);
  grouped_journal::persist(entity, previous, std::move(events), std::move(done));
}

void file_journal::persist_as(const journal_writer& admitted, std::string_view entity,
                              std::uint64_t previous, std::vector<stored_value> events,
                              reply_to<journal_status> done) {
  note_plain_entity(entity);
  grouped_journal::persist_as(admitted, entity, previous, std::move(events), std::move(done));
}

void file_journal::load_step(std::string_view entity, std::uint64_t previous, std::size_t count_max,
                             reply_to<event_page> done) {
  writer().put(std::move(done),
               detail::load_request{std::string(entity), previous, count_max, true});
}

streams::journal_contents file_journal::contents() {
  const std::lock_guard lock(mutex_);
  return contents_;
}

std::optional<stored_value> file_journal::note(const std::string& name) {
  const std::lock_guard lock(mutex_);
  const auto& notes = new_notes_.contains(name) ? new_notes_ : writer().store().notes().notes;
  return notes.contains(name) ? std::optional(notes.at(name)) : std::nullopt;
}

void file_journal::save_note(const std::string& name, const stored_value& content) {
  const std::lock_guard lock(mutex_);
  new_notes_.insert_or_assign(name, content);
  writer().put(reply_to<journal_status>(ignored), save_note_request{name, content});
}

// The labels are those from the opening, so they lack what a node of this process has stored since.
std::optional<std::vector<stored_type>> file_journal::labels_since(const std::string& note) {
  const std::lock_guard lock(mutex_);
  const file_notes& opened = writer().store().notes();
  const bool is_known = opened.has_all_labels && !new_notes_.contains(note) && !has_closed_store_;
  return is_known ? std::optional(opened.labels) : std::nullopt;
}

void file_journal::note_plain_entity(std::string_view entity) {
  if (!has_plain_events_ || entity.starts_with(detail::claims_prefix)) {
    const std::lock_guard lock(mutex_);
    streams::add_plain_entity(contents_, entity);
    has_plain_events_ = contents_.has_plain_events;
  }
}

void file_journal::note_store(const streams::journal_contents::replicated_type& type) {
  const std::lock_guard lock(mutex_);
  const auto known = std::ranges::find(contents_.replicated, type.name,
                                       &streams::journal_contents::replicated_type::name);
  if (known == contents_.replicated.end()) {
    contents_.replicated.push_back(type);
    return;
  }
  known->has_entities = known->has_entities || type.has_entities;
  known->is_data = known->is_data || type.is_data;
  known->has_peers = known->has_peers || type.has_peers;
}

void file_journal::note_reset(const std::string& type) {
  const std::lock_guard lock(mutex_);
  for (streams::journal_contents::replicated_type& each : contents_.replicated) {
    if (each.name == type) {
      each = {.name = type, .num_shards = each.num_shards};
    }
  }
}

std::shared_ptr<streams::stream_store> file_journal::open(std::string_view type,
                                                          std::uint32_t num_shards) {
  const std::lock_guard lock(mutex_);
  reject_if(open_types_.contains(type), streams::store_in_use(type).detail);
  const std::uint32_t stored = writer().store().num_shards_of(type);
  reject_if(stored != 0 && stored != num_shards,
            streams::other_num_shards(type, stored, num_shards).detail);
  return std::make_shared<opened_store>(shared_from_this(), type, num_shards);
}

void file_journal::back_up(const std::string& path, streams::store_id new_id,
                           reply_to<journal_status> done) {
  writer().put(std::move(done), back_up_store{{}, path, new_id});
}

}  // namespace casty::sqlite
