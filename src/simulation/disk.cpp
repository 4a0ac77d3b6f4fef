#include "simulation/disk.hpp"

#include <algorithm>
#include <iterator>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "persistence/streams/content_rules.hpp"
#include "simulation/disk_streams.hpp"

namespace casty::simulation {

namespace {

constexpr duration takes_most = duration::milliseconds(2);
constexpr std::int64_t slow_by = 100;

}  // namespace

// Passes operations to the disk, which runs them on the stored journal.
class disk_journal final : public event_journal, public streams::stream_source {
 public:
  explicit disk_journal(disk::handle handle)
      : handle_(std::move(handle)), kept_(handle_.file->plain) {}

  [[nodiscard]] streams::store_medium medium() const noexcept override {
    return streams::store_medium::file;
  }
  [[nodiscard]] streams::journal_contents contents() override {
    streams::journal_contents found;
    streams::add_plain_entities(found,
                                std::bind_front(&casty::detail::name_in_memory_after, kept_));
    for (const auto& [type, store] : handle_.file->stores) {
      if (store.id() != 0) {
        found.replicated.push_back(store.contents());
      }
    }
    return found;
  }
  [[nodiscard]] std::shared_ptr<streams::stream_store> open(std::string_view type,
                                                            std::uint32_t num_shards) override {
    return open_streams(handle_, type, num_shards);
  }
  [[nodiscard]] std::optional<stored_value> note(const std::string& name) override {
    const auto& notes = handle_.file->notes;
    return notes.contains(name) ? std::optional(notes.at(name)) : std::nullopt;
  }
  void save_note(const std::string& name, const stored_value& content) override {
    ask(true, reply_to<journal_status>(ignored),
        [file = handle_.file, name, content](const auto& /*reply*/) {
          file->notes.insert_or_assign(name, content);
        });
  }
  [[nodiscard]] std::optional<std::vector<stored_type>> labels_since(
      const std::string& /*note*/) override {
    if (contents().has_plain_events) {
      return std::nullopt;
    }
    std::vector<stored_type> labels;
    for (const auto& [type, store] : handle_.file->stores) {
      for (const auto& [shard, copy] : store.copies()) {
        std::ranges::copy(copy.types(), std::back_inserter(labels));
      }
    }
    return labels;
  }

  void persist(std::string_view entity, std::uint64_t previous, std::vector<stored_value> events,
               reply_to<journal_status> done) override {
    ask(true, std::move(done),
        [kept = kept_, name = std::string(entity), previous, batch = std::move(events)](
            auto reply) { kept->persist(name, previous, batch, std::move(reply)); });
  }
  void load(std::string_view entity, std::uint64_t previous, std::size_t count_max,
            reply_to<event_page> done) override {
    ask(false, std::move(done),
        [kept = kept_, name = std::string(entity), previous, count_max](auto reply) {
          kept->load(name, previous, count_max, std::move(reply));
        });
  }
  void save_snapshot(std::string_view entity, stored_snapshot snapshot, std::uint32_t keep,
                     reply_to<journal_status> done) override {
    ask(true, std::move(done),
        [kept = kept_, name = std::string(entity), made = std::move(snapshot), keep](auto reply) {
          kept->save_snapshot(name, made, keep, std::move(reply));
        });
  }
  void load_snapshot(std::string_view entity, reply_to<snapshot_result> done) override {
    ask(false, std::move(done), [kept = kept_, name = std::string(entity)](auto reply) {
      kept->load_snapshot(name, std::move(reply));
    });
  }
  void delete_to(std::string_view entity, std::uint64_t sequence,
                 reply_to<journal_status> done) override {
    ask(true, std::move(done), [kept = kept_, name = std::string(entity), sequence](auto reply) {
      kept->delete_to(name, sequence, std::move(reply));
    });
  }
  void entities(std::string_view previous, std::size_t count_max,
                reply_to<entity_page> done) override {
    ask(false, std::move(done),
        [kept = kept_, name = std::string(previous), count_max](auto reply) {
          kept->entities(name, count_max, std::move(reply));
        });
  }
  void read(std::uint64_t previous, std::size_t count_max,
            reply_to<event_stream_page> done) override {
    ask(false, std::move(done), [kept = kept_, previous, count_max](auto reply) {
      kept->read(previous, count_max, std::move(reply));
    });
  }

