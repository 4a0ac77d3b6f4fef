// The addresses at which a shard looks for the shard actors of other members.
#include <cstdint>
#include <string>
#include <vector>

#include <doctest/doctest.h>

#include "casty/sharding/detail/shard.hpp"

namespace {

using casty::duration;
using casty::detail::actor_handle;
using casty::detail::shard_flush;
using casty::detail::shard_flushed;
using casty::detail::shard_timer;

// Records where the shard looks for peers. It never finds one.
struct searched_addresses final : casty::detail::shard_host {
  actor_handle start_entity(const std::string& /*id*/, std::uint64_t /*run*/) override {
    return {};
  }
  void stop_when_idle(const actor_handle& /*entity*/, const std::string& /*id*/,
                      std::uint64_t /*run*/) override {}
  void stop_now(const actor_handle& /*entity*/) override {}
  [[nodiscard]] bool keeps_list() const noexcept override { return false; }
  void open_list() override {}
  void close_list() override {}
  void add_to_list(const std::string& /*id*/) override {}
  void remove_from_list(const std::string& /*id*/) override {}
  void find_peer(std::uint64_t /*member*/, const std::string& address) override {
    addresses.push_back(address);
  }
  void send(const actor_handle& /*peer*/, const shard_flush& /*flush*/) override {}
  void send(const actor_handle& /*peer*/, const shard_flushed& /*flushed*/) override {}
  void release(std::uint64_t /*epoch*/, std::uint64_t /*to*/) override {}
  [[nodiscard]] bool has_lease() const noexcept override { return true; }
  void wake_after(shard_timer /*timer*/, duration /*delay*/) override {}
  [[nodiscard]] actor_handle self() const noexcept override { return {}; }
  [[nodiscard]] const std::string& address() const override { return own; }

  std::string own = "a:1";
  std::vector<std::string> addresses;
};

TEST_CASE("sharding/shard_peers: no member can divert the messages to the owner of a shard") {
  searched_addresses searched;
  casty::detail::shard shard(searched, "account/1", nullptr, [](std::uint64_t) { return true; });
  shard.self_changed(1, 7);
  shard.owner_changed({.epoch = 5, .member = 2, .address = "b:1"});

  shard.receive(shard_flush{.header = {.epoch = 5, .origin = 2}, .number = 1, .sender = "other:1"});

  CHECK(searched.addresses == std::vector<std::string>{"b:1"});
}

}  // namespace
