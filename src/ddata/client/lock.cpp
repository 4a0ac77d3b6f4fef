#include "casty/ddata/lock.hpp"

#include "ddata/client/grant_owner.hpp"

namespace casty {

namespace {

template <class Number>
future<Number> claim_for(ddata::grant_owner& owner, detail::data_call function, duration wait) {
  return detail::ask_access::make<future<Number>>(owner.claim(
      function, detail::data_reply_of<Number, &detail::number_in<Number>>, wait, false));
}

}  // namespace

bool held_lock::is_held() const noexcept { return owner_ != nullptr && owner_->token() != 0; }

void held_lock::on_lost(std::function<void()> callback) const {
  if (owner_ != nullptr) {
    owner_->on_lost(std::move(callback), true);
  }
}

future<std::uint64_t> distributed_semaphore::acquire(duration timeout) const& {
  return claim_for<std::uint64_t>(*owner_, detail::data_call::acquire, timeout);
}

future<bool> distributed_semaphore::try_acquire() const& {
  return claim_for<bool>(*owner_, detail::data_call::try_acquire, {});
}

std::uint64_t distributed_semaphore::token() const noexcept { return owner_->token(); }

void distributed_semaphore::on_lost(std::function<void()> callback) const {
  owner_->on_lost(std::move(callback), false);
}

future<held_lock> distributed_semaphore::hold(duration timeout) const {
  return handle_.call<held_lock, &lock_in>(detail::data_call::hold, {.wait = timeout});
}

future<std::optional<held_lock>> distributed_semaphore::try_hold() const {
  return handle_.call<std::optional<held_lock>, &optional_lock_in>(detail::data_call::try_hold);
}

std::optional<held_lock> distributed_semaphore::optional_lock_in(detail::data_outcome& outcome) {
  return outcome.owner == nullptr ? std::nullopt : std::optional(held_lock(outcome));
}

}  // namespace casty
