#include "cluster/services/cluster_clock.hpp"

#include <algorithm>
#include <utility>

#include "cluster/membership/record_text.hpp"
#include "core/containers.hpp"

namespace casty::cluster {

// The content of a `clock_message`. All times are in nanoseconds.
struct clock_exchange {
  bool is_reply = false;
  std::int64_t asked_at = 0;  // on the steady clock of the node that asks
  std::int64_t wall = 0;
  std::optional<std::int64_t> agreed = {};
};

namespace {

constexpr duration clock_round_interval = duration::seconds(5);
constexpr duration clock_round_time = duration::seconds(2);  // later replies are too imprecise
constexpr duration clock_tick = duration::seconds(1);
// Messages are lost until a connection exists, and the shards of a new member wait meanwhile.
constexpr duration first_clock_tick = duration::milliseconds(25);
constexpr duration clock_tolerance = duration::seconds(5);

bool are_close(duration left, duration right, duration limit = clock_tolerance) noexcept {
  return left - right <= limit && right - left <= limit;
}

}  // namespace

duration cluster_clock::own_offset() const noexcept {
  return system_.platform.clock->wall_time() - system_.now();
}

void cluster_clock::when_settled(std::function<void()> step) {
  if (host_.self() == 0 || (is_settled_ && waiting_.empty())) {
    step();
  } else {
    waiting_.push_back(std::move(step));
  }
}

// A step may add further ones, or end the incarnation.
void cluster_clock::settle() {
  if (std::exchange(is_settled_, true)) {
    return;
  }
  for (std::size_t at = 0; at < waiting_.size(); ++at) {  // NOLINT(modernize-loop-convert)
    const std::function<void()> step = std::move(waiting_[at]);
    step();
  }
  waiting_.clear();
}

void cluster_clock::state_changed(const cluster_state& /*state*/, member_id /*self*/) {
  choose_peers();
}

void cluster_clock::member_ended(const member_ending& /*ending*/) {
  waiting_.clear();
  peers_.clear();
  timer_.reset();
  is_round_open_ = false;
}

// Connections to the watchers exist anyway.
void cluster_clock::choose_peers() {
  const cluster_state* const state = host_.state();
  if (state == nullptr) {
    return;
  }
  std::vector<std::string> peers =
      transformed(watchers_of(host_.self(), state->member_ids()),
                  [&](member_id id) { return state->find(id)->node.address; });
  const bool is_due = timer_ == nullptr || (peers != peers_ && (!offset_ || peers.empty()));
  peers_ = std::move(peers);
  if (is_due) {
    begin_round();
  }
}

void cluster_clock::begin_round() {
  // A first round keeps its start, so that members that keep coming do not prolong the wait.
  if (is_settled_ || !is_round_open_) {
    round_began_at_ = system_.now();
    samples_.clear();
  }
  offset_at_round_ = own_offset();
  is_round_open_ = true;
  timer_ = transport_.after(is_settled_ ? clock_tick : first_clock_tick, [this] { tick(); });
  peers_.empty() ? end_round() : ask_silent_peers();
}

void cluster_clock::ask_silent_peers() {
  for (const std::string& each : std::vector(peers_)) {
    if (!samples_.contains(each)) {
      send_({each, record_text(clock_exchange{.asked_at = system_.now().count()})});
    }
  }
}

void cluster_clock::tick() {
  timer_ = transport_.after(is_settled_ ? clock_tick : first_clock_tick, [this] { tick(); });
  const duration age = system_.now() - round_began_at_;
  if (is_round_open_) {
    age >= clock_round_time ? end_round() : ask_silent_peers();
  } else if (age >= clock_round_interval ||
             !are_close(own_offset(), offset_at_round_, clock_tick)) {
    begin_round();
  }
}

void cluster_clock::receive(const clock_message& message) {
  auto content = record_value<clock_exchange>(&message.text);
  const duration now = system_.now();
  if (!content.is_reply) {
    content.is_reply = true;
    content.wall = system_.platform.clock->wall_time().count();
    content.agreed = offset_ ? std::optional((now + *offset_).count()) : std::nullopt;
    send_({message.address, record_text(content)});
    return;
  }
  const duration asked_at = duration::nanoseconds(content.asked_at);
  if (!is_round_open_ || asked_at < round_began_at_ || now - asked_at > clock_round_time ||
      std::ranges::count(peers_, message.address) == 0) {
    return;
  }
  const duration read_at = asked_at + duration::nanoseconds((now - asked_at).count() / 2);
  sample& taken = samples_[message.address];
  taken.wall = duration::nanoseconds(content.wall) - read_at;
  if (content.agreed) {
    taken.agreed = duration::nanoseconds(*content.agreed) - read_at;
  }
  if (samples_.size() >= peers_.size()) {
    end_round();
  } else if (follow_majority(std::max(peers_.size(), samples_.size()) + 1)) {
    settle();
  }
}

bool cluster_clock::follow_majority(std::size_t clocks) {
  const duration own = own_offset();
  std::vector<duration> offsets = {own};
  for (const auto& [address, each] : samples_) {
    offsets.push_back(each.wall);
  }
  std::ranges::sort(offsets);
  const duration median = offsets[offsets.size() / 2];
  const auto agreeing = static_cast<std::size_t>(
      std::ranges::count_if(offsets, [median](duration each) { return are_close(each, median); }));
  if (agreeing < 2 || 2 * agreeing <= clocks) {
    return false;
  }
  set_offset(are_close(own, median) ? own : median);
  report(own - median);
  return true;
}

// Without a majority, a new node takes the time that a peer has agreed on with others.
void cluster_clock::end_round() {
  is_round_open_ = false;
  if (peers_.empty()) {
    set_offset(std::nullopt);
    report({});
  } else if (!follow_majority(samples_.size() + 1) && !samples_.empty()) {
    for (const auto& [address, each] : samples_) {
      if (!offset_ && each.agreed) {
        set_offset(each.agreed);
      }
    }
    report(own_offset() - offset_.value_or(samples_.begin()->second.wall));
  }
  settle();
}

void cluster_clock::set_offset(std::optional<duration> offset) {
  offset_ = offset;
  system_.wall_offset_ns.store(offset.value_or(duration::max()).count(), std::memory_order_relaxed);
}

void cluster_clock::report(duration error) {
  error = are_close(error, {}) ? duration() : error;
  if (are_close(error, reported_error_) &&
      (error == duration()) == (reported_error_ == duration())) {
    return;
  }
  reported_error_ = error;
  const std::int64_t seconds = error.count() / duration::seconds(1).count();
  if (error == duration()) {
    log_.info("the wall clock of this node agrees with the cluster again");
    host_.write_record(error_key, std::nullopt);
    return;
  }
  log_.warning(offset_ ? "the wall clock of this node differs from the other members; reminders "
                         "and lifetimes follow their time. Check the time service"
                       : "the wall clock of this node differs from another member, and no "
                         "majority decides. Check the time service",
               {{"seconds_ahead", seconds}});
  host_.write_record(error_key, std::to_string(seconds));
}

}  // namespace casty::cluster
