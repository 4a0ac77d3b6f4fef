#include "ddata/client/grant_owner.hpp"

#include <algorithm>
#include <new>
#include <utility>

#include "ddata/client/client_port.hpp"

namespace casty::ddata {

detail::ask_state* submit_claim(const structure_ptr& target, const detail::data_reply& reply,
                                claim_request request) {
  const data_call call = request.call;
  const bool ends_at_wait =
      call == data_call::acquire || call == data_call::hold || call == data_call::arrive;
  client_port& port = *target->port;
  submission added{{.target = target}, std::make_unique<claim_request>(std::move(request))};
  const duration wait = added.claim->wait;
  detail::ask_state* const ask =
      port.open_future(*target, call, reply, ends_at_wait ? wait : std::max(wait, target->timeout));
  open_reply& result = added.content.reply = open_reply(ask);
  if (call == data_call::arrive && added.claim->count == 0) {
    result.fail(errc::bad_argument, "a barrier needs at least one party");
  } else if (!port.settings().allows_claims && (call != data_call::dequeue || wait > duration())) {
    result.fail(errc::bad_argument,
                "with min_acks = 0, a failover could take the result back; remove that option");
  } else if (port.charge(result, 0)) {
    port.submit(added);
  }
  return ask;
}

grant_owner::grant_owner(structure_ptr target) noexcept
    : target_(std::move(target)), id_(target_->port->new_owner_id()) {}

grant_owner::~grant_owner() {
  if (!has_claimed_) {
    return;
  }
  try {
    submission ended{{.target = target_}, std::make_unique<claim_request>()};
    ended.claim->ends_owner = true;
    ended.claim->owner_id = id_;
    target_->port->submit(ended);
  } catch (const std::bad_alloc&) {
    return;  // the grants end with the session
  }
}

detail::ask_state* grant_owner::claim(data_call function, const detail::data_reply& reply,
                                      duration wait, bool is_result) {
  has_claimed_ = true;
  return submit_claim(target_, reply,
                      {.call = function,
                       .owner_id = id_,
                       .owner = weak_from_this(),
                       .new_owner = is_result ? shared_from_this() : nullptr,
                       .count = target_->permits,
                       .wait = wait});
}

// It needs no place in the budget: a full client must still be able to release.
detail::ask_state* grant_owner::end_oldest(data_call function, const detail::data_reply& reply) {
  submission added{{.target = target_}, std::make_unique<claim_request>()};
  added.claim->call = function;
  added.claim->owner_id = id_;
  detail::ask_state* const ask =
      target_->port->open_future(*target_, function, reply, target_->timeout);
  added.content.reply = open_reply(ask);
  target_->port->submit(added);
  return ask;
}

void grant_owner::on_lost(std::function<void()> callback, bool reports_past) {
  std::unique_lock lock(mutex_);
  if (reports_past && is_lost_ && callback) {
    lock.unlock();
    callback();
  } else {
    on_lost_.swap(callback);
  }
}

void grant_owner::lose() {
  set_token(0);
  std::unique_lock lock(mutex_);
  is_lost_ = true;
  const std::function<void()> callback = on_lost_;
  lock.unlock();
  if (callback) {
    callback();
  }
}

}  // namespace casty::ddata
