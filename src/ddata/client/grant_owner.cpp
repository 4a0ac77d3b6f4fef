#include "ddata/client/grant_owner.hpp"

#include <algorithm>
#include <new>
#include <utility>

#include "runtime/messaging/abandonment.hpp"
#include "runtime/messaging/ask.hpp"

namespace casty::ddata {

namespace {

using action = claim_request::action;

constexpr duration loss_check_interval = duration::milliseconds(50);

// For an action without a future.
void submit_end(const structure_ptr& target, action wanted, std::uint64_t owner_id,
                std::uint64_t claim) noexcept {
  try {
    submission ended{{.target = target, .claim = claim}, std::make_unique<claim_request>()};
    ended.claim->wanted = wanted;
    ended.claim->owner_id = owner_id;
    target->port->submit(ended);
  } catch (const std::bad_alloc&) {
    return;  // the claims end with the session
  }
}

// The end of the wait takes its place among the operations of the thread.
class wait_listener final : public detail::abandonment_listener {
 public:
  wait_listener(structure_ptr target, std::uint64_t claim) noexcept
      : target_(std::move(target)), claim_(claim) {}

  void abandoned() noexcept override { submit_end(target_, action::abandon, 0, claim_); }

 private:
  structure_ptr target_;
  std::uint64_t claim_;
};

}  // namespace

const char* flaw_of_delay(duration delay) noexcept {
  return delay < duration()         ? "delay must not be negative"
         : delay == duration::max() ? "delay must have an end"
                                    : nullptr;
}

detail::ask_state* submit_claim(const structure_ptr& target, const detail::data_reply& reply,
                                claim_request request, std::string element) {
  const data_call call = request.call;
  const duration wait = request.wait;
  const bool ends_at_wait =
      call == data_call::acquire || call == data_call::hold || call == data_call::arrive;
  client_port& port = *target->port;
  submission added{{.target = target,
                    .shard = target->home,
                    .bytes = std::move(element),
                    .claim = port.new_claim()},
                   std::make_unique<claim_request>(std::move(request))};
  // The shard queues a `hold` even without any time to wait, and may grant it before the end of
  // that wait has arrived.
  const bool may_wait = wait > duration() || call == data_call::hold;
  auto listener = may_wait && call != data_call::enqueue
                      ? std::make_unique<wait_listener>(target, added.content.claim)
                      : nullptr;
  detail::ask_state* const ask = port.open_future(
      added.content, call, reply, ends_at_wait ? wait : std::max(wait, target->timeout));
  if (listener != nullptr) {
    detail::listen_for_abandonment(ask, std::move(listener));
  }
  open_reply& result = added.content.reply;
  if (call == data_call::arrive && added.claim->count == 0) {
    result.fail(errc::bad_argument, "a barrier needs at least one party");
  } else if (!port.settings().allows_claims && (call != data_call::dequeue || wait > duration())) {
    result.fail(errc::bad_argument,
                "with min_acks = 0, a failover could take the result back; remove that option");
  } else if (port.charge(added.content, target->home)) {
    port.submit(added);
  }
  return ask;
}

grant_owner::grant_owner(structure_ptr target) noexcept
    : target_(std::move(target)), id_(target_->port->new_owner_id()) {}

grant_owner::~grant_owner() {
  if (has_claimed_) {
    submit_end(target_, action::end_owner, id_, 0);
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
detail::ask_state* grant_owner::end_oldest(data_call function, const detail::data_reply& reply,
                                           duration delay) {
  submission added{
      {.target = target_},
      std::make_unique<claim_request>(claim_request{
          .wanted = action::end_oldest, .call = function, .owner_id = id_, .delay = delay})};
  detail::ask_state* const ask =
      target_->port->open_future(added.content, function, reply, target_->timeout);
  open_reply& result = added.content.reply;
  if (const char* const flaw = flaw_of_delay(delay)) {
    result.fail(errc::bad_argument, flaw);
  } else if (function == data_call::extend && target_->reserve_for == duration()) {
    result.fail(errc::bad_argument,
                "the handle has no reserve_for, so its reservations do not expire");
  } else {
    target_->port->submit(added);
  }
  return ask;
}

std::uint64_t grant_owner::token() noexcept {
  const std::lock_guard lock(mutex_);
  return token_ != 0 && target_->port->is_valid(basis_, target_->home) ? token_ : 0;
}

void grant_owner::set_token(std::uint64_t token, const grant_basis& basis) {
  std::unique_lock lock(mutex_);
  token_ = token;
  basis_ = basis;
  check_later(lock);
}

void grant_owner::on_lost(std::function<void()> callback, bool reports_past) {
  std::unique_lock lock(mutex_);
  if (reports_past && lost_basis_.period != 0 && callback) {
    lock.unlock();
    callback();
  } else {
    on_lost_.swap(callback);
    check(lock);
  }
}

void grant_owner::lose() {
  std::unique_lock lock(mutex_);
  report_loss(lock);
}

void grant_owner::report_loss(std::unique_lock<std::mutex>& lock) {
  token_ = 0;
  if (std::exchange(lost_basis_, basis_) != basis_ && on_lost_) {
    const std::function<void()> callback = on_lost_;
    lock.unlock();
    callback();
  }
}

void grant_owner::check(std::unique_lock<std::mutex>& lock) {
  if (token_ != 0 && !target_->port->is_valid(basis_, target_->home)) {
    report_loss(lock);
  } else {
    check_later(lock);
  }
}

// A future without a replier serves as a timer, because no handler can delay the thread of its
// timeout.
void grant_owner::check_later(std::unique_lock<std::mutex>& lock) {
  if (token_ == 0 || !on_lost_ || std::exchange(is_check_due_, true)) {
    return;
  }
  lock.unlock();
  detail::ask_state* const timer = detail::open_future(
      *target_->port->settings().home, detail::reply_operations_of<bool>, duration::max());
  detail::release_holder(timer);
  detail::ask_access::make<future<bool>>(timer)
      .within(loss_check_interval)
      .then([owner = weak_from_this()](const result<bool>& ended) {
        if (const auto alive = owner.lock(); alive != nullptr && ended.error() == errc::timeout) {
          std::unique_lock relocked(alive->mutex_);
          alive->is_check_due_ = false;
          alive->check(relocked);
        }
      });
}

}  // namespace casty::ddata
