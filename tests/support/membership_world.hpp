/// @file
/// Processes with the cores of membership and of Raft, on a simulated network with faults, driven
/// by a seed. Checks the promises of membership after each step.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <random>
#include <set>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "cluster/services/shard_allocator.hpp"
#include "support/member_process.hpp"
#include "support/membership_checks.hpp"

namespace support {

class membership_world final : public member_process::surroundings {
 public:
  struct faults {
    double lost = 0;  // packets: TCP sends them again
    duration delay_min = duration::nanoseconds(100'000);
    duration delay_max = duration::nanoseconds(500'000);
  };
  struct slowness {
    double bytes_per_second = 0;  // that the machine sends; 0: no limit
    duration write_time = {};     // of its disk
  };
  struct traffic {
    std::uint64_t messages = 0;
    std::uint64_t bytes = 0;  // without the frames of the network
  };
  struct options {
    std::size_t nodes = 5;
    std::size_t founders = 3;   // on the list of all nodes
    std::size_t witnesses = 0;  // the last nodes
    cluster::cluster_timing timing = {};
    bool has_skewed_clocks = false;
    bool has_stored_logs = false;
  };

  /// The other parts of the processes, such as shards. They continue when an incarnation of the
  /// member ends, and the next one begins.
  class application {
   public:
    virtual void started(const member_process& member) = 0;
    virtual void stepped(const member_process& member,
                         const cluster::membership_output& output) = 0;
    /// The process at a machine ends.
    virtual void killed(std::size_t at) = 0;
    [[nodiscard]] virtual duration next_event() const = 0;
    virtual void run_events() = 0;

   protected:
    ~application() = default;
  };

  membership_world(std::uint64_t seed, const options& chosen, application* parts = nullptr)
      : random_(seed), options_(chosen), application_(parts), machines_(chosen.nodes) {}
  membership_world(const membership_world&) = delete;
  membership_world& operator=(const membership_world&) = delete;
  ~membership_world() = default;

  void set_faults(const faults& chosen) { faults_ = chosen; }
  // For the members that start from now on.
  void set_version(const std::string& version) { version_ = version; }

  // Runs all that happens in a span of time.
  void run(duration span) {
    for (const duration end = now_ + span; now_ < end;) {
      now_ = std::min(end, std::max(next_event(), now_));
      deliver_messages();
      refuse_connections();
      while (!alarms_.empty() && alarms_.begin()->first <= now_) {
        ring(alarms_.begin()->second);
      }
      for (const moved_process& each : moved_) {
        if (each.process->wakes_at() <= now_) {
          each.process->wake();
        }
      }
      if (application_ != nullptr) {
        application_->run_events();
      }
    }
  }
  // True as soon as the condition holds, false after a time.
  template <class Condition>
  [[nodiscard]] bool runs_until(const Condition& condition, duration most,
                                duration step = duration::milliseconds(10)) {
    for (const duration end = now_ + most; !condition();) {
      if (now_ >= end) {
        return false;
      }
      run(step);
    }
    return true;
  }

  // Nodes are numbered from 0.

  void start(std::size_t at) {
    machine& home = machines_[at];
    if (home.process != nullptr) {
      return;
    }
    if (std::exchange(home.is_new, false)) {
      home.seconds = static_cast<std::uint64_t>(now_.count() / 1'000'000'000);
    }
    const bool is_stored = options_.has_stored_logs && home.disk->log.has_value();
    if (!is_stored) {
      home.disk->log.reset();
      log_homes_.push_back(at);
      home.log_id = log_homes_.size();
    }
    cluster::membership_settings settings{
        .self = {.address = address(at),
                 .incarnation = ++incarnations_,
                 .log_id = home.log_id,
                 .version = version_},
        .first = {.epoch_base = 1024 * (home.seconds + 1), .timing = options_.timing},
        .duties = {std::make_shared<cluster::shard_allocator>(nullptr)},
        .stored_cluster_id = is_stored ? home.disk->log->identity.cluster_id : 0,
        .failures = home.failures};
    if (at + options_.witnesses >= size()) {
      settings.self.roles = {"witness"};
    }
    for (std::size_t founder = 0; founder < options_.founders; ++founder) {
      settings.seed_nodes.push_back(address(founder));
    }
    home.starts_at = duration::max();
    home.process = std::make_unique<member_process>(
        *this,
        member_process::options{
            .machine = at,
            .clock_rate = options_.has_skewed_clocks ? 0.98 + 0.04 * random_fraction() : 1,
            .seed = random_(),
            .timing = options_.timing},
        std::move(settings), *home.disk);
    home.process->write_time = home.slow.write_time;
    checks_.started(*home.process);
    if (application_ != nullptr) {
      application_->started(*home.process);
    }
    if (is_stored) {
      home.process->start_stored_log();
    }
    home.process->handle(cluster::record_written{"name", address(at)});
    finish(at);
  }
  // The machine loses power.
  void kill(std::size_t at) {
    machine& home = machines_[at];
    if (application_ != nullptr) {
      application_->killed(at);
    }
    if (home.process != nullptr) {
      checks_.about_to_stop(*home.process);
      stop(home);
    }
    home.is_new = true;
    home.starts_at = duration::max();
    refusing_.erase(at);
    set_alarm(at);
  }
  // The machine gets a new disk. It must not run.
  void lose_log(std::size_t at) { machines_[at].disk->log.reset(); }
  // The process ends, and its machine refuses connections.
  void kill_process(std::size_t at) {
    kill(at);
    refusing_.insert(at);
  }
  void start_after(std::size_t at, duration time) {
    machines_[at].starts_at = now_ + time;
    set_alarm(at);
  }
  // The process stops, and continues with all that has arrived meanwhile.
  void pause(std::size_t at, duration time) {
    if (runs(at)) {
      machines_[at].process->paused_until = now_ + time;
      set_alarm(at);
    }
  }
  void slow_down(std::size_t at, const slowness& chosen) {
    machines_[at].slow = chosen;
    if (runs(at)) {
      machines_[at].process->write_time = chosen.write_time;
    }
  }
  // Another machine gets the address. The old process continues, but reaches nobody.
  void move(std::size_t at) {
    if (runs(at)) {
      moved_.push_back({std::move(machines_[at].process), std::move(machines_[at].disk)});
      machines_[at].disk = std::make_unique<member_disk>();
      start(at);
    }
  }
  // TCP notices that one direction is broken, and closes the connection.
  void cut_one_way(std::size_t from, std::size_t to) {
    cuts_.try_emplace({from, to}, now_);
    cuts_.try_emplace({to, from}, now_ + duration::seconds(3));
  }
  void cut(std::size_t machine, std::size_t other) {
    cuts_[{machine, other}] = now_;
    cuts_[{other, machine}] = now_;
  }
  void isolate(std::size_t at) {
    for (std::size_t other = 0; other < size(); ++other) {
      cut(at, other);
    }
  }
  void divide(const std::set<std::size_t>& side) {
    for (const std::size_t machine : side) {
      for (std::size_t other = 0; other < size(); ++other) {
        if (!side.contains(other)) {
          cut(machine, other);
        }
      }
    }
  }
  void heal() { cuts_.clear(); }

  void send_event(std::size_t at, cluster::membership_event event) {
    machines_[at].process->handle(std::move(event));
    finish(at);
  }

  [[nodiscard]] std::size_t size() const noexcept { return machines_.size(); }
  [[nodiscard]] bool runs(std::size_t at) const { return machines_[at].process != nullptr; }
  [[nodiscard]] const cluster::membership& core(std::size_t at) const {
    return machines_[at].process->core();
  }
  /// Since the start of the world.
  [[nodiscard]] const traffic& sent(std::size_t at) const { return machines_[at].sent; }
  [[nodiscard]] duration paused_until(std::size_t at) const {
    return runs(at) ? machines_[at].process->paused_until : duration();
  }
  /// Whether packets arrive in both directions.
  [[nodiscard]] bool is_connected(std::size_t machine, std::size_t other) const {
    return !is_cut(machine, other) && !is_cut(other, machine);
  }
  [[nodiscard]] bool may_act(std::size_t at) const {
    return runs(at) && machines_[at].process->may_act();
  }
  // The node that leads and may act; nothing if there is none.
  [[nodiscard]] std::optional<std::size_t> leader() const {
    for (std::size_t at = 0; at < size(); ++at) {
      if (runs(at) && machines_[at].process->leads()) {
        return at;
      }
    }
    return std::nullopt;
  }
  // All nodes that run or start again by themselves are members of one cluster and may act, and
  // nobody else is a member.
  [[nodiscard]] bool is_whole() const {
    std::vector<std::size_t> nodes;
    for (std::size_t at = 0; at < size(); ++at) {
      if (runs(at)) {
        nodes.push_back(at);
      } else if (machines_[at].starts_at != duration::max()) {
        return false;
      }
    }
    const auto may_be_member = [&](std::size_t at) {  // is quick to find out
      return may_act(at) && core(at).cluster_id() == core(nodes.front()).cluster_id() &&
             core(at).state()->members().size() == nodes.size();
    };
    return !nodes.empty() && std::ranges::all_of(nodes, may_be_member) &&
           std::ranges::all_of(nodes, [&](std::size_t at) {
             return std::ranges::all_of(core(at).state()->members(), [&](const auto& each) {
               return each.second.status == cluster::member_status::up &&
                      each.second.is_reachable && runs(number_of(each.second.node.address));
             });
           });
  }
  // A node has a stored log, but the logs of most of its voters no longer exist. It cannot know
  // this, so it waits for an operator.
  [[nodiscard]] bool needs_operator() const {
    const auto exists = [&](std::uint64_t log) {
      return std::ranges::any_of(machines_, [&](const machine& each) {
        return each.process != nullptr && each.process->node().log_id == log;
      });
    };
    return options_.has_stored_logs && std::ranges::any_of(machines_, [&](const machine& each) {
             return each.process != nullptr && each.process->has_log() &&
                    each.process->has_lost_quorum(exists);
           });
  }
  [[nodiscard]] membership_checks& checks() { return checks_; }
  [[nodiscard]] const std::vector<cluster::ending>& endings() const { return endings_; }
  [[nodiscard]] duration now() const override { return now_; }
  [[nodiscard]] double random_fraction() {
    return std::uniform_real_distribution<double>()(random_);
  }
  [[nodiscard]] std::uint64_t pick(std::uint64_t below) { return random_() % below; }
  [[nodiscard]] static std::string address(std::size_t at) {
    return "node" + std::to_string(at) + ":1";
  }
  [[nodiscard]] static std::size_t number_of(const std::string& address) {
    return std::stoul(address.substr(4));
  }

 private:
  struct machine {
    std::unique_ptr<member_disk> disk = std::make_unique<member_disk>();
    std::unique_ptr<member_process> process = nullptr;  // ends before its disk
    duration starts_at = duration::max();
    std::uint64_t log_id = 0;
    unsigned failures = 0;
    bool is_new = true;         // the next process; otherwise only the incarnation of the member
    std::uint64_t seconds = 0;  // at which the process has started
    duration alarm = duration::max();  // its place in `alarms_`
    slowness slow = {};
    duration sends_until = {};  // the last message, if it is slow
    traffic sent = {};
  };
  struct moved_process {
    std::unique_ptr<member_process> process;
    std::unique_ptr<member_disk> disk;
  };
  struct log_message {
    std::uint64_t cluster_id;
    consensus::log_id to;
    std::vector<std::byte> bytes;
  };
  struct flying {
    std::size_t from;
    std::size_t to;
    std::variant<std::vector<std::byte>, log_message> content;  // or an encoded membership message
  };

  static constexpr duration reconnect_interval = duration::milliseconds(250);
  static constexpr duration tcp_timeout = duration::seconds(3);

  [[nodiscard]] duration next_event() const {
    duration next = network_.empty() ? duration::max() : network_.begin()->first;
    next = alarms_.empty() ? next : std::min(next, alarms_.begin()->first);
    next = application_ == nullptr ? next : std::min(next, application_->next_event());
    for (const moved_process& each : moved_) {
      next = std::min(next, each.process->wakes_at());
    }
    return refusing_.empty() ? next : std::min(next, refuses_at_);
  }

  // After each event of a machine.
  void set_alarm(std::size_t at) {
    machine& home = machines_[at];
    const duration next = runs(at) ? home.process->wakes_at() : home.starts_at;
    if (next != home.alarm) {
      alarms_.erase({home.alarm, at});
      alarms_.emplace(next, at);
      home.alarm = next;
    }
  }

  void ring(std::size_t at) {
    if (runs(at)) {
      machines_[at].process->wake();
      finish(at);
    } else {
      start(at);
    }
  }

  // member_process::surroundings
  void send(const member_process& from, cluster::membership_message message) override {
    transmit(from, number_of(message.to), cluster::encode(message));
  }
  void send(const member_process& from, consensus::log_id to, byte_view message) override {
    const std::size_t home = log_homes_[to - 1];
    if (machines_[home].log_id == to) {
      transmit(from, home,
               log_message{from.core().cluster_id(), to, {message.begin(), message.end()}});
    }
  }
  void stepped(const member_process& process, std::uint64_t index,
               const cluster::membership_output& output) override {
    checks_.stepped(process, index, output);
    if (application_ != nullptr) {
      application_->stepped(process, output);
    }
  }

  [[nodiscard]] bool is_cut(std::size_t from, std::size_t to) const {
    const auto found = cuts_.find({from, to});
    return found != cuts_.end() && found->second <= now_;
  }

  // Messages between two processes stay in order, so a lost packet delays all after it.
  void transmit(const member_process& from, std::size_t to, decltype(flying::content) content) {
    const std::size_t at = from.machine();
    const auto* const message = std::get_if<std::vector<std::byte>>(&content);
    const std::size_t size =
        message != nullptr ? message->size() : std::get<log_message>(content).bytes.size();
    machine& home = machines_[at];
    ++home.sent.messages;
    home.sent.bytes += size;
    if (home.process.get() != &from || is_cut(at, to)) {
      return;  // its address has moved
    }
    const auto range = static_cast<double>((faults_.delay_max - faults_.delay_min).count());
    duration delay = faults_.delay_min +
                     duration::nanoseconds(static_cast<std::int64_t>(range * random_fraction()));
    if (home.slow.bytes_per_second != 0) {
      const double seconds = static_cast<double>(size) / home.slow.bytes_per_second;
      home.sends_until = std::max(home.sends_until, now_) +
                         duration::nanoseconds(static_cast<std::int64_t>(seconds * 1e9));
      delay = delay + (home.sends_until - now_);
    }
    for (duration wait = duration::milliseconds(200); random_fraction() < faults_.lost;
         wait = wait + wait) {
      delay = delay + wait;
    }
    if (delay > tcp_timeout) {
      return;
    }
    duration& last = arrivals_[{at, to}];
    last = std::max(last, now_ + delay);
    network_.emplace(last, flying{at, to, std::move(content)});
  }

  void deliver_messages() {
    while (!network_.empty() && network_.begin()->first <= now_) {
      flying arrived = std::move(network_.extract(network_.begin()).mapped());
      member_process* const to = machines_[arrived.to].process.get();
      if (to == nullptr || is_cut(arrived.from, arrived.to)) {
        continue;
      }
      if (to->paused_until > now_) {
        const duration later = to->paused_until + faults_.delay_min;  // timers come first
        network_.emplace(later, std::move(arrived));
        continue;
      }
      if (const auto* const message = std::get_if<std::vector<std::byte>>(&arrived.content)) {
        to->receive(*message);
      } else if (const auto& log = std::get<log_message>(arrived.content);
                 log.to == to->node().log_id) {
        to->receive(log.cluster_id, log.bytes);
      }
      finish(arrived.to);
    }
  }

  void refuse_connections() {
    if (now_ < refuses_at_) {
      return;
    }
    refuses_at_ = now_ + reconnect_interval;
    for (const std::size_t at : refusing_) {
      for (std::size_t other = 0; !runs(at) && other < size(); ++other) {
        if (runs(other) && machines_[other].process->paused_until <= now_ && !is_cut(other, at) &&
            !is_cut(at, other)) {
          send_event(other, cluster::connection_refused{address(at)});
        }
      }
    }
  }

  // Starts the next process if the core of this one has ended.
  void finish(std::size_t at) {
    machine& home = machines_[at];
    if (runs(at) && home.process->ended()) {
      const cluster::ending ended = *home.process->ended();
      endings_.push_back(ended);
      home.failures = cluster::has_failed(ended) ? home.failures + 1 : 0;
      stop(home);
      home.disk->log.reset();
      home.starts_at = ended.restart_after ? now_ + *ended.restart_after : duration::max();
    }
    set_alarm(at);
  }

  void stop(machine& home) {
    checks_.stopped(*home.process);
    home.process.reset();
  }

  std::mt19937_64 random_;
  options options_;
  application* application_;
  faults faults_;
  std::string version_;
  duration now_ = {};
  std::vector<machine> machines_;
  std::vector<moved_process> moved_;
  std::multimap<duration, flying> network_;
  std::map<std::pair<std::size_t, std::size_t>, duration> arrivals_;  // the last one on each link
  std::map<std::pair<std::size_t, std::size_t>, duration> cuts_;      // from this time on
  std::set<std::pair<duration, std::size_t>> alarms_;  // the next event of each machine
  std::set<std::size_t> refusing_;                     // machines whose process was killed
  duration refuses_at_ = {};
  membership_checks checks_;
  std::vector<cluster::ending> endings_;
  std::uint64_t incarnations_ = 0;
  std::vector<std::size_t> log_homes_;  // the machine of each log id, which begin at 1
};

}  // namespace support
