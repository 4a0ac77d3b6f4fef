#include "persistence/memory_journal.hpp"

#include <algorithm>
#include <deque>
#include <map>
#include <mutex>
#include <string>
#include <unordered_map>
#include <utility>

#include "casty/persistence/detail/spare_records.hpp"
#include "casty/persistence/journal.hpp"
#include "persistence/admission.hpp"
#include "persistence/fenced_snapshots.hpp"
#include "persistence/numbers.hpp"
#include "persistence/packed_values.hpp"
#include "persistence/page_budget.hpp"

namespace casty {

namespace {

struct kept_entity {
  std::uint64_t deleted = 0;  // events up to this number are deleted
  detail::packed_values events;
  std::vector<stored_snapshot> snapshots;  // by sequence number

  [[nodiscard]] std::uint64_t last() const noexcept { return deleted + events.size(); }
};

// The place of an event in the order of all events. Places of deleted events are removed when they
// are more than half of all.
struct place {
  std::uint64_t position;
  const std::pair<const std::string, kept_entity>* entity;
  std::uint64_t sequence;
};

class memory_journal final : public event_journal,
                             public streams::memory_streams,
                             public detail::fenced_snapshots {
 public:
  [[nodiscard]] journal copy() {
    auto made = std::make_shared<memory_journal>();
    const std::lock_guard lock(mutex_);
    made->entities_ = entities_;
    made->places_ = places_;
    for (place& each : made->places_) {
      each.entity = &made->entry_of(each.entity->first);
    }
    made->writers_ = writers_;
    made->deleted_places_ = deleted_places_;
    made->last_position_ = last_position_;
    return journal(std::move(made));
  }

  [[nodiscard]] std::optional<std::string> name_after(const std::string& previous) {
    const std::lock_guard lock(mutex_);
    const auto found = std::find_if(entities_.upper_bound(previous), entities_.end(),
                                    [](const auto& each) { return each.second.last() != 0; });
    return found == entities_.end() ? std::nullopt : std::optional(found->first);
  }

  [[nodiscard]] bool has_plain_events(std::string_view entity) override {
    const std::lock_guard lock(mutex_);
    const auto found = entities_.find(entity);
    return found != entities_.end() && found->second.last() != 0;
  }

  void persist(std::string_view entity, std::uint64_t previous, std::vector<stored_value> events,
               reply_to<journal_status> done) override {
    done.tell(append(nullptr, entity, previous, events));
  }

  void admit(const journal_writer& writer, reply_to<journal_status> done) override {
    bool is_newest = false;
    {
      const std::lock_guard lock(mutex_);
      std::uint64_t& newest = writers_[writer.group];
      newest = std::max(newest, writer.epoch);
      is_newest = newest == writer.epoch;
    }
    done.tell(is_newest ? journal_status() : detail::replaced_writer(writer));
  }
  void persist_as(const journal_writer& writer, std::string_view entity, std::uint64_t previous,
                  std::vector<stored_value> events, reply_to<journal_status> done) override {
    done.tell(append(&writer, entity, previous, events));
  }

  void load(std::string_view entity, std::uint64_t previous, std::size_t count_max,
            reply_to<event_page> done) override {
    event_page page;
    {
      const std::lock_guard lock(mutex_);
      if (const auto found = entities_.find(entity); found != entities_.end()) {
        const kept_entity& kept = found->second;
        page.last = kept.last();
        const std::uint64_t size_before = std::max(previous, kept.deleted);
        if (size_before < kept.last()) {
          const std::size_t first = size_before - kept.deleted;
          const auto count = std::min<std::uint64_t>(count_max, kept.last() - size_before);
          detail::page_budget budget;
          page.first = size_before + 1;
          for (std::size_t at = first;
               at != first + count && budget.takes(kept.events.bytes_at(at).size()); ++at) {
            page.events.push_back(kept.events.copy_of(at));
          }
        }
      }
    }
    done.tell(std::move(page));
  }

  void save_snapshot(std::string_view entity, stored_snapshot snapshot, std::uint32_t keep,
                     reply_to<journal_status> done) override {
    done.tell(save(nullptr, entity, std::move(snapshot), keep));
  }
  void save_snapshot_as(const journal_writer& writer, std::string_view entity,
                        stored_snapshot snapshot, std::uint32_t keep,
                        reply_to<journal_status> done) override {
    done.tell(save(&writer, entity, std::move(snapshot), keep));
  }

  void load_snapshot(std::string_view entity, reply_to<snapshot_result> done) override {
    snapshot_result reply;
    {
      const std::lock_guard lock(mutex_);
      const auto found = entities_.find(entity);
      if (found != entities_.end() && !found->second.snapshots.empty()) {
        reply.newest = found->second.snapshots.back();
      }
    }
    done.tell(std::move(reply));
  }

  void delete_to(std::string_view entity, std::uint64_t sequence,
                 reply_to<journal_status> done) override {
    {
      const std::lock_guard lock(mutex_);
      if (const auto found = entities_.find(entity); found != entities_.end()) {
        kept_entity& kept = found->second;
        const std::uint64_t until = std::min(sequence, kept.last());
        if (until > kept.deleted) {
          kept.events.erase_first(until - kept.deleted);
          deleted_places_ += until - kept.deleted;
          kept.deleted = until;
          forget_deleted_places();
        }
      }
    }
    done.tell({});
  }

  void entities(std::string_view previous, std::size_t count_max,
                reply_to<entity_page> done) override {
    entity_page page;
    {
      const std::lock_guard lock(mutex_);
      for (auto each = entities_.upper_bound(previous);
           each != entities_.end() && page.entities.size() < count_max; ++each) {
        if (each->second.last() != 0 && !each->first.starts_with(detail::claims_prefix)) {
          page.entities.push_back(each->first);
        }
      }
    }
    done.tell(std::move(page));
  }
  void read(std::uint64_t previous, std::size_t count_max,
            reply_to<event_stream_page> done) override {
    event_stream_page page;
    {
      const std::lock_guard lock(mutex_);
      detail::page_budget budget;
      for (auto at = std::ranges::upper_bound(places_, previous, {}, &place::position);
           at != places_.end() && page.events.size() < count_max; ++at) {
        const auto& [name, entity] = *at->entity;
        const std::uint64_t sequence = at->sequence;
        if (sequence <= entity.deleted || name.starts_with(detail::claims_prefix)) {
          continue;
        }
        const std::size_t event = sequence - entity.deleted - 1;
        if (!budget.takes(entity.events.bytes_at(event).size())) {
          break;
        }
        page.events.push_back({at->position, name, sequence, entity.events.copy_of(event)});
      }
    }
    done.tell(std::move(page));
  }

 private:
  [[nodiscard]] streams::stream_source* source_of_streams() noexcept override { return this; }

  // `writer` is null for entities that are not sharded.
  [[nodiscard]] journal_status append(const journal_writer* writer, std::string_view entity,
                                      std::uint64_t previous, std::vector<stored_value>& events) {
    const std::lock_guard lock(mutex_);
    if (writer != nullptr && writers_[writer->group] > writer->epoch) {
      return detail::replaced_writer(*writer);
    }
    auto& named = entry_of(entity);
    kept_entity& stored = named.second;
    if (previous != stored.last()) {
      return detail::conflict_after(previous, std::to_string(stored.last() + 1) + " is the next");
    }
    for (const stored_value& each : events) {
      stored.events.push_back(each);
      places_.push_back({++last_position_, &named, stored.last()});
    }
    detail::recycle_records(events);
    return {};
  }
  [[nodiscard]] journal_status save(const journal_writer* writer, std::string_view entity,
                                    stored_snapshot snapshot, std::uint32_t keep) {
    if (snapshot.sequence > detail::number_max) {
      return detail::no_such_snapshot(snapshot.sequence);
    }
    const std::lock_guard lock(mutex_);
    if (writer != nullptr && writers_[writer->group] > writer->epoch) {
      return detail::replaced_writer(*writer);
    }
    std::vector<stored_snapshot>& snapshots = entry_of(entity).second.snapshots;
    const auto place = std::find_if(
        snapshots.begin(), snapshots.end(),
        [&](const stored_snapshot& each) { return each.sequence >= snapshot.sequence; });
    if (place != snapshots.end() && place->sequence == snapshot.sequence) {
      *place = std::move(snapshot);
    } else {
      snapshots.insert(place, std::move(snapshot));
    }
    if (snapshots.size() > keep) {
      snapshots.erase(snapshots.begin(), snapshots.end() - static_cast<long>(keep));
    }
    return {};
  }
  void forget_deleted_places() {
    if (deleted_places_ > places_.size() / 2) {
      std::erase_if(places_,
                    [](const place& each) { return each.sequence <= each.entity->second.deleted; });
      deleted_places_ = 0;
    }
  }
  [[nodiscard]] std::pair<const std::string, kept_entity>& entry_of(std::string_view name) {
    const auto found = entities_.find(name);
    return found != entities_.end() ? *found : *entities_.try_emplace(std::string(name)).first;
  }

  std::mutex mutex_;
  std::map<std::string, kept_entity, std::less<>> entities_;  // `places_` points to its elements
  std::deque<place> places_;                                  // by position
  std::unordered_map<std::string, std::uint64_t> writers_;    // newest epochs, by group
  std::uint64_t deleted_places_ = 0;
  std::uint64_t last_position_ = 0;
};

memory_journal& as_memory_journal(const journal& original) {
  auto* const found = dynamic_cast<memory_journal*>(&*original);
  if (found == nullptr) {
    throw error(errc::bad_argument, "the journal is not an in_memory_journal");
  }
  return *found;
}

}  // namespace

streams::memory_streams& detail::streams_in_memory(const journal& original) {
  return as_memory_journal(original);
}

std::optional<std::string> detail::name_in_memory_after(const journal& original,
                                                        const std::string& previous) {
  return as_memory_journal(original).name_after(previous);
}

journal detail::copy_in_memory(const journal& original) {
  return as_memory_journal(original).copy();
}

journal in_memory_journal() { return journal(std::make_shared<memory_journal>()); }

}  // namespace casty
