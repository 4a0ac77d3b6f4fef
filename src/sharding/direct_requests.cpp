#include "sharding/direct_requests.hpp"

#include <cstddef>

#include "runtime/messaging/ask.hpp"

namespace casty::sharding {

namespace {

// The limit is low, because each new request is compared with all open ones.
constexpr std::size_t direct_requests_max = 16;

}  // namespace

direct_requests::~direct_requests() {
  hand_over([](std::uint64_t /*number*/, std::unique_ptr<detail::repeated_request> request,
               const detail::ask_state* /*attempt*/) { request->fail(errc::unavailable); });
}

bool direct_requests::may_add(const detail::cell* entity) noexcept {
  bool is_only = true;
  auto kept_end = sent_.begin();
  for (const sent_request& each : sent_) {
    if (detail::has_shortcut(each.attempt)) {
      is_only = is_only && each.entity != entity;
      *kept_end++ = each;
    } else {
      detail::forget_taken(each.attempt);
    }
  }
  sent_.erase(kept_end, sent_.end());
  return is_only && sent_.size() < direct_requests_max;
}

void direct_requests::hand_over(const adopter& adopt) {
  while (!sent_.empty()) {
    const sent_request next = sent_.front();
    sent_.erase(sent_.begin());
    detail::reply_shortcut* const claimed = detail::claim_shortcut(next.attempt);
    if (claimed == nullptr) {
      detail::forget_taken(next.attempt);
      continue;
    }
    const std::unique_ptr<detail::ask_state, void (*)(detail::ask_state*)> attempt(
        next.attempt, &detail::release_holder);
    adopt(
        next.number,
        std::unique_ptr<detail::repeated_request>(static_cast<detail::repeated_request*>(claimed)),
        attempt.get());
  }
}

}  // namespace casty::sharding
