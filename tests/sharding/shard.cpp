// Rules of a shard for orders of events that the simulated clusters do not produce.
#include "casty/sharding/detail/shard.hpp"

#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

#include "support/recording_shard_host.hpp"

namespace {

using casty::detail::actor_handle;
using casty::detail::shard_timer;

// A message from a local actor to the entity "alice".
class numbered_parcel final : public casty::detail::shard_parcel {
 public:
  numbered_parcel(int number, std::vector<int>& delivered)
      : shard_parcel({}), number_(number), delivered_(delivered) {}

  [[nodiscard]] const std::string& entity() const noexcept override { return entity_; }
  void deliver(const actor_handle& /*entity*/) override { delivered_.push_back(number_); }
  void send(const actor_handle& /*peer*/) override {}
  void drop(const actor_handle& /*shard*/, casty::dead_letter_reason /*reason*/) override {}

 private:
  std::string entity_ = "alice";
  int number_;
  std::vector<int>& delivered_;
};

constexpr std::uint64_t removed_member = 3;

// A shard that member 1, this node, owns in epoch 5.
struct owned_shard {
  owned_shard() {
    shard.self_changed(1, 7);
    shard.owner_changed({.epoch = 5, .member = 1, .address = host.own_address});
  }
  void tell(int number) { shard.receive(std::make_unique<numbered_parcel>(number, delivered)); }

  std::vector<int> delivered;
  support::recording_shard_host host;
  casty::detail::shard shard{host, "account/1", nullptr,
                             [](std::uint64_t member) { return member != removed_member; }};
};

TEST_CASE_FIXTURE(owned_shard, "sharding/shard: a hand-off ends while the entity list is down") {
  host.has_list = true;
  tell(1);
  shard.move_requested(5, 2);
  REQUIRE(host.new_owners.empty());

  shard.woken(shard_timer::stop_timeout);
  shard.entity_listed("alice");

  CHECK(host.new_owners == std::vector<std::uint64_t>{2});
  CHECK(delivered.empty());
}

TEST_CASE_FIXTURE(owned_shard, "sharding/shard: a renewal of the lease does not reorder messages") {
  tell(1);
  shard.passivate({});
  tell(2);
  tell(3);
  REQUIRE(delivered == std::vector{1});

  host.checks_without_lease = 1;
  SUBCASE("the entity was busy") { shard.entity_busy("alice", 1); }
  SUBCASE("the entity has stopped") { shard.entity_ended("alice", 1); }
  shard.woken(shard_timer::retry);

  CHECK(delivered == std::vector{1, 2, 3});
}

TEST_CASE_FIXTURE(owned_shard, "sharding/shard: a late message of a removed member is dropped") {
  for (const std::uint64_t origin : {removed_member + 1, removed_member}) {
    auto parcel = std::make_unique<numbered_parcel>(static_cast<int>(origin), delivered);
    parcel->header = {.epoch = 5, .origin = origin, .is_forwarded = true};
    shard.receive(std::move(parcel));
  }

  CHECK(delivered == std::vector{4});
}

}  // namespace
