#include "sharding/request_attempt.hpp"

#include <utility>

#include "casty/runtime/ask.hpp"
#include "runtime/messaging/ask.hpp"
#include "runtime/messaging/ask_deadlines.hpp"
#include "runtime/services/system_services.hpp"

namespace casty::sharding {

namespace {

// For a caller that has not waited. Its request should still be applied, so this is long.
constexpr duration last_attempt_timeout = duration::seconds(600);

}  // namespace

request_attempt::request_attempt(const detail::ask_state* ask) noexcept
    : ask_(const_cast<detail::ask_state*>(ask)) {
  detail::add_holder(ask_);
  if (detail::worker_stats& stats = detail::worker::current()->stats; stats.timed_ask == ask_) {
    stats.timed_ask = nullptr;  // the metric has the ask of the caller
  }
  detail::store(ask_->head.tag, detail::pack_timeout(duration::max()));
  detail::cancel_timeout(ask_);
}

request_attempt::request_attempt(request_attempt&& other) noexcept
    : ask_(std::exchange(other.ask_, nullptr)) {}

request_attempt& request_attempt::operator=(request_attempt other) noexcept {
  std::swap(ask_, other.ask_);
  return *this;
}

request_attempt::~request_attempt() {
  if (ask_ == nullptr) {
    return;
  }
  if (ask_->phase == detail::ask_phase::piped) {
    const detail::ask_deadline shown = detail::deadline_of(ask_);
    ask_->has_timeout = true;
    detail::set_timeout(ask_, shown.is_late() ? shown.left : last_attempt_timeout);
    if (shown.is_late()) {
      detail::store(ask_->head.tag, shown.timeout);
    }
  }
  detail::release_holder(ask_);
}

bool request_attempt::give_up() noexcept {
  if (ask_->phase != detail::ask_phase::piped) {
    return false;
  }
  ask_->has_timeout = true;
  detail::set_timeout(ask_, last_attempt_timeout);  // its receiver does not skip it
  detail::end_by_timeout(*detail::worker::current(), ask_);
  return true;
}

void request_attempt::follow(const detail::ask_state* caller) noexcept {
  if (ask_ == nullptr || caller == nullptr || detail::load(ask_->timer.due) != INT64_MAX) {
    return;
  }
  // A caller of another system has another clock.
  const detail::worker& own = *detail::worker::current();
  const detail::ask_deadline deadline =
      system_of(*caller->home) == &own.system
          ? detail::deadline_of(caller, duration::nanoseconds(own.now))
          : detail::deadline_of(caller);
  if (deadline.is_late()) {
    detail::show_deadline(ask_, deadline, duration::nanoseconds(own.now));
  }
}

}  // namespace casty::sharding
