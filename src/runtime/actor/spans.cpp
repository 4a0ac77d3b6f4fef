// A traced handler has a turn of its own: `enter_trace` ends the turn after the handler, and the
// end of the turn calls `leave_trace`. So the loop over untraced messages has no further check.
#include "runtime/actor/spans.hpp"

#include <algorithm>
#include <memory>
#include <utility>

#include "casty/runtime/trace.hpp"
#include "core/hex_text.hpp"
#include "runtime/messaging/ask_errors.hpp"
#include "runtime/messaging/traced_messages.hpp"
#include "runtime/services/system_services.hpp"

namespace casty::detail {

namespace {

// Shard actors and proxies only pass a message on.
[[nodiscard]] bool is_relayed(const cell* actor, const envelope* message) noexcept {
  const std::string_view name = message->operations->name;
  const path_step* const step = actor->rare->path;
  return name.starts_with("routed<") || name == "shard_event" ||
         (step != nullptr && step->above == nullptr);
}

[[nodiscard]] std::uint64_t new_span_id(const system_services& system) noexcept {
  return std::max<std::uint64_t>(system.platform.random->next(), 1);
}

// Returns the context for the work within the span.
[[nodiscard]] trace_context open_span_of(system_services& system, cell* actor,
                                         trace_context context, std::string_view name) noexcept {
  if (context.is_sampled() && system.measures.spans_to.get() != nullptr) {
    const std::int64_t began = system.now().count();
    const open_span& opened = actor->rare->traces->span.emplace(
        open_span{context, new_span_id(system), std::string(name), began,
                  std::max<std::int64_t>(began - context.sent_at, 0)});
    context.span = opened.id;
  }
  context.sent_at = 0;
  return context;
}

void end_span(worker& worker, cell* actor) noexcept {
  actor_traces& traces = *actor->rare->traces;
  traces.suspended = {};
  if (const std::optional<open_span> ended = std::exchange(traces.span, std::nullopt)) {
    report_span(worker.system, handle_of(actor), *ended);
  }
  if (traces.piped.empty()) {
    actor->rare->traces.reset();
  }
}

void end_span_with_error(worker& worker, cell* actor, std::string_view error) noexcept {
  if (actor->rare == nullptr || actor->rare->traces == nullptr) {
    return;
  }
  if (std::optional<open_span>& open = actor->rare->traces->span) {
    open->error = error;
  }
  end_span(worker, actor);
}

}  // namespace

void worker::enter_trace(cell* actor) noexcept {
  if (rare_data& rare = rare_data_of(actor); rare.traces == nullptr) {
    rare.traces = std::make_unique<actor_traces>();
  }
  actor->flags |= yielding;
  is_in_trace_ = true;
}

void worker::begin_span(cell* actor, envelope* message) noexcept {
  const trace_context context = detach_trace(message);
  enter_trace(actor);
  set_trace(is_relayed(actor, message)
                ? context
                : open_span_of(system, actor, context, message->operations->name));
}

void begin_inner_span(cell* actor, const trace_context& parent, std::string_view name) noexcept {
  if (parent.is_active()) {
    worker& worker = *worker::current();
    worker.enter_trace(actor);
    trace_context context = parent;
    context.sent_at = worker.system.now().count();
    set_trace(open_span_of(worker.system, actor, context, name));
  }
}

void end_inner_span(cell* actor, std::string_view error) noexcept {
  set_trace({});
  end_span_with_error(*worker::current(), actor, error);
}

void worker::resume_trace(cell* actor) noexcept {
  enter_trace(actor);
  set_trace(actor->rare->traces->suspended);
}

void worker::leave_trace(cell* actor) noexcept {
  is_in_trace_ = false;
  const trace_context left = current_trace;
  set_trace({});
  if (actor->rare == nullptr || actor->rare->traces == nullptr) {
    return;
  }
  if ((actor->flags & waiting) != 0) {
    actor->rare->traces->suspended = left;
  } else {
    end_span(*this, actor);
  }
}

void report_span(system_services& system, const actor_handle& actor, const open_span& ended,
                 std::string_view structure) noexcept {
  const std::shared_ptr<const system_measures::span_hook> hook = system.measures.spans_to.get();
  if (hook == nullptr || !ended.parent.is_sampled()) {
    return;
  }
  const trace_switch untraced;  // the hook may send messages
  const no_turn outside;
  try {
    (*hook)({.trace_id = ended.parent.trace_id(),
             .span_id = hex_of_number(ended.id != 0 ? ended.id : new_span_id(system)),
             .parent_id = ended.parent.span == 0 ? "" : hex_of_number(ended.parent.span),
             .name = ended.name,
             .system = system.name,
             .actor = actor.actor == nullptr ? "" : shown_path_of(system, actor),
             .waited = duration::nanoseconds(ended.waited),
             .took = system.now() - duration::nanoseconds(ended.began),
             .error = ended.error,
             .structure = structure});
  } catch (...) {
    return;  // an actor does not fail because of its trace
  }
}

void fail_span(cell* actor, const std::exception_ptr& failure) noexcept {
  if (actor->rare == nullptr || actor->rare->traces == nullptr) {
    return;
  }
  if (std::optional<open_span>& open = actor->rare->traces->span) {
    open->error = text_of_exception(failure);
  }
}

void abandon_span(worker& worker, cell* actor) noexcept {
  end_span_with_error(worker, actor,
                      "the actor has stopped or restarted while the handler was suspended");
}

}  // namespace casty::detail
