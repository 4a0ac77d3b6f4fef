/// @file
/// Traces: follow a request through actors, journals and nodes, with the context of W3C.
///
/// Not part of `casty/actor.hpp`.
#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

#include "casty/core/duration.hpp"

namespace casty {

class actor_system;

/// The treatment of a `traceparent` without the flag `sampled`.
enum class unsampled_trace : std::uint8_t {
  ignore,   ///< the scope has no effect
  pass_on,  ///< handlers get the header, but give no spans; messages cost as much as traced ones
};

/// While it exists, the messages that this thread sends belong to a trace, and so do the messages
/// that their handlers send. In a handler, it may span a `co_await`.
class trace_scope {
 public:
  /// @param traceparent  The HTTP header of that name. The scope has no effect if the text is
  ///                     invalid.
  explicit trace_scope(std::string_view traceparent,
                       unsampled_trace unsampled = unsampled_trace::ignore) noexcept;
  trace_scope(const trace_scope&) = delete;
  trace_scope& operator=(const trace_scope&) = delete;
  ~trace_scope();

 private:
  std::array<std::uint64_t, 4> own_ = {};
  std::array<std::uint64_t, 4> outer_ = {};
};

/// The header `traceparent` for a call that the running handler makes. Empty outside of a trace.
[[nodiscard]] std::string current_traceparent();

/// One handler, or one operation of a journal or on distributed data, that has just ended. Valid
/// only during the call of the hook.
struct span {
  std::string_view trace_id;   ///< 32 hexadecimal digits
  std::string_view span_id;    ///< 16 hexadecimal digits
  std::string_view parent_id;  ///< likewise; empty if casty has begun the trace with this span
  std::string_view name;       ///< the type of the message, "journal persist", "map put" and so on
  std::string_view system;
  std::string_view actor;           ///< its path; empty for an operation of an ordinary thread
  duration waited;                  ///< the time of the message in the mailboxes of this node
  duration took;                    ///< from the begin of the handler until now
  std::string_view error;           ///< empty unless it has failed
  std::string_view structure = {};  ///< the name of the map, queue and so on
};

struct trace_options {
  /// Receives the spans. Any thread may call it, several at once. Its exceptions are ignored.
  /// Without it, the system only passes traces on.
  std::function<void(const span&)> spans_to = {};
  /// The share of asks from threads outside of actors that begin a trace, from 0 to 1.
  double share = 0;
};

/// Replaces the options for traces. A worker may still call the former hook afterwards.
///
/// @throws  `casty::error` with bad_argument if `share` is not between 0 and 1.
void set_tracing(actor_system& system, trace_options options);

}  // namespace casty
