#include "remote/peer_crashes.hpp"

#include <cstddef>

namespace casty::remote {

void peer_crashes::connected(const std::string& address) {
  const std::lock_guard lock(mutex_);
  breaks_[address] = 0;
}

// Each failed attempt to reconnect is reported, too, and must not move the break.
void peer_crashes::disconnected(const std::string& address) {
  const std::lock_guard lock(mutex_);
  if (const auto found = breaks_.find(address); found != breaks_.end() && found->second == 0) {
    found->second = ++last_break_;
  }
}

void peer_crashes::process_ended(const std::string& address) {
  constexpr std::size_t recent_max = 64;  // a crash is only needed until its asks have failed
  const std::lock_guard lock(mutex_);
  const auto found = breaks_.find(address);
  if (found == breaks_.end() || found->second == 0) {
    return;
  }
  peer_crash& crash = *recent_.emplace_back(std::make_shared<peer_crash>());
  crash.address = address;
  crash.break_number = found->second;
  breaks_.erase(found);
  if (recent_.size() > recent_max) {
    recent_.pop_front();
  }
}

void peer_crashes::forget(const std::string& address) {
  const std::lock_guard lock(mutex_);
  breaks_.erase(address);
}

std::shared_ptr<peer_crash> peer_crashes::find(const std::string& address,
                                               std::uint64_t earlier_break) {
  const std::lock_guard lock(mutex_);
  for (const std::shared_ptr<peer_crash>& each : recent_) {
    if (each->break_number > earlier_break && each->address == address) {
      return each;
    }
  }
  return nullptr;
}

std::shared_ptr<void> peer_crashes::take_turn() {
  const std::lock_guard lock(mutex_);
  if (!turn_.expired()) {
    return nullptr;
  }
  std::shared_ptr<void> turn = std::make_shared<bool>();
  turn_ = turn;
  return turn;
}

}  // namespace casty::remote
