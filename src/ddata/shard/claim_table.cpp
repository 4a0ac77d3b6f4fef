#include "ddata/shard/claim_table.hpp"

#include <algorithm>
#include <set>

#include "core/check.hpp"

namespace casty::ddata {

namespace {

bool is_queue(std::string_view id) noexcept { return kind_in(id) == data_kind::queue; }

}  // namespace

std::uint64_t claim_table::next_ticket() noexcept {
  last_ticket_ = std::max(last_ticket_ + 1, epoch_ << ticket_bits);
  return last_ticket_;
}

claim_table::structure_ref claim_table::open(std::string_view id) {
  const auto place = structures_.lower_bound(id);
  return place != structures_.end() && place->first == id
             ? place
             : structures_.emplace_hint(place, id, contended());
}

void claim_table::close_if_unused(structure_ref structure) {
  const contended& content = structure->second;
  if (content.waiters.empty() && content.holders.empty() && content.elements.empty()) {
    structures_.erase(structure);
  }
}

claim_table::claim_ref claim_table::add_waiter(structure_ref structure, const claim_id& id,
                                               std::uint64_t position, std::string_view party) {
  structure->second.waiters.emplace(position, id);
  if (!party.empty()) {
    ++structure->second.parties[std::string(party)];
  }
  return claims_.emplace(id, claim{structure, position, 0, {}, std::string(party)}).first;
}

bool claim_table::can_grant(structure_ref structure) noexcept {
  const contended& content = structure->second;
  return is_queue(structure->first) ? !content.elements.empty()
                                    : kind_in(structure->first) != data_kind::barrier &&
                                          content.holders.size() < content.count;
}

void claim_table::grant(claim_ref waiter) {
  claim& granted = waiter->second;
  contended& content = granted.structure->second;
  content.holders.insert(content.waiters.extract(granted.position));
  if (is_queue(granted.structure->first)) {
    auto first = content.elements.extract(content.elements.begin());
    granted.grant = first.key();
    granted.element = std::move(first.mapped());
  } else {
    CASTY_CHECK(content.holders.size() <= content.count,
                "the holders of a lock or semaphore do not exceed its permits");
    granted.grant = next_ticket();
  }
}

void claim_table::notify(const claim_id& id, std::uint64_t ticket) {
  notices_[{id.session, ticket}] = id.number;
}

void claim_table::serve(structure_ref structure) {
  while (!structure->second.waiters.empty() && can_grant(structure)) {
    const auto waiter = claims_.find(structure->second.waiters.begin()->second);
    grant(waiter);
    notify(waiter->first, is_queue(structure->first) ? next_ticket() : waiter->second.grant);
  }
  close_if_unused(structure);
}

void claim_table::remove(claim_ref ended, bool returns_element) {
  claim& removed = ended->second;
  contended& content = removed.structure->second;
  if (removed.grant == 0) {
    content.waiters.erase(removed.position);
    if (const auto party = content.parties.find(removed.party);
        party != content.parties.end() && --party->second == 0) {
      content.parties.erase(party);
    }
  } else {
    content.holders.erase(removed.position);
    if (is_queue(removed.structure->first) && returns_element) {
      content.elements.emplace(removed.grant, std::move(removed.element));
    } else if (is_queue(removed.structure->first)) {
      bytes_ -= removed.element.bytes.size() + element_overhead;
    }
  }
  claims_.erase(ended);
}

void claim_table::apply(const session_id& session, const record& selection, const record& operation,
                        std::string& replies) {
  const claim_id id{session, operation.number};
  const auto code = static_cast<op_code>(operation.code);
  if (code == op_code::take || code == op_code::acquire || code == op_code::arrive) {
    begin_claim(id, selection, operation, replies);
  } else if (code != op_code::end && code != op_code::ack) {
    apply_to_queue(selection, operation, replies);
  } else if (const auto found = claims_.find(id); found == claims_.end()) {
    reply_with(replies, reply_code::done, code_of(claim_state::unknown));
  } else {
    const structure_ref structure = found->second.structure;
    reply_with(replies, reply_code::done,
               code_of(found->second.grant == 0 ? claim_state::waiting : claim_state::granted));
    remove(found, code == op_code::end);
    serve(structure);
  }
}

void claim_table::begin_claim(const claim_id& id, const record& selection, const record& operation,
                              std::string& replies) {
  const data_kind kind = kind_in(selection.key);
  const op_code expected = kind == data_kind::queue     ? op_code::take
                           : kind == data_kind::barrier ? op_code::arrive
                                                        : op_code::acquire;
  if (operation.code != code_of(expected) || operation.count > UINT32_MAX || claims_.contains(id) ||
      operation.key.empty() == (kind == data_kind::barrier)) {
    reply_with(replies, errc::bad_argument, "the claim is not valid");
    return;
  }
  const auto structure = open(selection.key);
  contended& content = structure->second;
  if (content.waiters.empty() && content.holders.empty()) {
    content.count = static_cast<std::uint32_t>(operation.count);
  }
  if (content.count != operation.count) {
    reply_with(replies, errc::bad_argument,
               "others use it with " + std::to_string(content.count) +
                   (kind == data_kind::barrier ? " parties, not " : " permits, not ") +
                   std::to_string(operation.count));
  } else if (kind == data_kind::barrier) {
    arrive(id, structure, operation, replies);
  } else if (can_grant(structure)) {
    const auto holder = add_waiter(structure, id, ++last_position_);
    grant(holder);
    take_granted(holder, selection, operation, replies);
  } else if ((operation.mark & claim_flags::may_wait) != 0) {
    add_waiter(structure, id, ++last_position_);
    reply_with(replies, reply_code::queued);
  } else {
    reply_with(replies, reply_code::absent);
  }
  close_if_unused(structure);
}

void claim_table::take_granted(claim_ref holder, const record& selection, const record& operation,
                               std::string& replies) {
  if (!is_queue(selection.key)) {
    reply_with(replies, reply_code::done, holder->second.grant);
    return;
  }
  const data_value& element = holder->second.element;
  const std::string_view label = labels_->unless(selection.value, element);
  const bool is_removed = (operation.mark & claim_flags::removes) != 0 && label.empty();
  append(replies, {.code = code_of(reply_code::value),
                   .number = is_removed ? 0U : 1U,
                   .key = label,
                   .value = element.bytes});
  if (is_removed) {
    remove(holder, false);
  }
}

void claim_table::arrive(const claim_id& id, structure_ref structure, const record& operation,
                         std::string& replies) {
  contended& content = structure->second;
  const auto arrived = add_waiter(structure, id, ++last_position_, operation.key);
  if (content.parties.size() < content.count) {
    reply_with(replies, reply_code::queued);
    return;
  }
  remove(arrived, false);
  while (!content.waiters.empty()) {
    const auto released = claims_.find(content.waiters.begin()->second);
    notify(released->first, next_ticket());
    remove(released, false);
  }
  reply_with(replies, reply_code::done);
}

void claim_table::apply_to_queue(const record& selection, const record& operation,
                                 std::string& replies) {
  if (!is_queue(selection.key)) {
    reply_with(replies, errc::bad_argument, "the structure does not have this operation");
    return;
  }
  const auto code = static_cast<op_code>(operation.code);
  const auto queue = open(selection.key);
  by_position<data_value>& elements = queue->second.elements;
  if (code == op_code::enqueue) {
    elements.emplace_hint(elements.end(), ++last_position_,
                          data_value{std::string(operation.value), labels_->add(selection.value)});
    bytes_ += operation.value.size() + element_overhead;
    reply_with(replies, reply_code::done, elements.size());
  } else if (code == op_code::size) {
    reply_with(replies, reply_code::done, elements.size());
  } else if (code == op_code::peek && elements.empty()) {
    reply_with(replies, reply_code::absent);
  } else if (code == op_code::peek) {
    const data_value& first = elements.begin()->second;
    append(replies, {.code = code_of(reply_code::value),
                     .key = labels_->unless(selection.value, first),
                     .value = first.bytes});
  } else if (code == op_code::destroy) {
    reply_with(replies, reply_code::done,
               elements.empty() && queue->second.holders.empty() ? 0 : 1);
    destroy_queue(queue);
  } else {
    reply_with(replies, errc::bad_argument, "the structure does not have this operation");
  }
  serve(queue);
}

// Consumers that wait stay.
void claim_table::destroy_queue(structure_ref queue) {
  contended& content = queue->second;
  while (!content.holders.empty()) {
    remove(claims_.find(content.holders.begin()->second), false);
  }
  for (const auto& [position, element] : std::exchange(content.elements, {})) {
    bytes_ -= element.bytes.size() + element_overhead;
  }
}

// The structures are served last, so that the session gets no grant, and elements keep their order.
void claim_table::end_claims(const session_id& session, bool ends_grants) {
  std::set<std::string> changed;
  for (auto next = claims_.lower_bound({session, 0});
       next != claims_.end() && next->first.session == session;) {
    const auto each = next++;
    if (ends_grants || each->second.grant == 0) {
      changed.insert(each->second.structure->first);
      remove(each, true);
    }
  }
  for (const std::string& id : changed) {
    serve(structures_.find(id));
  }
}

void claim_table::end_waiters(const session_id& session) { end_claims(session, false); }

void claim_table::end_session(const session_id& session) {
  end_claims(session, true);
  drop_notices(session, UINT64_MAX);
}

void claim_table::end_all(std::uint64_t epoch) {
  while (!claims_.empty()) {
    const structure_ref structure = claims_.begin()->second.structure;
    remove(claims_.begin(), true);
    close_if_unused(structure);
  }
  notices_.clear();
  use_epoch(epoch);
  (void)next_ticket();
}

std::string claim_table::notices_for(const session_id& session, std::uint64_t seen) const {
  std::string replies;
  for (auto each = notices_.upper_bound({session, seen});
       each != notices_.end() && each->first.first == session && replies.size() < reply_bytes_max;
       ++each) {
    const std::uint64_t ticket = each->first.second;
    record notice{code_of(reply_code::absent), ticket, each->second, ticket};
    // The claim of a released party has ended. So has that of a destroyed element.
    if (const auto holder = claims_.find({session, each->second}); holder == claims_.end()) {
      notice.number = 0;
    } else if (is_queue(holder->second.structure->first)) {
      notice.code = code_of(reply_code::value);
      notice.number = 1;
      notice.key = labels_->of(holder->second.element);
      notice.value = holder->second.element.bytes;
    } else {
      notice.code = code_of(reply_code::done);
    }
    append(replies, notice);
  }
  return replies;
}

void claim_table::drop_notices(const session_id& session, std::uint64_t seen) {
  notices_.erase(notices_.lower_bound({session, 0}), notices_.upper_bound({session, seen}));
}

}  // namespace casty::ddata
