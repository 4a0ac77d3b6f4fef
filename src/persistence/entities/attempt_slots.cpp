#include "persistence/entities/attempt_slots.hpp"

#include <cstddef>
#include <utility>

#include "casty/core/behaviors.hpp"
#include "casty/runtime/context.hpp"
#include "core/check.hpp"
#include "core/reject_if.hpp"
#include "persistence/current_failure.hpp"
#include "runtime/services/printable_text.hpp"
#include "runtime/services/system_services.hpp"
#include "runtime/state/cell.hpp"
#include "runtime/system/own_actors.hpp"

namespace casty::detail {

namespace {

constexpr std::uint32_t blocking_attempts_max = 1024;
constexpr std::uint32_t attempts_max = 100'000;

void run_attempt(const performer& function, const attempt_order& order, cell* actor,
                 const actor_ref<attempt_ended>& runner) {
  const auto ended = [runner, number = order.attempt, key = order.key,
                      kept = order.kept](const auto& outcome) {
    try {
      stored_message reply = outcome();
      if (kept != nullptr) {
        kept->change(
            [&](auto& replies) { replies.emplace(std::string(call_prefix) + key, reply); });
      }
      runner.tell(attempt_ended{number, std::move(reply)});
    } catch (...) {
      runner.tell(attempt_ended{number, std::nullopt, current_failure().detail});
    }
  };
  name_table& names = system_of(actor)->names;
  std::optional<std::string> idle_label = names.label_of(number_of(actor));
  try {
    names.set_label(number_of(actor), order.label);
    function.attempt(system_of(actor), order.call, order.key, ended);
  } catch (...) {
    runner.tell(attempt_ended{order.attempt, std::nullopt, current_failure().detail});
  }
  names.set_label(number_of(actor), std::move(idle_label));
}

}  // namespace

performer::performer(std::string_view call_name, const call_options& chosen, bool is_blocking)
    : name(call_name), options(chosen), blocks(is_blocking) {
  const std::uint32_t most = blocks ? blocking_attempts_max : attempts_max;
  reject_if(options.at_once == 0 || options.at_once > most,
            "at_once of " + std::string(name) + " is " + std::to_string(options.at_once) +
                "; allowed are 1 to " + std::to_string(most));
  reject_if(options.timeout <= duration(),
            "the timeout of " + std::string(name) + " must be positive");
  reject_if(options.abandoned_max > blocking_attempts_max,
            "abandoned_max of " + std::string(name) + " is " +
                std::to_string(options.abandoned_max) + "; allowed are 0 to " +
                std::to_string(blocking_attempts_max));
}

attempt_slots::attempt_slots(std::shared_ptr<const performer> function,
                             const actor_ref<attempt_ended>& runner,
                             std::shared_ptr<kept_replies> kept)
    : function_(std::move(function)),
      runner_(runner),
      actor_(ref_access::get(runner).actor),
      kept_(std::move(kept)),
      names_(&system_of(actor_)->names),
      actor_number_(number_of(actor_)) {
  names_->set_label(actor_number_, "calls of " + std::string(function_->name));
}

attempt_slots::~attempt_slots() { names_->set_label(actor_number_, std::nullopt); }

// The runner of a hosted type lasts as long as its system. Its threads are not its children, so a
// hung performer keeps no other actor from stopping.
actor_ref<attempt_order> attempt_slots::take_thread() {
  if (!idle_threads_.empty()) {
    const actor_ref<attempt_order> idle = idle_threads_.back();
    idle_threads_.pop_back();
    return idle;
  }
  auto attempting = behaviors::receive<attempt_order>(
      [function = function_, runner = runner_](actor_context<attempt_order>& ctx,
                                               const attempt_order& order) {
        run_attempt(*function, order, ref_access::get(ctx.self()).actor, runner);
      });
  const own_options options{.dispatcher = dispatcher::blocking};
  return ref_access::make<attempt_order>(
      is_own_top_actor(actor_) ? spawn_own(system_of(actor_), std::move(attempting), {}, options)
                               : spawn_own_child(actor_, std::move(attempting), {}, options));
}

std::uint64_t attempt_slots::reserve(const call_offer& offer, call_lane lane) {
  attempt reserved{offer.reminder_key, offer.entity, lane, system_of(actor_)->calls.delay_stop()};
  if (function_->blocks) {
    reserved.thread = take_thread();
  }
  attempts_.emplace(++last_number_, std::move(reserved));
  ++occupied_.at(static_cast<std::size_t>(lane));
  return last_number_;
}

void attempt_slots::start(std::uint64_t number, stored_message call, const std::string& prefix) {
  attempt& started = attempts_.at(number);
  started.times_out_at = system_of(actor_)->now() + function_->options.timeout;
  std::string label = std::string(performer_label).append(function_->name).append(" for '");
  append_printable(label, prefix + started.entity);
  attempt_order order{number, started.reminder_key.substr(call_prefix.size()), label + '\'',
                      std::move(call), kept_};
  if (started.thread) {
    started.thread->tell(std::move(order));
  } else {
    run_attempt(*function_, order, actor_, runner_);
  }
}

bool attempt_slots::abandon(std::uint64_t number) {
  attempt& hung = attempts_.at(number);
  CASTY_CHECK(!hung.is_abandoned, "an attempt gives up its slot once");
  if (abandoned_ >= function_->options.abandoned_max) {
    return false;
  }
  hung.is_abandoned = true;
  ++abandoned_;
  --occupied_.at(static_cast<std::size_t>(hung.lane));
  return true;
}

attempt_slots::attempt attempt_slots::release(std::uint64_t number) {
  CASTY_CHECK(attempts_.contains(number), "an attempt ends once");
  attempt ended = std::move(attempts_.extract(number).mapped());
  --(ended.is_abandoned ? abandoned_ : occupied_.at(static_cast<std::size_t>(ended.lane)));
  if (ended.thread) {
    idle_threads_.push_back(*ended.thread);
  }
  return ended;
}

void attempt_slots::detach(std::uint64_t number, bool is_redundant) {
  attempt& detached = attempts_.at(number);
  detached.stop_delay.reset();
  detached.is_redundant = is_redundant;
}

void attempt_slots::end_stop_delays(duration timed_out_by) {
  for (auto& [number, each] : attempts_) {
    if (each.times_out_at <= timed_out_by) {
      each.stop_delay.reset();
    }
  }
}

std::optional<stored_message> attempt_slots::kept_reply(const std::string& reminder_key) const {
  const auto find = [&reminder_key](const auto& replies) {
    return replies.contains(reminder_key) ? std::optional(replies.at(reminder_key)) : std::nullopt;
  };
  return kept_ == nullptr ? std::nullopt : kept_->change(find);
}

void attempt_slots::discard_reply(const std::string& reminder_key) const {
  if (kept_ != nullptr) {
    kept_->change([&reminder_key](auto& replies) { replies.erase(reminder_key); });
  }
}

}  // namespace casty::detail
