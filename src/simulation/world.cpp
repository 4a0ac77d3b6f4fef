#include "simulation/world.hpp"

#include "runtime/state/trace_context.hpp"

#include <algorithm>

namespace casty::simulation {

namespace {

// The longest turn of an actor. Turns take time, so that an actor that is never idle does not stop
// the clock.
constexpr duration turn_most = duration::nanoseconds(4000);

}  // namespace

void world::at(duration time, std::function<void()> then, process_number process) {
  events_.push_back({std::max(time, now_), ++last_number_, process, std::move(then)});
  std::push_heap(events_.begin(), events_.end());
}

process_number world::add(process& runs) {
  places_.push_back({.runs = &runs});
  const auto number = static_cast<process_number>(places_.size());
  schedule(number, now_);
  return number;
}

void world::remove(process_number process) {
  unschedule(process);
  at_(process).runs = nullptr;
  at_(process).missed.clear();
}

void world::schedule(process_number process, duration time) {
  place& place = at_(process);
  unschedule(process);
  place.next = time;
  if (time != duration::max()) {
    turns_.insert({time, process});
  }
}

void world::unschedule(process_number process) { turns_.erase({at_(process).next, process}); }

void world::wake(process_number process) {
  if (process == nobody) {
    return;
  }
  place& place = at_(process);
  if (place.runs != nullptr && !place.is_paused && place.next > place.ready) {
    schedule(process, std::max(now_, place.ready));
  }
}

void world::pause(process_number process) {
  at_(process).is_paused = true;
  unschedule(process);
}

void world::resume(process_number process) {
  place& place = at_(process);
  if (!std::exchange(place.is_paused, false) || place.runs == nullptr) {
    return;
  }
  for (std::function<void()>& each : std::exchange(place.missed, {})) {
    at(now_, std::move(each), process);
  }
  schedule(process, now_);
}

void world::fail(const std::string& reason, std::exception_ptr thrown) {
  if (has_failed()) {
    return;
  }
  failure_ = reason;
  failed_at_ = now_;
  thrown_ = std::move(thrown);
  if (when_failed_) {
    when_failed_();
  }
}

bool world::evaluate(const std::string& name, const std::function<bool()>& holds) {
  struct looking {
    const std::string*& error;
    ~looking() { error = nullptr; }
  };
  looks_at_ = &name;
  const looking until_it_has{looks_at_};
  return holds();
}

bool world::step(duration until) {
  const casty::detail::trace_switch untraced;  // a trace of the scenario is not that of the nodes
  if (looks_at_ != nullptr) {
    fail("the check \"" + *looks_at_ + "\" waits: a check can only read the current state");
    return false;
  }
  const bool has_event = !events_.empty() && events_.front().time <= until;
  const bool has_turn = !turns_.empty() && turns_.begin()->first <= until;
  if (!has_event && !has_turn) {
    now_ = std::max(now_, until);
    return false;
  }
  ++steps_;
  if (has_event && (!has_turn || events_.front().time <= turns_.begin()->first)) {
    run_event();
  } else {
    take_turn();
  }
  if (after_each_ && !has_failed()) {
    after_each_();
  }
  return true;
}

void world::run_event() {
  std::pop_heap(events_.begin(), events_.end());
  event next = std::move(events_.back());
  events_.pop_back();
  now_ = next.time;
  trace(static_cast<std::uint64_t>(now_.count()));
  if (next.process == nobody) {
    next.then();
    return;
  }
  place& place = at_(next.process);
  if (place.runs == nullptr) {
    return;
  }
  if (place.is_paused) {
    place.missed.push_back(std::move(next.then));
    return;
  }
  next.then();
  wake(next.process);
}

void world::take_turn() {
  const auto [time, process] = *turns_.begin();
  now_ = std::max(now_, time);
  place& place = at_(process);
  const bool has_done = place.runs->turn();
  if (place.runs == nullptr || place.is_paused) {
    return;
  }
  trace(process + (has_done ? static_cast<std::uint64_t>(now_.count()) : 0));
  if (has_done) {
    place.ready = now_ + duration::nanoseconds(below(turn_most).count() * place.slowness + 1);
    schedule(process, place.ready);
  } else {
    schedule(process, std::max(place.runs->next_due(), now_ + duration::nanoseconds(1)));
  }
}

}  // namespace casty::simulation
