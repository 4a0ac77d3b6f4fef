#include "runtime/messaging/traced_messages.hpp"

#include <algorithm>
#include <mutex>
#include <new>
#include <unordered_map>

#include "core/fork_locks.hpp"
#include "runtime/messaging/inflight_sends.hpp"
#include "runtime/services/system_services.hpp"
#include "runtime/state/worker.hpp"

namespace casty::detail {

namespace {

// An entry stays if its message is destroyed without a handler and without becoming a dead letter.
// The next traced message in the same block replaces it.
struct trace_table {
  std::mutex mutex;
  std::unordered_map<const envelope*, trace_context> contexts;
};

// Never destroyed: threads may send after `main`.
std::array<trace_table, 16>& trace_tables() {
  static auto* const tables = new std::array<trace_table, 16>;
  return *tables;
}

trace_table& table_for(const envelope* message) {
  auto& tables = trace_tables();
  return tables[reinterpret_cast<std::uintptr_t>(message) / block_unit % tables.size()];
}

[[gnu::constructor]] void hold_traces_during_fork() {
  for (trace_table& each : trace_tables()) {
    hold_during_fork(each.mutex);
  }
}

void attach(envelope* message, trace_context context) noexcept {
  context.ends_with_send = false;
  if (context.sent_at == 0) {
    use_system_of(*home_of(message->actor),
                  [&](const system_services& system) { context.sent_at = system.now().count(); });
  }
  try {
    trace_table& table = table_for(message);
    const std::lock_guard lock(table.mutex);
    table.contexts.insert_or_assign(message, context);
    message->flags |= traced_flag;
  } catch (const std::bad_alloc&) {
    return;  // the message matters more than its trace
  }
}

}  // namespace

void attach_current_trace(envelope* message) noexcept {
  if (message->kind != envelope_kind::message && message->kind != envelope_kind::urgent) {
    return;
  }
  attach(message, current_trace);
  if (current_trace.ends_with_send) {
    set_trace({});
  }
}

trace_context detach_trace(envelope* message) noexcept {
  message->flags &= static_cast<std::uint8_t>(~traced_flag);
  trace_table& table = table_for(message);
  const std::lock_guard lock(table.mutex);
  const auto found = table.contexts.extract(message);
  return found.empty() ? trace_context() : found.mapped();
}

void keep_trace_of_pipe(cell* actor, const pipe* mapper) noexcept {
  if (actor->rare->traces != nullptr) {
    trace_context kept = current_trace;
    kept.sent_at = 0;
    actor->rare->traces->piped.insert_or_assign(mapper, kept);
  }
}

void attach_trace_of_pipe(cell* actor, const pipe* mapper, envelope* made) noexcept {
  auto& piped = actor->rare->traces->piped;
  const auto found = piped.find(mapper);
  if (found == piped.end()) {
    return;
  }
  if (made != nullptr) {
    attach(made, found->second);
  }
  piped.erase(found);
}

// An actor's trace belongs to its turn, so only other threads begin one here.
void sample_trace(system_services& system) noexcept {
  const double share = system.measures.traced_share.load(std::memory_order_relaxed);
  if (share == 0 || current_trace.is_active() || worker::is_worker_thread()) {
    return;
  }
  random& generator = *system.platform.random;
  if (static_cast<double>(generator.next() >> 11U) < share * 0x1p53) {
    set_trace({.high = generator.next(), .low = generator.next() | 1U, .ends_with_send = true});
  }
}

}  // namespace casty::detail
