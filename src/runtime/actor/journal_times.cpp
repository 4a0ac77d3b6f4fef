#include "runtime/actor/journal_times.hpp"

#include <array>

#include "runtime/actor/spans.hpp"
#include "runtime/messaging/ask.hpp"
#include "runtime/messaging/ask_errors.hpp"
#include "runtime/messaging/limited_log.hpp"
#include "runtime/services/system_services.hpp"

namespace casty::detail {

namespace {

constexpr std::string_view span_prefix = "journal ";
constexpr std::array<std::string_view, journal_operations> span_names{
    "journal persist", "journal load", "journal snapshot", "journal admit"};

[[nodiscard]] std::int64_t begin_of(const journal_call& call) noexcept {
  return std::int64_t{call.began_us} * 1000;
}

// 0 if no observer has a name for it.
std::uint8_t number_of_journal(const system_measures& measures, const void* journal) noexcept {
  for (std::size_t at = 0; at < named_journals_max; ++at) {
    const void* const named = measures.named_journals[at].load();
    if (named == nullptr || named == journal) {
      return named == nullptr ? 0 : static_cast<std::uint8_t>(at + 1);
    }
  }
  return 0;
}

void add_journal_failure(worker& worker, std::size_t number, errc failure,
                         std::string_view reason) {
  system_measures& measures = worker.system.measures;
  const std::string name = measures.journal_names.change([number](const auto& names) {
    return number == 0 || number > names.size() ? "other" : names[number - 1].name;
  });
  measures.failing_journals.add(
      worker.now, name,
      reason.starts_with("casty: ")
          ? std::string(reason)
          : std::string(to_string(failure)) + (reason.empty() ? "" : ": ") + std::string(reason));
}

void report_slow_call(worker& worker, const cell* actor, std::string_view text) noexcept {
  system_services& system = worker.system;
  const journal_call call = actor->rare->journal;
  const stall found{shown_path_of(system, handle_of(actor)),
                    std::string(name_of_operation(call.operation)), worker.now - begin_of(call),
                    worker.now};
  system.measures.slow_journal.change([&](std::optional<stall>& last) { last = found; });
  log_limited(system, system.measures.journal_log, log_level::warning, text,
              {{"operation", found.activity}, {"seconds", rounded_seconds(found.lasted_ns)}},
              found.actor);
}

void check_open_calls(worker& worker, worker_timer& expired) noexcept;

void check_later(worker& worker) noexcept {
  worker_timer& timer = worker.stats.journal_check;
  timer.due = worker.now + stall_ns / 2;
  timer.on_expired = &check_open_calls;
  worker.timers.set(timer);
}

// Each operation is an ask with a timeout. An actor that has migrated since is reported when its
// operation ends.
void check_open_calls(worker& worker, worker_timer& /*expired*/) noexcept {
  const cell* oldest = nullptr;
  worker.ask_timeouts.visit([&](timer_node& timer) {
    const ask_state* const block = ask_of(&timer);
    const cell* const actor = block->head.actor;
    if (!block->of_thread && load(actor->owner) == worker.inbox &&
        load(actor->generation) == block->head.generation && actor->rare->journal.is_open &&
        (oldest == nullptr || begin_of(actor->rare->journal) < begin_of(oldest->rare->journal))) {
      oldest = actor;
    }
  });
  if (oldest == nullptr) {
    return;
  }
  check_later(worker);
  if (worker.now - begin_of(oldest->rare->journal) > stall_ns) {
    report_slow_call(worker, oldest, "the journal has not replied yet");
  }
}

}  // namespace

std::string_view name_of_operation(journal_operation operation) noexcept {
  return span_names[static_cast<std::size_t>(operation)].substr(span_prefix.size());
}

// The timer would change the runs of seeds, so only the default platform gets it.
void begin_journal_call(cell* actor, const void* journal, journal_operation operation) {
  worker& worker = *worker::current();
  const std::uint8_t number = number_of_journal(worker.system.measures, journal);
  journal_call& call = rare_data_of(actor).journal;
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wconversion"  // to bit-fields that are wide enough
  call.began_us = (current_trace.is_active() ? worker.system.now().count() : worker.now) / 1000;
  call.journal = number;
#pragma GCC diagnostic pop
  call.operation = operation;
  call.is_open = true;
  if (!timer_wheel::is_set(worker.stats.journal_check) && worker.system.owned_platform != nullptr) {
    check_later(worker);
  }
}

void time_pending_journal_call(cell* actor) noexcept {
  if (!current_trace.is_active()) {
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wconversion"
    actor->rare->journal.began_us = worker::current()->system.now().count() / 1000;
#pragma GCC diagnostic pop
  }
}

// A reply that has waited for a long handler says nothing about the journal.
void end_journal_call(cell* actor, std::uint64_t events, errc failure,
                      std::string_view reason) noexcept {
  if (actor->rare == nullptr || !actor->rare->journal.is_open) {
    return;
  }
  worker& worker = *worker::current();
  const journal_call call = actor->rare->journal;
  actor->rare->journal.is_open = false;
  const auto operation = static_cast<std::size_t>(call.operation);
  journal_stats& stats = worker.stats.journals[call.journal];
  if (failure != errc{}) [[unlikely]] {
    ++stats.failures[operation];
    if (failure != errc::conflict && failure != errc::corrupt) {  // those concern one entity
      add_journal_failure(worker, call.journal, failure, reason);
    }
  } else if (call.operation == journal_operation::persist) {
    stats.events += events;
  }
  if (begin_of(call) + 1000 > worker.stats.long_round_ended) [[likely]] {
    stats.times[operation].add(worker.now - begin_of(call));
    if (worker.now - begin_of(call) > stall_ns) [[unlikely]] {
      report_slow_call(worker, actor, "the journal has replied slowly");
    }
  }
  if (current_trace.is_active()) [[unlikely]] {
    report_span(worker.system, handle_of(actor),
                {.parent = current_trace,
                 .name = std::string(span_names[operation]),
                 .began = begin_of(call),
                 .error = failure == errc{} ? "" : std::string(to_string(failure))});
  }
}

void note_journal_failure(const void* journal, errc failure, std::string_view reason) {
  worker& worker = *worker::current();
  add_journal_failure(worker, number_of_journal(worker.system.measures, journal), failure, reason);
}

void note_recovery(cell* actor, std::int64_t began) noexcept {
  worker& worker = *worker::current();
  worker.stats.journals[actor->rare->journal.journal].recoveries.add(worker.system.now().count() -
                                                                     began);
}

}  // namespace casty::detail
