/// @file
/// Raft drivers with simulated clocks, disks and a network with faults, driven by a seed.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <random>
#include <set>
#include <utility>
#include <vector>

#include "consensus/agreed_log_conformance.hpp"
#include "consensus/raft_driver.hpp"
#include "consensus/sqlite_storage.hpp"
#include "support/raft_disk.hpp"

namespace support {

struct raft_faults {
  double lost = 0;  // of messages
  double repeated = 0;
  double failed_writes = 0;
  duration delay_max = duration::milliseconds(5);
  duration write_max = duration::milliseconds(2);
};

struct raft_cluster_options {
  /// The folder of the log files, `FOLDER/log-N.sqlite`. If empty, the disks are simulated.
  std::string folder = {};
  std::size_t voters = 1;  // at the start
  consensus::raft_settings settings = {};
};

class raft_cluster final : public log_cluster {
 public:
  static constexpr std::uint64_t cluster_id = 7;

  raft_cluster(std::uint64_t seed, std::size_t members, consensus::shared_bytes first_state,
               raft_cluster_options options)
      : random_(seed), options_(std::move(options)), first_state_(std::move(first_state)) {
    for (std::size_t id = 0; id < members; ++id) {
      nodes_.push_back(std::make_unique<node>(*this, id));
      nodes_.back()->log = ++last_log_;
    }
  }

  void start(std::size_t member, consensus::agreed_log_events& events) override {
    node& started = *nodes_.at(member);
    const bool is_founder = !started.was_started;
    if (std::exchange(started.must_join_again, false)) {
      started.log = ++last_log_;
      started.disk.reset();
    }
    started.open_storage(options_.folder);
    std::optional<consensus::stored_log> stored = started.storage->load();
    if (!stored) {
      stored =
          started.storage->create({cluster_id, started.log}, founded_state(started, is_founder));
    }
    consensus::raft_settings settings = options_.settings;
    settings.seed = random_();
    started.was_started = true;
    started.driver = std::make_unique<consensus::raft_driver>(settings, *stored, *started.storage,
                                                              started, events);
    started.driver->start(is_founder && member == 0);
    set_members();
  }
  void crash(std::size_t member) override { nodes_.at(member)->stop(random_); }
  [[nodiscard]] consensus::agreed_log& log(std::size_t member) override {
    return *nodes_.at(member)->driver;
  }
  [[nodiscard]] duration now(std::size_t member) const override { return nodes_.at(member)->now(); }

  void run(duration span, const std::function<void()>& check) override {
    for (const duration end = now_ + span; now_ < end;) {
      now_ = std::min(end, next_event());
      for (auto& each : nodes_) {
        if (each->driver != nullptr && now_ >= each->paused_until) {
          each->finish_disk_work();
          each->look_at_timer();
        }
      }
      deliver_messages();
      check();
    }
  }

  void disturb() override {
    node& victim = *nodes_[random_() % nodes_.size()];
    const node& other = *nodes_[random_() % nodes_.size()];
    switch (random_() % 8) {
      case 0:
        cut_.insert(std::minmax(victim.id, other.id));
        break;
      case 1:
        for (const auto& each : nodes_) {
          cut_.insert(std::minmax(victim.id, each->id));
        }
        break;
      case 2:
      case 3:
        cut_.clear();
        break;
      case 4:
        victim.paused_until = now_ + up_to(duration::seconds(4));
        break;
      case 5:
        lose_disk(victim);
        break;
      case 6:
        victim.set_rate(0.98 + 0.04 * random_fraction());
        break;
      default:
        faults_ = {.lost = 0.1 * random_fraction(),
                   .repeated = 0.1,
                   .failed_writes = 0.002 * random_fraction(),
                   .delay_max = up_to(duration::milliseconds(400)),
                   .write_max = up_to(duration::milliseconds(100))};
    }
  }
  void delay_disk(std::size_t member, duration delay) { nodes_[member]->disk_delay = delay; }
  void heal() override {
    cut_.clear();
    faults_ = {};
    for (auto& each : nodes_) {
      each->paused_until = {};
    }
  }
  void set_faults(const raft_faults& chosen) { faults_ = chosen; }
  /// Delivers a message that no member has sent.
  void receive(std::size_t member, byte_view message) {
    nodes_.at(member)->driver->receive(message);
  }
  [[nodiscard]] std::size_t bulk_bytes() const { return bulk_bytes_; }

