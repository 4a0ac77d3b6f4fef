// The addresses at which a shard looks for the shard actors of other members.
#include <cstdint>
#include <string>
#include <vector>

#include <doctest/doctest.h>

#include "casty/sharding/detail/shard.hpp"
#include "support/recording_shard_host.hpp"

namespace {

using casty::detail::shard_flush;

TEST_CASE("sharding/shard_peers: no member can divert the messages to the owner of a shard") {
  support::recording_shard_host host;
  casty::detail::shard shard(host, "account/1", nullptr, [](std::uint64_t) { return true; });
  shard.self_changed(1, 7);
  shard.owner_changed({.epoch = 5, .member = 2, .address = "b:1"});

  shard.receive(shard_flush{.header = {.epoch = 5, .origin = 2}, .number = 1, .sender = "other:1"});

  CHECK(host.searched_addresses == std::vector<std::string>{"b:1"});
}

TEST_CASE("sharding/shard_peers: the result of a lookup at a former address is ignored") {
  support::recording_shard_host host;
  casty::detail::shard shard(host, "account/1", nullptr, [](std::uint64_t) { return true; });
  shard.self_changed(1, 7);
  shard.owner_changed({.epoch = 5, .member = 1, .address = "a:1"});
  shard.receive(shard_flush{.header = {.epoch = 5, .origin = 2}, .number = 1, .sender = "other:1"});

  shard.owner_changed({.epoch = 6, .member = 2, .address = "b:1"});
  shard.peer_found(2, {.actor = reinterpret_cast<casty::detail::cell*>(&host)});

  casty::detail::shard_header header;
  CHECK(shard.peer_for(header) == nullptr);
  CHECK(host.searched_addresses == std::vector<std::string>{"other:1", "b:1"});
}

TEST_CASE("sharding/shard_peers: a flush from an invented member causes no lookup") {
  support::recording_shard_host host;
  casty::detail::shard shard(host, "account/1", nullptr,
                             [](std::uint64_t member) { return member == 1; });
  shard.self_changed(1, 7);
  shard.owner_changed({.epoch = 5, .member = 1, .address = "a:1"});

  shard.receive(shard_flush{.header = {.epoch = 5, .origin = 9}, .number = 1, .sender = "other:1"});

  CHECK(host.searched_addresses.empty());
}

}  // namespace
