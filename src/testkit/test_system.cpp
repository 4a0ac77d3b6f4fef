#include "casty/testkit/test_system.hpp"

#include <algorithm>

#include "casty/testkit/unexpected.hpp"
#include "core/mix_bits.hpp"
#include "runtime/system/engine.hpp"

namespace casty::testkit {

namespace {

void list_actors(std::uint32_t first, std::vector<any_ref>& actors);

// Appends an actor and its children, including those on other workers.
void list_actor(const casty::detail::cell* actor, std::vector<any_ref>& actors) {
  actors.emplace_back(casty::detail::handle_of(actor));
  if (actor->rare != nullptr) {
    list_actors(actor->rare->first_child, actors);
    for (const casty::detail::actor_handle& each : actor->rare->migrated_children) {
      // A child that has stopped is listed until its parent is notified.
      if (casty::detail::load(each.actor->generation) == each.generation) {
        list_actor(each.actor, actors);
      }
    }
  }
}

// Appends all actors in a list of siblings, with their children.
void list_actors(std::uint32_t first, std::vector<any_ref>& actors) {
  for (std::uint32_t each = first; each != 0;) {
    const casty::detail::cell* actor = casty::detail::cell_at(each);
    list_actor(actor, actors);
    each = actor->next_sibling;
  }
}

// Appends migrating actors without a parent. Others are listed with their parents.
void list_moving(const casty::detail::cell* first, std::vector<any_ref>& actors) {
  for (; first != nullptr; first = first->run_next) {
    if (first->parent == nullptr) {
      list_actor(first, actors);
    }
  }
}

// Appends the actors that leave this worker, and those that are about to arrive.
void list_moving(const casty::detail::worker& worker, std::vector<any_ref>& actors) {
  using namespace casty::detail;
  list_moving(worker.outgoing(), actors);
  for (envelope* each = worker.inbox->newest(); each != nullptr; each = each->next) {
    if (each->kind == envelope_kind::system && each->tag == tag_of(system_message::migrate)) {
      list_moving(payload_of<migrated_actors>(each).first, actors);
    }
  }
}

// The turns between two steps of time, while an actor is never idle.
constexpr unsigned turns_a_step = 100;

// The scheduler determines their number.
system_options without_workers(system_options options) {
  options.workers = 0;
  return options;
}

}  // namespace

std::uint64_t seeded_random::next() noexcept {
  return casty::detail::mix_bits(state_ += 0x9E3779B97F4A7C15U);
}

// Runs the first worker that has something to do, beginning with a random one.
bool stepped_scheduler::step() noexcept {
  if (loops_ == nullptr) {
    return false;
  }
  const auto first = workers_ == 1 ? 0U : static_cast<unsigned>(generator_.next() % workers_);
  for (unsigned each = 0; each < workers_; ++each) {
    if (loops_->step((first + each) % workers_)) {
      return true;
    }
  }
  return false;
}

duration stepped_scheduler::next_due() const noexcept {
  duration first = duration::max();
  for (unsigned each = 0; loops_ != nullptr && each < workers_; ++each) {
    first = std::min(first, loops_->next_due(each));
  }
  return first;
}

bool stepped_scheduler::all_ended() const noexcept {
  unsigned ended = 0;
  while (ended < workers_ && loops_->has_ended(ended)) {
    ++ended;
  }
  return ended == workers_;
}

bool stepped_scheduler::all_idle() const noexcept {
  unsigned idle = 0;
  while (idle < workers_ && loops_->is_idle(idle)) {
    ++idle;
  }
  return idle == workers_;
}

bool seeded_scheduler::stop(duration until) noexcept {
  const auto should_continue = [](void* argument) {
    return !static_cast<const seeded_scheduler*>(argument)->all_ended();
  };
  turns_ = 0;
  turns_allowed_ = turns_max;  // the actors have been told to stop
  return run_while(should_continue, this, until);
}

bool seeded_scheduler::wait(const std::uint32_t& word, std::uint32_t value,
                            duration until) noexcept {
  struct {
    const std::uint32_t& word;
    std::uint32_t value;
  } watched{word, value};
  const auto is_unchanged = [](void* argument) {
    const auto& at = *static_cast<const decltype(watched)*>(argument);
    return __atomic_load_n(&at.word, __ATOMIC_ACQUIRE) == at.value;
  };
  return run_while(is_unchanged, &watched, until);
}

bool seeded_scheduler::is_at_rest() noexcept {
  for (unsigned turns = 0; turns < turns_max; ++turns) {
    if (!step()) {
      turns_ = 0;
      turns_allowed_ = turns_max;
      return true;
    }
  }
  turns_allowed_ = turns_a_step;
  return false;
}

// Advances the time although an actor is never idle, but not beyond the next timer.
void seeded_scheduler::step_time(duration until) noexcept {
  constexpr std::int64_t step_min_ns = 1'000'000;
  constexpr std::int64_t steps = 20;
  const duration span = std::min(next_due(), until) - time_.now();
  const std::int64_t step = std::max(span.count() / steps, step_min_ns);
  time_.set(time_.now() + std::min(span, duration::nanoseconds(step)));
}

bool seeded_scheduler::run_while(bool (*should_continue)(void*), void* argument, duration until) {
  // If an actor is never idle, even a wait without a deadline ends after an hour.
  const bool is_endless = until == duration::max();
  const duration last = is_endless ? time_.now() + duration::seconds(3600) : until;
  while (should_continue(argument)) {
    if (turns_ < turns_allowed_ && step()) {
      ++turns_;
      continue;
    }
    const bool is_idle = turns_ < turns_allowed_;
    turns_allowed_ = is_idle ? turns_max : turns_a_step;
    turns_ = 0;
    if (!should_continue(argument)) {
      break;
    }
    if (!is_idle) {
      if (time_.now() >= last) {
        return false;
      }
      step_time(last);
      continue;
    }
    const duration due = next_due();
    if (due > until || due == duration::max()) {
      // Nothing changes any more before the deadline.
      if (!is_endless) {
        time_.set(until);
      }
      return false;
    }
    time_.set(due);
  }
  if (all_idle()) {
    turns_ = 0;
    turns_allowed_ = turns_max;
  }
  return true;
}

scheduler::turn stepped_scheduler::choose(unsigned runnable) noexcept {
  const std::uint64_t drawn = generator_.next();
  turn chosen;
  chosen.actor = static_cast<unsigned>((drawn >> 32) % runnable);
  chosen.messages = (drawn & 1) != 0 ? 1 + static_cast<unsigned>((drawn >> 1) % 8) : UINT32_MAX;
  return chosen;
}

test_system::test_system(std::uint64_t seed, const system_options& options)
    : seeded_platform(seed, std::max(options.workers, 1U)),
      actor_system(without_workers(options), platform{&time, &order, &random}),
      seed_(seed),
      start_(time.now()) {}

std::string test_system::busy_actors() const {
  constexpr std::size_t shown = 8;
  std::vector<std::string> names;
  const auto list = [&names](const casty::detail::cell* actor,
                             const casty::detail::envelope* next) {
    const any_ref ref(casty::detail::handle_of(actor));
    std::string text(ref.path().view());
    if (next != nullptr && next->kind != casty::detail::envelope_kind::system) {
      text += " (" + std::string(next->operations->name) + ')';
    }
    if (names.size() < shown && std::find(names.begin(), names.end(), text) == names.end()) {
      names.push_back(std::move(text));
    }
  };
  for (const auto& each : pool_of(*inside()).all_workers()) {
    each->runnable().visit(shown, [&](const casty::detail::cell* actor) {
      list(actor, casty::detail::next_message_of(actor));
    });
    for (const auto* sent = each->inbox->newest(); sent != nullptr; sent = sent->next) {
      if (sent->kind == casty::detail::envelope_kind::message) {
        list(sent->actor, sent);
      }
    }
  }
  std::string text;
  for (const std::string& each : names) {
    text += (text.empty() ? "" : ", ") + each;
  }
  return text;
}

void test_system::run() {
  if (!order.is_at_rest()) {
    fail(
        "expected all actors to come to rest, but after a million turns at one moment these are "
        "still busy: " +
        busy_actors());
  }
}

void test_system::advance(duration span) {
  (void)order.run_while([](void*) { return true; }, nullptr, time.now() + span);
  inside()->left_out.write_due(inside()->log, time.now().count());
}

bool test_system::run_while(bool (*should_continue)(void*), void* argument, duration timeout) {
  if (casty::detail::worker::current() != nullptr) {
    throw error(errc::would_block, "a test system is run by the test, not by its actors");
  }
  return order.run_while(should_continue, argument, time.now() + timeout);
}

std::uint64_t test_system::trace_hash() const noexcept { return inside()->trace; }

std::string detail::imbalance_of(const actor_system::message_counts& counts) {
  if (counts.sent == counts.handled + counts.dead + counts.waiting) {
    return {};
  }
  return "expected each message sent to be handled, dead or waiting, but of " +
         std::to_string(counts.sent) + " sent " + std::to_string(counts.handled) +
         " are handled, " + std::to_string(counts.dead) + " are dead and " +
         std::to_string(counts.waiting) + " wait";
}

bool test_system::balanced() const noexcept {
  const message_counts totals = counts();
  return totals.sent == totals.handled + totals.dead + totals.waiting;
}

void test_system::expect_balanced() const {
  const std::string wrong = detail::imbalance_of(counts());
  if (!wrong.empty()) {
    fail(wrong);
  }
}

std::vector<std::string> test_system::living_actors() const {
  std::vector<any_ref> actors;
  for (const auto& each : pool_of(*inside()).all_workers()) {
    list_actors(each->first_top, actors);
    list_moving(*each, actors);
  }
  std::vector<std::string> paths;
  for (const any_ref& each : actors) {
    if (std::find(aside_.begin(), aside_.end(), each) == aside_.end()) {
      paths.emplace_back(each.path().view());
    }
  }
  return paths;
}

void test_system::expect_no_actors() {
  run();
  const std::vector<std::string> living = living_actors();
  if (!living.empty()) {
    std::string paths;
    for (const std::string& each : living) {
      paths += (paths.empty() ? "" : ", ") + each;
    }
    fail("expected no actor to live, but these do: " + paths);
  }
}

void test_system::fail(std::string_view text) const {
  throw unexpected(text, seed_, time.now() - start_);
}

}  // namespace casty::testkit
