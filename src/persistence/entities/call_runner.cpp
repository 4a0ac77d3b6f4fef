#include "persistence/entities/call_runner.hpp"

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "casty/core/behaviors.hpp"
#include "casty/runtime/context.hpp"
#include "core/check.hpp"
#include "core/reject_if.hpp"
#include "persistence/current_failure.hpp"
#include "runtime/messaging/limited_log.hpp"
#include "runtime/services/printable_text.hpp"
#include "runtime/state/trace_context.hpp"
#include "runtime/system/own_actors.hpp"

namespace casty::detail {

namespace {

// Further calls wait in their entities, which offer them again.
constexpr std::size_t waiting_calls_max = 10'000;
constexpr std::size_t known_calls_max = 200'000;
constexpr std::uint32_t blocking_attempts_max = 1024;
constexpr std::uint32_t attempts_max = 100'000;
constexpr duration call_review_interval = duration::seconds(1);

struct attempt_ended {
  std::string reminder_key;
  std::optional<stored_message> outcome = {};
  std::string failure = {};
};
struct calls_review {};
struct runner_messages : protocol<call_offer, attempt_ended, calls_review> {};

struct attempt_order {
  std::string reminder_key;
  stored_message call;
};

void run_attempt(const performer& function, const attempt_order& order, cell* actor,
                 const actor_ref<attempt_ended>& runner) {
  const auto ended = [runner, key = order.reminder_key](const auto& outcome) {
    try {
      runner.tell(attempt_ended{key, outcome()});
    } catch (...) {
      runner.tell(attempt_ended{key, std::nullopt, current_failure().detail});
    }
  };
  name_table& names = system_of(actor)->names;  // the label is for observers
  try {
    names.set_label(number_of(actor), "performer of " + std::string(function.name));
    function.attempt(system_of(actor), order.call, order.reminder_key.substr(call_prefix.size()),
                     ended);
  } catch (...) {
    runner.tell(attempt_ended{order.reminder_key, std::nullopt, current_failure().detail});
  }
  names.set_label(number_of(actor), std::nullopt);
}

// Invariants:
//  - A call has one attempt at most, and `running_` counts them.
//  - An attempt begins only under a valid offer, and uses it up.
class attempt_queue {
 public:
  attempt_queue(const actor_context<runner_messages>& ctx, runner_settings settings)
      : ctx_(ctx), settings_(std::move(settings)) {}

  outcome take_offer(call_offer&& offer) {
    if (calls_.size() >= known_calls_max && !calls_.contains(offer.reminder_key)) {
      return behaviors::same;
    }
    known_call& known = calls_[offer.reminder_key];
    if (known.state == phase::paused && waiting_.size() < waiting_calls_max) {
      known.state = phase::waiting;
      known.trace = current_trace;
      waiting_.push_back(offer.reminder_key);
    }
    if (known.state != phase::waiting) {
      offer.call = {};
    }
    known.offer = std::move(offer);
    begin_attempts();
    if (!ctx_.timers().is_set("review")) {
      review_later();
    }
    return behaviors::same;
  }

  outcome end_attempt(attempt_ended&& ended) {
    const auto found = calls_.find(ended.reminder_key);
    CASTY_CHECK(found != calls_.end() && found->second.state == phase::running,
                "an attempt ends once");
    known_call& known = found->second;
    --running_;
    known.state = phase::paused;
    if (known.thread) {
      idle_threads_.push_back(*known.thread);
      known.thread.reset();
    }
    if (ended.outcome) {
      settings_.send(known.offer.entity,
                     {outcome_task{.reminder_key = std::move(ended.reminder_key),
                                   .message = std::move(*ended.outcome)}});
      calls_.erase(found);
    } else {
      ++settings_.meter->failures;
      report(known, "a call has failed, and is tried again", shown_reason(ended.failure));
    }
    begin_attempts();
    return behaviors::same;
  }

  outcome review(calls_review /*review*/) {
    const wall_ms time = now();
    std::erase_if(calls_, [time](const auto& each) {
      return each.second.state != phase::running && each.second.offer.valid_until <= time;
    });
    std::erase_if(waiting_, [this](const std::string& key) { return !calls_.contains(key); });
    if (std::exchange(lacks_threads_, false)) {
      begin_attempts();
    }
    wall_ms oldest = time;
    std::string oldest_entity;
    for (auto& [key, each] : calls_) {
      if (each.offer.began < oldest) {
        oldest = each.offer.began;
        oldest_entity = each.offer.entity;
      }
      if (each.thread && time - each.running_since > whole_ms(options().timeout)) {
        report(each, "a call blocks its thread beyond its timeout",
               "the performer has not returned, and the call is not tried again meanwhile");
      }
    }
    settings_.meter->open = std::ssize(calls_);
    settings_.meter->oldest_ms = time - oldest;
    settings_.meter->oldest_entity.change([&](std::string& known) { known = oldest_entity; });
    system_of(actor())->measures.stuck_work.note(
        {"", std::string(settings_.function->name)},
        waiting_.empty() ? "" : "it may wait for a place: the performer runs at_once attempts");
    if (!calls_.empty()) {
      review_later();
    }
    return behaviors::same;
  }

