/// @file
/// The conformance suite of the agreed log: checks the six promises of consensus/agreed_log.hpp
/// over any engine, with and without faults.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <random>
#include <set>
#include <stdexcept>
#include <string>
#include <utility>
#include <vector>

#include "consensus/agreed_log.hpp"
#include "consensus/request_window.hpp"
#include "persistence/checksum.hpp"

namespace support {

using casty::byte_view;
using casty::duration;
namespace consensus = casty::consensus;

/// The members of one cluster, in simulated time. An engine implements it for the suite.
class log_cluster {
 public:
  virtual ~log_cluster() = default;
  /// Starts the process of a member; again after `crash`. The events outlive the process.
  virtual void start(std::size_t member, consensus::agreed_log_events& events) = 0;
  virtual void crash(std::size_t member) = 0;
  /// Of a running member.
  [[nodiscard]] virtual consensus::agreed_log& log(std::size_t member) = 0;
  /// The clock of this member's machine.
  [[nodiscard]] virtual duration now(std::size_t member) const = 0;
  /// Lets time pass, and calls `check` after each step.
  virtual void run(duration span, const std::function<void()>& check) = 0;
  /// Begins a random fault of networks, disks or clocks.
  virtual void disturb() = 0;
  /// Ends all faults.
  virtual void heal() = 0;
};

/// @param first_state  The state from which the cluster starts.
using make_log_cluster = std::function<std::unique_ptr<log_cluster>(
    std::uint64_t seed, std::size_t members, consensus::shared_bytes first_state)>;

/// The commands that any member has applied. All members must agree with it.
struct log_history {
  std::map<std::uint64_t, std::uint64_t> sums;  // of the state, by index
  std::set<std::pair<std::uint64_t, std::uint64_t>> commands;
  bool has_requests_in_snapshots = true;  // otherwise a planted bug
};

struct test_command {
  std::uint64_t client = 0;  // one process of a member
  std::uint64_t number = 0;
  std::uint64_t term = 0;  // 0: any leader may append it

  [[nodiscard]] consensus::shared_bytes encode() const {
    casty::wire::byte_buffer bytes;
    bytes.append_varint(client);
    bytes.append_varint(number);
    bytes.append_varint(term);
    return std::make_shared<const std::vector<std::byte>>(bytes.view().begin(), bytes.view().end());
  }
};

/// A cluster state that sums up the commands. It checks promises 1 and 4.
class summing_state final : public consensus::agreed_log_events {
 public:
  explicit summing_state(log_history& history) : history_(history) {}

  [[nodiscard]] consensus::shared_bytes encode() const {
    casty::wire::byte_buffer bytes;
    bytes.append_varint(sum_);
    bytes.append_varint(term_);
    (history_.has_requests_in_snapshots ? requests_ : consensus::request_window()).write_to(bytes);
    return std::make_shared<const std::vector<std::byte>>(bytes.view().begin(), bytes.view().end());
  }
  [[nodiscard]] std::uint64_t index() const { return index_; }
  [[nodiscard]] std::uint64_t term() const { return term_; }
  [[nodiscard]] bool has_failed() const { return has_failed_; }
  [[nodiscard]] bool has_applied(std::uint64_t client, std::uint64_t number) const {
    return requests_.result(client, number).has_value();
  }

