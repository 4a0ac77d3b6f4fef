// Rules of a shard for orders of events that the simulated clusters do not produce.
#include "sharding/shard.hpp"

#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

#include "support/recording_shard_host.hpp"

namespace {

using casty::detail::actor_handle;
using casty::detail::sender_kind;
using casty::sharding::shard_timer;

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
constexpr std::uint64_t newest_member = 4;

// A shard that member 1, this node, owns in epoch 5.
struct owned_shard {
  owned_shard() {
    shard.self_changed(1);
    shard.members_changed(support::members({1, 2, newest_member}));
    shard.owner_changed({.epoch = 5, .member = 1, .address = host.own_address});
  }
  void tell(int number) { shard.receive(std::make_unique<numbered_parcel>(number, delivered)); }
  void receive(int number, const casty::detail::shard_header& header) {
    auto parcel = std::make_unique<numbered_parcel>(number, delivered);
    parcel->header = header;
    shard.receive(std::move(parcel));
  }
  // The entity that has started last returns a message, and ends.
  void end_with_late(int number, std::uint64_t run = 1) {
    casty::sharding::parcel_list late;
    late.push_back(std::make_unique<numbered_parcel>(number, delivered));
    late.back()->header = shard.header_of_late_mail();
    shard.take_late({}, std::move(late));
    shard.entity_ended("alice", run);
  }
  void pass(int milliseconds) {
    for (int passed = 0; passed < milliseconds; passed += 20) {
      shard.woken(shard_timer::retry);
    }
  }

