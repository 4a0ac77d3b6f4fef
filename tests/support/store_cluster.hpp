/// @file
/// Agreed logs over one store, in virtual time. The store may be a real server: it executes each
/// request when that arrives.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <random>
#include <stdexcept>
#include <utility>
#include <vector>

#include "consensus/agreed_log_conformance.hpp"
#include "consensus/store_log.hpp"

namespace support {

class store_cluster final : public log_cluster {
 public:
  /// Returns the connection of a member.
  using store_clients = std::function<consensus::store_client&(std::size_t member)>;

  store_cluster(std::uint64_t seed, std::size_t members, byte_view first_state,
                store_clients clients)
      : random_(seed),
        clients_(std::move(clients)),
        machines_(members),
        kept_entries_(seed % 3 * 4) {
    if (!clients_(0).execute(consensus::first_content(0, cluster_id, 1, first_state)).is_written) {
      throw std::runtime_error("the store is not empty");
    }
    for (machine& each : machines_) {
      each.rate = 0.98 + (static_cast<double>(random_() % 41) / 1000);
    }
  }

  void start(std::size_t member, consensus::agreed_log_events& events) override {
    machines_[member].running = std::make_shared<process>(*this, member, events);
    machines_[member].running->log.wake();
    if (last_id_ == 1) {  // the suite begins with a state
      run(duration::milliseconds(10), [] {});
    }
    std::vector<consensus::log_member> members;
    members.reserve(machines_.size());
    for (const machine& each : machines_) {
      members.push_back({.id = each.running == nullptr ? 0 : each.running->id});
    }
    for (const machine& each : machines_) {
      if (each.running != nullptr) {
        each.running->log.set_members(members);
      }
    }
  }
  void crash(std::size_t member) override { machines_[member].running.reset(); }
  [[nodiscard]] consensus::agreed_log& log(std::size_t member) override {
    return machines_[member].running->log;
  }
  [[nodiscard]] duration now(std::size_t member) const override {
    return scaled(now_, machines_[member].rate);
  }
  void run(duration span, const std::function<void()>& check) override {
    const duration end = now_ + span;
    while (!events_.empty() && events_.begin()->first <= end) {
      const auto next = events_.extract(events_.begin());
      now_ = next.key();
      next.mapped()();
      check();
    }
    now_ = end;
  }
  void disturb() override {
    machine& target = machines_[random_() % machines_.size()];
    const duration until = now_ + up_to(4000);
    switch (random_() % 5) {
      case 0:
        target.cut_until = until;
        break;
      case 1:
        target.slow_until = until;
        break;
      case 2:
        target.paused_until = until;
        break;
      case 3:
        restart_store();
        break;
      default:
        for (machine& each : machines_) {
          each.cut_until = until;
        }
    }
  }
  void heal() override {
    for (machine& each : machines_) {
      each.cut_until = each.slow_until = each.paused_until = duration();
    }
  }
  void cut_off(std::size_t member, duration span) { machines_[member].cut_until = now_ + span; }
  /// The next request of each member fails, or has another server.
  void restart_store() {
    ++restarts_;
    for (machine& each : machines_) {
      each.has_lost_connection = true;
    }
  }
  [[nodiscard]] duration up_to(std::uint64_t milliseconds) {
    return duration::nanoseconds(static_cast<std::int64_t>(random_() % (milliseconds * 1'000'000)));
  }

 private:
  static constexpr std::uint64_t cluster_id = 0xC1;

  struct process final : consensus::store_log_host, std::enable_shared_from_this<process> {
    process(store_cluster& world, std::size_t number, consensus::agreed_log_events& receiver)
        : cluster(world),
          member(number),
          events(receiver),
          id(++world.last_id_),
          log({.id = id, .cluster_id = cluster_id, .kept_entries = world.kept_entries_}, *this,
              receiver) {}
    process(const process&) = delete;
    process& operator=(const process&) = delete;
    virtual ~process() = default;

