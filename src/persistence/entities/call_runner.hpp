/// @file
/// The actor that takes the calls of one performer on a node from their offer to their outcome.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "casty/core/behavior.hpp"
#include "casty/persistence/calls.hpp"
#include "persistence/entities/attempt_slots.hpp"
#include "persistence/entities/call_offer.hpp"
#include "persistence/messages/wake_host.hpp"
#include "runtime/services/measures.hpp"

namespace casty::detail {

/// Passes an outcome or a step of an attempt to the entity with this id. It may be lost.
using outcome_sender = std::function<void(const std::string& id, open_task&& outcome)>;

struct runner_settings {
  std::shared_ptr<const performer> function;
  std::shared_ptr<call_meter> meter;
  std::string prefix;  // of the names of the entities
  outcome_sender send;
  std::shared_ptr<kept_replies> kept = {};  // only for the runner of a single actor
};

[[nodiscard]] behavior_base call_runner(runner_settings settings);
void offer_call(const actor_handle& runner, call_offer offer);
void notify_runner(const actor_handle& runner, call_notice notice);

}  // namespace casty::detail
