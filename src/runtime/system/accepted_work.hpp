/// @file
/// The waits of a termination for the work that the system has accepted.
///
/// A node cannot simply wait until it is quiet: other nodes may keep its entities busy, and casty's
/// own actors have work of their own. So it waits for the program's actors and for the shards in
/// turn, until neither has given the other more to do.
#pragma once

#include <cstdint>
#include <functional>
#include <span>

#include "runtime/scheduler/census.hpp"
#include "runtime/system/engine.hpp"

namespace casty::detail {

enum class rest : std::uint8_t {
  of_system,   ///< no actor has anything to do
  of_program,  ///< only entities and casty's own actors have
  none,        ///< the time is over
};

/// Visits the program's actors, without entities. The size of the mailbox is the second argument of
/// `visit`. False if some workers have not replied in time.
///
/// @param locals  The local workers whose top-level actors are visited, too.
bool visit_program(engine& system, std::span<worker* const> locals, duration until,
                   const std::function<void(const cell&, std::uint64_t)>& visit);

/// Handlers that sleep beyond `sleep_limit` are not waited for.
[[nodiscard]] rest wait_for_program(engine& system, duration until, duration sleep_limit);

/// Waits until the program's actors are idle, their tells have reached their entities, and the
/// entities of this node have handled their messages. The node must have shards.
///
/// @param until_for_program  Earlier than `until`, so that an actor that never rests leaves time
///                           for the tells of the others.
void finish_accepted_work(engine& system, duration until_for_program, duration until);

}  // namespace casty::detail
