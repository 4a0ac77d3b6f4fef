/// @file
/// The run queue of a worker: the actors that wait for their turns.
#pragma once

#include "core/assert.hpp"
#include "runtime/state/cell.hpp"

namespace casty::detail {

// Actors that have something to do, linked by `run_next`. `end_` points to the last link, whose
// value is never read, so that `append` needs no branch.
class run_queue {
 public:
  run_queue() noexcept = default;
  run_queue(const run_queue&) = delete;
  run_queue& operator=(const run_queue&) = delete;

  [[nodiscard]] bool empty() const noexcept { return end_ == &first_; }
  void append(cell* actor) noexcept {
    *end_ = actor;
    end_ = &actor->run_next;
  }
  [[nodiscard]] cell* take_first() noexcept {
    CASTY_ASSERT(!empty(), "an actor is taken only from a queue that has one");
    cell* taken = first_;
    if (end_ == &taken->run_next) {
      end_ = &first_;
    } else {
      first_ = taken->run_next;
    }
    return taken;
  }
  [[nodiscard]] const cell* first() const noexcept { return first_; }
  // Empties the queue, after another one has taken its actors with `prepend`.
  void clear() noexcept { end_ = &first_; }
  // Puts the actors of another queue, which is not used afterwards, before these.
  void prepend(run_queue& earlier) noexcept {
    *earlier.end_ = first_;
    end_ = empty() && !earlier.empty() ? earlier.end_ : end_;
    first_ = earlier.first_;
  }
  // Calls `takes` with each of the first `most` actors. If it returns true, the actor has left the
  // queue, and `takes` may have used its link.
  template <class Takes>
  void remove_if(unsigned most, const Takes& takes) {
    for (cell** link = &first_; link != end_ && most > 0; --most) {
      cell* const actor = *link;
      const bool is_last = end_ == &actor->run_next;
      cell* const next = is_last ? nullptr : actor->run_next;
      if (!takes(actor)) {
        link = &actor->run_next;
      } else if (is_last) {
        end_ = link;
      } else {
        *link = next;
      }
    }
  }
  // The number of actors, counted up to `most`.
  [[nodiscard]] unsigned count(unsigned most) const noexcept {
    unsigned counted = 0;
    for (cell* const* link = &first_; link != end_ && counted < most; ++counted) {
      link = &(*link)->run_next;
    }
    return counted;
  }
  // Calls `use` with each of the first `most` actors.
  template <class Use>
  void visit(unsigned most, const Use& use) const {
    for (cell* const* link = &first_; link != end_ && most > 0; --most) {
      use(*link);
      link = &(*link)->run_next;
    }
  }
  // Takes the actor at `position`, which is less than the number of actors.
  [[nodiscard]] cell* take(unsigned position) noexcept {
    cell** link = &first_;
    for (; position > 0; --position) {
      link = &(*link)->run_next;
    }
    cell* taken = *link;
    if (end_ == &taken->run_next) {
      end_ = link;
    } else {
      *link = taken->run_next;
    }
    return taken;
  }

 private:
  cell* first_ = nullptr;
  cell** end_ = &first_;
};

}  // namespace casty::detail
