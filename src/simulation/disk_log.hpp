/// @file
/// The `data_dir` of a simulated node: its agreed log on its simulated disk.
#pragma once

#include <functional>
#include <memory>

#include "consensus/log_volume.hpp"
#include "simulation/disk.hpp"
#include "simulation/node_scheduler.hpp"
#include "simulation/world.hpp"

namespace casty::simulation {

/// Gives one process access to the log. Writes wait in the same queue as those of the journals on
/// the disk, and have the same faults.
///
/// @thread  The thread of the world.
class disk_log final : public consensus::log_volume {
 public:
  disk_log(world& world, disk& disk, const node_scheduler& process) noexcept
      : world_(world), disk_(disk), process_(process) {}

  [[nodiscard]] std::unique_ptr<consensus::raft_storage> open(
      std::function<void()> after_write) override;
  [[nodiscard]] disk& device() const noexcept { return disk_; }

 private:
  class storage;
  struct open_file;

  world& world_;
  disk& disk_;
  const node_scheduler& process_;
  std::weak_ptr<open_file> file_;
};

}  // namespace casty::simulation
