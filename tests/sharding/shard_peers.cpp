// The addresses at which a shard looks for the shard actors of other members.
#include <cstdint>
#include <string>
#include <vector>

#include <doctest/doctest.h>

#include "sharding/shard.hpp"
#include "support/recording_shard_host.hpp"

namespace {

using casty::detail::shard_flush;

// A shard on member 1, in a cluster of the members 1, 2 and 10.
struct routing_shard {
  routing_shard() {
    shard.self_changed(1);
    shard.members_changed(support::members({1, 2, 10}));
  }
  void flush_from(std::uint64_t origin) {
    shard.receive(
        shard_flush{.header = {.epoch = 5, .origin = origin}, .number = 1, .sender = "other:1"});
  }

  support::recording_shard_host host;
  casty::sharding::shard shard{host, "account/1", nullptr, [](std::uint64_t) { return true; }};
};

TEST_CASE_FIXTURE(
    routing_shard,
    "sharding/shard_peers: no member can divert the messages to the owner of a shard") {
  shard.owner_changed({.epoch = 5, .member = 2, .address = "b:1"});

  flush_from(2);

  CHECK(host.searched_addresses == std::vector<std::string>{"b:1"});
}

TEST_CASE_FIXTURE(routing_shard,
                  "sharding/shard_peers: the result of a lookup at a former address is ignored") {
  shard.owner_changed({.epoch = 5, .member = 1, .address = "a:1"});
  flush_from(2);

  shard.owner_changed({.epoch = 6, .member = 2, .address = "b:1"});
  shard.peer_found(2, {.actor = reinterpret_cast<casty::detail::cell*>(&host)});

  casty::detail::shard_header header;
  CHECK(shard.peer_for(header) == nullptr);
  CHECK(host.searched_addresses == std::vector<std::string>{"other:1", "b:1"});
}

TEST_CASE_FIXTURE(routing_shard,
                  "sharding/shard_peers: a flush from an invented member causes no lookup") {
  shard.owner_changed({.epoch = 5, .member = 1, .address = "a:1"});

  flush_from(9);
  flush_from(11);

  CHECK(host.searched_addresses.empty());
}

// A lookup for a member that has restarted finds the actor of its successor.
TEST_CASE_FIXTURE(routing_shard, "sharding/shard_peers: the end of a ref counts for all members") {
  const casty::detail::actor_handle actor{.actor = reinterpret_cast<casty::detail::cell*>(&host)};
  shard.owner_changed({.epoch = 5, .member = 2, .address = "b:1"});
  shard.peer_found(2, actor);
  shard.owner_changed({.epoch = 6, .member = 10, .address = "b:1"});
  shard.peer_found(10, actor);

  shard.peer_lost(actor);

  casty::detail::shard_header header;
  CHECK(shard.peer_for(header) == nullptr);
}

}  // namespace