 private:
  [[nodiscard]] streams::stream_source* source_of_streams() noexcept override { return this; }

  template <class Reply, class Act>
  void ask(bool writes, reply_to<Reply> done, Act act) {
    handle_.ask(writes, std::move(done), std::move(act));
  }

  disk::handle handle_;
  journal kept_;
};

journal disk::open(std::string_view name, process_number process) {
  if (find(name) == nullptr) {
    add(name, {});
  }
  return journal(std::make_shared<disk_journal>(
      handle{this, kept_.find(name)->second, process, process_, std::make_shared<connection>()}));
}

const disk_file* disk::find(std::string_view name) const {
  const auto found = kept_.find(name);
  return found == kept_.end() ? nullptr : found->second.get();
}

void disk::add(std::string_view name, disk_file file) {
  kept_.emplace(std::string(name), std::make_shared<disk_file>(std::move(file)));
}

disk_content disk::save() const {
  disk_content content{.agreed_log = agreed_log_};
  for (const auto& [name, file] : kept_) {
    content.files.emplace(name, file->copy());
  }
  return content;
}

void disk::restore(const disk_content& content, disk_parts parts) {
  kept_.clear();
  for (const auto& [name, file] : content.files) {
    add(name, file.copy());
  }
  if (parts == disk_parts::everything) {
    agreed_log_ = content.agreed_log;
  }
}

bool disk::damage_copy() {
  std::vector<std::pair<streams::kept_streams*, std::uint32_t>> intact;
  for (const auto& [name, file] : kept_) {
    for (auto& [type, store] : file->stores) {
      for (std::uint32_t shard = 0; shard < store.num_shards(); ++shard) {
        if (store.copy(shard).state().end != 0 && !store.damaged().contains(shard)) {
          intact.emplace_back(&store, shard);
        }
      }
    }
  }
  if (!intact.empty()) {
    const auto [store, shard] = intact[world_.below(intact.size())];
    store->damage(shard);
  }
  return !intact.empty();
}

void disk::begin(operation operation, process_number process) {
  in_flight_.push_back(std::move(operation));
  if (in_flight_.size() == 1) {
    finish_first(process);
  }
}

// Finishes operations one at a time, in order.
void disk::finish_first(process_number owner) {
  after_delay(world_.now() + takes(), {}, [this, owner, process = process_] {
    if (process != process_) {
      return;
    }
    const operation first = std::move(in_flight_.front());
    in_flight_.pop_front();
    finish(first);
    world_.wake(owner);
    if (!in_flight_.empty()) {
      finish_first(owner);
    }
  });
}

// Opening a file again takes writes, so a closed journal refuses reads, too.
void disk::finish(const operation& first) {
  connection* const journal = first.through.get();
  if (journal != nullptr && journal->is_closed) {
    if (refuses_writes()) {
      return first.fails({errc::unavailable, "input/output error"});
    }
    journal->is_closed = false;
  }
  const bool is_refused = first.writes ? refuses_writes() : state_ == disk_state::unreadable;
  if (!is_refused) {
    return first.happens(true);
  }
  if (state_ == disk_state::full) {
    return first.fails({errc::full, "no space left on device"});
  }
  if (world_.below(2) == 0) {
    first.happens(false);
  }
  if (journal != nullptr && first.writes) {
    journal->is_closed = true;
  }
  first.fails({errc::unavailable, "input/output error"});
}

// Waits in steps, because the delay may change meanwhile.
void disk::after_delay(duration due, duration waited, std::function<void()> then) {
  world_.at(due + waited, [this, due, waited, then = std::move(then)] {
    if (waited >= delay_) {
      then();
    } else {
      after_delay(due, std::min(delay_, waited + duration::milliseconds(50)), then);
    }
  });
}

duration disk::takes() {
  const duration span = world_.below(takes_most);
  return state_ == disk_state::slow ? duration::nanoseconds(span.count() * slow_by) : span;
}

void disk::end_process() {
  ++process_;
  const std::uint64_t written = world_.below(in_flight_.size() + 1);
  for (std::uint64_t each = 0; each < written; ++each) {
    if (!in_flight_[each].writes || state_ != disk_state::full) {
      in_flight_[each].happens(false);
    }
  }
  in_flight_.clear();
  users_.clear();
}

}  // namespace casty::simulation
