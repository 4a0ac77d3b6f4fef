#include "replication/shard_journal.hpp"

#include <atomic>
#include <cstddef>
#include <string>
#include <utility>

#include "casty/persistence/detail/spare_records.hpp"
#include "persistence/numbers.hpp"
#include "replication/replicator.hpp"

namespace casty::replication {

namespace {

using streams::record_kind;
using streams::stream_record;

class journal_of_shard final : public stream_journal {
 public:
  journal_of_shard(const replicator_ref& to, std::uint32_t shard,
                   const detail::fencing_token& token) noexcept
      : replicator_(to), shard_(shard), token_(&token) {}

  void persist(std::string_view entity, std::uint64_t previous, std::vector<stored_value> events,
               reply_to<journal_status> done) override {
    persist_as({{}, current().epoch}, entity, previous, std::move(events), std::move(done));
  }
  void admit(const journal_writer& writer, reply_to<journal_status> done) override {
    replicator_.tell(write_request{{shard_, writer.epoch}, nullptr, std::move(done)});
  }
  void persist_as(const journal_writer& writer, std::string_view entity, std::uint64_t previous,
                  std::vector<stored_value> events, reply_to<journal_status> done) override {
    write(writer.epoch,
          {.number = previous, .entity = std::string(entity), .values = std::move(events)},
          std::move(done));
  }
  void enqueue(std::uint64_t epoch, std::string_view entity, std::uint64_t previous,
               std::vector<stored_value> events, reply_to<journal_status> done) override {
    write(epoch, {.number = previous, .entity = std::string(entity), .values = std::move(events)},
          std::move(done), true);
  }
  void save_snapshot(std::string_view entity, stored_snapshot snapshot, std::uint32_t keep,
                     reply_to<journal_status> done) override {
    if (snapshot.sequence > detail::number_max) {
      done.tell(detail::no_such_snapshot(snapshot.sequence));
      return;
    }
    stream_record record{record_kind::snapshot, 0, snapshot.sequence, keep, std::string(entity)};
    record.values.push_back(std::move(snapshot.state));
    write(current().epoch, std::move(record), std::move(done));
  }
  void delete_to(std::string_view entity, std::uint64_t sequence,
                 reply_to<journal_status> done) override {
    write(current().epoch,
          {.kind = record_kind::deletion, .number = sequence, .entity = std::string(entity)},
          std::move(done));
  }

  void skip_to(std::string_view entity, std::uint64_t sequence,
               reply_to<journal_status> done) override {
    auto deletion = std::make_shared<stream_record>(stream_record{
        .kind = record_kind::deletion, .number = sequence, .entity = std::string(entity)});
    replicator_.tell(write_request{current(), std::move(deletion), std::move(done), true});
  }

  void load(std::string_view entity, std::uint64_t previous, std::size_t count_max,
            reply_to<event_page> done) override {
    replicator_.tell(call_of([=, stream = current(), name = std::string(entity)](replicator& self) {
      self.load(stream, name, {previous, count_max}, done);
    }));
  }
  void load_snapshot(std::string_view entity, reply_to<snapshot_result> done) override {
    replicator_.tell(call_of([=, stream = current(), name = std::string(entity)](replicator& self) {
      self.load_snapshot(stream, name, done);
    }));
  }
  void entities(std::string_view previous, std::size_t count_max,
                reply_to<entity_page> done) override {
    list({std::string(previous), count_max}, std::move(done));
  }
  void list(detail::list_request request, reply_to<entity_page> done) override {
    replicator_.tell(call_of(
        [=, stream = current()](replicator& self) { self.list_entities(stream, request, done); }));
  }
  void read(std::uint64_t previous, std::size_t count_max,
            reply_to<event_stream_page> done) override {
    replicator_.tell(call_of([=, shard = shard_](replicator& self) {
      self.read_events(shard, {previous, count_max}, done);
    }));
  }

 private:
  [[nodiscard]] shard_epoch current() const noexcept {
    return {shard_, token_->epoch.load(std::memory_order_relaxed)};
  }

  void write(std::uint64_t epoch, stream_record&& record, reply_to<journal_status>&& done,
             bool needs_only_place = false) const {
    if (const std::size_t bytes = streams::bytes_of(record); bytes > streams::record_bytes_max) {
      done.tell(streams::check_record_size(bytes));
      return;
    }
    std::shared_ptr<stream_record> shared = streams::reused_record();
    detail::recycle_records(shared->values);  // for the next command
    *shared = std::move(record);
    replicator_.tell(write_request{
        {shard_, epoch}, std::move(shared), std::move(done), false, needs_only_place});
  }

  replicator_ref replicator_;
  std::uint32_t shard_;
  const detail::fencing_token* token_;
};

}  // namespace

std::shared_ptr<stream_journal> shard_journal(const replicator_ref& to, std::uint32_t shard,
                                              const detail::fencing_token& token) {
  return std::make_shared<journal_of_shard>(to, shard, token);
}

}  // namespace casty::replication
