#include "cluster/driver/membership_driver.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

#include "casty/core/error.hpp"
#include "consensus/raft_codec.hpp"
#include "support/resident_bytes.hpp"

namespace {

using namespace casty::cluster;
using casty::byte_view;
using casty::duration;
namespace consensus = casty::consensus;
namespace net = casty::net;

// Continues with a log. Its writes are durable at once.
class stored_before final : public consensus::raft_storage {
 public:
  explicit stored_before(consensus::stored_log log) : log_(std::move(log)) {}

  [[nodiscard]] std::optional<consensus::stored_log> load() override { return log_; }
  [[nodiscard]] consensus::stored_log create(const consensus::log_identity& identity,
                                             consensus::snapshot founded) override {
    return {identity, {.saved = std::move(founded)}};
  }
  void write(consensus::storage_write /*written*/, write_result done) override { done(nullptr); }

 private:
  consensus::stored_log log_;
};

// A network in which nobody replies.
class lonely_host final : public membership_host {
 public:
  explicit lonely_host(consensus::stored_log log) : log_(std::move(log)) {}

  void run(duration span) {
    const duration end = now_ + span;
    while (!timers_.empty() && timers_.begin()->first <= end) {
      const auto next = timers_.extract(timers_.begin());
      now_ = std::max(now_, next.key());
      if (const auto then = next.mapped().lock()) {
        (*then)();
      }
    }
    now_ = end;
  }
  [[nodiscard]] const std::set<std::string>& contacted() const { return contacted_; }
  [[nodiscard]] std::vector<std::vector<std::byte>> take_sent(const std::string& address) {
    return std::exchange(sent_[address], {});
  }

  [[nodiscard]] duration now() const override { return now_; }
  [[nodiscard]] std::unique_ptr<net::operation> after(duration span,
                                                      std::function<void()> then) override {
    auto made = std::make_unique<timer>();
    made->then = std::make_shared<const std::function<void()>>(std::move(then));
    timers_.emplace(now_ + span, made->then);
    return made;
  }
  [[nodiscard]] std::uint64_t random() override { return 1; }
  void send(const std::string& address, consensus::message_lane /*lane*/,
            byte_view message) override {
    sent_[address].emplace_back(message.begin(), message.end());
    contacted_.insert(address);
  }
  [[nodiscard]] std::unique_ptr<consensus::raft_storage> open_storage() override {
    return std::make_unique<stored_before>(log_);
  }
  void state_changed() override {}
  void happened(const cluster_event& /*event*/) override {}
  void lease_changed(local_event /*changed*/) override {}
  void lease_extended(duration /*until*/) override {}
  void service_message_received(const service_message& /*message*/) override {}
  void change_ended(const casty::cluster::change_ended& /*ended*/) override {}
  void record_changed(member_id /*writer*/, const std::string& /*key*/) override {}
  void record_refused(const std::string& /*reason*/) override {}
  void ended(const ending& /*reason*/) override {}

 private:
  struct timer final : net::operation {
    std::shared_ptr<const std::function<void()>> then;
  };

  const consensus::stored_log log_;
  duration now_ = duration::seconds(100);
  std::multimap<duration, std::weak_ptr<const std::function<void()>>> timers_;
  std::set<std::string> contacted_;
  std::map<std::string, std::vector<std::vector<std::byte>>> sent_;
};

consensus::entry admission(std::uint64_t index, const node_description& admitted) {
  const std::vector<std::byte> bytes = encode(command{1, index, {admit{admitted}}});
  return {.index = index,
          .term = 1,
          .proposer = 1,
          .data = std::make_shared<const std::vector<std::byte>>(bytes)};
}

// Node 2 has joined the cluster of node 1, and then node 3 has.
consensus::stored_log joined_log() {
  const node_description founder{.address = "one:1", .incarnation = 1, .log_id = 1};
  const cluster_state first({.cluster_id = 7, .founders = {founder}});
  consensus::stored_log log{{.cluster_id = 7, .id = 2}, {.restarts = 1, .vote = {1, 1}}};
  log.state.saved = {.index = 1,
                     .voters = {1},
                     .state = std::make_shared<const std::vector<std::byte>>(first.snapshot())};
  log.state.entries = {
      admission(2, {.address = "two:1", .incarnation = 1, .log_id = 2}),
      admission(3, {.address = "three:1", .incarnation = 1, .log_id = 3}),
      {.index = 4, .term = 1, .kind = consensus::entry_kind::voters, .voters = {1, 2, 3}}};
  return log;
}

TEST_CASE("cluster/membership_driver: voters that joined after the last snapshot find each other") {
  lonely_host host(joined_log());
  membership_driver restarted({.address = "two:1", .process_incarnation = 2}, host);

  restarted.start();
  host.run(duration::seconds(2));

  CHECK(host.contacted() == std::set<std::string>{"one:1", "three:1"});
}

// A message from one log to the one with id 2.
std::vector<std::byte> log_message(consensus::log_id from, std::uint64_t term,
                                   std::vector<std::byte> forwarded) {
  casty::wire::byte_buffer bytes;
  bytes.append_number(std::uint8_t{2});  // the kind: a message of the log
  for (const std::uint64_t each : {std::uint64_t{7}, from, std::uint64_t{2}}) {
    bytes.append_number(each);  // the cluster, the sender, the receiver
  }
  const auto data = std::make_shared<const std::vector<std::byte>>(std::move(forwarded));
  consensus::write_message(
      bytes, 7,
      {.from = from, .to = 2, .term = term, .content = consensus::forwarded_command{1, data}});
  return {bytes.view().begin(), bytes.view().end()};
}

// The node with log 2 leads. The other member is not reachable.
struct leading_node {
  leading_node() {
    driver.start();
    host.run(duration::milliseconds(500));  // the only voter needs no election timeout
    REQUIRE(driver.core()->log().leader == 2);
  }

