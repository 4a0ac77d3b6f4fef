#include "sharding/storage/naming_check.hpp"

#include <algorithm>
#include <cstddef>
#include <iterator>
#include <utility>

#include "sharding/storage/journal_calls.hpp"
#include "sharding/storage/shard_access.hpp"
#include "wire/fixed_name.hpp"

namespace casty::sharding {

// New fields come last.
struct naming_record {
  static constexpr fixed_name stored_name{"casty.naming"};

  std::set<std::string> prefixes = {};
};

namespace {

// A program may derive its prefixes from the ids. Each recorded one can cost a new entity a load.
constexpr std::size_t prefixes_max = 8;

task<bool> name_has_events(const detail::entity_log& log, journal store, std::string name) {
  auto loading = begin_load(log.actor(), store, name, 0, 1).outcome();
  result<event_page> reply = co_await loading;
  if (reply && reply->status.failure == errc::bad_argument) {
    co_return false;  // the name is too long
  }
  co_return log.checked(std::move(reply), "looking for a former entity_id").last != 0;
}

std::string former_name_text(const std::string& type, const std::string& name,
                             const std::string& former_name) {
  return "an entity of '" + type + "' would begin empty: its entity_id is '" + name +
         "', but the storage has its events under '" + former_name +
         "'; restore the former entity_id, or set starts_empty to begin without these events";
}

task<void> refuse_former_names(const detail::entity_log& log, journal store,
                               std::vector<std::string> former_names, std::string type) {
  auto finding_own = name_has_events(log, store, log.id());
  if (const bool has_own = co_await finding_own; has_own) {
    co_return;
  }
  for (const std::string& each : former_names) {
    auto finding = name_has_events(log, store, each);
    if (const bool is_found = co_await finding; is_found) {
      throw error(errc::bad_argument, former_name_text(type, log.id(), each));
    }
  }
}

}  // namespace

task<bool> naming_check::check(const detail::entity_log& log, journal store) {
  findings found = findings_for(log.id());
  if (!found.is_loaded) {
    auto loading = load(log, store);
    co_await loading;
    found = findings_for(log.id());
  }
  if (!found.needs_id) {
    co_return found.needs_record;
  }
  auto asking = access_->id_of(log.actor());
  const std::string id = co_await asking;
  note_name(log.id(), id);
  found = findings_for(log.id());
  if (!found.former_prefixes.empty()) {
    std::vector<std::string> former_names = std::move(found.former_prefixes);
    for (std::string& each : former_names) {
      each += id;
    }
    auto refusing =
        refuse_former_names(log, store, std::move(former_names), access_->type().layout().type);
    co_await refusing;
  }
  co_return found.needs_record;
}

void naming_check::record(const journal& store) {
  (void)access_->unless_frozen([&] {
    const std::lock_guard lock(mutex_);
    if (std::set<std::string> wanted = wanted_record(); wanted != recorded_) {
      recorded_ = std::move(wanted);
      number_ = number_.value_or(0) + 1;
      store->save_snapshot(access_->type().layout().naming_entity(access_->part()),
                           {*number_, stored_value::of(naming_record{recorded_})}, 1, ignored);
    }
  });
}

task<void> naming_check::load(const detail::entity_log& log, journal store) {
  const std::string name = access_->type().layout().naming_entity(access_->part());
  auto loading = begin_snapshot_load(log.actor(), store, name).outcome();
  result<snapshot_result> reply = co_await loading;
  const snapshot_result found = log.checked(std::move(reply), "loading the record of entity_id");
  const std::lock_guard lock(mutex_);
  if (!number_) {
    if (found.newest) {
      recorded_ = decode_own<naming_record>(found.newest->state).prefixes;
    }
    number_ = found.newest ? found.newest->sequence : 0;
  }
}

naming_check::findings naming_check::findings_for(const std::string& name) const {
  const std::lock_guard lock(mutex_);
  findings found{.is_loaded = number_.has_value()};
  if (in_use_ != recorded_) {
    found.needs_record = wanted_record() != recorded_;
    if (!access_->type().starts_empty()) {
      std::ranges::set_difference(recorded_, in_use_, std::back_inserter(found.former_prefixes));
    }
  }
  const auto fits = [&name](const std::string& prefix) { return name.starts_with(prefix); };
  found.needs_id =
      !found.former_prefixes.empty() || (!has_other_names_ && std::ranges::none_of(in_use_, fits));
  return found;
}

void naming_check::note_name(const std::string& name, const std::string& id) {
  const std::lock_guard lock(mutex_);
  if (name.ends_with(id)) {
    std::string prefix = name.substr(0, name.size() - id.size());
    if (in_use_.size() < prefixes_max || recorded_.contains(prefix)) {
      in_use_.insert(std::move(prefix));
      return;
    }
  }
  has_other_names_ = true;
}

// With `starts_empty`, the former prefixes are forgotten, so a later start needs no such option.
std::set<std::string> naming_check::wanted_record() const {
  std::set<std::string> wanted;
  if (!access_->type().starts_empty()) {
    wanted = recorded_;
  }
  for (auto each = in_use_.begin(); each != in_use_.end() && wanted.size() < prefixes_max; ++each) {
    wanted.insert(*each);
  }
  return wanted;
}

}  // namespace casty::sharding
