// The guards of a member against clients, and the end of their data.
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include <doctest/doctest.h>

#include "cluster/clients/client_messages.hpp"
#include "cluster/driver/log_engine.hpp"
#include "cluster/membership/membership_messages.hpp"
#include "consensus/raft_codec.hpp"
#include "remote/node.hpp"
#include "remote/opcodes.hpp"
#include "runtime/services/system_services.hpp"
#include "simulation/run_state.hpp"
#include "support/net_node.hpp"
#include "support/remote_counter.hpp"
#include "support/simulated_members.hpp"

namespace {

using casty::duration;
using casty::errc;
using casty::net::lane;
using casty::wire::byte_buffer;
namespace cluster = casty::cluster;
namespace net = casty::net;
namespace simulation = casty::simulation;

constexpr duration round_trips = duration::milliseconds(200);

void program(simulation::node& node) {
  if (!node.is_client()) {
    node.system().spawn(support::counter(), "named");
    (void)node.system().spawn(
        casty::behaviors::sharded(
            [](const std::string& /*id*/) { return support::counter(); },
            {.num_shards = 3, .journal = node.journal("copies"), .replication = {.replicas = 2}}),
        "counters");
  }
}

template <class Scenario>
void with_three_members(unsigned clients, const Scenario& scenario) {
  simulation::options options = support::three_founders(1, 3 + clients);
  options.clients = clients;
  options.node.name = "bank";
  options.node.secret = "of members";
  options.node.client_secret = "of clients";
  (void)simulation::run(options, &program, [&](simulation::cluster& c) {
    c.run_for(duration::seconds(10));
    REQUIRE(support::is_whole(c, {0, 1, 2}));
    scenario(c);
  });
}

// Has the credentials that fit its address, and follows no protocol above the frames.
struct Peer final : net::endpoint_events {
  Peer(simulation::cluster& nodes, const std::string& address)
      : c(nodes),
        transport(nodes[0].inside().run.network, address),
        endpoint(
            transport,
            {{address, 1}, "bank", net::is_client_address(address) ? "of clients" : "of members"},
            *this, {}) {
    for (unsigned each = 0; each < 3; ++each) {
      endpoint.connect(c[each].address(), lane::control);
    }
    c.run_for(round_trips);
  }

  void message(const net::node_identity& /*from*/, lane /*on*/, casty::byte_view bytes) override {
    if (casty::remote::kind_of(bytes) == casty::remote::opcode::unresolved) {
      lookup_error = static_cast<errc>(bytes.back());
    }
  }
  void best_effort_message(const net::node_identity& /*from*/, casty::byte_view bytes) override {
    ++replies;
    if (net::is_client_address(endpoint.credentials().self.address)) {
      const cluster::client_reply reply = cluster::decode_client_reply(bytes);
      if (const auto* const received = std::get_if<cluster::client_update>(&reply.content)) {
        cluster_id = reply.cluster_id;
        update = *received;
      }
    }
  }
  void drained(const std::string& /*address*/, lane /*on*/) override {}
  void lost(const std::string& /*address*/, lane /*on*/,
            const net::lost_messages& /*lost*/) override {}
  void refused(const std::string& /*address*/, const net::refusal& /*refusal*/) override {}
  void connected(const std::string& /*address*/, lane /*on*/) override {}
  void disconnected(const std::string& /*address*/, lane /*on*/,
                    std::string_view /*reason*/) override {}

  // Keeps a session for some seconds, and returns the index of the agreed log.
  std::uint64_t poll() {
    update = {};
    for (int round = 0; round < 25; ++round) {
      const cluster::client_poll request{.session = 1};
      for (unsigned each = 0; each < 3; ++each) {
        endpoint.send_best_effort(c[each].address(), lane::control, encode(request));
      }
      c.run_for(round_trips);
    }
    return update.cursor.index;
  }
  // The lookup names no protocol, so it fails with schema_mismatch if it finds the actor.
  errc look_up(std::string_view path) {
    byte_buffer request;
    write_opcode(request, casty::remote::opcode::lookup);
    request.append_varint(1);
    casty::remote::write_text(request, path);
    casty::remote::write_text(request, "");
    request.append_varint(0);
    lookup_error = {};
    REQUIRE(endpoint.send(c[0].address(), lane::user, request.view()));
    c.run_for(round_trips);
    return lookup_error;
  }

