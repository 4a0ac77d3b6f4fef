/// @file
/// Keeps the origin of a stashed message, so that cancelling its timer, pipe or watch drops it.
///
/// A handler stashes a new message, which it has made from its parameter. So the worker remembers
/// the origin of the current message, and the first stashed message of that type inherits it.
///
/// All functions run in the turn of the actor.
#pragma once

#include <functional>
#include <string_view>
#include <utility>

#include <boost/intrusive/list.hpp>

#include "runtime/state/worker.hpp"

namespace casty::detail {

/// The payload of the system message that stands for such a message in the stash or the mailbox.
struct stashed_result
    : boost::intrusive::list_base_hook<boost::intrusive::link_mode<boost::intrusive::auto_unlink>> {
  stashed_result(work_origin from, envelope* carried) noexcept
      : origin(std::move(from)), message(carried) {}
  stashed_result(const stashed_result&) = delete;
  stashed_result& operator=(const stashed_result&) = delete;
  ~stashed_result();  // an unused message becomes a dead letter

  work_origin origin;
  envelope* message;  // null if it was dropped after it had left the stash
};

struct stashed_results {
  boost::intrusive::list<stashed_result, boost::intrusive::constant_time_size<false>> waiting;
  work_origin of_suspended;  // the origin of the message of a suspended handler
};

[[nodiscard]] stashed_results& results_of(cell* actor);

/// Null if the current message of the actor has no origin.
[[nodiscard]] work_origin* current_origin(const cell* actor) noexcept;

/// Returns the entry for a message that the current handler stashes.
[[nodiscard]] envelope* with_current_origin(cell* actor, envelope* message);
/// Returns the message of an entry that the actor has taken. Null if it was dropped.
[[nodiscard]] envelope* unwrap_stashed_result(worker& worker, envelope* entry) noexcept;

using origin_test = std::function<bool(const work_origin&)>;

[[nodiscard]] inline bool has_stashed_results(const cell* actor) noexcept {
  return actor->rare != nullptr && actor->rare->results != nullptr &&
         !actor->rare->results->waiting.empty();
}
/// Drops the waiting messages whose origin matches. Returns true if there was one.
///
/// The current handler has taken its own message. If it has stashed that, the message stays.
bool drop_stashed_results(cell* actor, const origin_test& matches) noexcept;
/// The same for the timer or the pipe with this key.
bool drop_stashed_results(cell* actor, work_kind kind, std::string_view key) noexcept;

}  // namespace casty::detail
