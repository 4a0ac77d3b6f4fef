/// @file
/// `tracked_call`: the state machine of one call in its runner. No I/O.
///
///              offer           slot             reply             confirmation
///     waiting -------> queued ------> running --------> replied --------------> stored
///        ^                |              |
///        +-- offer ends --+--- failure --+
///
/// A call becomes `replied` from any earlier phase when its time limit is over, or when an
/// abandoned attempt replies. It becomes `stored` from any phase when its entity closes it.
#pragma once

#include <cstdint>
#include <optional>
#include <set>

#include "core/check.hpp"
#include "persistence/entities/call_offer.hpp"
#include "persistence/entities/call_queue.hpp"
#include "runtime/services/node_calls.hpp"
#include "runtime/state/trace_context.hpp"

namespace casty::detail {

enum class call_phase : std::uint8_t {
  waiting,  ///< for the next offer
  queued,   ///< for a slot
  running,  ///< it has a slot; the performer starts once a needed note is stored
  replied,  ///< the runner has the outcome, and repeats it until the entity confirms it
  stored,   ///< the entity needs nothing more, so the runner forgets the call
};

/// The runner's side of a note that the entity may have stored: see call_notes.hpp.
struct open_note {
  node_calls::guard turn;
  node_calls::guard stop_delay;
  duration turn_ends_at;
  std::optional<attempt_step> end = {};  ///< still to be confirmed by the entity
};

struct call_outcome {
  stored_message message;
  node_calls::guard stop_delay;
  bool is_reply = false;
  duration decided_at;
  std::uint64_t reports = 0;  ///< that have carried it
};

class tracked_call {
 public:
  [[nodiscard]] bool is(call_phase wanted) const noexcept { return phase_ == wanted; }
  void become(call_phase next) noexcept {
    CASTY_CHECK(may_become(next), "a call changes only to a successor of its phase");
    phase_ = next;
  }
  /// Whether the runner would lose nothing by forgetting the call.
  [[nodiscard]] bool is_idle() const noexcept {
    return phase_ <= call_phase::queued && open_attempts.empty() && !note && open_report == 0;
  }
  [[nodiscard]] bool has_reply() const noexcept { return outcome && outcome->is_reply; }
  [[nodiscard]] bool has_valid_offer(wall_ms now) const noexcept {
    return now < offer.valid_until && !offer.owner.has_ended();
  }
  [[nodiscard]] bool may_be_attempted(wall_ms now) const noexcept {
    return now < offer.deadline && has_valid_offer(now);
  }

  call_offer offer;  // the last one; it has the call only until its attempt starts
  trace_context trace;
  call_queue::position position;          // while it is queued
  std::uint64_t attempt = 0;              // the last one
  std::set<std::uint64_t> open_attempts;  // including abandoned ones
  bool is_retry = false;
  std::optional<call_outcome> outcome;

  // For a call that another process may have tried.
  bool needs_note = false;  // until this process has survived an attempt
  bool is_suspect = false;
  bool may_run_elsewhere = false;
  duration listens_until;  // for a former owner that reports an attempt
  std::optional<open_note> note;

  // The entity gets one report at a time: an outcome, or a step of a noted attempt.
  std::uint64_t open_report = 0;
  duration next_report_at;

 private:
  [[nodiscard]] bool may_become(call_phase next) const noexcept {
    switch (next) {
      case call_phase::waiting:
        return is(call_phase::queued) || is(call_phase::running);
      case call_phase::queued:  // a suspect gives its slot back
        return is(call_phase::waiting) || is(call_phase::running);
      case call_phase::running:
        return is(call_phase::queued);
      case call_phase::replied:
        return outcome.has_value() && !is(call_phase::stored);
      case call_phase::stored:
        break;
    }
    return true;
  }

  call_phase phase_ = call_phase::waiting;
};

}  // namespace casty::detail