  simulation::cluster& c;
  errc lookup_error = {};
  int replies = 0;
  std::uint64_t cluster_id = 0;
  cluster::client_update update;
  simulation::simulated_transport transport;
  net::endpoint endpoint;
};

TEST_CASE("remote/node_clients: a client can look up only shard actors") {
  with_three_members(0, [](simulation::cluster& c) {
    Peer client(c, "a.client:0");
    Peer node(c, "other:1");

    for (const std::string name : {"named", "_replicator:counters", "_storage:counters"}) {
      CAPTURE(name);
      CHECK(node.look_up("/user/" + name) == errc::schema_mismatch);
      CHECK(client.look_up("/user/" + name) == errc::dead_target);
    }
    CHECK(client.look_up("/user/counters:0") == errc::schema_mismatch);
  });
}

// Asks the leader to admit the sender and to leave, and announces a later term.
void act_as_member(Peer& sender, const Peer& informed) {
  const cluster::client_update& state = informed.update;
  const cluster::node_description& leader = state.members.at(state.leader).node;
  const cluster::node_incarnation self{sender.endpoint.credentials().self.address, 1, 1};
  for (const auto& each : std::vector<cluster::message_content>{
           cluster::join_request{self}, cluster::leave_request{informed.cluster_id}}) {
    std::vector<std::byte> bytes =
        encode(cluster::membership_message{self, leader.address, 0, each});
    bytes.insert(bytes.begin(), static_cast<std::byte>(cluster::message_kind::membership));
    sender.endpoint.send_best_effort(leader.address, lane::control, bytes);
  }
  const std::uint64_t follower = state.members.at((state.leader % 3) + 1).node.log_id;
  byte_buffer bytes;
  bytes.append_number(static_cast<std::uint8_t>(cluster::message_kind::log));
  for (const std::uint64_t each : {informed.cluster_id, follower, leader.log_id}) {
    bytes.append_number(each);
  }
  casty::consensus::write_message(
      bytes, informed.cluster_id,
      {follower, leader.log_id, 1000, casty::consensus::append_request{}});
  sender.endpoint.send_best_effort(leader.address, lane::control, bytes.view());
}

TEST_CASE("remote/node_clients: messages of the membership or the log from a client are dropped") {
  with_three_members(0, [](simulation::cluster& c) {
    Peer watcher(c, "a.client:0");
    Peer client(c, "b.client:0");
    Peer node(c, "other:1");
    const std::uint64_t index = watcher.poll();

    act_as_member(client, watcher);
    act_as_member(watcher, watcher);  // with a session

    CHECK(watcher.poll() == index);
    CHECK(support::is_whole(c));
    CHECK(client.replies == 0);
    act_as_member(node, watcher);
    c.run_for(round_trips);
    CHECK(node.replies > 0);
  });
}

// The sum over all members.
std::size_t known_peers(simulation::cluster& c) {
  std::size_t sum = 0;
  for (unsigned each = 0; each < 3; ++each) {
    auto* const link = c[each].inside().process().system->engine().node.load();
    sum += static_cast<casty::remote::node*>(link)->known_peers();
  }
  return sum;
}

void ask_counters(simulation::cluster& c, casty::cluster_client& client) {
  auto opened = client.sharded<support::Counter>("counters");
  c.run_for(duration::seconds(2));
  const auto counters = opened.get();
  for (int id = 0; id < 10; ++id) {
    CHECK(client.ask<support::GetCount>(counters[std::to_string(id)]).get() > 0);
  }
}

TEST_CASE("remote/node_clients: members erase the data of clients that have ended") {
  for (const auto end :
       {&simulation::node::stop, &simulation::node::kill, &simulation::node::cut_power}) {
    with_three_members(1, [end](simulation::cluster& c) {
      constexpr std::size_t other_members = 6;
      ask_counters(c, c[3].client());
      CHECK(known_peers(c) == other_members + 3);

      (c[3].*end)();
      c.run_for(duration::seconds(end == &simulation::node::stop ? 5 : 60));

      CHECK(known_peers(c) == other_members);
    });
  }
}

TEST_CASE("remote/node_clients: connected clients have their own limit, apart from their host's") {
  simulation::world world(1);
  simulation::fabric fabric(world);
  simulation::simulated_transport of_member(fabric, "a:1");
  simulation::simulated_transport of_host(fabric, "b:1");
  support::net_node member(of_member, "a:1", 1, {.connections_a_host_max = 1, .clients_max = 2},
                           "");
  member.at.listen("a:1");
  support::net_node first(of_host, "1.client:0", 1, {}, "");
  support::net_node second(of_host, "2.client:0", 1, {}, "");
  support::net_node third(of_host, "3.client:0", 1, {}, "");
  support::net_node node(of_host, "b:1", 1, {}, "");

  for (support::net_node* const each : {&first, &second, &third, &node}) {
    REQUIRE(each->send("a:1", "hello"));
    world.run_for(round_trips);
  }
  second.at.connect("a:1", lane::control);
  world.run_for(round_trips);

  CHECK(member.got.size() == 3);
  CHECK(second.reasons.empty());
  CHECK(third.reasons.at(0) == net::refusal_reason::too_many_clients);
  first.at.forget("a:1");
  world.run_for(duration::seconds(10));
  CHECK(member.got.contains("3.client:0"));
}

}  // namespace
