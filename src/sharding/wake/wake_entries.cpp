#include "sharding/wake/wake_entries.hpp"

#include <algorithm>

#include "core/check.hpp"

namespace casty::sharding {

namespace {

constexpr wall_ms late_after = 1000;
constexpr wall_ms clock_jump_min = 60'000;
constexpr wall_ms correction_spacing = 10;  // leaves room for reminders that are due
constexpr std::size_t checkpoint_entries_min = 1000;
// Each record may cost a new owner one disk read. In exchange for fewer of them, checkpoints store
// up to 16 further entries for each record.
constexpr std::size_t checkpoint_records_min = 32;
constexpr std::size_t entries_per_record_min = 16;

entity_work merged(entity_work known, const entity_work& added) noexcept {
  known.due = std::min(known.due, added.due);
  known.open_ticket = detail::older_ticket(known.open_ticket, added.open_ticket);
  return known;
}

}  // namespace

entity_work wake_entries::work_of(const std::string& entity) const {
  const auto found = entries_.find(entity);
  return found == entries_.end() ? entity_work() : found->second.work;
}

void wake_entries::set(const std::string& entity, const entity_work& work, wall_ms wakes_at) {
  const auto known = entries_.try_emplace(entity).first;
  const entry former = std::exchange(known->second, {work, wakes_at});
  queue_.erase({former.wakes_at, known->first});
  if (former.work.open_ticket != wake_ticket()) {
    CASTY_CHECK(open_tickets_.contains(former.work.open_ticket),
                "the floor knows each open ticket");
    open_tickets_.erase(open_tickets_.find(former.work.open_ticket));
  }
  sums_.open_deliveries -= former.work.deliveries;
  sums_.poison_messages -= former.work.poison_reminders;
  if (work.poison_reminders != 0 && work.due != never_due) {
    poison_entities_.insert(entity);
  } else if (former.work.poison_reminders != 0) {
    poison_entities_.erase(entity);
  }
  if (work.due == never_due) {
    entries_.erase(known);
    return;
  }
  sums_.open_deliveries += work.deliveries;
  sums_.poison_messages += work.poison_reminders;
  if (work.open_ticket != wake_ticket()) {
    open_tickets_.insert(work.open_ticket);
  }
  if (!open_.contains(entity)) {
    queue_.emplace(wakes_at, known->first);
  }
}

void wake_entries::lower(const std::string& entity, const entity_work& added) {
  if (const auto woken = open_.find(entity); woken != open_.end()) {
    woken->second = merged(woken->second, added);
  }
  const entry known = entries_[entity];
  set(entity, merged(known.work, added), std::min(known.wakes_at, added.due));
}

void wake_entries::replay(const wake_record& record) {
  id_ = record.list;
  last_ticket_ = record.last_ticket;
  latest_time_ = record.latest_time;
  stored_entries_ += record.entries.size();
  ++stored_records_;
  for (const auto& [entity, work] : record.entries) {
    set(entity, work, work.due);
  }
}

// A stream may have lost the last tickets with their epoch.
void wake_entries::open(std::uint64_t epoch, std::uint64_t new_id) {
  id_ = id_ == 0 ? new_id : id_;
  last_ticket_.epoch = std::max(last_ticket_.epoch, epoch);
  written_ticket_ = last_ticket_;
}

wake_ticket wake_entries::floor() const noexcept {
  const wake_ticket next{written_ticket_.epoch, written_ticket_.count + 1};
  return open_tickets_.empty() ? next : std::min(next, *open_tickets_.begin());
}

wake_figures wake_entries::figures(wall_ms now) const {
  wake_figures sums = sums_;
  sums.scheduled = std::ssize(entries_);
  sums.late = std::distance(queue_.begin(), queue_.lower_bound({now - late_after, {}}));
  for (const auto& [entity, added] : open_) {
    sums.late += work_of(entity).due < now - late_after ? 1 : 0;
  }
  for (const auto& [entity, since] : failing_since_) {
    sums.late +=
        !open_.contains(entity) && entries_.at(entity).wakes_at >= now - late_after ? 1 : 0;
  }
  return sums;
}

wake_ticket wake_entries::announce(const std::string& entity, wall_ms due, bool has_deliveries) {
  ++last_ticket_.count;
  CASTY_CHECK(floor() <= last_ticket_, "the floor has not passed a new ticket");
  lower(entity, {due, has_deliveries ? last_ticket_ : wake_ticket()});
  announced_.push_back(entity);
  return last_ticket_;
}

void wake_entries::hasten(const std::string& entity, wall_ms due) {
  if (due < work_of(entity).due) {
    changed_.insert(entity);
  }
  lower(entity, {due});
}

// The times need not be stored, because the next owner does the same.
void wake_entries::hasten_retries(wall_ms now) {
  if (sums_.open_deliveries == 0 && sums_.poison_messages == 0) {
    return;
  }
  for (const auto& [entity, each] : entries_) {
    const bool has_retries = each.work.deliveries != 0 || each.work.poison_reminders != 0;
    if (has_retries && each.wakes_at > now + detail::retry_pause_min) {
      lower(entity, {now});
    }
  }
}

void wake_entries::see_time(wall_ms now) {
  if (now >= latest_time_ - clock_jump_min) {
    latest_time_ = std::max(latest_time_, now);
    return;
  }
  latest_time_ = now;
  for (const auto& [entity, each] : entries_) {
    hasten(entity, now += correction_spacing);
  }
}

wall_ms wake_entries::next_wake_up() const noexcept {
  return queue_.empty() ? never_due : queue_.begin()->first;
}

std::string wake_entries::begin_wake_up() {
  std::string entity(queue_.extract(queue_.begin()).value().second);
  open_.try_emplace(entity);
  return entity;
}

wall_ms wake_entries::reported(const std::string& entity, const entity_work& work) {
  const entity_work next = merged(work, open_.at(entity));
  open_.erase(entity);
  failing_since_.erase(entity);
  if (next != work_of(entity)) {
    changed_.insert(entity);
  }
  set(entity, next, next.due);
  return next.due;
}

void wake_entries::failed(const std::string& entity, wall_ms now) {
  const wall_ms announced = open_.extract(entity).mapped().due;
  const wall_ms since = failing_since_.try_emplace(entity, now).first->second;
  set(entity, work_of(entity), std::min(announced, detail::time_of_retry(since, now)));
}

duration wake_entries::failing_for(const std::string& entity, wall_ms now) const {
  const auto since = failing_since_.find(entity);
  return since == failing_since_.end() ? duration() : duration::milliseconds(now - since->second);
}

bool wake_entries::is_scattered() const noexcept {
  return stored_records_ >
         std::max(checkpoint_records_min, entries_.size() / entries_per_record_min);
}

// The journal keeps up to about three times the entries of a list.
wake_record wake_entries::take_record(std::uint64_t previous) {
  wake_record record{id_, last_ticket_, latest_time_};
  const auto add = [&](const std::string& entity) {
    record.entries.emplace_back(entity, work_of(entity));
  };
  const auto has_space = [&] { return record.entries.size() < wake_record::entries_max; };
  std::ranges::for_each(std::exchange(announced_, {}), add);
  while (!changed_.empty() && has_space()) {
    add(changed_.extract(changed_.begin()).value());
  }
  ++stored_records_;
  const bool is_outdated = stored_entries_ > (2 * entries_.size()) + checkpoint_entries_min;
  if (!checkpoint_ && (is_outdated || is_scattered())) {
    checkpoint_ = checkpoint{previous};
    stored_entries_ = 0;
    stored_records_ = 1;
  }
  if (checkpoint_) {
    auto each = entries_.lower_bound(checkpoint_->next_entity);
    for (; each != entries_.end() && has_space(); ++each) {
      record.entries.emplace_back(each->first, each->second.work);
    }
    if (each == entries_.end()) {
      replaced_ = checkpoint_->previous;
      checkpoint_.reset();
    } else {
      checkpoint_->next_entity = each->first;
    }
  }
  stored_entries_ += record.entries.size();
  return record;
}

std::uint64_t wake_entries::written() noexcept {
  written_ticket_ = last_ticket_;
  return std::exchange(replaced_, 0);
}

}  // namespace casty::sharding