  void committed(std::uint64_t index, byte_view command) override {
    if (!command.empty()) {
      casty::wire::byte_reader bytes(command);
      const std::uint64_t client = bytes.read_varint();
      const std::uint64_t number = bytes.read_varint();
      const std::uint64_t term = bytes.read_varint();
      if (term != 0 && term != term_) {
        throw std::runtime_error("a command of an earlier leader was applied");
      }
      history_.commands.emplace(client, number);
      if (requests_.admit(client, number)) {
        sum_ = casty::detail::checksum(command, sum_);
        requests_.set_result(client, number, sum_);
      }
    }
    finish(index);
  }
  void term_started(std::uint64_t index, std::uint64_t term, consensus::log_id leader) override {
    if (term <= term_ || leader == 0) {
      throw std::runtime_error("a term has started after a later one");
    }
    term_ = term;
    finish(index);
  }
  void restore(std::uint64_t index, byte_view state) override {
    casty::wire::byte_reader bytes(state);
    sum_ = bytes.read_varint();
    term_ = bytes.read_varint();
    requests_ = consensus::request_window::read_from(bytes);
    index_ = 0;
    finish(index);
  }
  void failed(const casty::error& /*reason*/) override { has_failed_ = true; }

 private:
  void finish(std::uint64_t index) {
    if (index <= index_) {
      throw std::runtime_error("an index does not grow");
    }
    index_ = index;
    const std::uint64_t sum = sum_ ^ term_;
    if (history_.sums.try_emplace(index, sum).first->second != sum) {
      throw std::runtime_error("two members differ at index " + std::to_string(index));
    }
  }

  log_history& history_;
  std::uint64_t index_ = 0;
  std::uint64_t sum_ = 0;
  std::uint64_t term_ = 0;
  consensus::request_window requests_;
  bool has_failed_ = false;
};

/// One cluster with random commands and faults. Throws `std::runtime_error` if a promise is broken.
class conformance_run {
 public:
  conformance_run(const make_log_cluster& make, std::uint64_t seed, std::size_t members,
                  bool has_requests_in_snapshots = true)
      : random_(seed),
        history_{{}, {}, has_requests_in_snapshots},
        members_(members),
        cluster_(make(seed, members, summing_state(history_).encode())) {
    for (std::size_t id = 0; id < members; ++id) {
      start(id);
    }
  }

  void work(std::size_t steps, bool has_faults) {
    for (; steps > 0; --steps) {
      const std::size_t member = random_() % members_.size();
      if (has_faults && random_() % 4 == 0) {
        cluster_->disturb();
      }
      if (has_faults && random_() % 8 == 0) {
        is_running(member) ? crash(member) : start(member);
      }
      for (std::size_t id = 0; id < members_.size(); ++id) {
        if (is_running(id)) {
          use(id);
        }
      }
      run(duration::milliseconds(static_cast<std::int64_t>(random_() % (has_faults ? 800 : 50))));
    }
  }

  /// Promise 6, and equal states on all members at the end.
  void finish() {
    cluster_->heal();
    for (std::size_t id = 0; id < members_.size(); ++id) {
      if (!is_running(id)) {
        start(id);
      }
    }
    run(duration::seconds(5));
    for (std::size_t id = 0; id < members_.size(); ++id) {
      propose(id, false);
    }
    run(duration::seconds(1));
    std::uint64_t newest = 0;
    for (const member& each : members_) {
      require(each.open.empty(), "a command is not applied within 5 s after all faults");
      newest = std::max(newest, each.state->index());
    }
    run(duration::seconds(5));
    for (const member& each : members_) {
      require(each.state->index() >= newest, "a member has not received all commands");
    }
    for (const auto& each : refused_) {
      require(!history_.commands.contains(each), "a refused command is in the log");
    }
  }

  /// Whether the outcome of a command was unknown, so that it was proposed again.
  [[nodiscard]] bool has_retried() const { return has_retried_; }
  [[nodiscard]] std::size_t applied() const { return history_.commands.size(); }

 private:
  struct member {
    std::unique_ptr<summing_state> state;  // null while the process is down
    std::uint64_t client = 0;
    consensus::request_numbers numbers;
    std::set<std::uint64_t> open;
    std::vector<test_command> unknown;  // to be proposed again
  };

  static void require(bool is_true, const char* broken) {
    if (!is_true) {
      throw std::runtime_error(broken);
    }
  }