 private:
  struct disk_work {
    std::function<void()> work;
    std::function<void()> done;
    duration done_at;
  };

  // A machine with its disk, and the process on it.
  struct node final : consensus::raft_host, consensus::disk_thread {
    node(raft_cluster& owner, std::size_t number) : world(owner), id(number) {}

    [[nodiscard]] duration now() const override {
      const auto passed = static_cast<double>((world.now_ - base_at).count());
      return base + duration::nanoseconds(static_cast<std::int64_t>(passed * rate));
    }
    void set_rate(double chosen) {
      base = now();
      base_at = world.now_;
      rate = chosen;
    }
    void wake_at(duration deadline) override { timer = deadline; }
    void send(consensus::log_id to, consensus::message_lane lane, byte_view message) override {
      world.send(id, to, lane, message);
    }
    void run(std::function<void()> work, std::function<void()> done) override {
      const duration begins = disk_queue.empty() ? world.now_ : disk_queue.back().done_at;
      disk_queue.push_back({std::move(work), std::move(done),
                            begins + disk_delay + world.up_to(world.faults_.write_max)});
    }

    void open_storage(const std::string& folder);
    void finish_disk_work() {
      while (driver != nullptr && !disk_queue.empty() && disk_queue.front().done_at <= world.now_) {
        const disk_work finished = std::move(disk_queue.front());
        disk_queue.pop_front();
        finished.work();
        finished.done();
      }
    }
    void look_at_timer() {
      if (now() >= timer) {
        timer = duration::max();
        driver->wake();
      }
    }
    // Some of the pending writes have reached the disk, in their order.
    void stop(std::mt19937_64& random) {
      driver.reset();
      for (std::size_t done = random() % (disk_queue.size() + 1); done > 0; --done) {
        disk_queue.front().work();
        disk_queue.pop_front();
      }
      storage.reset();
      disk_queue.clear();
      timer = duration::max();
    }

    raft_cluster& world;
    const std::size_t id;
    consensus::log_id log = 0;
    bool was_started = false;
    bool must_join_again = false;
    std::optional<consensus::stored_log> disk;  // only for simulated disks
    std::deque<disk_work> disk_queue;           // outlives the storage
    duration disk_delay = {};
    std::unique_ptr<consensus::raft_storage> storage;
    std::unique_ptr<consensus::raft_driver> driver;
    duration timer = duration::max();
    duration paused_until = {};
    double rate = 1;
    duration base = duration::seconds(100);
    duration base_at = {};
  };

  // Keeps the log on the node's simulated disk.
  class simulated_storage final : public consensus::raft_storage {
   public:
    explicit simulated_storage(node& owner) : node_(owner) {}
    [[nodiscard]] std::optional<consensus::stored_log> load() override {
      if (node_.disk) {
        ++node_.disk->state.restarts;
      }
      return node_.disk;
    }
    [[nodiscard]] consensus::stored_log create(const consensus::log_identity& identity,
                                               consensus::snapshot founded) override {
      node_.disk = consensus::stored_log{identity, {.saved = std::move(founded)}};
      return *node_.disk;
    }
    void write(consensus::storage_write written, write_result done) override {
      const bool fails = node_.world.random_fraction() < node_.world.faults_.failed_writes;
      if (fails) {
        has_failed_ = true;
      }
      node_.run(
          [written = std::move(written), fails = has_failed_, target = &node_.disk] {
            if (!fails) {
              apply_write((*target)->state, written);
            }
          },
          [fails = has_failed_, done = std::move(done)] {
            const casty::error failure(casty::errc::corrupt, "the disk has damaged the log");
            done(fails ? &failure : nullptr);
          });
    }

   private:
    node& node_;
    bool has_failed_ = false;
  };

  struct flying {
    duration arrives_at;
    std::size_t to;
    std::vector<std::byte> bytes;
  };

