/// @file
/// The disk of a simulated node, which its journals and its agreed log use. Writes take time, may
/// fail, and survive a crash only in part.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "casty/persistence/journal.hpp"
#include "casty/simulation/node.hpp"
#include "consensus/raft_storage.hpp"
#include "simulation/disk_file.hpp"
#include "simulation/world.hpp"

namespace casty::simulation {

struct disk_content {
  std::map<std::string, disk_file> files = {};
  std::optional<consensus::stored_log> agreed_log = {};
};

/// @thread  The thread of the world.
class disk {
 public:
  explicit disk(world& world) noexcept : world_(world) {}
  disk(const disk&) = delete;
  disk& operator=(const disk&) = delete;

  /// Opens the journal with this name, for as long as the process lives.
  [[nodiscard]] journal open(std::string_view name, process_number process);
  /// Null if the disk has no journal with this name.
  [[nodiscard]] const disk_file* find(std::string_view name) const;
  void add(std::string_view name, disk_file file);
  /// The open store of the current process for these streams.
  [[nodiscard]] std::weak_ptr<streams::stream_store>& user_of(const streams::kept_streams& data) {
    return users_[&data];
  }
  [[nodiscard]] disk_content save() const;
  /// Call it only while no process runs.
  void restore(const disk_content& content, disk_parts parts);
  void set(disk_state to) noexcept { state_ = to; }
  /// See `node::damage_copy`.
  bool damage_copy();
  /// Whether the check in the background reaches a damaged copy in this second.
  [[nodiscard]] bool finds_damage() { return world_.below(4) == 0; }
  void set_delay(duration delay) noexcept { delay_ = delay; }
  [[nodiscard]] disk_state state() const noexcept { return state_; }
  /// Called when the process has ended. The first of the operations in progress are done, the
  /// others are not, and none is replied to.
  void end_process();
  void wipe() {
    kept_.clear();
    agreed_log_.reset();
  }
  [[nodiscard]] bool refuses_writes() const noexcept {
    return state_ == disk_state::failing || state_ == disk_state::failing_syncs ||
           state_ == disk_state::full;
  }
  /// The content of `data_dir`. Change it in an operation.
  [[nodiscard]] std::optional<consensus::stored_log>& agreed_log() noexcept { return agreed_log_; }

  /// The state of a journal in one process.
  struct connection {
    bool is_closed = false;  // by a failed write
  };

  struct operation {
    // Runs the operation on the stored data. Replies only if `sends_reply`.
    std::function<void(bool sends_reply)> happens;
    std::function<void(const journal_status& status)> fails;
    bool writes;
    std::shared_ptr<connection> through = nullptr;  // null for the agreed log
  };

  void begin(operation operation, process_number process);

  /// A journal that a process has opened.
  struct handle {
    disk* storage;
    std::shared_ptr<disk_file> file;
    process_number owner;
    std::uint64_t process;
    std::shared_ptr<connection> through;

    [[nodiscard]] bool is_alive() const noexcept { return process == storage->process_; }

    // `act`: (reply_to<Reply>) -> void. Its reply may be ignored.
    template <class Reply, class Act>
    void ask(bool writes, reply_to<Reply> done, Act act) const {
      if (!is_alive()) {
        return;
      }
      storage->begin(
          {.happens = [act = std::move(act), done](
                          bool sends_reply) { act(sends_reply ? done : reply_to<Reply>(ignored)); },
           .fails =
               [done](const journal_status& status) {
                 done.tell(casty::detail::refusal<Reply>(status));
               },
           .writes = writes,
           .through = through},
          owner);
    }
  };

 private:
  void finish_first(process_number owner);
  void finish(const operation& first);
  void after_delay(duration due, duration waited, std::function<void()> then);
  [[nodiscard]] duration takes();

  world& world_;
  disk_state state_ = disk_state::good;
  duration delay_ = {};
  std::map<std::string, std::shared_ptr<disk_file>, std::less<>> kept_;
  std::map<const streams::kept_streams*, std::weak_ptr<streams::stream_store>> users_;
  std::optional<consensus::stored_log> agreed_log_;
  std::deque<operation> in_flight_;
  std::uint64_t process_ = 0;  // the number of the current process
};

}  // namespace casty::simulation
