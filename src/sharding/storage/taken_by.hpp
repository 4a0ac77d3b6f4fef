/// @file
/// `taken_by`: a handler for an actor whose state is an object with overloads of `take`.
#pragma once

#include <memory>
#include <utility>

#include "casty/actor.hpp"

namespace casty::sharding {

/// The handler passes its message to `state->take`, and keeps the behavior.
template <class Message, class State>
[[nodiscard]] auto taken_by(std::shared_ptr<State> state) {
  return [state = std::move(state)](Message&& message) {
    state->take(std::move(message));
    return behaviors::same;
  };
}

}  // namespace casty::sharding
