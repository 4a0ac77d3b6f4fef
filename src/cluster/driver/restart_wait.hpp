/// @file
/// `restart_wait`: keeps the only voter of a stored log from leading before it has met its seeds.
///
/// When nodes stop one after the other, the last one is the only voter. If its machine returns to a
/// snapshot of that time, it would form a second cluster while it is cut off from the real one.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <set>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "cluster/membership/membership_messages.hpp"
#include "net/transport/host_and_port.hpp"

namespace casty::cluster {

class restart_wait {
 public:
  /// With fewer seeds, the loss of one would stop each restart.
  static constexpr std::size_t seeds_min = 3;

  enum class outcome : std::uint8_t {
    waits,
    resumes,  // more than half of the seeds have replied
    joins,    // the cluster has gone on without this log
  };

  /// @param term  The last one of the stored log.
  restart_wait(std::string self, std::vector<std::string> seeds, std::uint64_t cluster_id,
               std::uint64_t term)
      : seeds_(std::move(seeds)), heard_{std::move(self)}, cluster_id_(cluster_id), term_(term) {}

  // No other node can begin a term while this log has the only voter.
  [[nodiscard]] outcome receive(const membership_message& message) {
    const auto* const beat = std::get_if<heartbeat>(&message.content);
    if (beat != nullptr && beat->cluster_id == cluster_id_ && beat->last_term > term_) {
      return outcome::joins;
    }
    if (beat != nullptr || std::holds_alternative<formation_message>(message.content)) {
      heard_.insert(message.from.address);
    }
    return 2 * missing().size() < seeds_.size() ? outcome::resumes : outcome::waits;
  }

  [[nodiscard]] std::vector<std::string> missing() const {
    std::vector<std::string> silent = seeds_;
    std::erase_if(silent, [this](const std::string& seed) {
      return std::ranges::any_of(
          heard_, [&](const std::string& each) { return net::is_same_address(seed, each); });
    });
    return silent;
  }

 private:
  std::vector<std::string> seeds_;
  std::set<std::string> heard_;
  std::uint64_t cluster_id_;
  std::uint64_t term_;
};

}  // namespace casty::cluster
