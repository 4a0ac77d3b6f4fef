#include "ddata/client/client_claims.hpp"

#include <algorithm>
#include <exception>
#include <utility>

#include "ddata/client/grant_owner.hpp"

namespace casty::ddata {

namespace {

bool takes_element(data_call call) noexcept {
  return call == data_call::dequeue || call == data_call::reserve;
}
bool waits_for_permit(data_call call) noexcept {
  return call == data_call::acquire || call == data_call::hold;
}
bool ends_claim(op_code code) noexcept { return code == op_code::end || code == op_code::ack; }

}  // namespace

duration client_claims::submit(submission&& request, duration now) {
  const data_call call = request.claim->call;
  if (request.claim->ends_owner) {
    end_owner(request.claim->owner_id);
    return duration::max();
  }
  if (call == data_call::release || call == data_call::ack || call == data_call::nack) {
    const duration deadline = now + request.content.target->timeout;
    end_oldest(std::move(request), now);
    return deadline;
  }
  return begin(std::move(request), now);
}

duration client_claims::begin(submission&& request, duration now) {
  const structure_ptr& target = request.content.target;
  const claim_request& wanted = *request.claim;
  if (wanted.call == data_call::acquire && target->kind() == data_kind::lock &&
      owners_.contains(wanted.owner_id)) {
    request.content.reply.fail(errc::conflict,
                               "this handle holds or awaits the lock already; use hold, or another "
                               "handle");
    return duration::max();
  }
  const std::uint64_t id = ++last_claim_;
  const op_code code = takes_element(wanted.call)         ? op_code::take
                       : wanted.call == data_call::arrive ? op_code::arrive
                                                          : op_code::acquire;
  const bool has_own_limit = waits_for_permit(wanted.call) || wanted.call == data_call::arrive;
  const std::uint64_t flags =
      (has_own_limit || wanted.wait > duration() ? claim_flags::may_wait : 0) |
      (wanted.call == data_call::dequeue ? claim_flags::removes : 0);
  lanes_->add({.target = target,
               .code = code,
               .shard = target->home,
               .bytes = encoded({code_of(code), id, wanted.count, flags, target->party}),
               .claim = id});
  if (wanted.owner_id != 0) {
    owners_.try_emplace(wanted.owner_id, owner_claims{target, wanted.owner})
        .first->second.open.insert(id);
  }
  // Only the shard knows whether a queue is empty, so a short wait does not end before its reply.
  // The same holds for a permit or a barrier without any time to wait.
  const duration wait_until = now + wanted.wait;
  const duration deadline = has_own_limit && wanted.wait > duration()
                                ? wait_until
                                : std::max(wait_until, now + target->timeout);
  open_.emplace_hint(open_.end(), id,
                     open_claim{target, std::move(*request.claim), std::move(request.content.reply),
                                step::unsent, wait_until, deadline});
  return (flags & claim_flags::may_wait) != 0 ? wait_until : deadline;
}

void client_claims::send_end(const structure_ptr& target, op_code code, std::uint64_t claim,
                             open_reply reply, duration deadline) {
  lanes_->add({target, code, target->home, encoded({code_of(code), claim}), std::move(reply),
               deadline, claim});
}

void client_claims::end_oldest(submission&& request, duration now) {
  const auto owner = owners_.find(request.claim->owner_id);
  if (owner == owners_.end() || owner->second.grants.empty()) {
    request.content.reply.give({});
    return;
  }
  std::vector<grant>& grants = owner->second.grants;
  const structure_ptr& target = request.content.target;
  send_end(target, request.claim->call == data_call::ack ? op_code::ack : op_code::end,
           grants.front().claim, std::move(request.content.reply), now + target->timeout);
  grants.erase(grants.begin());
  update(owner);
}

void client_claims::end_owner(std::uint64_t id) {
  const auto ended = owners_.extract(id);
  if (ended.empty()) {
    return;
  }
  // The waiters end first, so that they do not get these permits.
  for (const std::uint64_t each : ended.mapped().open) {
    withdraw(open_.find(each))
        .reply.fail(errc::no_reply, "its handle was destroyed; keep the handle, or use hold");
  }
  for (const grant& each : ended.mapped().grants) {
    send_end(ended.mapped().target, op_code::end, each.claim);
  }
}

void client_claims::update(owner_ref owner) {
  const owner_claims& claims = owner->second;
  if (const std::shared_ptr<grant_owner> alive = claims.owner.lock()) {
    alive->set_token(claims.grants.empty() ? 0 : claims.grants.back().token);
  }
  if (claims.grants.empty() && claims.open.empty()) {
    owners_.erase(owner);
  }
}

bool client_claims::is_needed(const operation& unsent) const {
  return ends_claim(unsent.code) || open_.contains(unsent.claim);
}

void client_claims::note_sent(const operation& sent) {
  if (const auto found = open_.find(sent.claim);
      found != open_.end() && found->second.state == step::unsent) {
    found->second.state = step::sent;
  }
}

void client_claims::set_state(open_claim& claim, step next) {
  std::size_t& queued = queued_[claim.target->home];
  queued -= std::exchange(claim.state, next) == step::queued ? 1U : 0U;
  if (next == step::queued && queued++ == 0) {
    lanes_->mark_changed(claim.target->home);
  }
}

client_claims::open_claim client_claims::close(claim_ref claim) {
  set_state(claim->second, step::ending);
  if (const auto owner = owners_.find(claim->second.request.owner_id); owner != owners_.end()) {
    owner->second.open.erase(claim->first);
    update(owner);
  }
  return std::move(open_.extract(claim).mapped());
}

client_claims::open_claim client_claims::withdraw(claim_ref claim) {
  if (claim->second.state == step::sent || claim->second.state == step::queued) {
    send_end(claim->second.target, op_code::end, claim->first);
  }
  return close(claim);
}

void client_claims::receive(operation& sent, const record& reply, duration now) {
  const auto claim = open_.find(sent.claim);
  if (!ends_claim(sent.code)) {
    if (claim != open_.end()) {
      decide(claim, reply, now);
    }
    return;
  }
  if (reply.code == code_of(reply_code::failed)) {
    sent.fail(failure_in(reply.number), reply.value);
    return;
  }
  const bool was_granted = reply.number == code_of(claim_state::granted);
  sent.reply.give({.number = was_granted ? 1U : 0U});
  if (claim == open_.end()) {
    return;
  }
  open_claim ended = close(claim);
  if (ended.request.call == data_call::dequeue && was_granted) {
    ended.reply.send();
  } else if (ended.request.call == data_call::dequeue) {
    ended.reply.fail(errc::unavailable, "the queue was destroyed");
  } else if (reply.number == code_of(claim_state::waiting)) {
    ended.reply.fail(errc::timeout, "not all parties have arrived");
  } else {
    ended.reply.give({});  // the round was complete before the party could withdraw
  }
}

void client_claims::receive_notice(std::uint32_t shard, const record& notice, duration now) {
  if (const auto claim = open_.find(notice.count); claim != open_.end()) {
    decide(claim, notice, now);
    return;
  }
  // After a loss, an owner of release 0.3 may grant a claim that has ended here. `end` finds its
  // claim through any structure of the shard.
  const auto holds_it = [&](const auto& owner) {
    return std::ranges::count(owner.second.grants, notice.count, &grant::claim) != 0;
  };
  const auto waiter =
      std::ranges::find(open_, shard, [](const auto& each) { return each.second.target->home; });
  if (notice.code != code_of(reply_code::absent) && waiter != open_.end() &&
      std::ranges::none_of(owners_, holds_it)) {
    send_end(waiter->second.target, op_code::end, notice.count);
  }
}

// A notice may come before the reply `queued`.
void client_claims::decide(claim_ref claim, const record& reply, duration now) {
  open_claim& decided = claim->second;
  const data_call call = decided.request.call;
  const auto code = static_cast<reply_code>(reply.code);
  if (code == reply_code::queued) {
    if (decided.state == step::sent) {
      set_state(decided, step::queued);
    }
    if (decided.state == step::queued && now >= decided.wait_until) {
      end_wait(claim, now, {});
    }
  } else if (code == reply_code::failed) {
    close(claim).reply.fail(failure_in(reply.number), reply.value);
  } else if (decided.state == step::ending && call != data_call::arrive) {
    return;
  } else if (code == reply_code::absent && waits_for_permit(call)) {
    close(claim).reply.fail(errc::unavailable, "the grant has ended before it arrived");
  } else if (code == reply_code::absent || call == data_call::arrive) {
    close(claim).reply.give({});
  } else if (call == data_call::dequeue) {
    accept_element(claim, reply, now);
  } else if (!allows_grants_) {
    withdraw(claim).reply.fail(errc::unavailable, "this node has no contact with the leader");
  } else {
    accept_grant(claim, reply);
  }
}

void client_claims::accept_grant(claim_ref claim, const record& reply) {
  const std::uint64_t id = claim->first;
  const std::uint64_t owner_id = claim->second.request.owner_id;
  owners_.at(owner_id).grants.push_back({id, reply.number});
  open_claim granted = close(claim);
  wire::type_label label;
  detail::data_outcome outcome = outcome_of(*granted.target, reply, label);
  outcome.skips_fields = granted.target->drops_unknown_fields;
  outcome.owner = std::move(granted.request.new_owner);
  if (!granted.reply.give(std::move(outcome))) {
    const auto owner = owners_.find(owner_id);
    owner->second.grants.pop_back();
    update(owner);
    send_end(granted.target, op_code::end, id);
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
  } else if (taken.reply.prepare(outcome)) {
    set_state(taken, step::ending);
    taken.deadline = now + taken.target->timeout;
    send_end(taken.target, op_code::ack, claim->first);
  } else {
    withdraw(claim);
  }
}

void client_claims::end_wait(claim_ref claim, duration now, const std::string& reason) {
  open_claim& late = claim->second;
  const bool is_queued = late.state == step::queued;
  const data_call call = late.request.call;
  if (call == data_call::arrive && late.state == step::ending) {
    close(claim).reply.fail(errc::unavailable, "the party could not withdraw; " + reason);
  } else if (call == data_call::arrive && late.state != step::unsent) {
    set_state(late, step::ending);
    late.deadline = now + late.target->timeout;
    send_end(late.target, op_code::end, claim->first);
  } else if (takes_element(call) && is_queued) {
    withdraw(claim).reply.give({});
  } else {
    withdraw(claim).reply.fail(errc::timeout, is_queued ? "others hold it" : reason);
  }
}

duration client_claims::expire(duration now,
                               const std::function<std::string(std::uint32_t)>& reason) {
  duration next = duration::max();
  for (auto each = open_.begin(); each != open_.end();) {
    const auto claim = each++;
    const open_claim& open = claim->second;
    const duration due = open.state == step::queued ? open.wait_until : open.deadline;
    if (open.reply.is_abandoned()) {
      withdraw(claim);
    } else if (now >= due) {
      end_wait(claim, now, reason(open.target->home));
    } else {
      next = std::min({next, due, open.wait_until > now ? open.wait_until : due});
    }
  }
  return next;
}

void client_claims::allow_grants(bool is_allowed) {
  if (std::exchange(allows_grants_, is_allowed) && !is_allowed) {
    lose_grants(std::nullopt);
  }
}

void client_claims::lose_grants(std::optional<std::uint32_t> shard) {
  for (auto each = owners_.begin(); each != owners_.end();) {
    const auto owner = each++;
    owner_claims& claims = owner->second;
    if (claims.grants.empty() || claims.target->home != shard.value_or(claims.target->home)) {
      continue;
    }
    try {
      if (const std::shared_ptr<grant_owner> alive = claims.owner.lock()) {
        alive->lose();
      }
    } catch (const std::exception& failed) {
      log_.error("the callback of on_lost threw", {{"reason", failed.what()}});
    } catch (...) {
      log_.error("the callback of on_lost threw");
    }
    for (const grant& lost : std::exchange(claims.grants, {})) {
      send_end(claims.target, op_code::end, lost.claim);
    }
    update(owner);
  }
}

// An older copy of a lost shard may still have the claims, so they are ended there, too.
void client_claims::lose(std::optional<std::uint32_t> shard, errc failure,
                         std::string_view reason) {
  lose_grants(shard);
  for (auto each = open_.begin(); each != open_.end();) {
    const auto claim = each++;
    if (!shard || claim->second.target->home == *shard) {
      withdraw(claim).reply.fail(failure, reason);
    }
  }
}

}  // namespace casty::ddata
