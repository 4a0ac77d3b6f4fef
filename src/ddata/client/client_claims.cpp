#include "ddata/client/client_claims.hpp"

#include <algorithm>

namespace casty::ddata {

namespace {

// A claim that is repeated after a loss needs another number, because a late notice may name the
// first.
constexpr std::uint64_t repeated_claim = std::uint64_t{1} << 62U;
// A waiter for a permit loses nothing without the decision of its shard, so it does not outwait a
// failover.
constexpr duration permit_decision_max = duration::seconds(1);
// The last jobs of a node may still need a lock that others hold briefly.
constexpr duration leaving_wait_max = duration::seconds(1);
constexpr std::string_view leaving_text = "this node leaves its cluster";

bool takes_element(data_call call) noexcept {
  return call == data_call::dequeue || call == data_call::reserve;
}
bool waits_for_permit(data_call call) noexcept {
  return call == data_call::acquire || call == data_call::hold;
}
// The time of such a call is a timeout, which also holds if the shard does not reply.
bool has_own_timeout(data_call call) noexcept {
  return waits_for_permit(call) || call == data_call::arrive;
}
bool follows_claim(op_code code) noexcept { return code >= op_code::end; }

operation operation_of(const structure_ptr& target, const claim_request& wanted, std::uint64_t id,
                       std::string_view element) {
  op_code code = wanted.call == data_call::arrive ? op_code::arrive : op_code::acquire;
  terms_fields terms;
  if (takes_element(wanted.call)) {
    code = op_code::take;
    terms = {wanted.call == data_call::reserve ? target->reserve_for : duration(),
             target->attempts_max};
  } else if (wanted.call == data_call::enqueue) {
    code = op_code::enqueue;
    terms = {wanted.delay, target->capacity};
  }
  // `*` marks a type with serialization functions of its own, which may refuse any element.
  const bool removes = wanted.call == data_call::dequeue &&
                       target->values->label->description.find('*') == std::string_view::npos;
  const bool may_wait = has_own_timeout(wanted.call) || wanted.wait > duration();
  const claim_fields fields{id, wanted.count, may_wait, removes, target->party, element};
  return {.target = target,
          .code = code,
          .ends_batch = wanted.call == data_call::dequeue && !removes,
          .is_late = true,  // its claim counts instead
          .shard = target->home,
          .bytes = target->prefix_of(terms) + fields.bytes(code),
          .claim = id};
}

operation end_of(const structure_ptr& target, const end_fields& end, op_code code) {
  return {.target = target,
          .code = code,
          .shard = target->home,
          .bytes = end.bytes(code),
          .claim = end.claim};
}

}  // namespace

void client_claims::submit(submission&& request, duration now) {
  operation& content = request.content;
  claim_request& wanted = *request.claim;
  if (wanted.wanted == claim_request::action::end_owner) {
    end_owner(wanted.owner_id);
  } else if (wanted.wanted == claim_request::action::end_oldest) {
    end_oldest(std::move(request), now);
  } else if (wanted.wanted == claim_request::action::abandon) {
    for (const std::uint64_t id : {content.claim, content.claim | repeated_claim}) {
      if (const auto found = open_.find(id); found != open_.end()) {
        withdraw(found);
      }
    }
  } else if (leaving_ != errc{} && takes_element(wanted.call)) {
    content.reply.fail(leaving_, leaving_text);
  } else if (wanted.call == data_call::acquire && content.target->kind() == data_kind::lock &&
             owners_.contains(wanted.owner_id)) {
    content.reply.fail(errc::conflict,
                       "this handle holds or awaits the lock already; use hold, or another handle");
  } else {
    const duration wait_until = now + wanted.wait;
    begin(content.claim,
          {content.target, std::move(wanted), std::move(content.reply), content.is_late,
           step::unsent, wait_until},
          content.bytes, now);
  }
}

void client_claims::begin(std::uint64_t id, open_claim&& claim, std::string_view element,
                          duration now) {
  const claim_request& wanted = claim.request;
  lanes_->add(operation_of(claim.target, wanted, id, element));
  if (wanted.owner_id != 0) {
    owners_.try_emplace(wanted.owner_id, owner_claims{claim.target, wanted.owner})
        .first->second.open.insert(id);
  }
  cut_wait(claim, now);
  // Only the shard knows whether a queue is empty, so a short wait does not end before its reply.
  // The same holds for a permit or a barrier without any time to wait.
  const duration deadline =
      has_own_timeout(wanted.call) && wanted.wait > duration()
          ? claim.wait_until
          : std::clamp(now + claim.target->timeout, claim.wait_until, claim.last_deadline());
  set_state(open_.emplace_hint(open_.end(), id, std::move(claim)), step::unsent, deadline);
}

void client_claims::cut_wait(open_claim& claim, duration now) const {
  const duration end = takes_element(claim.request.call) ? now : now + leaving_wait_max;
  if (leaving_ != errc{} && end < claim.wait_until) {
    claim.wait_until = end;
    claim.cut_by = leaving_;
  }
}

void client_claims::set_leaving(errc failure, duration now) {
  if (std::exchange(leaving_, failure) == failure || failure == errc{}) {
    return;
  }
  for (auto claim = open_.begin(); claim != open_.end(); ++claim) {
    open_claim& open = claim->second;
    cut_wait(open, now);
    // A producer needs the reply of its shard, because the element may fit.
    const bool needs_reply = open.request.call == data_call::enqueue && open.state < step::queued;
    if (open.cut_by != errc{} && open.state <= step::queued && !needs_reply) {
      set_state(claim, open.state, open.wait_until);
    }
  }
}

bool client_claims::has_early() const noexcept {
  return std::ranges::any_of(open_, [](const auto& each) { return !each.second.is_late; });
}

void client_claims::send_end(const structure_ptr& target, const end_fields& end) {
  lanes_->add(end_of(target, end, op_code::end));
}

bool client_claims::is_needed(const operation& unsent) const {
  return follows_claim(unsent.code) || open_.contains(unsent.claim);
}

void client_claims::note_sent(const operation& sent) {
  if (const auto found = open_.find(sent.claim);
      found != open_.end() && found->second.state == step::unsent) {
    found->second.state = step::sent;
  }
}

void client_claims::set_state(claim_ref claim, step next, duration deadline) {
  const auto needs_notice = [](step state) {
    return state >= step::queued && state <= step::granted;
  };
  open_claim& changed = claim->second;
  shard_claims& shard = shards_[changed.target->home];
  shard.queued -= needs_notice(std::exchange(changed.state, next)) ? 1U : 0U;
  if (needs_notice(next) && shard.queued++ == 0) {
    lanes_->mark_changed(changed.target->home);
  }
  deadlines_.erase({std::exchange(changed.deadline, deadline), claim->first});
  if (deadline != duration::max()) {
    deadlines_.emplace_hint(deadlines_.end(), deadline, claim->first);
  }
}

client_claims::open_claim client_claims::close(claim_ref claim) {
  set_state(claim, step::unsent, duration::max());
  if (const auto owner = owners_.find(claim->second.request.owner_id); owner != owners_.end()) {
    owner->second.open.erase(claim->first);
    update(owner);
  }
  return std::move(open_.extract(claim).mapped());
}

client_claims::open_claim client_claims::withdraw(claim_ref claim) {
  if (claim->second.state != step::unsent && claim->second.state != step::removing) {
    send_end(claim->second.target, {claim->first, end_reason::unused});
  }
  return close(claim);
}

void client_claims::receive(operation& sent, const record& reply, duration now) {
  const auto claim = open_.find(sent.claim);
  if (!follows_claim(sent.code)) {
    if (claim != open_.end()) {
      decide(claim, reply, now);
    }
    return;
  }
  if (reply.code == code_of(reply_code::failed)) {
    sent.fail(failure_in(reply.number), reply.value);
    return;
  }
  const auto found = static_cast<claim_state>(reply.number);
  sent.reply.give({.number = found == claim_state::granted ? 1U : 0U});
  if (claim == open_.end()) {
    return;
  }
  if (claim->second.state == step::closing) {
    end_wait(claim, found);
  } else if (sent.code == op_code::ack && found == claim_state::granted) {
    close(claim).reply.send();
  } else if (sent.code == op_code::ack) {
    close(claim).reply.fail(errc::unavailable, "the queue was destroyed");
  }
}

void client_claims::receive_notice(const record& notice, duration now) {
  if (const auto claim = open_.find(notice.count); claim != open_.end()) {
    decide(claim, notice, now);
  }
}

// A notice may come before the reply `queued`. A grant also counts in the step `closing`, because
// the shard keeps a granted claim at the end of its wait.
void client_claims::decide(claim_ref claim, const record& reply, duration now) {
  const open_claim& decided = claim->second;
  const data_call call = decided.request.call;
  const auto code = static_cast<reply_code>(reply.code);
  const bool is_notice = reply.mark != 0;
  const bool is_result = call == data_call::arrive || call == data_call::enqueue ||
                         (code == reply_code::absent && !is_notice);
  if (decided.state == step::removing) {
    return;
  }
  if (code == reply_code::failed) {
    close(claim).reply.fail(failure_in(reply.number), reply.value);
  } else if (is_result && code != reply_code::queued) {
    close(claim).reply.give({.number = reply.number});
  } else if (code == reply_code::value && reply.number == 0) {
    accept_element(claim, reply, now);
  } else if (decided.is_doubtful) {
    decide_after_loss(claim, now);
  } else if (code == reply_code::queued) {
    if (decided.state == step::sent) {
      set_state(claim, step::queued, decided.wait_until);
    }
  } else if (code == reply_code::absent) {
    close(claim).reply.fail(errc::unavailable, "the grant has ended before it arrived");
  } else if (call != data_call::dequeue && period_ == 0) {
    withdraw(claim).reply.fail(errc::unavailable, "this node has no contact with the leader");
  } else {
    call == data_call::dequeue ? accept_element(claim, reply, now) : accept_grant(claim, reply);
  }
}

// The reply may be from before the loss, so the shard may not have the claim any more. An arrival
// and an `enqueue` cannot be taken back, and so cannot be repeated.
void client_claims::decide_after_loss(claim_ref claim, duration now) {
  const std::uint64_t id = claim->first;
  open_claim ended = withdraw(claim);
  const data_call call = ended.request.call;
  if (call == data_call::arrive || call == data_call::enqueue || (id & repeated_claim) != 0) {
    ended.reply.fail(errc::unavailable, lost_text);
  } else {
    ended.is_doubtful = false;
    begin(id | repeated_claim, std::move(ended), {}, now);
  }
}

// A reserved element is removed only after it has been decoded.
void client_claims::accept_element(claim_ref claim, const record& reply, duration now) {
  open_claim& taken = claim->second;
  wire::type_label label;
  detail::data_outcome outcome = outcome_of(*taken.target, reply, label);
  outcome.skips_fields = taken.target->drops_unknown_fields;
  if (reply.number == 0) {
    close(claim).reply.give(std::move(outcome));
  } else if (taken.reply.is_abandoned()) {
    withdraw(claim);
  } else if (taken.reply.prepare(outcome)) {
    set_state(claim, step::removing, now + taken.target->timeout);
    lanes_->add_first(end_of(taken.target, {claim->first}, op_code::ack));
  } else {
    lanes_->add_first(end_of(taken.target, {claim->first}, op_code::end));
    close(claim);
  }
}

void client_claims::expire(duration now, const std::function<std::string(std::uint32_t)>& reason) {
  while (first_deadline() <= now) {
    end_step(open_.find(deadlines_.begin()->second), now, reason);
  }
}

void client_claims::end_step(claim_ref claim, duration now,
                             const std::function<std::string(std::uint32_t)>& reason) {
  const open_claim& late = claim->second;
  const structure& target = *late.target;
  const data_call call = late.request.call;
  const errc cut_by = late.cut_by;
  if (late.state == step::queued ||
      (late.state == step::sent && (has_own_timeout(call) || cut_by != errc{}))) {
    const duration limit = waits_for_permit(call) ? permit_decision_max : duration::max();
    set_state(claim, step::closing,
              std::min(now + std::min(target.timeout, limit), late.last_deadline()));
    send_end(late.target, {claim->first, end_reason::wait_over});
  } else if (call == data_call::arrive && late.state != step::unsent) {
    close(claim).reply.fail(errc::unavailable,
                            "the party could not withdraw; " + reason(target.home));
  } else if (cut_by != errc{} && late.state == step::unsent) {
    close(claim).reply.fail(cut_by, leaving_text);
  } else {
    withdraw(claim).reply.fail(errc::timeout, reason(target.home));
  }
}

void client_claims::end_wait(claim_ref claim, claim_state found) {
  const data_call call = claim->second.request.call;
  if (found == claim_state::unknown && call != data_call::arrive) {
    set_state(claim, step::granted, claim->second.deadline);
    return;
  }
  open_claim ended = close(claim);
  const bool has_passed = found == claim_state::unknown;  // before the party could withdraw
  if (ended.cut_by != errc{} && !has_passed) {
    ended.reply.fail(ended.cut_by, leaving_text);
  } else if (has_passed || takes_element(call)) {
    ended.reply.give({});
  } else if (call == data_call::enqueue) {
    ended.reply.fail(errc::full,
                     "it has stayed at its capacity of " + std::to_string(ended.target->capacity));
  } else {
    ended.reply.fail(errc::timeout,
                     call == data_call::arrive ? "not all parties have arrived" : "others hold it");
  }
}

}  // namespace casty::ddata
