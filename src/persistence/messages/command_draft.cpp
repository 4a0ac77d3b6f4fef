#include "persistence/messages/command_draft.hpp"

#include <algorithm>

#include "casty/persistence/command_context.hpp"
#include "persistence/messages/entity_waker.hpp"
#include "persistence/messages/stored_trace.hpp"

namespace casty::detail {

namespace {

constexpr std::size_t draft_bytes_max = std::size_t{4} << 20U;

// A command that adds nothing passes, also after the limit was lowered.
void check_limit(std::size_t wanted, std::size_t former, std::size_t limit, const char* unit,
                 const char* name) {
  if (wanted > limit && wanted > former) {
    throw command_refused(errc::full, "the command needs " + std::to_string(wanted) + ' ' + unit +
                                          "; the limit is " + std::to_string(limit) + name);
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

void command_draft::reject() noexcept {
  reminders_.clear();
  record_.deliveries.clear();
  actions_.clear();
  erases_ = false;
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

// An erasure ends all reminders, and a call may be a refund.
void command_draft::check_no_calls() const {
  const auto check_keys = [this](const auto& table) {
    for (auto each = table.lower_bound(call_prefix);
         each != table.end() && each->first.starts_with(call_prefix); ++each) {
      if (is_set(each->first)) {
        throw command_refused(errc::conflict,
                              "an entity cannot be erased while it has an open call, here " +
                                  item_of_reminder(each->first) + "; see casty entity --work");
      }
    }
  };
  check_keys(records_->reminders());
  check_keys(reminders_);
}

void command_draft::check() const {
  if (!needs_commit()) {
    return;
  }
  if (erases_) {
    check_no_calls();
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
  const message_limits& limits = waker_->limits();
  check_limit(count, records_->reminders().size(), limits.reminders_max, "reminders",
              " (reminders_max)");
  check_limit(bytes(), 0, draft_bytes_max, "bytes for its new reminders and deliveries",
              " for one command");
  // The handler of a delivery shortens the outbox of its sender. If it had to wait for its own
  // outbox, two entities that send to each other could wait for ever.
  if (record_.marks.empty()) {
    check_limit(deliveries(), records_->deliveries().size(), limits.deliveries_max,
                "messages in the outbox", " (deliveries_max)");
    check_limit(total, records_->bytes(), limits.stored_bytes_max,
                "bytes for all reminders and deliveries", " (stored_bytes_max)");
  }
}

// A note ends with its message.
void command_draft::end_notes() {
  const auto end = [this](std::string key) {
    if (records_->notes().contains(key)) {
      record_.ended_reminders.push_back(std::move(key));
    }
  };
  for (const auto& [key, reminder] : reminders_) {
    end(note_key_of_reminder(key));
  }
  for (const received_mark& each : record_.marks) {
    end(note_key_of_sender(each.sender));
  }
}

messages_record command_draft::take_record() {
  if (!records_->notes().empty()) {
    end_notes();
  }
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
  draft.waker().check_erasure();
  draft.erase(0);
}

void set_reminder(command_draft& draft, std::string_view key, stored_message&& message,
                  duration since_1970, std::optional<duration> interval) {
  draft.waker().check_wake_ups();
  if (key.starts_with(note_prefix) || key.starts_with(call_prefix)) {
    throw error(errc::bad_argument, "this key of a reminder is reserved for casty");
  }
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
