/// @file
/// Waits for replies without a timeout. Signals can still interrupt the wait.
#pragma once

#include <functional>
#include <string>
#include <utility>

#include "casty/actor.hpp"

#include "ledger/failure_note.hpp"

namespace ledger {

/// Waits for the reply without a timeout.
///
/// @param look  Called about once a second during the wait. If it throws, the ask is abandoned.
template <class Answer>
[[nodiscard]] casty::result<Answer> wait_with_looks(casty::future<Answer> asked,
                                                    const std::function<void()>& look) {
  constexpr casty::duration look_after = casty::duration::seconds(1);
  asked = std::move(asked).within(casty::duration::max());
  while (!asked.is_ready_within(look_after)) {
    look();
  }
  return asked.wait();
}

/// Waits for the reply of an actor with a journal.
///
/// @throws  std::runtime_error with the reason if there is no reply.
template <class Answer>
[[nodiscard]] Answer answer_of(casty::actor_system& system, const failure_note& failure,
                               casty::future<Answer> asked, const std::function<void()>& look) {
  casty::result<Answer> answer = wait_with_looks(std::move(asked), look);
  if (!answer) {
    failure.explain(system,
                    "the journal does not reply: " + std::string(to_string(answer.error())));
  }
  return std::move(*answer);
}

}  // namespace ledger
