/// @file
/// The disk of a simulated node, which its journals use. Writes take time, may fail, and survive a
/// crash only in part.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>

#include "casty/persistence/journal.hpp"
#include "casty/simulation/node.hpp"
#include "simulation/world.hpp"

namespace casty::simulation {

/// @thread  The thread of the world.
class disk {
 public:
  explicit disk(world& world) noexcept : world_(world) {}
  disk(const disk&) = delete;
  disk& operator=(const disk&) = delete;

  /// Opens the journal with this name, for as long as the process lives.
  [[nodiscard]] journal open(std::string_view name, process_number process);
  void set(disk_state to) noexcept { state_ = to; }
  [[nodiscard]] disk_state state() const noexcept { return state_; }
  /// Called when the process has ended. The first of the operations in progress are done, the
  /// others are not, and none is replied to.
  void end_process();
  void wipe() { kept_.clear(); }

 private:
  friend class disk_journal;

  struct operation {
    // Runs the operation on the stored journal. Replies only if `sends_reply`.
    std::function<void(bool sends_reply)> happens;
    std::function<void(const journal_status& status)> fails;
    bool writes;
  };

  void begin(operation operation, process_number process);
  void finish_first(process_number owner);
  [[nodiscard]] duration takes();

  world& world_;
  disk_state state_ = disk_state::good;
  std::map<std::string, journal, std::less<>> kept_;
  std::deque<operation> in_flight_;
  std::uint64_t process_ = 0;  // the number of the current process
};

}  // namespace casty::simulation
