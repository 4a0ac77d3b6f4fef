#include "sharding/late_asks.hpp"

#include <utility>

#include "runtime/messaging/ask.hpp"

namespace casty::sharding {

namespace {

constexpr duration expired_window = duration::seconds(30);
constexpr duration expired_warning_pause = duration::seconds(600);

}  // namespace

// The skipping ends after one timeout without a skip. Shorter timeouts do not extend it.
bool late_asks::skips(const detail::ask_deadline& deadline, duration now) {
  const std::lock_guard lock(mutex_);
  const bool is_skipping = now < ends_at_;
  if (!deadline.is_expired() && !(is_skipping && deadline.timeout <= timeout_)) {
    return false;
  }
  if (!is_skipping || deadline.timeout >= timeout_) {
    timeout_ = deadline.timeout;
    ends_at_ = now + detail::unpack_timeout(timeout_);
  }
  return true;
}

bool expired_share::count_expired(duration now) {
  const std::lock_guard lock(mutex_);
  const bool continues = now - std::exchange(last_expired_at_, now) < expired_window;
  if (is_counting_.exchange(true) && continues && now - began_at_ < expired_window) {
    ++expired_;
    return false;
  }
  const bool is_mostly_expired = std::exchange(expired_, 1) > timely_.exchange(0) && continues;
  began_at_ = now;
  if (!is_mostly_expired || now < silent_until_) {
    return false;
  }
  silent_until_ = now + expired_warning_pause;
  return true;
}

}  // namespace casty::sharding
