/// @file
/// The actor that runs the attempts of one kind of call on a node, and limits their number.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "casty/core/behavior.hpp"
#include "casty/persistence/calls.hpp"
#include "persistence/messages/wake_host.hpp"

namespace casty::detail {

struct call_meter;

/// Permits one attempt. The runner ignores it while the call has an attempt, or waits for one.
struct call_offer {
  std::string reminder_key;
  std::string entity;  // its id
  stored_message call;
  wall_ms began = 0;
  wall_ms valid_until = 0;
};

/// Passes a call of the kind `outcome` to the entity with this id. It may be lost.
using outcome_sender = std::function<void(const std::string& id, open_task&& outcome)>;

struct runner_settings {
  std::shared_ptr<const performer> function;
  std::shared_ptr<call_meter> meter;
  std::string prefix;  // of the names of the entities
  outcome_sender send;
};

[[nodiscard]] behavior_base call_runner(runner_settings settings);
void offer_call(const actor_handle& runner, call_offer offer);

}  // namespace casty::detail
