/// @file
/// The part of one shard in the termination of its node, before the node leaves: see `shard_pass`.
#pragma once

#include <cstdint>
#include <memory>

#include "runtime/services/termination_state.hpp"

namespace casty::sharding {

class shard_runner;

/// A pass has three steps. The waiting tells are passed on, the owner confirms those that have gone
/// to another node, and the entities on this node handle their messages.
///
/// @thread  The one of the shard actor.
class shard_finishing {
 public:
  explicit shard_finishing(shard_runner& runner) noexcept : runner_(&runner) {}

  /// @param has_successor  The pass leaves the entities, and the tells that wait for them, to the
  ///                       hand-off, which passes much of that work to the next owner.
  void begin(std::shared_ptr<detail::shard_pass> pass, bool has_successor);

 private:
  enum class step : std::uint8_t { waiting_tells, confirmation, entities };

  void review();
  void end_pass(bool has_more_work);
  void await_entities();

  shard_runner* runner_;
  std::shared_ptr<detail::shard_pass> pass_;  // null between two passes
  step step_ = step::waiting_tells;
  std::uint64_t passes_ = 0;
  bool has_successor_ = false;
};

}  // namespace casty::sharding
