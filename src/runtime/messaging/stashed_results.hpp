/// @file
/// Keeps the origin of a stashed message, so that cancelling its timer, pipe or watch drops it.
///
/// A handler stashes a new message, which it has made from its parameter. So the worker remembers
/// the origin of the current message, and the first stashed message of that type inherits it.
///
/// All functions run in the turn of the actor.
#pragma once

#include <cstdint>
#include <string_view>
#include <tuple>
#include <utility>

#include <boost/intrusive/set.hpp>

#include "runtime/state/worker.hpp"

namespace casty::detail {

/// The payload of the system message that stands for such a message in the stash or the mailbox.
struct stashed_result {
  using hook =
      boost::intrusive::set_member_hook<boost::intrusive::link_mode<boost::intrusive::auto_unlink>>;
  /// Identifies the timer, the pipe or the watch. Work without a key has the last number 1.
  using source = std::tuple<work_kind, std::string_view, const cell*, std::uint32_t>;

  stashed_result(work_origin from, envelope* carried) noexcept
      : origin(std::move(from)), message(carried) {}
  stashed_result(const stashed_result&) = delete;
  stashed_result& operator=(const stashed_result&) = delete;
  ~stashed_result();  // an unused message becomes a dead letter

  work_origin origin;
  envelope* message;        // null if it was dropped
  bool is_in_stash = true;  // a dropped one stays there, but does not count
  hook of_source;
  hook of_stamp;
};

struct stashed_results {
  struct source_of {
    using type = stashed_result::source;
    [[nodiscard]] type operator()(const stashed_result& result) const noexcept;
  };
  struct stamp_of {
    using type = work_stamp;
    [[nodiscard]] type operator()(const stashed_result& result) const noexcept {
      return result.origin.stamp;
    }
  };
  template <stashed_result::hook stashed_result::* Hook, class Key>
  using index = boost::intrusive::multiset<
      stashed_result, boost::intrusive::member_hook<stashed_result, stashed_result::hook, Hook>,
      boost::intrusive::key_of_value<Key>, boost::intrusive::constant_time_size<false>>;

  // The results that have a message.
  index<&stashed_result::of_source, source_of> by_source;
  index<&stashed_result::of_stamp, stamp_of> by_stamp;
  std::uint32_t dropped_in_stash = 0;
  work_origin of_suspended;  // the origin of the message of a suspended handler
};

[[nodiscard]] stashed_results& results_of(cell* actor);

/// Null if the current message of the actor has no origin.
[[nodiscard]] work_origin* current_origin(const cell* actor) noexcept;

/// Returns the entry for a message that the current handler stashes.
[[nodiscard]] envelope* with_current_origin(cell* actor, envelope* message);
/// Returns the message of an entry that the actor has taken. Null if it was dropped.
[[nodiscard]] envelope* unwrap_stashed_result(worker& worker, envelope* entry) noexcept;

/// For each entry that leaves the stash. False if it was dropped; then it is destroyed.
[[nodiscard]] bool leave_stash(cell* actor, envelope* entry) noexcept;

[[nodiscard]] inline bool has_stashed_results(const cell* actor) noexcept {
  return actor->rare != nullptr && actor->rare->results != nullptr &&
         !actor->rare->results->by_stamp.empty();
}

// The current handler has taken its own message. If it has stashed that, the message stays.

/// Drops the waiting messages of the timer or the pipe with this key. True if there was one.
bool drop_stashed_results(cell* actor, work_kind kind, std::string_view key) noexcept;
/// The same for all work of this kind.
void drop_stashed_results(cell* actor, work_kind kind) noexcept;
/// The same for a watch.
void drop_stashed_results(cell* actor, const actor_key& watched) noexcept;
/// The same for all work that ends.
void drop_stashed_work(cell* actor, const ending_work& ending) noexcept;

}  // namespace casty::detail
