#include "runtime/services/node_calls.hpp"

#include "runtime/services/futex_word.hpp"

namespace casty::detail {

node_calls::guard node_calls::delay_stop() noexcept {
  ++delays_;
  return {this, {&node_calls::end_delay}};
}

void node_calls::end_delay() noexcept {
  if (--delays_ == 0 && is_stopping_) {
    platform_->scheduler->notify(word_of(delays_));
  }
}

bool node_calls::wait_for_calls(duration until) noexcept {
  for (std::uint32_t seen = delays_; seen != 0; seen = delays_) {
    if (platform_->clock->now() >= until ||
        !platform_->scheduler->wait(word_of(delays_), seen, until)) {
      return false;
    }
  }
  return true;
}

node_calls::guard node_calls::try_noted_attempt(bool is_suspect) noexcept {
  std::int64_t seen = noted_;
  while (is_suspect ? seen == 0 : seen != one_suspect) {
    if (noted_.compare_exchange_weak(seen, is_suspect ? one_suspect : seen + 1)) {
      return {this, {is_suspect ? &node_calls::end_suspect : &node_calls::end_noted_attempt}};
    }
  }
  return nullptr;
}

}  // namespace casty::detail
