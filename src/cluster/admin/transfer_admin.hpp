/// @file
/// Carries out `casty cluster export`, `import` and `resume`, and keeps their progress.
#pragma once

#include <cstdint>
#include <deque>
#include <memory>
#include <string>

#include "casty/actor.hpp"
#include "cluster/services/node_services.hpp"

namespace casty::cluster {

/// The results are JSON objects that describe a transfer. Functions throw `request_refusal`.
///
/// @thread  The event loop.
class transfer_admin {
 public:
  transfer_admin(actor_system& node, const node_transfers& shared) noexcept
      : node_(node), shared_(shared) {}

  /// Whether a transfer with this order has begun, and has not ended.
  [[nodiscard]] bool runs(const std::string& order) const;
  /// @param order  An `observe::query`. Its path is the command. The lists `path`, `skip`,
  ///               `skip_name`, `from` and `to` are numbered: `export?path0=/a&skip0=carts&final`.
  void begin(duration now, const std::string& order);
  [[nodiscard]] std::string describe(const std::string& id) const;
  /// `null` if there was none.
  [[nodiscard]] std::string describe_last() const;
  /// Also true for a transfer that the program of the node has begun.
  [[nodiscard]] bool is_busy() const noexcept { return shared_.is_running; }

 private:
  struct transfer;

  actor_system& node_;
  const node_transfers& shared_;
  std::deque<std::shared_ptr<transfer>> transfers_;  // the last ones
  std::int64_t last_id_ = 0;  // from the clock, so that a restarted node does not repeat it
};

}  // namespace casty::cluster