  std::vector<int> delivered;
  support::recording_shard_host host;
  casty::sharding::shard shard{host, "account/1", nullptr,
                               [](std::uint64_t member) { return member == 1; }};
};

TEST_CASE_FIXTURE(owned_shard, "sharding/shard: a hand-off ends while the entity list is down") {
  host.has_list = true;
  tell(1);
  shard.move_requested(5, 2);
  REQUIRE(host.new_owners.empty());

  SUBCASE("the list replies after the stop timeout") { shard.woken(shard_timer::stop_timeout); }
  SUBCASE("the list replies while the shard drains") { shard.woken(shard_timer::drain); }
  shard.entity_listed("alice");

  CHECK(host.new_owners == std::vector<std::uint64_t>{2});
  CHECK(delivered.empty());
}

TEST_CASE_FIXTURE(owned_shard, "sharding/shard: a reopened list does not restart an ended entity") {
  host.has_list = true;
  shard.list_opened({"alice"});
  shard.entity_ended("alice", 1);

  shard.list_opened({"alice"});

  CHECK(host.starts == 1);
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

TEST_CASE_FIXTURE(owned_shard, "sharding/shard: late mail goes before the messages that wait") {
  tell(1);
  shard.entity_leaves({});
  CHECK(shard.entity_for({}, "alice", true) == nullptr);
  tell(3);

  SUBCASE("the shard is open") { end_with_late(2); }
  SUBCASE("the lease has lapsed") {
    host.checks_without_lease = 1;
    end_with_late(2);
    pass(20);
  }
  SUBCASE("the entity has stopped for lack of a lease") {
    shard.entity_stops({}, casty::detail::entity_end::no_lease, 0);
    end_with_late(2);
  }
  SUBCASE("the shard drains, and is released to this node again") {
    shard.move_requested(5, 2);
    shard.woken(shard_timer::drain);
    end_with_late(2);
    CHECK(host.new_owners == std::vector<std::uint64_t>{2});
    CHECK(shard.waiting() == 2);
    shard.owner_changed({.epoch = 6, .member = 1, .address = host.own_address});
  }

  CHECK(delivered == std::vector{1, 2, 3});
  CHECK(host.starts == 2);
}

TEST_CASE_FIXTURE(owned_shard, "sharding/shard: no blocking ask overtakes late mail") {
  shard.list_opened({"bob"});  // it keeps the shard from its release
  tell(1);
  shard.move_requested(5, 2);
  shard.entity_leaves({});
  host.checks_without_lease = 1;
  end_with_late(2, 2);

  receive(3, {.epoch = 5, .origin = 2, .sender = sender_kind::closing_entity});
  shard.woken(shard_timer::blocking_asks);

  CHECK(delivered == std::vector{1, 2, 3});
}

TEST_CASE_FIXTURE(owned_shard, "sharding/shard: the queue of an entity outlasts a new epoch") {
  tell(1);
  shard.passivate({});
  receive(2, {.epoch = 5, .origin = 2});
  shard.owner_changed({.epoch = 6, .member = 1, .address = host.own_address});
  receive(3, {.epoch = 6, .origin = 2});

  host.checks_without_lease = 1;
  shard.entity_ended("alice", 1);
  pass(20);

  CHECK(delivered == std::vector{1, 2, 3});
}

TEST_CASE_FIXTURE(owned_shard, "sharding/shard: a node that is cut off fails only plain asks") {
  host.checks_without_lease = 100;
  shard.lease_changed(false);
  tell(1);
  receive(0, {.sender = sender_kind::not_an_entity});
  receive(2, {.request = 7, .sender = sender_kind::not_an_entity});

  shard.woken(shard_timer::cut_off);
  receive(0, {.epoch = 5, .origin = 2, .sender = sender_kind::entity});
  tell(3);
  host.checks_without_lease = 0;
  receive(4, {.sender = sender_kind::not_an_entity});
  shard.lease_changed(true);

  CHECK(delivered == std::vector{1, 2, 3, 4});
}

TEST_CASE_FIXTURE(owned_shard, "sharding/shard: an ask waits during a short lapse of the lease") {
  host.checks_without_lease = 100;
  shard.lease_changed(false);
  receive(1, {.sender = sender_kind::not_an_entity});

  host.checks_without_lease = 0;
  shard.woken(shard_timer::cut_off);
  shard.lease_changed(true);

  CHECK(delivered == std::vector{1});
}

// The node has already removed both members. The shard has received only the first removal.
TEST_CASE_FIXTURE(owned_shard, "sharding/shard: a late message of a removed member is dropped") {
  receive(1, {.epoch = 5, .origin = newest_member, .is_forwarded = true});
  receive(2, {.epoch = 5, .origin = removed_member, .is_forwarded = true});

  CHECK(delivered == std::vector{1});
}

// Member 9 is the next incarnation of member 2.
TEST_CASE_FIXTURE(owned_shard, "sharding/shard: messages of a member wait for its admission") {
  tell(1);
  CHECK(shard.entity_for({.epoch = 5, .origin = 9}, "alice", true) == nullptr);
  receive(3, {.epoch = 5, .origin = 9});
  receive(4, {.epoch = 5, .origin = 9});
  receive(2, {.epoch = 5, .origin = 2, .is_forwarded = true});

  shard.members_changed(support::members({1, 9}));

  CHECK(delivered == std::vector{1, 2, 3, 4});
  CHECK(shard.entity_for({.epoch = 5, .origin = 9}, "alice", true) != nullptr);
}

TEST_CASE_FIXTURE(owned_shard, "sharding/shard: messages of an invented member expire") {
  receive(1, {.epoch = 5, .origin = 9});

  shard.woken(shard_timer::newer_table);
  shard.woken(shard_timer::newer_table);
  shard.members_changed(support::members({1, 9}));

  CHECK(delivered.empty());
}

TEST_CASE_FIXTURE(owned_shard, "sharding/shard: a blocking ask overtakes only other senders") {
  tell(1);
  shard.move_requested(5, 2);
  shard.entity_busy("alice", 1);
  receive(2, {.epoch = 5, .origin = 2, .sender = sender_kind::not_an_entity});
  receive(3, {.epoch = 5, .origin = 2});
  receive(0, {.epoch = 5, .origin = 2, .sender = sender_kind::not_an_entity});
  receive(0, {.epoch = 5, .origin = newest_member});
  receive(4, {.epoch = 5, .origin = 2, .sender = sender_kind::closing_entity});
  receive(0, {.epoch = 5, .origin = 2});

  SUBCASE("with a lease") { shard.woken(shard_timer::blocking_asks); }
  SUBCASE("after a renewal of the lease") {
    host.checks_without_lease = 1;
    shard.woken(shard_timer::blocking_asks);
    pass(20);
  }

  CHECK(delivered == std::vector{1, 2, 3, 4});
}

TEST_CASE_FIXTURE(owned_shard, "sharding/shard: a late remote message postpones a hand-off, too") {
  tell(1);
  shard.move_requested(5, 2);
  pass(400);

  receive(2, {.epoch = 5, .origin = 2});
  pass(20);
  shard.entity_busy("alice", 1);

  CHECK(delivered == std::vector{1, 2});
}

TEST_CASE_FIXTURE(owned_shard, "sharding/shard: a hand-off is postponed three times at most") {
  tell(0);  // the entity never stops
  shard.move_requested(5, 2);

  for (int number = 1; number <= 4; ++number) {
    receive(number, {.epoch = 5, .origin = 2});
    pass(300);
    shard.entity_busy("alice", 1);
    shard.woken(shard_timer::close_again);
  }
  shard.woken(shard_timer::stop_timeout);
  shard.entity_ended("alice", 1);

  CHECK(delivered == std::vector{0, 1, 2, 3});
  CHECK(host.new_owners == std::vector<std::uint64_t>{2});
}

TEST_CASE_FIXTURE(
    owned_shard,
    "sharding/shard: a postponed hand-off is cancelled when its new owner is removed") {
  tell(1);
  shard.move_requested(5, 2);
  receive(2, {.epoch = 5, .origin = newest_member});
  pass(300);

  shard.member_removed(2);
  shard.woken(shard_timer::close_again);
  shard.woken(shard_timer::stop_timeout);

  CHECK(host.new_owners.empty());
}

TEST_CASE_FIXTURE(owned_shard,
                  "sharding/shard: nothing is delivered just before the stop timeout") {
  tell(1);
  shard.move_requested(5, 2);
  shard.entity_busy("alice", 1);

  shard.woken(shard_timer::drain);
  receive(2, {.epoch = 5, .origin = 2, .sender = sender_kind::closing_entity});
  shard.woken(shard_timer::blocking_asks);

  CHECK(delivered == std::vector{1});
}

TEST_CASE_FIXTURE(owned_shard,
                  "sharding/shard: a closing shard stops listed entities without a lease") {
  shard.list_opened({"alice"});
  shard.move_requested(5, 2);

  shard.lease_changed(false);

  CHECK(host.forced_stops == 1);
  CHECK(host.new_owners.empty());  // the entity may still be in a handler
  SUBCASE("the entity ends at once") {}
  SUBCASE("the entity ends after the stop timeout") {
    shard.woken(shard_timer::stop_timeout);
    CHECK(host.new_owners.empty());
  }
  shard.entity_ended("alice", 1);
  CHECK(host.new_owners == std::vector<std::uint64_t>{2});
}

TEST_CASE_FIXTURE(owned_shard,
                  "sharding/shard: a draining entity gets no message that has waited") {
  tell(1);
  shard.move_requested(5, 2);
  receive(2, {.epoch = 5, .origin = 2, .sender = sender_kind::closing_entity});
  shard.woken(shard_timer::blocking_asks);
  shard.woken(shard_timer::drain);
  receive(3, {.epoch = 5, .origin = 2});

  SUBCASE("the entity was busy") { shard.entity_busy("alice", 1); }
  SUBCASE("the entity has stopped") { shard.entity_ended("alice", 1); }
  CHECK(delivered == std::vector{1});

  shard.release_refused(5);
  shard.owner_changed({.epoch = 6, .member = 1, .address = host.own_address});
  CHECK(delivered == std::vector{1, 2, 3});
}

TEST_CASE_FIXTURE(owned_shard,
                  "sharding/shard: an abandoned entity is fenced and replaced if the shard stays") {
  host.has_list = true;
  shard.list_opened({"alice"});
  const auto abandoned_token = shard.token();
  shard.move_requested(5, 2);
  shard.woken(shard_timer::stop_timeout);
  shard.entity_ended("alice", 1);

  shard.member_removed(2);
  shard.owner_changed({.epoch = 6, .member = 1, .address = host.own_address});

  CHECK(host.starts == 2);
  CHECK(host.opened_lists == 1);  // with the new token
  CHECK(abandoned_token->epoch == 5);
  CHECK(shard.token()->epoch == 6);
}

TEST_CASE_FIXTURE(
    owned_shard, "sharding/shard: a cancelled hand-off does not restart an entity that has ended") {
  host.has_list = true;
  shard.list_opened({"alice", "bob"});
  shard.move_requested(5, 2);
  shard.entity_idle("alice", 1);
  shard.entity_ended("alice", 1);
  tell(1);
  pass(100);
  REQUIRE(host.starts == 3);

  shard.entity_ended("alice", 3);
  shard.member_removed(2);

  CHECK(host.starts == 3);
}

TEST_CASE_FIXTURE(owned_shard,
                  "sharding/shard: a listed entity restarts after a cancelled hand-off") {
  shard.list_opened({"alice"});
  shard.move_requested(5, 2);
  shard.member_removed(2);

  shard.entity_idle("alice", 1);
  shard.entity_ended("alice", 1);

  CHECK(host.starts == 2);
}

TEST_CASE_FIXTURE(owned_shard,
                  "sharding/shard: an entity restarts only after its old incarnation has ended") {
  host.has_list = true;
  shard.list_opened({"alice"});
  shard.passivate({});
  shard.lease_changed(false);
  shard.lease_changed(true);

  std::vector<int> expected;
  SUBCASE("without messages") {}
  SUBCASE("with messages") {
    tell(1);
    shard.entity_busy("alice", 1);  // the reply to the passivation
    tell(2);
    expected = {1, 2};
  }
  pass(100);
  CHECK(host.starts == 1);
  CHECK(delivered.empty());

  shard.entity_ended("alice", 1);
  CHECK(host.starts == 2);
  CHECK(delivered == expected);
}

TEST_CASE_FIXTURE(owned_shard,
                  "sharding/shard: list changes keep their order when the member lease lapses") {
  host.has_list = true;
  shard.list_opened({"alice", "bob"});
  shard.entity_ended("alice", 1);
  shard.lease_changed(false);
  shard.lease_changed(true);

  tell(1);
  CHECK(host.additions.empty());

  shard.entity_unlisted("alice");
  CHECK(host.additions == std::vector<std::string>{"alice"});
}

TEST_CASE("sharding/shard: a restarted singleton stops when the member lease lapses") {
  const std::string singleton = "alice";
  std::vector<int> delivered;
  support::recording_shard_host host;
  casty::sharding::shard shard{host, "clock/0", &singleton, [](std::uint64_t) { return true; }};
  shard.self_changed(1);
  shard.members_changed(support::members({1, 2}));
  shard.owner_changed({.epoch = 5, .member = 1, .address = host.own_address});
  shard.entity_ended(singleton, 1);
  REQUIRE(host.starts == 1);
  shard.receive(std::make_unique<numbered_parcel>(1, delivered));
  REQUIRE(host.starts == 2);

  shard.lease_changed(false);

  CHECK(host.forced_stops == 1);
}

}  // namespace
