#include "ddata/shard/claim_table.hpp"

#include <algorithm>

#include "core/check.hpp"

namespace casty::ddata {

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
  if (content.waiters.empty() && content.producers.empty() && content.load() == 0) {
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
    reserve_first(granted);
  } else {
    CASTY_CHECK(content.holders.size() <= content.count,
                "the holders of a lock or semaphore do not exceed its permits");
    granted.grant = next_ticket();
  }
}

bool claim_table::is_granted(const session_id& session, std::uint64_t number) const {
  const auto found = claims_.find({session, number});
  return found != claims_.end() && found->second.grant != 0;
}

void claim_table::notify(const claim_id& id, std::uint64_t ticket,
                         std::optional<std::uint64_t> size) {
  notices_[{id.session, ticket}] = {id.number, size};
}

void claim_table::serve(structure_ref structure) {
  do {
    while (!structure->second.waiters.empty() && can_grant(structure)) {
      const auto waiter = claims_.find(structure->second.waiters.begin()->second);
      grant(waiter);
      notify(waiter->first, is_queue(structure->first) ? next_ticket() : waiter->second.grant);
    }
  } while (admit_producer(structure));
  close_if_unused(structure);
}

void claim_table::serve_changed() {
  for (const std::string& id : changed_) {
    serve(open(id));
  }
  changed_.clear();
}

void claim_table::remove(claim_ref ended) {
  claim& removed = ended->second;
  contended& content = removed.structure->second;
  if (removed.grant == 0) {
    content.waiters.erase(removed.position);
    content.producers.erase(removed.position);
    if (const auto party = content.parties.find(removed.party);
        party != content.parties.end() && --party->second == 0) {
      content.parties.erase(party);
    }
  } else {
    content.holders.erase(removed.position);
    if (is_queue(removed.structure->first)) {
      set_deadline(removed, {});
      bytes_ -= removed.element.bytes.size() + element_overhead;
    }
  }
  claims_.erase(ended);
}

void claim_table::release(claim_ref ended, end_reason reason, duration delay) {
  claim& released = ended->second;
  if (released.grant == 0 || !is_queue(released.structure->first)) {
    remove(ended);
  } else {
    return_element(released, reason, delay);
    claims_.erase(ended);
  }
}

void claim_table::apply(const session_id& session, const selection_fields& selection,
                        const record& operation, const terms_fields& terms, std::string& replies) {
  const auto code = static_cast<op_code>(operation.code);
  const claim_fields wanted = claim_fields::from(operation);
  const request asked{code, {session, wanted.claim}, selection, terms, replies};
  if (code == op_code::take || code == op_code::acquire || code == op_code::arrive) {
    begin_claim(asked, wanted);
  } else if (code == op_code::end || code == op_code::ack || code == op_code::extend) {
    end_claim(asked, end_fields::from(operation).reason);
  } else {
    apply_to_queue(asked, operation);
  }
  serve_changed();
}

void claim_table::end_claim(const request& asked, end_reason reason) {
  const auto found = claims_.find(asked.id);
  if (found == claims_.end()) {
    reply_with(asked.replies, reply_code::done, code_of(claim_state::unknown));
    return;
  }
  const structure_ref structure = found->second.structure;
  reply_with(asked.replies, reply_code::done,
             code_of(found->second.grant == 0 ? claim_state::waiting : claim_state::granted));
  if (asked.code == op_code::ack) {
    remove(found);
  } else if (asked.code == op_code::end) {
    release(found, reason, asked.terms.time);
  } else if (found->second.deadline != duration() && asked.terms.has_time()) {
    set_deadline(found->second, now_ + asked.terms.time);
  }
  serve(structure);
}

