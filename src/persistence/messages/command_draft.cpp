#include "persistence/messages/command_draft.hpp"

#include <algorithm>

#include "casty/persistence/command_context.hpp"
#include "persistence/messages/entity_waker.hpp"
#include "persistence/messages/stored_trace.hpp"

namespace casty::detail {

namespace {

constexpr std::size_t reminders_max = 1000;
constexpr std::size_t deliveries_max = 10'000;
constexpr std::size_t stored_messages_bytes_max = std::size_t{16} << 20U;
constexpr std::size_t draft_bytes_max = std::size_t{4} << 20U;

void check_limit(std::size_t wanted, std::size_t limit, const char* unit) {
  if (wanted > limit) {
    throw command_refused(errc::full, "the command needs " + std::to_string(wanted) + ' ' + unit +
                                          "; the limit is " + std::to_string(limit));
  }
}

// No reminder fires early.
wall_ms rounded_up(duration span) noexcept {
  return whole_ms(std::max(span, duration()) + duration::nanoseconds(999'999));
}

}  // namespace

void command_draft::set(stored_reminder reminder) {
  std::optional<stored_reminder>& entry = reminders_[reminder.key];
  entry = std::move(reminder);
}

bool command_draft::cancel(std::string_view key) {
  const bool was_set = is_set(key);
  if (was_set) {
    reminders_[std::string(key)].reset();
  }
  return was_set;
}

bool command_draft::is_set(std::string_view key) const {
  const auto changed = reminders_.find(key);
  return changed == reminders_.end() ? records_->reminders().contains(key)
                                     : changed->second.has_value();
}

void command_draft::add(stored_delivery delivery) {
  delivery.number.index = records_->last_index() + record_.deliveries.size() + 1;
  delivery.added_at = waker_->now();
  record_.deliveries.push_back(std::move(delivery));
}

std::size_t command_draft::bytes() const noexcept {
  std::size_t sum = record_.marks.empty() ? 0 : bytes_of(record_.marks.front());
  for (const auto& [key, reminder] : reminders_) {
    sum += reminder ? bytes_of(*reminder) : key.size();
  }
  for (const stored_delivery& each : record_.deliveries) {
    sum += bytes_of(each);
  }
  return sum;
}

void command_draft::check() const {
  if (!needs_commit()) {
    return;
  }
  std::size_t count = records_->reminders().size();
  std::size_t total = records_->bytes();
  for (const auto& [key, reminder] : reminders_) {
    count += reminder ? 1U : 0U;
    total += reminder ? bytes_of(*reminder) : 0;
    if (const auto former = records_->reminders().find(key);
        former != records_->reminders().end()) {
      --count;
      total -= bytes_of(former->second);
    }
  }
  for (const stored_delivery& each : record_.deliveries) {
    total += bytes_of(each);
  }
  check_limit(count, reminders_max, "reminders");
  check_limit(deliveries(), deliveries_max, "messages in the outbox");
  check_limit(bytes(), draft_bytes_max, "bytes for its new reminders and deliveries");
  check_limit(total, stored_messages_bytes_max, "bytes for all reminders and deliveries");
  if (const std::string obstacle = waker_->level_obstacle(); !obstacle.empty()) {
    throw command_refused(errc::unavailable, "reminders, outboxes and erasure need " + obstacle);
  }
}

messages_record command_draft::take_record() {
  for (auto& [key, reminder] : reminders_) {
    if (reminder) {
      record_.reminders.push_back(std::move(*reminder));
    } else {
      record_.ended_reminders.push_back(key);
    }
  }
  return std::move(record_);
}

// The functions of `command_context`.

void add_after_commit(command_draft& draft, shared_function<void()> action) {
  if (current_trace.is_active()) [[unlikely]] {
    draft.add(shared_function<void()>([trace = current_trace, action = std::move(action)] {
      const trace_switch traced(trace);
      action();
    }));
    return;
  }
  draft.add(std::move(action));
}

void erase_with_commit(command_draft& draft) {
  draft.waker().check_wake_ups();
  draft.erase(0);
}

void set_reminder(command_draft& draft, std::string_view key, stored_message&& message,
                  duration since_1970, std::optional<duration> interval) {
  draft.waker().check_wake_ups();
  if (interval && *interval < duration::seconds(1)) {
    throw error(errc::bad_argument, "the interval of the reminder '" + std::string(key) +
                                        "' is under 1 s; use ctx.timers() for that");
  }
  store_current_trace(message);
  draft.set({std::string(key), std::move(message), rounded_up(since_1970),
             rounded_up(interval.value_or(duration()))});
}

bool cancel_reminder(command_draft& draft, std::string_view key) { return draft.cancel(key); }

bool has_reminder(command_draft& draft, std::string_view key) { return draft.is_set(key); }

void add_delivery(command_draft& draft, std::string type, std::string id,
                  stored_message&& message) {
  draft.waker().check_outbox();
  store_current_trace(message);
  draft.add(stored_delivery{std::move(type), std::move(id), std::move(message)});
}

std::size_t count_deliveries(command_draft& draft) { return draft.deliveries(); }

}  // namespace casty::detail