    [[nodiscard]] duration now() const override { return cluster.now(member); }
    void wake_at(duration deadline) override {
      const duration at = scaled(deadline, 1 / cluster.machines_[member].rate);
      later(at + duration::nanoseconds(1000), [own = ++timers](process& self) {
        if (own == self.timers) {
          self.log.wake();
        }
      });
    }
    void send(consensus::store_request request) override {
      cluster.send(*this, std::move(request));
    }
    void announce_entries() override {
      for (const machine& each : cluster.machines_) {
        if (each.running != nullptr && each.running.get() != this && cluster.random_() % 4 != 0) {
          each.running->later(cluster.now_ + cluster.up_to(2),
                              [](process& other) { other.log.read_now(); });
        }
      }
    }
    void log_lost() override { events.failed(casty::error(casty::errc::corrupt)); }

    // Unless the process has ended.
    void later(duration at, const std::function<void(process&)>& then) {
      cluster.events_.emplace(std::max(at, cluster.now_), [weak = weak_from_this(), then] {
        if (const std::shared_ptr<process> self = weak.lock()) {
          if (self->cluster.machines_[self->member].paused_until > self->cluster.now_) {
            self->later(self->cluster.now_ + duration::milliseconds(50), then);
          } else {
            then(*self);
          }
        }
      });
    }

    store_cluster& cluster;
    std::size_t member;
    consensus::agreed_log_events& events;
    consensus::log_id id;
    std::uint64_t timers = 0;
    consensus::store_log log;
  };
  struct machine {
    std::shared_ptr<process> running;
    double rate = 1;  // of its clock
    duration cut_until;
    duration slow_until;
    duration paused_until;
    bool has_lost_connection = false;
    std::uint64_t session = 0;
  };

  static duration scaled(duration time, double factor) {
    return duration::nanoseconds(
        static_cast<std::int64_t>(static_cast<double>(time.count()) * factor));
  }

  // A slow request is executed after its timeout, unless the store restarts before.
  void send(process& from, consensus::store_request request) {
    const std::uint64_t delay_max = now_ < machines_[from.member].slow_until ? 1500 : 3;
    const duration arrival = now_ + up_to(delay_max);
    const duration replied_at = arrival + up_to(delay_max);
    const duration timeout_at = now_ + consensus::store_timeout;
    const auto reply =
        std::make_shared<consensus::store_reply>(consensus::store_reply{.failure = "timeout"});
    events_.emplace(arrival, [this, reply, request = std::move(request), member = from.member,
                              is_in_time = replied_at < timeout_at, restarts = restarts_] {
      if (restarts == restarts_) {
        const consensus::store_reply executed = execute(member, request);
        *reply = is_in_time ? executed : *reply;
      }
    });
    from.later(std::min(replied_at, timeout_at),
               [reply](process& self) { self.log.receive(*reply); });
  }

  consensus::store_reply execute(std::size_t member, const consensus::store_request& request) {
    machine& from = machines_[member];
    if (std::exchange(from.has_lost_connection, false)) {
      if (random_() % 2 == 0) {
        return {.failure = "restarted"};
      }
      ++from.session;
    }
    const bool is_cut = now_ < from.cut_until;
    if (is_cut && random_() % 4 != 0) {
      return {.failure = "no connection"};
    }
    consensus::store_reply reply = clients_(member).execute(request);
    reply.server += from.session;
    return is_cut ? consensus::store_reply{.failure = "no reply"} : reply;
  }

  std::mt19937_64 random_;
  store_clients clients_;
  std::vector<machine> machines_;
  std::uint64_t kept_entries_;
  duration now_ = duration::seconds(1);
  std::multimap<duration, std::function<void()>> events_;
  consensus::log_id last_id_ = 0;
  std::uint64_t restarts_ = 0;
};

/// Runs the conformance suite with faults. Returns the number of applied commands.
inline std::size_t check_store_log(std::uint64_t seed,
                                   const store_cluster::store_clients& clients) {
  conformance_run run(
      [&](std::uint64_t, std::size_t members, const consensus::shared_bytes& first_state) {
        return std::make_unique<store_cluster>(seed, members, *first_state, clients);
      },
      seed, 1 + (seed % 5));
  run.work(20, false);
  run.work(60, true);
  run.finish();
  return run.applied();
}

}  // namespace support
