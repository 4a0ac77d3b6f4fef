// The queues of a `claim_table`: their capacity, delays, reservations and failed elements.
#include <algorithm>
#include <string>
#include <utility>

#include "core/check.hpp"
#include "ddata/shard/claim_table.hpp"

namespace casty::ddata {

void claim_table::apply_to_queue(const request& asked, const record& operation) {
  std::string& replies = asked.replies;
  if (!is_queue(asked.selection.id)) {
    reply_with(replies, errc::bad_argument, "the structure does not have this operation");
    return;
  }
  const auto queue = open(asked.selection.id);
  by_position<data_value>& elements = queue->second.elements;
  if (asked.code == op_code::enqueue) {
    enqueue(asked, queue, claim_fields::from(operation));
  } else if (asked.code == op_code::size) {
    reply_with(replies, reply_code::done, elements.size());
  } else if ((asked.code == op_code::peek || asked.code == op_code::fail_first) &&
             elements.empty()) {
    reply_with(replies, reply_code::absent);
  } else if (asked.code == op_code::peek) {
    const data_value& first = elements.begin()->second;
    append(replies, {.code = code_of(reply_code::value),
                     .key = labels_->unless(asked.selection.label, first),
                     .value = first.bytes});
  } else if (asked.code == op_code::fail_first) {
    add_failed(queue, std::move(elements.extract(elements.begin()).mapped()));
    reply_with(replies, reply_code::done, 1);
  } else if (asked.code == op_code::retry_failed && kind_in(queue->first) == data_kind::queue) {
    reply_with(replies, reply_code::done, retry_failed(queue, operation.number, asked.terms.limit));
  } else if (asked.code == op_code::destroy) {
    reply_with(replies, reply_code::done, queue->second.load() == 0 ? 0 : 1);
    destroy_queue(queue);
  } else {
    reply_with(replies, errc::bad_argument, "the structure does not have this operation");
  }
  serve(queue);
}

void claim_table::enqueue(const request& asked, structure_ref queue, const claim_fields& wanted) {
  contended& content = queue->second;
  const std::uint64_t capacity = asked.terms.limit;
  data_value element{std::string(wanted.element), labels_->add(asked.selection.label)};
  if (capacity == 0 || (content.load() < capacity && content.producers.empty())) {
    bytes_ += element.bytes.size() + element_overhead;
    add_last(queue, std::move(element), asked.terms.time);
    reply_with(asked.replies, reply_code::done, content.elements.size());
  } else if (wanted.may_wait && wanted.claim != 0 && !claims_.contains(asked.id)) {
    content.producers.emplace(++last_position_, asked.id);
    claims_.emplace(asked.id, claim{queue, last_position_, 0, std::move(element), {}, asked.terms});
    reply_with(asked.replies, reply_code::queued);
  } else {
    reply_with(asked.replies, errc::full,
               "its capacity is " + std::to_string(capacity) +
                   ", with reserved and delayed elements; enqueue has the option wait");
  }
}

bool claim_table::admit_producer(structure_ref queue) {
  const contended& content = queue->second;
  if (content.producers.empty()) {
    return false;
  }
  const auto first = claims_.find(content.producers.begin()->second);
  claim& producer = first->second;
  if (content.load() >= producer.terms.limit) {
    return false;
  }
  bytes_ += producer.element.bytes.size() + element_overhead;
  add_last(queue, std::move(producer.element), producer.terms.time);
  notify(first->first, next_ticket(), content.elements.size());
  remove(first);
  return true;
}

void claim_table::add_last(structure_ref queue, data_value element, duration delay) {
  contended& content = queue->second;
  const std::uint64_t position = ++last_position_;
  if (delay == duration()) {
    content.elements.emplace_hint(content.elements.end(), position, std::move(element));
  } else {
    content.delayed.emplace(position, delayed_element{now_ + delay, std::move(element)});
    deadlines_.emplace(std::pair(now_ + delay, position), queue);
  }
}

void claim_table::add_failed(structure_ref queue, data_value element) {
  element.attempts = 0;
  add_last(open(*changed_.insert(failed_id_of(queue->first)).first), std::move(element));
}

std::uint64_t claim_table::retry_failed(structure_ref queue, std::uint64_t count_max,
                                        std::uint64_t capacity) {
  by_position<data_value>& failed =
      open(*changed_.insert(failed_id_of(queue->first)).first)->second.elements;
  std::uint64_t count = 0;
  for (; count < count_max && !failed.empty() && (capacity == 0 || queue->second.load() < capacity);
       ++count) {
    data_value element = std::move(failed.extract(failed.begin()).mapped());
    element.attempts = 0;
    add_last(queue, std::move(element));
  }
  return count;
}

// A claim without terms counts no attempt. The replay of stored batches depends on that.
void claim_table::reserve_first(claim& holder) {
  by_position<data_value>& elements = holder.structure->second.elements;
  auto first = elements.extract(elements.begin());
  holder.grant = first.key();
  holder.element = std::move(first.mapped());
  if (!holder.terms.empty()) {
    holder.element.attempts = std::min(holder.element.attempts, UINT32_MAX - 1) + 1;
  }
  if (holder.terms.has_time()) {
    set_deadline(holder, now_ + holder.terms.time);
  }
}

void claim_table::set_deadline(claim& holder, duration deadline) {
  deadlines_.erase({std::exchange(holder.deadline, deadline), holder.position});
  if (deadline != duration()) {
    deadlines_.emplace(std::pair(deadline, holder.position), holder.structure);
  }
}

record claim_table::reservation_of(const claim& holder) const {
  return {.code = code_of(reply_code::value),
          .number = std::uint64_t{1} + (holder.terms.empty() ? 0 : holder.element.attempts),
          .key = labels_->of(holder.element),
          .value = holder.element.bytes};
}

void claim_table::return_element(claim& holder, end_reason reason, duration delay) {
  const structure_ref queue = holder.structure;
  queue->second.holders.erase(holder.position);
  set_deadline(holder, {});
  data_value& element = holder.element;
  const bool is_unused = reason == end_reason::unused;
  if (is_unused && !holder.terms.empty()) {
    --element.attempts;
  }
  const std::uint64_t attempts_max = holder.terms.limit;
  const bool was_last = !is_unused && attempts_max != 0 && element.attempts >= attempts_max;
  if (was_last || reason == end_reason::failed) {
    add_failed(queue, std::move(element));
  } else if (delay != duration()) {
    add_last(queue, std::move(element), delay);
  } else {
    queue->second.elements.emplace(holder.grant, std::move(element));
  }
}

// The queues are served last, so that returned elements keep their order.
void claim_table::advance_to(duration now) {
  now_ = now;
  while (!deadlines_.empty() && first_deadline() <= now) {
    const auto due = deadlines_.extract(deadlines_.begin());
    const std::uint64_t position = due.key().second;
    const structure_ref queue = due.mapped();
    changed_.insert(queue->first);
    if (auto delayed = queue->second.delayed.extract(position)) {
      add_last(queue, std::move(delayed.mapped().element));
    } else {
      const auto holder = queue->second.holders.find(position);
      CASTY_CHECK(holder != queue->second.holders.end(),
                  "a deadline of a queue belongs to a delayed element or a reservation");
      release(claims_.find(holder->second));
    }
  }
  serve_changed();
}

// Consumers and producers that wait stay.
void claim_table::destroy_queue(structure_ref queue) {
  contended& content = queue->second;
  while (!content.holders.empty()) {
    remove(claims_.find(content.holders.begin()->second));
  }
  for (const auto& [position, element] : std::exchange(content.elements, {})) {
    bytes_ -= element.bytes.size() + element_overhead;
  }
  for (const auto& [position, delayed] : std::exchange(content.delayed, {})) {
    bytes_ -= delayed.element.bytes.size() + element_overhead;
    deadlines_.erase({delayed.until, position});
  }
}

}  // namespace casty::ddata
