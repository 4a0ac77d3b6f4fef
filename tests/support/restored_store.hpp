/// @file
/// Agreed logs over a store that goes back to its backups, between other faults.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <random>
#include <stdexcept>
#include <vector>

#include "simulation/memory_store.hpp"
#include "support/store_cluster.hpp"

namespace support {

/// `run` throws `std::runtime_error` if a promise is broken.
class restored_store_run {
 public:
  explicit restored_store_run(std::uint64_t seed)
      : random_(seed),
        nodes_(2 + (seed % 3)),
        cluster_(seed, nodes_.size(), byte_view(),
                 [this](std::size_t) -> consensus::store_client& { return store_; }) {}

  void run() {
    for (int step = 0; step < 100; ++step) {
      restart_failed();
      const std::uint64_t choice = random_() % 16;
      if (choice < 2) {
        cluster_.disturb();
      } else if (choice < 4) {
        backups_.push_back(store_);
      } else if (choice == 4 && !backups_.empty()) {
        store_ = backups_[random_() % backups_.size()];
        cluster_.restart_store();
      } else if (choice == 6 && random_() % 2 == 0) {
        restore_unseen_time();
      } else if (choice == 5) {
        cluster_.log(random_() % nodes_.size()).resign();
      }
      propose();
      cluster_.run(cluster_.up_to(600), [this] { check_leaders(); });
    }
    cluster_.heal();
    for (int round = 0; round < 3; ++round) {
      restart_failed();
      cluster_.run(duration::seconds(4), [this] { check_leaders(); });
    }
    for (const auto& each : nodes_) {
      require(each->sum == nodes_.front()->sum, "nodes have different histories");
    }
  }

 private:
  struct node final : consensus::agreed_log_events {
    virtual ~node() = default;
    void committed(std::uint64_t /*index*/, byte_view command) override {
      sum = casty::detail::checksum(command, sum);
    }
    void term_started(std::uint64_t, std::uint64_t, consensus::log_id) override {
      lease_end = duration::max();
    }
    void restore(std::uint64_t /*index*/, byte_view /*state*/) override { sum = 0; }
    void failed(const casty::error& /*reason*/) override { has_failed = true; }

    std::uint64_t sum = 0;
    bool has_failed = false;
    duration lease_end = duration::max();  // as last seen in this term
  };

  static void require(bool holds, const char* broken) {
    if (!holds) {
      throw std::runtime_error(broken);
    }
  }

  // One node finds the store as it has last seen it.
  void restore_unseen_time() {
    const duration span = cluster_.up_to(5000);
    const casty::simulation::memory_store backup = store_;
    cluster_.cut_off(random_() % nodes_.size(), span);
    cluster_.run(span, [this] { check_leaders(); });
    store_ = backup;
    cluster_.restart_store();
  }

  void restart_failed() {
    for (std::size_t at = 0; at < nodes_.size(); ++at) {
      if (nodes_[at] == nullptr || nodes_[at]->has_failed) {
        cluster_.crash(at);
        nodes_[at] = std::make_unique<node>();
        cluster_.start(at, *nodes_[at]);
      }
    }
  }

  void propose() {
    cluster_.log(random_() % nodes_.size())
        .propose(test_command{.number = random_()}.encode(), std::nullopt,
                 [](consensus::outcome) {});
  }

  void check_leaders() {
    unsigned acting = 0;
    for (std::size_t at = 0; at < nodes_.size(); ++at) {
      const duration until = cluster_.log(at).current_leadership().acts_until;
      if (const duration now = cluster_.now(at); until > now) {
        ++acting;
        require(now < nodes_[at]->lease_end, "a leader acts again after its lease has ended");
        nodes_[at]->lease_end = until;
      }
    }
    require(acting <= 1, "two members may act as leader");
  }

  std::mt19937_64 random_;
  casty::simulation::memory_store store_;
  std::vector<casty::simulation::memory_store> backups_;
  std::vector<std::unique_ptr<node>> nodes_;
  store_cluster cluster_;
};

}  // namespace support
