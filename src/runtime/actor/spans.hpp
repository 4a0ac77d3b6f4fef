/// @file
/// The spans of traced handlers.
#pragma once

#include <exception>
#include <string_view>

#include "runtime/state/worker.hpp"

namespace casty::detail {

/// Passes a span that ends now to the hook, if there is one. A span without an id gets one.
///
/// @thread  Any.
void report_span(system_services& system, const actor_handle& actor, const open_span& ended,
                 std::string_view structure = {}) noexcept;
/// Puts a part of the running, untraced handler into a trace. If the handler fails or is destroyed,
/// the worker ends the span.
void begin_inner_span(cell* actor, const trace_context& parent, std::string_view name) noexcept;
void end_inner_span(cell* actor, std::string_view error) noexcept;
/// Gives the span of the current handler an error, if there is a span.
void fail_span(cell* actor, const std::exception_ptr& failure) noexcept;
/// Ends the span of a suspended handler that will not resume.
void abandon_span(worker& worker, cell* actor) noexcept;

}  // namespace casty::detail
