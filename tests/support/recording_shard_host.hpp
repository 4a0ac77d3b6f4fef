/// @file
/// A `shard_host` that records the calls of a shard, for tests that drive the shard step by step.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "casty/cluster/detail/shard_directory.hpp"
#include "sharding/shard_host.hpp"
#include "sharding/type_limits.hpp"

namespace support {

inline casty::detail::member_list members(std::vector<std::uint64_t> numbers) {
  return std::make_shared<const std::vector<std::uint64_t>>(std::move(numbers));
}

/// Never finds a peer, and its entity list never replies.
struct recording_shard_host final : casty::sharding::shard_host {
  using actor_handle = casty::detail::actor_handle;

  actor_handle start_entity(const std::string& /*id*/, std::uint64_t /*run*/,
                            unsigned /*failed_starts*/) override {
    ++starts;
    return {};
  }
  void stop_when_idle(const actor_handle& /*entity*/, const std::string& /*id*/,
                      std::uint64_t /*run*/) override {}
  void stop(const actor_handle& /*entity*/, casty::sharding::forced_stop /*kind*/) override {
    ++forced_stops;
  }
  [[nodiscard]] bool mark(const actor_handle& /*entity*/, const std::string& /*id*/,
                          std::uint64_t round) override {
    last_round = round;
    return !has_backlog;
  }
  [[nodiscard]] casty::sharding::type_limits& limits() const noexcept override {
    return type_limits;
  }
  [[nodiscard]] casty::duration hand_off_limit() const override { return limit; }
  [[nodiscard]] bool keeps_list() const noexcept override { return has_list; }
  void open_list() override { ++opened_lists; }
  void close_list() override {}
  void add_to_list(const std::string& id) override { additions.push_back(id); }
  void remove_from_list(const std::string& /*id*/) override {}
  void find_peer(std::uint64_t /*member*/, const std::string& address) override {
    searched_addresses.push_back(address);
  }
  void send(const actor_handle& /*peer*/, const casty::detail::shard_flush& /*flush*/) override {}
  void send(const actor_handle& /*peer*/,
            const casty::detail::shard_flushed& /*flushed*/) override {}
  void release(std::uint64_t /*epoch*/, std::uint64_t to) override { new_owners.push_back(to); }
  [[nodiscard]] bool has_lease() const noexcept override {
    if (checks_without_lease == 0) {
      return true;
    }
    --checks_without_lease;
    return false;
  }
  void wake_after(casty::sharding::shard_timer /*timer*/, casty::duration /*delay*/) override {}
  [[nodiscard]] actor_handle self() const noexcept override { return {}; }
  [[nodiscard]] const std::string& address() const override { return own_address; }

  std::string own_address = "a:1";
  mutable casty::sharding::type_limits type_limits{nullptr, {}, 1, nullptr};
  casty::duration limit = casty::duration::max();
  bool has_backlog = false;
  std::uint64_t last_round = 0;
  bool has_list = false;
  unsigned starts = 0;
  unsigned forced_stops = 0;
  unsigned opened_lists = 0;
  std::vector<std::string> additions;
  mutable unsigned checks_without_lease = 0;  // the lease is renewed after so many checks
  std::vector<std::string> searched_addresses;
  std::vector<std::uint64_t> new_owners;
};

}  // namespace support
