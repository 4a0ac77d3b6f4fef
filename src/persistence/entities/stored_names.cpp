#include "persistence/entities/stored_names.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <exception>
#include <optional>
#include <vector>

#include "persistence/admission.hpp"
#include "persistence/current_failure.hpp"
#include "persistence/entities/snapshot_cache.hpp"
#include "persistence/journal_calls.hpp"
#include "persistence/streams/stream_store.hpp"
#include "runtime/services/measures.hpp"

namespace casty::detail {

namespace {

// Loads of a search for values. A larger journal is assumed to have values of each type.
constexpr std::size_t searched_pages_max = 1000;

}  // namespace

void stored_names::check_in_file(const entity_kind& kind) {
  streams::stream_source* const file = journal_access::streams_of(kind.journal);
  if (file == nullptr) {
    return;
  }
  const std::string name = std::string(names_prefix) + kind.meter->type;
  names_check check(kind, file->note(name));
  if (check.is_undecided() && file->contents().may_have_data_of(kind.meter->type)) {
    const std::optional<std::vector<stored_type>> labels = file->labels_since(name);
    for (const stored_type& each : labels.value_or(std::vector<stored_type>())) {
      check.note_stored(each);
    }
    if (!labels) {
      check.assume_all_stored();
    }
  }
  if (keep_result(check) && refusal_.empty()) {
    if (std::optional<stored_value> record = check.new_record()) {
      file->save_note(name, *std::move(record));
    }
  }
}

// Nobody waits for the new record, so that entities can be read while writes fail. The next start
// writes it again.
task<journal_status> stored_names::check_in_journal(cell* self, const entity_kind* kind,
                                                    journal store) {
  try {
    auto loading = begin_snapshot_load(self, store, record_).outcome();
    result<snapshot_result> reply = co_await loading;
    if (!reply || (reply->status.failed() && reply->status.failure != errc::corrupt)) {
      co_return reply ? reply->status : journal_status{errc::unavailable, "it has not replied"};
    }
    const std::optional<stored_snapshot> found = std::move(reply->newest);
    names_check check(*kind, found ? std::optional(found->state) : std::nullopt);
    if (check.is_undecided() && !is_checked_) {
      auto searching = search_values(self, store, &check);
      co_await searching;
    }
    if (keep_result(check) && refusal_.empty()) {
      if (std::optional<stored_value> record = check.new_record()) {
        store->save_snapshot(record_, {found ? found->sequence + 1 : 1, *std::move(record)}, 1,
                             ignored);
      }
    }
  } catch (const std::exception&) {
    co_return is_checked_ ? journal_status() : current_failure();
  }
  co_return journal_status();
}

task<void> stored_names::search_values(cell* self, journal store, names_check* check) const {
  std::vector<std::string> entities = {prefix_};  // also the name of the entity without an id
  if (!is_single_) {
    auto listing = list_names(self, store, prefix_, searched_pages_max);
    const entity_page page = co_await listing;
    entities.insert(entities.end(), page.entities.begin(), page.entities.end());
  }
  std::size_t pages = 0;
  for (const std::string& entity : entities) {
    if (!entity.starts_with(prefix_) || !check->is_undecided()) {
      co_return;
    }
    auto finding = reply_of_journal(begin_snapshot_load(self, store, entity));
    if (const snapshot_result found = co_await finding; found.newest) {
      check->note_stored(found.newest->state.type);
    }
    for (std::uint64_t previous = 0; check->is_undecided();) {
      if (++pages == searched_pages_max) {
        check->assume_all_stored();
      }
      auto loading = reply_of_journal(begin_load(self, store, entity, previous, events_a_page));
      const event_page page = co_await loading;
      for (const stored_value& each : page.events) {
        check->note_stored(each.type);
      }
      previous = page.first + page.events.size() - 1;
      if (page.events.empty() || previous == page.last) {
        break;
      }
    }
  }
}

bool stored_names::keep_result(const names_check& check) {
  const std::lock_guard lock(mutex_);
  if (is_checked_) {
    return false;
  }
  refusal_ = check.refusal();
  names_ = check.merged_record();
  snapshots_ = check.snapshots();
  readable_caches_ = check.readable_caches();
  has_new_cache_ = check.has_new_cache();
  is_checked_ = true;
  return true;
}

void stored_names::require_same_names() const {
  if (is_checked_ && !refusal_.empty()) {
    throw error(errc::schema_mismatch, refusal_);
  }
}

void stored_names::require_same_names(const stored_type& snapshot,
                                      const std::string& entity) const {
  for (const auto& [label, reason] : snapshots_) {
    if (label == snapshot) {
      throw error(errc::schema_mismatch,
                  ("'" + entity + "' would misread its snapshot: ").append(reason) +
                      "; its events are deleted, so add new names at the end, or give the state a "
                      "new version and an upcaster");
    }
  }
}

bool stored_names::has_same_names(const entity_code& code, const stored_type& snapshot) const {
  if (without_mark(snapshot) != snapshot) {
    return true;  // its reader checks the mark
  }
  if (!state_in_cache(snapshot)) {
    return std::ranges::count(snapshots_, snapshot, &misread_snapshots::value_type::first) == 0;
  }
  return std::ranges::count(readable_caches_, snapshot) != 0 ||
         wire::names_in(code.names.front()).empty();
}

}  // namespace casty::detail
