/// @file
/// `simulation::node`: a simulated node with its process, clock and disk.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "casty/cluster.hpp"
#include "casty/persistence/journal.hpp"

namespace casty::simulation {

enum class disk_state : std::uint8_t {
  good,
  slow,           ///< operations take a hundred times as long
  failing,        ///< writes fail, but the data may be on the disk
  full,           ///< writes fail, and the data is not on the disk
  unreadable,     ///< reads of journals fail
  failing_syncs,  ///< syncs fail, which a journal treats like failed writes
};

/// The parts of a disk that `node::restore_disk` replaces.
enum class disk_parts : std::uint8_t {
  everything,
  journals,  ///< `data_dir` stays as it is
};

struct disk_content;

/// The content of a disk at one moment, from `node::save_disk`. It never changes, and can be
/// restored any number of times, on any node. A default-constructed image is an empty disk.
class disk_image {
 private:
  friend class node;

  std::shared_ptr<const disk_content> content_;
};

/// HOST:PORT of the node with this number, after all restarts: "node2:1".
[[nodiscard]] std::string address_of(unsigned number);

namespace detail {
struct run_state;
}  // namespace detail

/// A machine that runs one process at a time.
///
/// @thread  The thread of the run.
class node {
 public:
  // Created by a run.
  node(detail::run_state& run, unsigned number);
  node(const node&) = delete;
  node& operator=(const node&) = delete;
  ~node();

  /// Counted from 0.
  [[nodiscard]] unsigned number() const noexcept;
  /// The same as `address_of`.
  [[nodiscard]] const std::string& address() const noexcept;
  /// The number of times that the process of this node was started.
  [[nodiscard]] unsigned starts() const noexcept;
  [[nodiscard]] bool is_up() const noexcept;
  [[nodiscard]] bool is_paused() const noexcept;

  /// The actor system of the current process. Each start creates another one.
  ///
  /// @throws  `casty::error` with unavailable if the node is down.
  [[nodiscard]] clustered_actor_system& system() const;
  /// See `options::clients`.
  [[nodiscard]] bool is_client() const noexcept;
  /// The same system, as a client. The program of a node must not wait for its futures.
  ///
  /// @throws  Like `system`, and with bad_argument unless the node `is_client`.
  [[nodiscard]] cluster_client& client() const { return client_of(system()); }
  /// Opens a journal on the disk of this machine. Later processes of the node that open the same
  /// name get the stored data. Each operation takes up to 2 ms, and operations are executed in
  /// order. If the process is killed during a write, a prefix of the data is written. For SQLite
  /// journals, use `testkit::faulty_disk`.
  [[nodiscard]] casty::journal journal(std::string_view name) const;
  /// Opens a journal in the simulated database that all nodes use, as they would use PostgreSQL.
  /// All processes that open the same name get the same data, and `admit` fences former writers.
  /// Each call takes up to 2 ms, and the calls of a process are executed in order. If the process
  /// is killed, the first part of its open calls is executed. Faults of the network and of disks
  /// do not affect the database: see `cluster::set_database`.
  ///
  /// @throws  `casty::error` with unavailable if the node is down.
  [[nodiscard]] casty::journal shared_journal(std::string_view name) const;
  /// A random number, derived from the seed. For random decisions of the program.
  [[nodiscard]] std::uint64_t random() const noexcept;

  /// Ends the process immediately. No actor of it runs any more, and no hooks run. If the links
  /// allow it, peers see their connections close; data in transit may arrive before or be lost.
  /// Futures of the system end.
  ///
  /// The destructors of objects in actors do run. An actor that kills its own node finishes its
  /// turn, but this has no effect outside.
  void kill();
  /// Ends the process and its machine. Peers get no notice.
  void cut_power();
  /// Terminates the process like the destructor of its system: messages of its actors are still
  /// sent, for at most one second.
  void stop();
  /// Starts a new process, which runs the program from its beginning.
  void start();
  /// Time passes, but the process does nothing until `resume`.
  void pause();
  void resume();
  /// Erases the disk, with its journals and `data_dir`. The node must be down.
  void wipe_disk();
  /// Copies the disk: its journals with their replicated events, and `data_dir`. The node may be
  /// up; then the image lacks the writes that are in progress.
  [[nodiscard]] disk_image save_disk() const;
  /// Replaces the content of the disk, as an operator does who puts older files back. Journals that
  /// are not in the image are erased.
  ///
  /// @throws  `casty::error` with bad_argument if the node is up.
  void restore_disk(const disk_image& image, disk_parts parts = disk_parts::everything);
  void set_disk(disk_state to);
  /// Damages a random copy of a replicated shard on the disk, so that it cannot be read any more.
  /// The node finds that at its next read of the copy, or within some seconds.
  ///
  /// @returns  False if the disk has no intact copy with records.
  bool damage_copy();
  /// Adds this time to each operation of the disk, also to the one in progress, until the next call
  /// or `cluster::heal`. Operations run one after the other, so this also limits the throughput.
  /// With `duration::max()`, the disk hangs.
  void set_disk_delay(duration delay);
  /// Limits the traffic to this machine, until the next call or `cluster::heal`. All senders share
  /// the bandwidth, except on a link with the fault `slow_link`. 0: no limit.
  void set_bandwidth(std::uint64_t bytes_per_second);
  /// Makes the clock of the machine run faster by this many parts per million, or slower if
  /// negative. Also applies to later processes.
  ///
  /// @throws  `casty::error` with bad_argument if the value exceeds `drift_ppm_max` in either
  ///          direction.
  void set_drift(std::int32_t millionths);
  /// Sets the wall clock of the machine ahead by this time, or back if it is negative. A process
  /// reads the wall clock when it starts, for its incarnation and the epochs of a new cluster.
  /// Reminders and distributed data follow the wall clocks of most members.
  ///
  /// @throws  `casty::error` with bad_argument if the error exceeds 50 years.
  void set_wall_clock_error(duration ahead);
  /// Makes the turns of actors take `times` as long. Also applies to later processes.
  ///
  /// @throws  `casty::error` with bad_argument if `times` is 0.
  void slow_down(std::uint32_t times);
  /// Lets the running handler cost time, like one that computes or blocks. Call it in a handler on
  /// this node. The handler returns at once, but its worker runs no actor for this time. The
  /// network and the membership continue. A handler that only waits uses `ctx.sleep` instead.
  ///
  /// @throws  `casty::error` with bad_argument outside of an actor of this node.
  void occupy(duration span);

  /// Sets `cluster_options::version` for later processes, to simulate a rolling update.
  void set_version(std::string version);
  /// The version for the next start. The program reads it to choose its code.
  [[nodiscard]] const std::string& version() const noexcept;

  /// Message counts of all processes of this node that have ended.
  [[nodiscard]] const actor_system::message_counts& ended_counts() const noexcept;

  // For the run.
  struct run_state;
  void wake();
  [[nodiscard]] run_state& inside() const noexcept { return *parts_; }

 private:
  std::unique_ptr<run_state> parts_;
};

}  // namespace casty::simulation
