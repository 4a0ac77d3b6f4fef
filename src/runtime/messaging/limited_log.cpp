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

bool note_logged_reason(system_services& system, std::string_view text, logger::fields fields,
                        std::int64_t now) noexcept try {
  for (const log_field& each : fields) {
    if (each.key == "reason" && each.value.type() == log_value::kind::text) {
      return system.left_out.reasons.admit(text, each.value.text(), now,
                                           logged_reasons::repeats::refused);
    }
  }
  return false;
} catch (const std::bad_alloc&) {
  return false;
}

}  // namespace

void leave_out(system_services& system, const counted_line& line, std::int64_t delay_ns,
               const actor_handle& actor) noexcept try {
  const auto path = [&actor] { return actor.actor == nullptr ? "" : path_text_of(actor); };
  // A message or a timer would make a seeded run depend on the log level. In such a run,
  // `worker_pool::step` writes the counts.
  if (system.log.writes(line.level) &&
      system.left_out.add(line, system.now().count() + delay_ns, path) &&
      !system.platform.scheduler->chooses()) {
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
  const std::int64_t now = system.now().count();
  const bool is_new = system.log.writes(level) && note_logged_reason(system, text, fields, now);
  if (limit.allows(now) || is_new) {
    system.log.write(level, text, fields, path);
  } else {
    leave_out(system, level, text);
  }
}

void log_limited_exception(system_services& system, std::string_view text,
                           const std::exception_ptr& failure, std::string_view path) noexcept try {
  if (!system.log.writes(log_level::error)) {
    return;
  }
  if (system.left_out.reasons.admit(text, text_of_exception(failure), system.now().count(),
                                    logged_reasons::repeats::admitted)) {
    system.log.write_exception(text, failure, path);
  } else {
    leave_out(system, log_level::error, text);
  }
} catch (const std::bad_alloc&) {
  leave_out(system, log_level::error, text);
}

}  // namespace casty::detail