  [[nodiscard]] bool is_running(std::size_t id) const { return members_[id].state != nullptr; }
  void start(std::size_t id) {
    members_[id] = {std::make_unique<summing_state>(history_), ++last_client_, {}, {}, {}};
    cluster_->start(id, *members_[id].state);
  }
  void crash(std::size_t id) {
    cluster_->crash(id);
    members_[id] = {};
  }

  void run(duration span) {
    constexpr duration slice = duration::milliseconds(100);
    for (; span > duration(); span = span - slice) {
      cluster_->run(std::min(span, slice), [this] { check_leaders(); });
      for (std::size_t id = 0; id < members_.size(); ++id) {
        if (is_running(id) && members_[id].state->has_failed()) {
          crash(id);
          start(id);
        }
        for (const test_command& each : std::exchange(members_[id].unknown, {})) {
          propose(id, each, true);
        }
      }
    }
  }

  void use(std::size_t id) {
    const std::uint64_t choice = random_() % 8;
    if (choice < 3) {
      propose(id, false);
    } else if (choice == 3) {
      propose(id, true);
    } else if (choice == 4 && random_() % 4 == 0) {
      cluster_->log(id).save_snapshot(members_[id].state->index(), members_[id].state->encode());
    } else if (choice == 5 && random_() % 16 == 0) {
      cluster_->log(id).resign();
    } else if (choice == 6) {
      read(id);
    }
  }

  // A read that includes everything committed before it waits for an empty command.
  void read(std::size_t id) {
    const std::uint64_t newest = history_.sums.rbegin()->first;
    const auto empty = std::make_shared<const std::vector<std::byte>>();
    cluster_->log(id).propose(empty, std::nullopt, [=, this](consensus::outcome result) {
      require(result != consensus::outcome::applied || members_[id].state->index() > newest,
              "a read misses a committed command");
    });
  }

  void propose(std::size_t id, bool has_term) {
    const std::optional<std::uint64_t> number = members_[id].numbers.next();
    if (!number) {
      return;
    }
    const std::uint64_t term = has_term ? cluster_->log(id).current_leadership().term : 0;
    members_[id].open.insert(*number);
    propose(id, {members_[id].client, *number, term}, false);
  }

  // Again until the outcome is known, except for a command of one term.
  void propose(std::size_t id, const test_command& command, bool may_be_in_log) {
    const auto term = command.term == 0 ? std::nullopt : std::optional(command.term);
    cluster_->log(id).propose(command.encode(), term, [=, this](consensus::outcome result) {
      member& owner = members_[id];
      require(owner.client == command.client && owner.open.contains(command.number),
              "a command has two outcomes");
      if (result == consensus::outcome::applied) {
        require(owner.state->has_applied(command.client, command.number),
                "a command is reported as applied before it is");
      } else if (result == consensus::outcome::refused && !may_be_in_log) {
        refused_.emplace(command.client, command.number);
      } else if (command.term == 0) {
        has_retried_ = true;
        owner.unknown.push_back(command);
        return;
      }
      owner.open.erase(command.number);
      owner.numbers.settle(command.number);
    });
  }

  // Promises 3 and 5.
  void check_leaders() {
    unsigned acting = 0;
    for (std::size_t id = 0; id < members_.size(); ++id) {
      if (!is_running(id)) {
        continue;
      }
      const consensus::leadership& seen = cluster_->log(id).current_leadership();
      if (seen.acts_until > cluster_->now(id)) {
        ++acting;
        require(members_[id].state->term() == seen.term, "a leader acts before its term_started");
      }
    }
    require(acting <= 1, "two members may act as leader");
  }

  std::mt19937_64 random_;
  log_history history_;
  std::vector<member> members_;
  std::set<std::pair<std::uint64_t, std::uint64_t>> refused_;
  std::uint64_t last_client_ = 0;
  bool has_retried_ = false;
  std::unique_ptr<log_cluster> cluster_;
};

}  // namespace support
