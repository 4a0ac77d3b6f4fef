#include "sharding/hand_off.hpp"

#include <algorithm>
#include <utility>

#include "casty/sharding/detail/shard_number.hpp"

namespace casty::sharding {

namespace {

// Postponements delay the last attempt by up to 2.7 s. With `stop_timeout`, this fits into the time
// that a leaving member has: see leave_watch.cpp.
constexpr duration slow_after = duration::milliseconds(300);
constexpr duration progress_timeout = duration::milliseconds(200);
constexpr duration time_in_postponed_attempts_max = duration::milliseconds(1200);
constexpr unsigned postponements_max = 3;
constexpr std::uint32_t postponement_ms_min = 100;
constexpr std::uint32_t postponement_ms_max = 500;
constexpr duration first_rest = duration::seconds(10);
constexpr duration rest_max = duration::seconds(600);

}  // namespace

void hand_off::probe(std::uint64_t new_owner) noexcept {
  step_ = step::probing;
  new_owner_ = new_owner;
}

duration hand_off::rest() noexcept {
  cancel();
  postponements_ = 0;
  time_in_postponed_attempts_ = {};
  is_resting_ = true;
  last_rest_ = std::clamp(last_rest_ + last_rest_, first_rest, rest_max);
  return last_rest_;
}

void hand_off::begin(std::uint64_t new_owner) noexcept {
  step_ = step::stopping;
  new_owner_ = new_owner;
  elapsed_ = {};
  last_progress_ = {};
}

void hand_off::release(std::uint64_t new_owner) noexcept {
  step_ = step::released;
  new_owner_ = new_owner;
}

void hand_off::cancel() noexcept {
  step_ = step::none;
  new_owner_ = 0;
  held_.clear();
  has_limit_ = false;
  is_overdue_ = false;
}

// The delay is a hash, so shards that block each other usually close again at different times.
duration hand_off::postpone(const std::string& shard_name, std::uint64_t epoch) {
  step_ = step::postponed;
  ++postponements_;
  time_in_postponed_attempts_ = time_in_postponed_attempts_ + elapsed_;
  const std::uint32_t jitter_ms =
      detail::shard_number(shard_name + '/' + std::to_string(epoch + postponements_),
                           postponement_ms_max - postponement_ms_min);
  return duration::milliseconds(postponement_ms_min + jitter_ms);
}

bool hand_off::is_slow() const noexcept { return elapsed_ >= slow_after; }

bool hand_off::may_postpone() const noexcept {
  return step_ == step::stopping && held_.empty() && is_slow() &&
         elapsed_ - last_progress_ >= progress_timeout &&
         postponements_ < postponements_max &&
         time_in_postponed_attempts_ + elapsed_ <= time_in_postponed_attempts_max;
}

// An entity may wait for another entity through a message that is not a blocking ask, for example
// one that a helper actor has sent. The shard cannot distinguish such messages from a steady load,
// which would keep its entities running until `stop_timeout`. So it delivers the messages of its
// own node in phases, with growing pauses.
bool hand_off::delivers_own_messages() const noexcept {
  constexpr std::pair<std::int64_t, std::int64_t> phases_ms[] = {
      {100, 200}, {500, 800}, {1800, 4500}};
  return std::ranges::any_of(phases_ms, [&](const auto& phase) {
    return elapsed_ >= duration::milliseconds(phase.first) &&
           elapsed_ < duration::milliseconds(phase.second);
  });
}

}  // namespace casty::sharding