  static consensus::stored_log stored() {
    const cluster_state first(
        {.cluster_id = 7,
         .founders = {{.address = "two:1", .incarnation = 1, .log_id = 2},
                      {.address = "three:1", .incarnation = 1, .log_id = 3}}});
    consensus::stored_log log{{.cluster_id = 7, .id = 2}, {.restarts = 1, .vote = {1, 2}}};
    log.state.saved = {.index = 2,
                       .voters = {2},
                       .state = std::make_shared<const std::vector<std::byte>>(first.snapshot())};
    return log;
  }
  void receive(const node_incarnation& from, message_content content) {
    std::vector<std::byte> bytes =
        encode(membership_message{.from = from, .to = "two:1", .content = std::move(content)});
    bytes.insert(bytes.begin(), std::byte{1});  // the kind: a message about members
    driver.receive(from.address, bytes);
    host.run(duration::seconds(1));
  }

  lonely_host host{stored()};
  membership_driver driver{{.address = "two:1", .process_incarnation = 2}, host};
};

TEST_CASE("cluster/membership_driver: a command that cannot be read does not get into the log") {
  leading_node leader;
  const std::uint64_t term = leader.driver.core()->log().term;
  const std::uint64_t last = leader.driver.core()->log().last_index;

  leader.driver.receive("three:1", log_message(3, term, encode(command{2, 1, {}})));
  REQUIRE(leader.driver.core()->log().last_index == last + 1);
  CHECK_THROWS_AS(leader.driver.receive("three:1", log_message(3, term, {std::byte{0xFF}})),
                  casty::error);

  REQUIRE(leader.driver.core() != nullptr);
  CHECK(leader.driver.core()->log().last_index == last + 1);
}

TEST_CASE("cluster/membership_driver: only the member itself can send messages of its log") {
  leading_node leader;
  const std::uint64_t last = leader.driver.core()->log().last_index;
  const std::uint64_t term = leader.driver.core()->log().term;
  const std::vector<std::byte> message = log_message(3, term, encode(command{2, 1, {}}));

  CHECK_THROWS_AS(leader.driver.receive("caller:1", message), casty::error);
  CHECK(leader.driver.core()->log().last_index == last);
  leader.driver.receive("three:1", message);
  CHECK(leader.driver.core()->log().last_index == last + 1);
}

TEST_CASE("cluster/membership_driver: a member cannot propose in the name of another one") {
  leading_node leader;
  const std::uint64_t term = leader.driver.core()->log().term;
  const std::uint64_t last = leader.driver.core()->log().last_index;
  const command forged{leader.driver.core()->self(), UINT64_MAX, {}};
  CHECK_THROWS_AS(leader.driver.receive("three:1", log_message(3, term, encode(forged))),
                  casty::error);
  CHECK(leader.driver.core()->log().last_index == last);
}

TEST_CASE("cluster/membership_driver: an unknown log cannot end the term of a leader") {
  leading_node leader;
  const std::uint64_t term = leader.driver.core()->log().term;
  leader.driver.receive("caller:1", log_message(99, term + 1, encode(command{2, 1, {}})));
  CHECK(leader.driver.core()->log().term == term);
  CHECK(leader.driver.core()->log().leader == 2);
}

TEST_CASE("cluster/membership_driver: other peers cannot change or end members") {
  leading_node leader;
  const auto& core = [&]() -> const membership& { return *leader.driver.core(); };
  const node_incarnation caller{.address = "caller:1", .incarnation = 1, .log_id = 4};
  const node_incarnation other{.address = "three:1", .incarnation = 1, .log_id = 3};
  const gossip_records records{.writer = 2, .version = 1, .records = {{"zone", {1, "north"}}}};

  leader.receive(caller, records);
  leader.receive(caller, leave_request{7});
  leader.receive(caller, removal_notice{7});
  CHECK(core().records().find(2, "zone") == nullptr);
  REQUIRE(core().state() != nullptr);
  CHECK(core().state()->find_address("two:1")->status == member_status::up);

  leader.receive(other, records);
  CHECK(core().records().find(2, "zone") != nullptr);
}

TEST_CASE("cluster/membership_driver: epochs continue if a node forms another cluster") {
  leading_node leader;
  const auto epoch = [&] {
    const auto& state = leader.driver.core()->state()->get();
    return state.epoch_base + state.index;
  };
  const std::uint64_t epoch_before = epoch();
  const std::uint64_t cluster_id = leader.driver.core()->cluster_id();
  leader.driver.set_founders({{"two:1"}, 1});

  leader.driver.form_without({});
  leader.host.run(duration::seconds(10));

  REQUIRE(leader.driver.core()->state() != nullptr);
  CHECK(leader.driver.core()->cluster_id() != cluster_id);
  CHECK(epoch() > epoch_before);
}

TEST_CASE("cluster/membership_driver: a node can only join with its own address") {
  leading_node leader;
  const node_incarnation caller{.address = "caller:1", .incarnation = 1, .log_id = 4};
  const node_incarnation other{.address = "other:1", .incarnation = 1, .log_id = 5};

  leader.receive(caller, join_request{other});
  leader.receive(caller, join_reply{7, {.address = "other:1", .incarnation = 1, .log_id = 5}});
  CHECK_FALSE(leader.host.contacted().contains("other:1"));
  CHECK(leader.driver.core()->state()->find_address("other:1") == nullptr);

  leader.receive(caller, join_request{caller});
  leader.receive(caller, join_reply{7, {.address = "caller:1", .incarnation = 1, .log_id = 4}});
  CHECK(leader.host.contacted().contains("caller:1"));
  CHECK(leader.driver.core()->state()->find_address("caller:1") != nullptr);
}

TEST_CASE("cluster/membership_driver: invented logs do not fill the memory") {
  lonely_host host(joined_log());
  membership_driver node({.address = "two:1", .process_incarnation = 2}, host);
  node.start();
  constexpr std::size_t logs = 300'000;
  [[maybe_unused]] const std::size_t bytes_before = support::resident_bytes();
  for (consensus::log_id log = 10; log < 10 + logs; ++log) {
    node.receive("caller:1", log_message(log, 0, encode(command{2, 1, {}})));
  }
#ifndef CASTY_SANITIZED  // a sanitizer keeps memory that has been freed
  CHECK(support::resident_bytes() < bytes_before + logs * 30);
#endif
}

TEST_CASE("cluster/membership_driver: a node joins after an earlier one had its clock ahead") {
  constexpr std::uint64_t ahead = 1'000'000 * incarnations_per_process;
  const cluster_state first(
      {.cluster_id = 7,
       .founders = {{.address = "one:1", .incarnation = 1, .log_id = 1},
                    {.address = "two:1", .incarnation = ahead, .log_id = 2}}});
  const auto log_of = [&](consensus::log_id id) {
    consensus::stored_log log{{.cluster_id = 7, .id = id}, {.restarts = 1, .vote = {1, 1}}};
    log.state.saved = {.index = first.get().index,
                       .voters = {1},
                       .state = std::make_shared<const std::vector<std::byte>>(first.snapshot())};
    return log;
  };
  lonely_host first_host(log_of(1));
  lonely_host second_host(log_of(2));
  membership_driver leader({.address = "one:1", .process_incarnation = 2}, first_host);
  membership_driver restarted({.address = "two:1", .process_incarnation = 2}, second_host);
  leader.start();
  restarted.start();

  for (int step = 0; step < 1000; ++step) {
    first_host.run(duration::milliseconds(10));
    second_host.run(duration::milliseconds(10));
    for (const auto& each : first_host.take_sent("two:1")) {
      restarted.receive("one:1", each);
    }
    for (const auto& each : second_host.take_sent("one:1")) {
      leader.receive("two:1", each);
    }
  }

  const member* const joined = leader.core()->state()->find_address("two:1");
  REQUIRE(joined != nullptr);
  CHECK(joined->node.incarnation > ahead);
  CHECK(joined->node.log_id == 2);
}

}  // namespace
