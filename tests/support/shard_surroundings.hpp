/// @file
/// The world around a simulated process with shards: time, the network, and random numbers.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "support/member_process.hpp"
#include "support/shard_checks.hpp"

namespace support {

class shard_process;

/// The random behavior of entities and their users.
struct shard_habits {
  std::uint32_t shards = 6;
  std::uint32_t entities = 12;
  duration send_interval = duration::milliseconds(25);     // of each process; 0: it sends nothing
  duration passivate_after = duration::milliseconds(500);  // 0: entities run until they end
  duration work_max = duration::nanoseconds(300'000);      // for one message
  double slow = 0;           // the part of the messages that take up to 8 s
  double relays = 0;         // the part after which an entity asks another one of its shard
  double ends = 0;           // the part after which an entity stops by its own decision
  double refuses = 0;        // the part of the requests to stop that find an entity busy
  double repeats = 0;        // the part of the commands that are proposed again, up to 1 s later
  bool remembers = false;    // entities start again after a move of their shard
  duration head_start = {};  // after a pause, the actors continue this long before the membership
};

class shard_surroundings {
 public:
  [[nodiscard]] virtual duration now() const = 0;
  /// Runs some work later, unless the process has ended. It waits while the process is paused.
  virtual void schedule(duration time, shard_process& process, std::function<void()> work) = 0;
  /// The process that runs at a machine, or null.
  [[nodiscard]] virtual shard_process* process_at(std::size_t machine) = 0;
  [[nodiscard]] virtual bool is_connected(std::size_t machine, std::size_t other) const = 0;
  [[nodiscard]] virtual duration paused_until(std::size_t machine) const = 0;
  virtual void propose(std::size_t machine, std::uint64_t token, const cluster::change& wanted) = 0;
  [[nodiscard]] virtual double random_fraction() = 0;
  /// Makes a message a dead letter. If it is a request, the asker is notified.
  virtual void drop(shard_checks::message_id message) = 0;
  [[nodiscard]] std::uint32_t next_incarnation() { return ++incarnations_; }

  [[nodiscard]] duration up_to(duration most) {
    return duration::nanoseconds(
        static_cast<std::int64_t>(static_cast<double>(most.count()) * random_fraction()));
  }

  shard_habits habits = {};
  /// An entity that fails at each start, because of one of its events. Greater than all: none.
  std::uint32_t poisoned = UINT32_MAX;
  shard_checks checks;

 protected:
  explicit shard_surroundings(const shard_habits& chosen)
      : habits(chosen), checks(chosen.shards, chosen.entities) {}
  ~shard_surroundings() = default;

 private:
  std::uint32_t incarnations_ = 0;  // of entities
};

}  // namespace support
