// The grants in `client_claims`: the permits and reservations of owners, and their loss.
#include <algorithm>
#include <exception>
#include <utility>

#include "casty/runtime/detail/exception_text.hpp"
#include "ddata/client/client_claims.hpp"
#include "ddata/client/grant_owner.hpp"

namespace casty::ddata {

// An element that the handle cannot decode has used an attempt.
void client_claims::accept_grant(claim_ref claim, const record& reply) {
  const std::uint64_t id = claim->first;
  const std::uint64_t owner_id = claim->second.request.owner_id;
  owners_.at(owner_id).grants.push_back({id, reply.number});
  open_claim granted = close(claim);
  wire::type_label label;
  detail::data_outcome outcome = outcome_of(*granted.target, reply, label);
  outcome.skips_fields = granted.target->drops_unknown_fields;
  outcome.owner = std::move(granted.request.new_owner);
  const bool is_awaited = !granted.reply.is_abandoned();
  const bool is_prepared = granted.reply.prepare(outcome);
  if (!is_prepared || !granted.reply.send()) {
    const auto owner = owners_.find(owner_id);
    owner->second.grants.pop_back();
    update(owner);
    send_end(granted.target,
             {id, is_awaited && !is_prepared ? end_reason::released : end_reason::unused});
  }
}

void client_claims::end_oldest(submission&& request, duration now) {
  operation sent = std::move(request.content);
  const auto owner = owners_.find(request.claim->owner_id);
  if (owner == owners_.end() || owner->second.grants.empty()) {
    sent.reply.give({});
    return;
  }
  std::vector<grant>& grants = owner->second.grants;
  const structure& target = *sent.target;
  const data_call call = request.claim->call;
  const bool extends = call == data_call::extend;
  const terms_fields terms{extends ? target.reserve_for : request.claim->delay};
  const end_fields end{grants.front().claim,
                       call == data_call::fail ? end_reason::failed : end_reason::released};
  sent.code = extends ? op_code::extend : call == data_call::ack ? op_code::ack : op_code::end;
  sent.shard = target.home;
  sent.bytes =
      (terms.has_time() || call == data_call::fail ? terms.bytes() : "") + end.bytes(sent.code);
  sent.deadline = now + target.timeout;
  sent.claim = end.claim;
  lanes_->add(std::move(sent));
  if (!extends) {
    grants.erase(grants.begin());
    update(owner);
  }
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
    send_end(ended.mapped().target, {each.claim});
  }
}

void client_claims::update(owner_ref owner) {
  const owner_claims& claims = owner->second;
  if (const std::shared_ptr<grant_owner> alive = claims.owner.lock()) {
    alive->set_token(claims.grants.empty() ? 0 : claims.grants.back().token,
                     {period_, shards_[claims.target->home].loss});
  }
  if (claims.grants.empty() && claims.open.empty()) {
    owners_.erase(owner);
  }
}

bool client_claims::has_jobs() const noexcept {
  return std::ranges::any_of(owners_,
                             [](const auto& each) { return is_queue(each.second.target->id); });
}

// A reservation needs no lease: only its shard ends it, and `ack` tells whether it has.
void client_claims::set_period(std::uint64_t period) {
  if (std::exchange(period_, period) != period) {
    lose_grants([](const structure& target) { return !is_queue(target.id); });
  }
}

void client_claims::lose_grants(const std::function<bool(const structure&)>& is_lost) {
  for (auto each = owners_.begin(); each != owners_.end();) {
    const auto owner = each++;
    owner_claims& claims = owner->second;
    if (claims.grants.empty() || !is_lost(*claims.target)) {
      continue;
    }
    try {
      if (const std::shared_ptr<grant_owner> alive = claims.owner.lock()) {
        alive->lose();
      }
    } catch (const std::exception&) {
      log_.error("the callback of on_lost threw",
                 {{"reason", casty::detail::text_of_current_exception()}});
    } catch (...) {
      log_.error("the callback of on_lost threw");
    }
    for (const grant& lost : std::exchange(claims.grants, {})) {
      send_end(claims.target, {lost.claim});
    }
    update(owner);
  }
}

// An older copy of a lost shard may still have the claims, so they are ended there, too. A claim
// without a reply continues: it may be the first request to a shard that begins anew.
void client_claims::set_loss(std::uint32_t shard, std::uint64_t loss) {
  if (loss <= shards_[shard].loss) {
    return;
  }
  shards_[shard].loss = loss;
  lose_grants([shard](const structure& target) { return target.home == shard; });
  for (auto each = open_.begin(); each != open_.end();) {
    const auto claim = each++;
    if (claim->second.target->home != shard) {
      continue;
    }
    if (claim->second.state <= step::sent) {
      claim->second.is_doubtful = claim->second.state == step::sent;
    } else {
      withdraw(claim).reply.fail(errc::unavailable, lost_text);
    }
  }
}

void client_claims::lose_all(errc failure, std::string_view reason) {
  lose_grants([](const structure& /*target*/) { return true; });
  while (!open_.empty()) {
    close(open_.begin()).reply.fail(failure, reason);
  }
  std::ranges::fill(shards_, shard_claims());
}

}  // namespace casty::ddata
