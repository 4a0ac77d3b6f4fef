#include "sharding/shard_requests.hpp"

#include <algorithm>
#include <cstddef>
#include <iterator>
#include <utility>

#include "casty/core/detail/identified_request.hpp"
#include "casty/runtime/detail/exception_text.hpp"
#include "core/check.hpp"
#include "core/errc_traits.hpp"
#include "runtime/messaging/ask.hpp"
#include "runtime/messaging/ask_deadlines.hpp"
#include "runtime/messaging/failure_reasons.hpp"
#include "sharding/request_identity.hpp"
#include "sharding/type_limits.hpp"

namespace casty::sharding {

namespace {

constexpr std::size_t open_max = 1024;
constexpr duration tick_time = duration::milliseconds(100);
constexpr std::uint32_t ticks_to_wait_max = 10;
// Links report their losses. These times are in case an attempt is lost without notice.
constexpr std::uint32_t ticks_of_first_silence = 600;
constexpr std::uint32_t ticks_after_new_epoch = 50;
// Lets the other shard actors of the node count the same crash.
constexpr std::uint32_t ticks_before_verdict = 5;
constexpr std::uint32_t doublings_max = 8;
// The entity cannot start, or its handler fails or does not reply. More attempts would only keep
// the entity from working.
constexpr std::uint32_t without_reply_max = 3;

std::uint32_t ticks_until(duration deadline) noexcept {
  return static_cast<std::uint32_t>(
      std::min<std::int64_t>(deadline.count() / tick_time.count() + 1, UINT32_MAX));
}

constexpr auto is_urgent_request = [](const auto& open) { return open.request->is_urgent; };

// Ordinary requests cannot use up the capacity for urgent ones.
std::size_t limit_for(const repeated_request& request, std::size_t ordinary) noexcept {
  return request.is_urgent ? 2 * ordinary : ordinary;
}

// For the current exception, which the copy of a request has thrown. The next tick removes the
// request, as one that gets no further attempt.
void fail_without_copy(repeated_request& request, bool was_sent) {
  const detail::reason_scope explained("the copy of the request has thrown: " +
                                       detail::text_of_current_exception());
  request.fail(was_sent ? errc::unavailable : errc::handler_failed);
  request.is_overtaken = true;
}

}  // namespace

shard_requests::~shard_requests() {
  end_session();
  for (const auto& [number, each] : refused_) {
    each.request->fail(errc::unavailable);
  }
  for (const open_request& each : waiting_) {
    each.request->fail(errc::unavailable);
  }
}

void shard_requests::start(std::unique_ptr<repeated_request> request, std::uint64_t epoch) {
  const std::uint32_t ticks = ticks_until(request->deadline - request->waited);
  if (waiting_.empty() && refused_.empty() && may_begin(*request, epoch)) {
    begin({.request = std::move(request), .ticks_left = ticks}, epoch);
  } else if (const errc refusal = refusal_of_wait(*request); refusal != errc{}) {
    request->fail(refusal);
    return;
  } else if (request->is_urgent) [[unlikely]] {
    waiting_.insert(std::ranges::partition_point(waiting_, is_urgent_request),
                    {.request = std::move(request), .ticks_left = ticks});
  } else {
    waiting_.push_back({.request = std::move(request), .ticks_left = ticks});
  }
  if (!waiting_.empty()) {
    begin_waiting(epoch);
  }
  if (!std::exchange(is_ticking_, true)) {
    host_.wake_after(shard_timer::requests, tick_time);
  }
}

// A plain ask would have waited in the mailbox of its entity, so only its memory limits a burst.
errc shard_requests::refusal_of_wait(repeated_request& request) {
  if (!request.replaces_plain_ask && waiting_.size() >= limit_for(request, waiting_max)) {
    return errc::mailbox_full;
  }
  if (request.is_ordinary && has_stood_for(ticks_until(request.deadline) / 5)) {
    return errc::overloaded;
  }
  return !request.replaces_plain_ask || host_.limits().may_wait(request) ? errc{}
                                                                         : errc::mailbox_full;
}

bool shard_requests::may_begin(const repeated_request& request,
                               std::uint64_t epoch) const noexcept {
  return epoch != 0 && open_.size() < limit_for(request, open_max);
}

// The first number is computed from the epoch of the shard, which also grows when the cluster is
// founded again. So new numbers are greater than the numbers in journals, although members get the
// same ids again.
std::uint64_t shard_requests::next_number(std::uint64_t epoch) noexcept {
  ++last_number_;
  if (std::exchange(is_new_session_, false)) {
    last_number_ = std::max(last_number_, epoch << detail::request_number_shift);
  }
  return last_number_;
}

bool shard_requests::may_start_directly(std::string_view entity,
                                        std::uint64_t epoch) const noexcept {
  return is_ticking_ && epoch != 0 && waiting_.empty() && refused_.empty() &&
         (open_.empty() || (open_.size() < open_max && !order_.has_request_to(entity)));
}

void shard_requests::adopt(std::uint64_t number, std::unique_ptr<repeated_request> request,
                           const detail::ask_state* attempt, std::uint64_t epoch) {
  CASTY_CHECK(!order_.has_request_to(request->entity()), "a direct request is the only one");
  const std::uint32_t ticks = ticks_until(request->deadline - request->waited);
  const auto adopted = open_.emplace_hint(
      open_.end(), number, open_request{.request = std::move(request), .ticks_left = ticks});
  (void)order_.add(number, adopted->second);
  note_attempt(adopted->second, attempt, epoch);
}

void shard_requests::begin(open_request&& request, std::uint64_t epoch) {
  const std::uint64_t number = next_number(epoch);
  CASTY_CHECK(open_.empty() || open_.rbegin()->first < number, "request numbers grow");
  const auto begun = open_.emplace_hint(open_.end(), number, std::move(request));
  if (order_.is_in_turn(order_.add(begun->first, begun->second))) [[likely]] {
    send(begun->first, begun->second, epoch);
  } else {
    begun->second.ticks_to_wait = 1;
    has_idle_requests_ = true;
  }
}

void shard_requests::begin_waiting(std::uint64_t epoch) {
  if (!refused_.empty()) {
    // Requests in their first attempt may be refused, too. All keep their order.
    const auto may_be_refused = [&](const auto& each) {
      return each.second.failures == 0 && each.first < epoch << detail::request_number_shift;
    };
    if (std::ranges::any_of(open_, may_be_refused)) {
      return;
    }
    for (; !refused_.empty(); refused_.erase(std::prev(refused_.end()))) {
      waiting_.push_front(std::move(refused_.rbegin()->second));
    }
    // With clang, `stable_partition` of libstdc++ 12 gives a deprecation warning.
    decltype(waiting_) ordinary;
    for (auto& each : std::exchange(waiting_, {})) {
      (is_urgent_request(each) ? waiting_ : ordinary).push_back(std::move(each));
    }
    std::ranges::move(ordinary, std::back_inserter(waiting_));
    is_new_session_ = true;
  }
  while (!waiting_.empty() && may_begin(*waiting_.front().request, epoch)) {
    if (waiting_.front().request->is_overtaken || is_skipped(waiting_.front())) {
      const repeated_request& skipped = *waiting_.front().request;
      skipped.fail(skipped.is_overtaken ? errc::unavailable : errc::timeout);
      waiting_.pop_front();
      continue;
    }
    open_request next = std::move(waiting_.front());
    waiting_.pop_front();
    begin(std::move(next), epoch);
  }
}

void shard_requests::send_overtaken() {
  const auto is_overtaken = [](const open_request& each) {
    return each.request->is_overtaken && !each.request->has_key();
  };
  for (const open_request& each : waiting_) {
    if (is_overtaken(each)) {
      route_(each.request->take_plain_ask({.sender = each.request->sender}));
    }
  }
  std::erase_if(waiting_, is_overtaken);
}

// `wait_max` cannot see this queue. In a failover, it also stands, but no reply arrives.
bool shard_requests::has_stood_for(std::uint32_t ticks) const noexcept {
  return ticks_of_backlog_ > ticks && !waiting_.empty() &&
         ticks_until(waiting_.front().request->deadline) - waiting_.front().ticks_left > ticks;
}

// Only a request that has reached its own deadline counts as expired. A caller that has merely
// stopped waiting does not show an overload.
bool shard_requests::is_skipped(const open_request& waiting) {
  const repeated_request& request = *waiting.request;
  const bool has_waited = waiting.ticks_left != ticks_until(request.deadline);
  const bool is_late = waiting.ticks_left == 0 ||
                       (has_waited && request.ask() != nullptr && detail::is_late(request.ask()));
  const duration left = duration::nanoseconds(tick_time.count() * waiting.ticks_left);
  return is_late &&
         late_.skips({left, detail::pack_timeout(request.deadline)}, host_.limits().now());
}

void shard_requests::check_invariants() const {
  const auto is_open = [this](const auto& each) { return open_.contains(each.first); };
  CASTY_CHECK(order_.size() == open_.size(), "the index by entity has each open request");
  CASTY_CHECK(std::ranges::none_of(refused_, is_open), "no number is both open and refused");
}

void shard_requests::send(std::uint64_t number, open_request& sent, std::uint64_t epoch) {
  const std::uint64_t oldest = order_.oldest_number(sent.request->entity());
  parcel_ptr attempt;
  try {
    attempt =
        sent.request->attempt(host_.self(), {.request = number, .sender = sent.request->sender});
  } catch (...) {
    fail_without_copy(*sent.request, sent.failures != 0);
    sent.ticks_to_wait = UINT32_MAX;
    return;
  }
  if (sent.request->has_key()) {
    detail::set_identity(*attempt, sent.request->key);
  } else {
    detail::set_identity(*attempt, detail::request_id{.number = number, .open_from = oldest});
  }
  const detail::ask_state* const ask = attempt->ask();
  host_.pipe_attempt(number, ask);
  note_attempt(sent, ask, epoch);
  route_(std::move(attempt));
}

void shard_requests::note_attempt(open_request& sent, const detail::ask_state* attempt,
                                  std::uint64_t epoch) {
  sent.attempt = request_attempt(attempt);
  sent.attempt.follow(sent.request->ask());
  sent.suspicion.begin_attempt(owners_);
  sent.epoch = epoch;
  sent.path = order_.path();
  sent.setback = request_setback::none;
  sent.ticks_to_wait = ticks_of_first_silence << std::min(sent.silences, doublings_max);
}

bool shard_requests::end_attempt(open_request& open, errc failure) {
  open.attempt = {};
  has_idle_requests_ = true;
  open.suspicion.end_turn();
  if (failure != errc::unavailable ||
      !open.suspicion.count_crash(owners_, *open.request, host_.limits().meter().type) ||
      !open.suspicion.is_suspect()) {
    return false;
  }
  open.ticks_to_wait = ticks_before_verdict;
  return true;
}

// Without this, only one suspect would be sent in each tick.
void shard_requests::send_next_suspect(std::uint64_t epoch) {
  for (auto& [number, each] : open_) {
    if (each.suspicion.is_suspect() && each.is_due() && !each.suspicion.is_culprit() &&
        !each.request->is_overtaken && order_.is_in_turn(order_.find(number, each))) {
      if (each.suspicion.take_turn(owners_)) {
        send(number, each, epoch);
      }
      return;
    }
  }
}

void shard_requests::send_in_turn(std::string_view entity, std::uint64_t epoch) {
  order_.release(entity,
                 [&](std::uint64_t number, open_request& next) { send(number, next, epoch); });
}

// If the shard table of this node lacks the raised epoch, the next tick tries again.
void shard_requests::refused(std::uint64_t number, detail::failure_cause cause,
                             std::uint64_t epoch) {
  auto ended = open_.extract(number);
  order_.remove(order_.find(number, ended.mapped()));
  if (ended.mapped().failures != 0 && cause == detail::failure_cause::stale_attempt) {
    ended.mapped().request->fail(errc::unavailable);
    return;
  }
  ended.mapped().failures = 0;
  ended.mapped().attempt = {};
  ended.mapped().suspicion.end_turn();
  refused_.insert(std::move(ended));
  if (number < epoch << detail::request_number_shift) {
    begin_waiting(epoch);
  }
}

// The caller may have a shorter timeout than the request, or a longer one that will extend it.
bool shard_requests::can_wait(const open_request& open, duration wait) {
  const repeated_request& request = *open.request;
  duration left = duration::nanoseconds(tick_time.count() * open.ticks_left);
  if (request.ask() != nullptr) {
    const duration of_caller = detail::deadline_of(request.ask()).left;
    const bool is_extended = request.deadline == detail::default_request_deadline &&
                             detail::timeout_of(request.ask()) > request.deadline;
    left = is_extended ? of_caller : std::min(left, of_caller);
  }
  return wait < left;
}

void shard_requests::ended(std::uint64_t number, errc failure, detail::failure_facts facts,
                           const detail::ask_state* attempt, std::uint64_t epoch) {
  const auto found = open_.find(number);
  if (found == open_.end() || !found->second.attempt.is(attempt)) {
    if (failure == errc{}) {  // the caller has its failure already
      detail::refuse_reply(attempt->home, *attempt->head.operations);
    }
    return;
  }
  if (facts.cause == detail::failure_cause::stale_attempt ||
      facts.cause == detail::failure_cause::stale_request) [[unlikely]] {
    refused(number, facts.cause, epoch);
    return;
  }
  open_request& open = found->second;
  if (facts.cause == detail::failure_cause::out_of_order) [[unlikely]] {
    order_.note_failure(order_.find(number, open));
    open.ticks_to_wait = 1;
    (void)end_attempt(open, errc::conflict);
    send_in_turn(open.request->entity(), epoch);
    return;
  }
  if (facts.cause == detail::failure_cause::long_replay) [[unlikely]] {
    // After an attempt with an unknown outcome, `overloaded` would promise too much.
    if (open.failures != 0 || can_wait(open, duration::seconds(facts.retry_after_seconds))) {
      open.ticks_to_wait = ticks_to_wait_max;
      open.setback = request_setback::awaits_replay;
      order_.note_failure(order_.find(number, open));
      (void)end_attempt(open, errc::overloaded);
      return;
    }
    failure = errc::overloaded;
  }
  const bool has_failed = failure == errc::no_reply || failure == errc::start_failed;
  open.without_reply = has_failed ? open.without_reply + 1 : 0;
  const bool is_final = failure == errc{} || detail::traits_of(failure).ends_request ||
                        facts.cause == detail::failure_cause::given ||
                        open.without_reply == without_reply_max ||
                        (failure == errc::overloaded && open.failures == 0);
  if (is_final) {
    ticks_without_end_ = 0;
    const auto position = order_.find(number, open);
    if (has_idle_requests_ && failure == errc{}) [[unlikely]] {
      order_.note_success(position);
    }
    order_.remove(position);
    if (failure != errc{}) {
      // If the entity has refused a retry, the write of an earlier attempt may still arrive.
      facts.is_unapplied = facts.is_unapplied && open.failures == 0;
      open.request->fail(failure, facts);
    } else {
      open.request->pass_reply_on(const_cast<detail::ask_state*>(attempt));
    }
    const bool was_suspect = open.suspicion.is_suspect();
    if (has_idle_requests_) [[unlikely]] {
      send_in_turn(open_.extract(found).mapped().request->entity(), epoch);
    } else {
      open_.erase(found);
    }
    if (was_suspect) [[unlikely]] {
      send_next_suspect(epoch);
    }
    if (!waiting_.empty() || !refused_.empty()) {
      begin_waiting(epoch);
    }
    return;
  }
  pause_after_failure(number, open, failure);
}

void shard_requests::pause_after_failure(std::uint64_t number, open_request& open, errc failure) {
  open.ticks_to_wait = std::min(1U << std::min(open.failures++, 4U), ticks_to_wait_max);
  open.setback = request_setback::failed;
  order_.note_failure(order_.find(number, open));
  (void)end_attempt(open, failure);
}

// A request that ends here is left with no ticks.
void shard_requests::count_tick(open_request& each) {
  each.attempt.follow(each.request->ask());
  if (each.is_due() && each.suspicion.is_culprit()) {
    each.suspicion.give_up(*each.request, host_.limits().meter().type);
    each.ticks_left = 0;
    return;
  }
  if (each.request->is_overtaken && (each.attempt.is(nullptr) || each.ticks_to_wait == 1)) {
    each.request->fail(errc::unavailable);
    each.ticks_left = 0;
    return;
  }
  if (each.ticks_left == 1) {
    each.ticks_left = ticks_until(each.request->extend_deadline());
  }
  if (--each.ticks_left == 0) {
    each.request->fail(errc::timeout);
  }
}

void shard_requests::tick(std::uint64_t epoch) {
  const bool is_served = ++ticks_without_end_ <= ticks_to_wait_max;
  ticks_of_backlog_ = is_served && !waiting_.empty() ? ticks_of_backlog_ + 1 : 0;
  const auto count_down = [this](open_request& each) { count_tick(each); };
  std::ranges::for_each(open_, count_down, &decltype(open_)::value_type::second);
  std::ranges::for_each(refused_, count_down, &decltype(refused_)::value_type::second);
  std::ranges::for_each(waiting_, count_down);
  // The oldest request usually leaves the queue just before its deadline, and expires in flight.
  if (!waiting_.empty() && epoch != 0) {
    const open_request& oldest =
        is_served && !open_.empty() && waiting_.front().ticks_left != 0 ? open_.begin()->second
                                                                        : waiting_.front();
    if (oldest.ticks_left == 0) {
      (void)is_skipped(oldest);  // late requests are skipped from now on
    }
  }
  std::erase_if(refused_, [](const auto& each) { return each.second.ticks_left == 0; });
  order_.remove_expired();
  std::erase_if(open_, [](const auto& each) { return each.second.ticks_left == 0; });
  std::erase_if(waiting_, [](const open_request& each) { return each.ticks_left == 0; });
  for (auto& [number, each] : open_) {
    if (epoch != 0 && std::exchange(each.epoch, epoch) != epoch) {
      each.ticks_to_wait = std::min(each.ticks_to_wait, ticks_after_new_epoch);
    }
    if (--each.ticks_to_wait != 0) {
      continue;
    }
    request_attempt silent;
    // The open attempt may still be applied. But its reply must not count: it may be a refusal
    // without events, and the next attempt may be applied.
    if (!each.attempt.is(nullptr)) {
      if (!each.attempt.give_up()) {
        each.ticks_to_wait = 1;
        continue;
      }
      ++each.failures;
      ++each.silences;
      order_.note_failure(order_.find(number, each));
      // The end of that attempt is still in the mailbox, and names the ask by its address.
      silent = std::move(each.attempt);
      if (end_attempt(each, errc::unavailable)) {
        continue;
      }
    }
    // The pauses after a crash pass together, but only a request that is sent may hold a turn.
    const bool is_next = order_.is_in_turn(order_.find(number, each));
    if ((is_next || !each.suspicion.is_suspect()) && each.suspicion.take_turn(owners_) && is_next) {
      send(number, each, epoch);
    } else {
      each.ticks_to_wait = 1;
    }
  }
  has_idle_requests_ =
      std::ranges::any_of(open_, [](const auto& each) { return each.second.attempt.is(nullptr); });
  begin_waiting(epoch);
  check_invariants();
  is_ticking_ = std::exchange(has_direct_traffic_, false) || !open_.empty() || !refused_.empty() ||
                !waiting_.empty();
  if (is_ticking_) {
    host_.wake_after(shard_timer::requests, tick_time);
  }
}

void shard_requests::end_session() {
  order_.clear();
  for (auto& [number, each] : std::exchange(open_, {})) {
    each.request->fail(errc::unavailable);
  }
  is_new_session_ = true;
}

}  // namespace casty::sharding
