#include "runtime/messaging/limited_log.hpp"

#include <new>

#include "runtime/messaging/ask_errors.hpp"
#include "runtime/messaging/delivery.hpp"
#include "runtime/state/worker.hpp"

namespace casty::detail {

namespace {

constexpr std::int64_t count_check_interval_ns = 500'000'000;

void check_counts_later(worker& first) noexcept {
  worker_timer& timer = first.system.left_out.timer;
  timer_wheel::cancel(timer);
  timer.due = first.now + count_check_interval_ns;
  timer.on_expired = [](worker& owner, worker_timer& /*expired*/) noexcept {
    if (owner.system.left_out.write_due(owner.system.log, owner.now)) {
      check_counts_later(owner);
    }
  };
  first.timers.set(timer);
}

}  // namespace

void leave_out(system_services& system, const counted_line& line, std::int64_t delay_ns,
               const actor_handle& actor) noexcept try {
  const auto path = [&actor] { return actor.actor == nullptr ? "" : path_text_of(actor); };
  if (system.log.writes(line.level) &&
      system.left_out.add(line, system.now().count() + delay_ns, path)) {
    const auto begin = [](worker& first, cell* /*actor*/, worker_call& /*call*/) {
      check_counts_later(first);
    };
    send_to(*system.first_inbox,
            make_system_message<worker_call>(system_message::call, actor_handle{}, +begin));
  }
} catch (const std::bad_alloc&) {
  return;  // the count lacks this line
}

void leave_out(system_services& system, log_level level, std::string_view text) noexcept {
  leave_out(system, {level, "similar lines were left out", {"line", text}}, stall_log_interval_ns);
}

void log_limited(system_services& system, log_limit& limit, log_level level, std::string_view text,
                 logger::fields fields, std::string_view path) noexcept {
  if (limit.allows(system.now().count())) {
    system.log.write(level, text, fields, path);
  } else {
    leave_out(system, level, text);
  }
}

}  // namespace casty::detail
