#include "persistence/messages/message_records.hpp"

#include "core/check.hpp"

namespace casty::detail {

void message_records::end_reminder(const std::string& key) {
  if (const auto ended = reminders_.extract(key); !ended.empty()) {
    bytes_ -= bytes_of(ended.mapped());
    by_time_.erase({ended.mapped().fires_at(), key});
  }
  notes_.erase(key);
}

void message_records::add(const stored_reminder& reminder) {
  bytes_ += bytes_of(reminder);
  reminders_.emplace(reminder.key, reminder);
  by_time_.emplace(reminder.fires_at(), reminder.key);
}

// Data that release 0.4 has changed may have the note of an earlier reminder with the same key.
wall_ms message_records::held_until(const stored_reminder& reminder) const {
  if (notes_.empty()) {
    return 0;
  }
  const auto found = notes_.find(note_key_of_reminder(reminder.key));
  return found != notes_.end() && found->second.due == reminder.due ? found->second.held_until : 0;
}

bool message_records::is_held(const stored_reminder& reminder) const {
  return held_until(reminder) != 0 && notes_.at(note_key_of_reminder(reminder.key)).proves_poison();
}

void message_records::add(const stored_delivery& delivery) {
  const std::uint64_t index = delivery.number.index;
  if (!deliveries_.emplace(index, delivery).second) {
    return;  // it was stored again for a snapshot
  }
  bytes_ += bytes_of(delivery);
  last_index_ = std::max(last_index_, index);
  lane& queue = lanes_[{delivery.type, delivery.id}];
  if (!queue.indexes.empty()) {
    attempts_.erase({queue.next_attempt, *queue.indexes.begin()});
  }
  queue.indexes.insert(index);
  if (*queue.indexes.begin() == index) {
    queue.first_attempt = delivery.added_at;
  }
  attempts_.emplace(queue.next_attempt, *queue.indexes.begin());
}

void message_records::remove_delivery(std::uint64_t index, wall_ms now) {
  const auto removed = deliveries_.extract(index);
  if (removed.empty()) {
    return;
  }
  bytes_ -= bytes_of(removed.mapped());
  const auto found = lanes_.find({removed.mapped().type, removed.mapped().id});
  lane& queue = found->second;
  attempts_.erase({std::exchange(queue.next_attempt, 0), *queue.indexes.begin()});
  queue.indexes.erase(index);
  if (queue.indexes.empty()) {
    lanes_.erase(found);
    return;
  }
  queue.first_attempt = std::max(now, deliveries_.at(*queue.indexes.begin()).added_at);
  attempts_.emplace(0, *queue.indexes.begin());
}

// Marks are never dropped by age, because a delivery can be delayed for any time.
void message_records::add(const received_mark& mark) {
  marks_of_list& known = marks_[mark.number.list];
  if (mark.floor > known.floor) {
    known.floor = mark.floor;
    std::erase_if(known.senders, [&](const auto& each) { return each.second.ticket < mark.floor; });
  }
  delivery_number& last = known.senders[mark.sender];
  last = std::max(last, mark.number);
}

// A caller repeats its request until the data is deleted. If only the last id counted, two callers
// would erase the entity again with each repetition.
void message_records::set_erasure_id(std::uint64_t id) {
  constexpr std::size_t overtaken_erasures_max = 64;
  if (erased_at_ != 0 && erasure_id_ != 0) {
    if (overtaken_erasures_.size() == overtaken_erasures_max) {
      overtaken_erasures_.erase(overtaken_erasures_.begin());
    }
    overtaken_erasures_.push_back(erasure_id_);
  }
  erasure_id_ = id;
}

void message_records::check_sums() const noexcept {
  CASTY_CHECK(by_time_.size() == reminders_.size(), "each reminder has one time");
  CASTY_CHECK(attempts_.size() == lanes_.size(), "each lane has one next attempt");
  CASTY_CHECK(bytes_ == 0 || !reminders_.empty() || !deliveries_.empty(),
              "only reminders and deliveries count as bytes");
}

void message_records::apply(const messages_record& record) {
  for (const std::string& key : record.ended_reminders) {
    end_reminder(key);
  }
  for (const stored_reminder& each : record.reminders) {
    end_reminder(each.key);
    if (each.key.starts_with(note_prefix)) {
      notes_.emplace(each.key, note_in(each));
    } else {
      add(each);
    }
  }
  for (const std::uint64_t index : record.confirmed) {
    remove_delivery(index, 0);
  }
  for (const stored_delivery& each : record.deliveries) {
    add(each);
  }
  for (const received_mark& each : record.marks) {
    add(each);
  }
  if (record.erasure_id != 0 && record.erasure_id != erasure_id_) {
    set_erasure_id(record.erasure_id);
  }
  erased_at_ = record.ends_erasure ? 0 : erased_at_;
  check_sums();
}

// The marks stay, so that a late repetition is not applied to the next life of the entity.
void message_records::erase(std::uint64_t sequence) {
  for (const auto& [key, each] : std::exchange(reminders_, {})) {
    bytes_ -= bytes_of(each);
  }
  by_time_.clear();
  notes_.clear();
  erased_at_ = sequence;
  last_erased_index_ = deliveries_.empty() ? 0 : deliveries_.rbegin()->first;
}

std::vector<messages_record> message_records::parts() const {
  constexpr std::size_t part_bytes_max = std::size_t{4} << 20U;
  std::vector<messages_record> made(1, {.erasure_id = erasure_id_});
  std::size_t part_bytes = 0;
  const auto append = [&](auto field, const auto& item) {
    if (part_bytes += bytes_of(item); part_bytes > part_bytes_max) {
      made.emplace_back();
      part_bytes = bytes_of(item);
    }
    (made.back().*field).push_back(item);
  };
  for (const auto& [key, each] : reminders_) {
    append(&messages_record::reminders, each);
  }
  for (const auto& [key, each] : notes_) {
    append(&messages_record::reminders, as_reminder(key, each));
  }
  for (const auto& [index, each] : deliveries_) {
    append(&messages_record::deliveries, each);
  }
  for (const auto& [list, known] : marks_) {
    for (const auto& [sender, number] : known.senders) {
      append(&messages_record::marks, received_mark{sender, number, known.floor});
    }
  }
  return made;
}

std::size_t message_records::size() const noexcept {
  std::size_t count = reminders_.size() + notes_.size() + deliveries_.size();
  for (const auto& [list, known] : marks_) {
    count += known.senders.size();
  }
  return count;
}

// A hold only delays a reminder, so the search ends at the first one without a hold.
const stored_reminder* message_records::first_reminder() const noexcept {
  const stored_reminder* first = nullptr;
  for (const auto& [time, key] : by_time_) {
    if (first != nullptr && time >= fires_at(*first)) {
      break;
    }
    const stored_reminder& each = reminders_.find(key)->second;
    first = first == nullptr || fires_at(each) < fires_at(*first) ? &each : first;
  }
  return first;
}

wall_ms message_records::earliest_reminder() const noexcept {
  const stored_reminder* const first = first_reminder();
  return first == nullptr ? never_due : std::min(never_due, fires_at(*first));
}

bool message_records::is_repetition(const received_mark& received) const {
  const auto known = marks_.find(received.number.list);
  if (known == marks_.end()) {
    return false;
  }
  const auto last = known->second.senders.find(received.sender);
  return received.number.ticket < known->second.floor ||
         (last != known->second.senders.end() && received.number <= last->second);
}

bool message_records::is_open(const delivery_number& number) const noexcept {
  const auto open = deliveries_.find(number.index);
  return open != deliveries_.end() && open->second.number == number;
}

bool message_records::confirm(const delivery_number& number, wall_ms now) {
  if (!is_open(number)) {
    return false;
  }
  remove_delivery(number.index, now);
  check_sums();
  return true;
}

std::vector<const stored_delivery*> message_records::take_attempts(wall_ms now,
                                                                   wall_ms failing_since) {
  const bool takes_all =
      !attempts_.empty() && attempts_.rbegin()->first > latest_retry(failing_since, now);
  const std::vector due(attempts_.begin(),
                        takes_all ? attempts_.end() : attempts_.lower_bound({now + 1, 0}));
  std::vector<const stored_delivery*> taken;
  for (const auto& each : due) {
    if (const stored_delivery& first = deliveries_.at(each.second); first.number.list != 0) {
      lane& queue = lanes_.at({first.type, first.id});
      queue.next_attempt = time_of_retry(std::max(queue.first_attempt, failing_since), now);
      attempts_.erase(each);
      attempts_.emplace(queue.next_attempt, each.second);
      taken.push_back(&first);
    }
  }
  return taken;
}

void message_records::hasten(const stored_delivery& delivery, wall_ms now) {
  lane& queue = lanes_.at({delivery.type, delivery.id});
  attempts_.erase({std::exchange(queue.next_attempt, 0), *queue.indexes.begin()});
  attempts_.emplace(0, *queue.indexes.begin());
  queue.first_attempt = now;
}

wall_ms message_records::next_attempt() const noexcept {
  return attempts_.empty() ? never_due : attempts_.begin()->first;
}

wake_ticket message_records::oldest_ticket(std::uint64_t list) const noexcept {
  const auto oldest = std::ranges::find_if(
      deliveries_, [&](const auto& each) { return each.second.number.list == list; });
  return oldest == deliveries_.end() ? wake_ticket() : oldest->second.number.ticket;
}

}  // namespace casty::detail