void claim_table::begin_claim(const request& asked, const claim_fields& wanted) {
  std::string& replies = asked.replies;
  const bool is_barrier = kind_in(asked.selection.id) == data_kind::barrier;
  const op_code expected = is_queue(asked.selection.id) ? op_code::take
                           : is_barrier                 ? op_code::arrive
                                                        : op_code::acquire;
  if (asked.code != expected || wanted.count > UINT32_MAX || wanted.claim == 0 ||
      claims_.contains(asked.id) || wanted.party.empty() == is_barrier) {
    reply_with(replies, errc::bad_argument, "the claim is not valid");
    return;
  }
  const auto structure = open(asked.selection.id);
  contended& content = structure->second;
  if (content.waiters.empty() && content.holders.empty()) {
    content.count = static_cast<std::uint32_t>(wanted.count);
  }
  if (content.count != wanted.count) {
    reply_with(replies, errc::bad_argument,
               "others use it with " + std::to_string(content.count) +
                   (is_barrier ? " parties, not " : " permits, not ") +
                   std::to_string(wanted.count));
  } else if (is_barrier) {
    arrive(asked, structure, wanted.party);
  } else if (can_grant(structure)) {
    const auto holder = add_waiter(structure, asked.id, ++last_position_);
    holder->second.terms = asked.terms;
    grant(holder);
    reply_with_grant(asked, holder, wanted.removes);
  } else if (wanted.may_wait) {
    add_waiter(structure, asked.id, ++last_position_)->second.terms = asked.terms;
    reply_with(replies, reply_code::queued);
  } else {
    reply_with(replies, reply_code::absent);
  }
  serve(structure);
}

void claim_table::reply_with_grant(const request& asked, claim_ref holder, bool removes) {
  if (asked.code == op_code::acquire) {
    reply_with(asked.replies, reply_code::done, holder->second.grant);
    return;
  }
  record reply = reservation_of(holder->second);
  if (reply.key == asked.selection.label) {
    reply.key = {};
    reply.number = removes ? 0 : reply.number;
  }
  append(asked.replies, reply);
  if (reply.number == 0) {
    remove(holder);
  }
}

void claim_table::arrive(const request& asked, structure_ref structure, std::string_view party) {
  contended& content = structure->second;
  const auto arrived = add_waiter(structure, asked.id, ++last_position_, party);
  if (content.parties.size() < content.count) {
    reply_with(asked.replies, reply_code::queued);
    return;
  }
  remove(arrived);
  while (!content.waiters.empty()) {
    const auto released = claims_.find(content.waiters.begin()->second);
    notify(released->first, next_ticket());
    remove(released);
  }
  reply_with(asked.replies, reply_code::done);
}

// The structures are served last, so that the session gets no grant, and elements keep their order.
void claim_table::end_claims(const session_id& session, bool ends_grants) {
  for (auto next = claims_.lower_bound({session, 0});
       next != claims_.end() && next->first.session == session;) {
    const auto each = next++;
    if (ends_grants || each->second.grant == 0) {
      changed_.insert(each->second.structure->first);
      release(each);
    }
  }
  serve_changed();
}

void claim_table::end_waiters(const session_id& session) { end_claims(session, false); }

void claim_table::end_session(const session_id& session) {
  end_claims(session, true);
  drop_notices(session, UINT64_MAX);
}

void claim_table::end_all(std::uint64_t epoch) {
  while (!claims_.empty()) {
    const structure_ref structure = claims_.begin()->second.structure;
    release(claims_.begin(), end_reason::unused);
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
    const notice& due = each->second;
    // The claim of a released party has ended. So has that of a destroyed or expired reservation.
    record reply{code_of(due.size ? reply_code::done : reply_code::absent), due.size.value_or(0)};
    if (const auto holder = claims_.find({session, due.claim});
        holder != claims_.end() && holder->second.grant != 0) {
      reply = is_queue(holder->second.structure->first) ? reservation_of(holder->second)
                                                        : record{code_of(reply_code::done), ticket};
    }
    reply.count = due.claim;
    reply.mark = ticket;
    append(replies, reply);
  }
  return replies;
}

void claim_table::drop_notices(const session_id& session, std::uint64_t seen) {
  notices_.erase(notices_.lower_bound({session, 0}), notices_.upper_bound({session, seen}));
}

}  // namespace casty::ddata