 private:
  enum class phase : std::uint8_t { paused, waiting, running };
  struct known_call {
    call_offer offer;  // it has the call only while it waits
    phase state = phase::paused;
    bool is_logged = false;
    wall_ms running_since = 0;
    std::optional<actor_ref<attempt_order>> thread;
    trace_context trace;
  };

  [[nodiscard]] cell* actor() const noexcept { return ref_access::get(ctx_.self()).actor; }
  [[nodiscard]] wall_ms now() const noexcept {
    return whole_ms(system_of(actor())->shared_wall_time());
  }
  [[nodiscard]] const call_options& options() const noexcept { return settings_.function->options; }

  void review_later() {
    const trace_switch untraced;
    ctx_.timers().once("review", calls_review{}, call_review_interval);
  }

  void begin_attempts() {
    for (; running_ < options().at_once && !waiting_.empty(); waiting_.pop_front()) {
      known_call& next = calls_.at(waiting_.front());
      next.running_since = now();
      const bool is_valid = next.running_since < next.offer.valid_until;
      if (is_valid && settings_.function->blocks && !has_thread_for(next)) {
        return;
      }
      attempt_order order{waiting_.front(), std::exchange(next.offer.call, {})};
      next.state = is_valid ? phase::running : phase::paused;
      if (next.state == phase::paused) {
        continue;
      }
      ++running_;
      const trace_switch traced(next.trace);
      if (settings_.function->blocks) {
        next.thread = idle_threads_.back();
        idle_threads_.pop_back();
        next.thread->tell(std::move(order));
      } else {
        run_attempt(*settings_.function, order, actor(), ctx_.self());
      }
    }
  }

  // Without a thread, the call waits until an attempt ends, or until the next review.
  [[nodiscard]] bool has_thread_for(known_call& call) {
    if (idle_threads_.empty() && !lacks_threads_) {
      try {
        idle_threads_.push_back(start_thread());
      } catch (const error& failure) {
        lacks_threads_ = true;
        report(call, "a call waits for a thread", std::string(detail_of(failure)));
      }
    }
    return !idle_threads_.empty();
  }

  [[nodiscard]] actor_ref<attempt_order> start_thread() {
    auto attempting = behaviors::receive<attempt_order>(
        [function = settings_.function, runner = ctx_.self()](actor_context<attempt_order>& ctx,
                                                              const attempt_order& order) {
          cell* const self = ref_access::get(ctx.self()).actor;
          run_attempt(*function, order, self, runner);
          return behaviors::same;
        });
    return ref_access::make<attempt_order>(
        spawn_own_child(actor(), std::move(attempting), {},
                        {.dispatcher = dispatcher::blocking, .may_share_workers = false}));
  }

  // The log has only the first trouble of a call.
  void report(known_call& call, std::string_view text, const std::string& reason) const {
    system_of(actor())->measures.stuck_work.note(
        {settings_.prefix + call.offer.entity, item_of_reminder(call.offer.reminder_key)}, reason);
    if (!std::exchange(call.is_logged, true)) {
      log_limited(*system_of(actor()), settings_.meter->log, log_level::warning, text,
                  {{"entity", settings_.prefix + call.offer.entity},
                   {"item", item_of_reminder(call.offer.reminder_key)},
                   {"message", settings_.function->name},
                   {"reason", reason}});
    }
  }

  actor_context<runner_messages> ctx_;
  runner_settings settings_;
  std::map<std::string, known_call> calls_;  // by the key of their reminder
  std::deque<std::string> waiting_;
  std::uint32_t running_ = 0;
  std::vector<actor_ref<attempt_order>> idle_threads_;
  bool lacks_threads_ = false;  // a thread has failed to start since the last review
};

}  // namespace

performer::performer(std::string_view call_name, const call_options& chosen, bool is_blocking)
    : name(call_name), options(chosen), blocks(is_blocking) {
  const std::uint32_t most = blocks ? blocking_attempts_max : attempts_max;
  reject_if(options.at_once == 0 || options.at_once > most,
            "at_once of " + std::string(name) + " is " + std::to_string(options.at_once) +
                "; allowed are 1 to " + std::to_string(most));
  reject_if(options.timeout <= duration(),
            "the timeout of " + std::string(name) + " must be positive");
}

behavior_base call_runner(runner_settings settings) {
  return behaviors::setup<runner_messages>(
      [settings = std::move(settings)](actor_context<runner_messages>& ctx) {
        return behaviors::with_state<runner_messages>(
            attempt_queue(ctx, settings), &attempt_queue::take_offer, &attempt_queue::end_attempt,
            &attempt_queue::review);
      });
}

void offer_call(const actor_handle& runner, call_offer offer) {
  ref_access::make<runner_messages>(runner).tell(std::move(offer));
}

}  // namespace casty::detail