  [[nodiscard]] double random_fraction() {
    return std::uniform_real_distribution<double>()(random_);
  }
  [[nodiscard]] duration up_to(duration most) {
    return duration::nanoseconds(
        static_cast<std::int64_t>(static_cast<double>(most.count()) * random_fraction()));
  }

  // The founders that vote have the first state; all others receive it.
  [[nodiscard]] consensus::snapshot founded_state(const node& created, bool is_founder) const {
    consensus::snapshot first;
    if (is_founder && created.id < options_.voters) {
      first = {.index = 1, .state = first_state_};
      for (std::size_t id = 0; id < options_.voters; ++id) {
        first.voters.push_back(nodes_[id]->log);
      }
    }
    return first;
  }

  void set_members() {
    std::vector<consensus::log_member> members;
    for (const auto& each : nodes_) {
      members.push_back({.id = each->log});
    }
    for (const auto& each : nodes_) {
      if (each->driver != nullptr) {
        each->driver->set_members(members);
      }
    }
  }

  // Loses a disk only if the voters of all logs can continue without it: enough others remain, and
  // none of them is still being replaced.
  void lose_disk(node& losing) {
    std::set<consensus::log_id> present;
    for (const auto& each : nodes_) {
      if (!each->must_join_again) {
        present.insert(each->log);
      }
    }
    for (const auto& each : nodes_) {
      if (each->driver == nullptr) {
        return;
      }
      const consensus::log_ids& voters = each->driver->core().log().voters();
      if (voters.size() < 3 || !std::ranges::all_of(voters, [&](consensus::log_id id) {
            return present.contains(id);
          })) {
        return;
      }
    }
    losing.must_join_again = options_.folder.empty();
  }

  void send(std::size_t from, consensus::log_id to, consensus::message_lane lane,
            byte_view message) {
    const auto target =
        std::ranges::find_if(nodes_, [&](const auto& each) { return each->log == to; });
    if (target == nodes_.end() || cut_.contains(std::minmax(from, (*target)->id)) ||
        random_fraction() < faults_.lost) {
      return;
    }
    if (lane == consensus::message_lane::bulk) {
      bulk_bytes_ += message.size();
    }
    const std::vector<std::byte> bytes(message.begin(), message.end());
    if (random_fraction() < faults_.repeated) {
      network_.push_back({now_ + up_to(faults_.delay_max), (*target)->id, bytes});
    }
    network_.push_back({now_ + up_to(faults_.delay_max), (*target)->id, bytes});
  }

  void deliver_messages() {
    std::vector<flying> arrived;
    std::erase_if(network_, [&](flying& each) {
      const bool is_due = each.arrives_at <= now_ && now_ >= nodes_[each.to]->paused_until;
      if (is_due) {
        arrived.push_back(std::move(each));
      }
      return is_due;
    });
    for (const flying& each : arrived) {
      if (nodes_[each.to]->driver != nullptr) {
        nodes_[each.to]->driver->receive(each.bytes);
      }
    }
  }

  // Clocks run at different rates, so their timers are checked every millisecond.
  [[nodiscard]] duration next_event() const {
    duration next = now_ + duration::milliseconds(1);
    for (const flying& each : network_) {
      if (now_ >= nodes_[each.to]->paused_until) {
        next = std::min(next, each.arrives_at);
      }
    }
    for (const auto& each : nodes_) {
      if (!each->disk_queue.empty() && now_ >= each->paused_until) {
        next = std::min(next, each->disk_queue.front().done_at);
      }
    }
    return std::max(next, now_);
  }

  std::mt19937_64 random_;
  const raft_cluster_options options_;
  const consensus::shared_bytes first_state_;
  duration now_ = {};
  raft_faults faults_;
  consensus::log_id last_log_ = 0;
  std::vector<std::unique_ptr<node>> nodes_;
  std::vector<flying> network_;
  std::set<std::pair<std::size_t, std::size_t>> cut_;
  std::size_t bulk_bytes_ = 0;
};

inline void raft_cluster::node::open_storage(const std::string& folder) {
  if (folder.empty()) {
    storage = std::make_unique<simulated_storage>(*this);
  } else {
    storage = std::make_unique<consensus::sqlite_storage>(
        folder + "/log-" + std::to_string(id) + ".sqlite", *this);
  }
}

}  // namespace support
