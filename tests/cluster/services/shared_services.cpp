#include "cluster/services/shared_services.hpp"

#include <array>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

#include "casty/runtime/receptionist.hpp"
#include "casty/runtime/routers.hpp"
#include "casty/simulation.hpp"
#include "casty/testkit/test_system.hpp"
#include "support/admin_request.hpp"
#include "support/simulated_members.hpp"

namespace shared_services_test {

namespace behaviors = casty::behaviors;
namespace simulation = casty::simulation;
using casty::duration;
using support::is_whole;
using support::on_formed_clusters;

struct GetNode {
  std::uint64_t customer;
  casty::reply_to<unsigned> reply_to;
};
struct Quit {};
struct Printer : casty::protocol<Quit, GetNode> {};
using Printers = casty::listing<GetNode>;

const casty::service_key<GetNode> key("printers");

casty::behavior<Printer> printer(unsigned node) {
  return behaviors::receive<Printer>([](Quit) { return behaviors::stopped; },
                                     [node](const GetNode& m) {
                                       m.reply_to.tell(node);
                                       return behaviors::same;
                                     });
}

// The printer of each node, and the sizes of the listings that a subscriber on it has received.
struct State {
  std::map<unsigned, casty::actor_ref<Printer>> printers;
  std::map<unsigned, std::vector<std::uint32_t>> listed;
};

void start(simulation::node& node, State& state) {
  const unsigned number = node.number();
  const casty::receptionist desk(node.system());
  const auto own = node.system().spawn(printer(number));
  desk.register_service(key, own);
  state.printers.insert_or_assign(number, own);
  std::vector<std::uint32_t>& listed = state.listed[number];
  desk.subscribe(key,
                 node.system().spawn(behaviors::receive<Printers>([&](const Printers& printers) {
                   listed.push_back(printers.size());
                   return behaviors::same;
                 })));
}

Printers find(simulation::cluster& c, unsigned node) {
  return casty::receptionist(c[node].system()).find(key).get();
}

// The nodes whose printers reply, as another node finds them.
std::set<unsigned> found(simulation::cluster& c, unsigned node) {
  std::set<unsigned> nodes;
  for (const casty::actor_ref<GetNode>& each : find(c, node)) {
    nodes.insert(c[node].system().ask<GetNode>(each, 0U).get());
  }
  return nodes;
}

using Nodes = std::set<unsigned>;

TEST_CASE("cluster/shared_services: each member finds the actors of all members") {
  on_formed_clusters<State>(4, start, [](simulation::cluster& c, const State& state) {
    for (unsigned node = 0; node < 4; ++node) {
      CHECK(found(c, node) == Nodes{0, 1, 2, 3});
      CHECK(state.listed.at(node).back() == 4);
    }
  });
}

TEST_CASE("cluster/shared_services: a new registration reaches three members within 100 ms") {
  on_formed_clusters<State>(3, start, [](simulation::cluster& c, const State& state) {
    const casty::receptionist desk(c[1].system());
    desk.register_service(key, c[1].system().spawn(printer(7)));

    c.eventually(
        "a listing with the new actor",
        [&] { return state.listed.at(0).back() == 4 && state.listed.at(2).back() == 4; },
        duration::milliseconds(100));
    CHECK(found(c, 0) == Nodes{0, 1, 2, 7});
  });
}

TEST_CASE("cluster/shared_services: a registration just after another one does not wait a second") {
  on_formed_clusters<State>(3, start, [](simulation::cluster& c, const State& state) {
    const casty::receptionist desk(c[1].system());
    desk.register_service(key, c[1].system().spawn(printer(7)));
    c.run_for(duration::milliseconds(50));

    desk.register_service(key, c[1].system().spawn(printer(8)));

    c.eventually(
        "a listing with both actors",
        [&] { return state.listed.at(0).back() == 5 && state.listed.at(2).back() == 5; },
        duration::milliseconds(150));
  });
}

TEST_CASE("cluster/shared_services: an actor can be withdrawn, and registered again") {
  on_formed_clusters<State>(3, start, [](simulation::cluster& c, const State& state) {
    const casty::receptionist desk(c[1].system());
    const casty::actor_ref<Printer>& own = state.printers.at(1);
    for (int round = 0; round < 3; ++round) {
      desk.deregister(key, own);
      c.eventually(
          "withdrawn", [&] { return state.listed.at(0).back() == 2; }, duration::seconds(3));
      CHECK(found(c, 0) == Nodes{0, 2});

      desk.register_service(key, own);
      c.eventually(
          "registered", [&] { return state.listed.at(0).back() == 3; }, duration::seconds(3));
      CHECK(found(c, 0) == Nodes{0, 1, 2});
    }
  });
}

TEST_CASE("cluster/shared_services: an actor that stops is not found, without waiting for gossip") {
  on_formed_clusters<State>(3, start, [](simulation::cluster& c, const State& state) {
    state.printers.at(1).tell(Quit{});

    c.eventually(
        "two are left", [&] { return find(c, 0).size() == 2; }, duration::milliseconds(50));
    c.run_for(duration::seconds(3));
    CHECK(found(c, 0) == Nodes{0, 2});
  });
}

TEST_CASE(
    "cluster/shared_services: the actors of a removed node are not found, those of its "
    "successor are") {
  on_formed_clusters<State>(3, start, [](simulation::cluster& c, const State&) {
    c[2].kill();
    c.eventually("two members", [&] { return is_whole(c); }, duration::seconds(7));
    CHECK(found(c, 0) == Nodes{0, 1});

    c[2].start();
    c.eventually("three members", [&] { return is_whole(c); }, duration::seconds(5));
    c.eventually("three actors", [&] { return find(c, 0).size() == 3; }, duration::seconds(3));
    CHECK(found(c, 0) == Nodes{0, 1, 2});
    CHECK(found(c, 2) == Nodes{0, 1, 2});
  });
}

TEST_CASE("cluster/shared_services: after a partition, all members find all actors again") {
  on_formed_clusters<State>(3, start, [](simulation::cluster& c, const State&) {
    const auto alone = static_cast<unsigned>(c.below(3));
    const unsigned other = (alone + 1) % 3;
    c.partition({alone});
    c.run_for(duration::seconds(20));
    CHECK(find(c, other).size() == 2);

    c.heal();
    c.eventually("three members", [&] { return is_whole(c); }, duration::seconds(10));
    c.eventually(
        "three actors", [&] { return find(c, other).size() == 3 && find(c, alone).size() == 3; },
        duration::seconds(3));
    CHECK(found(c, other) == Nodes{0, 1, 2});
    CHECK(found(c, alone) == Nodes{0, 1, 2});
  });
}

// The two members stay in the cluster, because both reach its leader or the third member.
TEST_CASE("cluster/shared_services: actors are found again after a link was broken for long") {
  on_formed_clusters<State>(3, start, [](simulation::cluster& c, const State&) {
    c.cut(0, 1);
    c.run_for(duration::seconds(30));
    c.heal();
    c.eventually("three members", [&] { return is_whole(c); }, duration::seconds(70));

    c.run_for(duration::seconds(3));
    CHECK(found(c, 0) == Nodes{0, 1, 2});
    CHECK(found(c, 1) == Nodes{0, 1, 2});
  });
}

TEST_CASE("cluster/shared_services: groups on all members choose the same actor for a key") {
  on_formed_clusters<State>(3, start, [](simulation::cluster& c, const State&) {
    std::vector<casty::actor_ref<GetNode>> groups;
    for (unsigned node = 0; node < 3; ++node) {
      groups.push_back(c[node].system().spawn(
          behaviors::group(key, {.strategy = casty::routing::consistent_hash(
                                     [](const GetNode& m) { return m.customer; })})));
    }
    Nodes chosen;
    for (std::uint64_t customer = 0; customer < 20; ++customer) {
      const unsigned node = c[0].system().ask<GetNode>(groups[0], customer).get();
      CHECK(c[1].system().ask<GetNode>(groups[1], customer).get() == node);
      CHECK(c[2].system().ask<GetNode>(groups[2], customer).get() == node);
      chosen.insert(node);
    }
    CHECK(chosen == Nodes{0, 1, 2});
  });
}

TEST_CASE("cluster/shared_services: a node that has left finds only its own actors") {
  on_formed_clusters<State>(3, start, [](simulation::cluster& c, State&) {
    const auto left = static_cast<unsigned>(c.below(3));
    const casty::receptionist desk(c[left].system());
    c.eventually(
        "all printers", [&] { return desk.find(key).get().size() == 3; }, duration::seconds(5));

    CHECK(support::admin_request(c, left, "leave").find("error") == std::string::npos);
    c.eventually(
        "the node has left", [&] { return c[left].system().members().empty(); },
        duration::seconds(15));

    CHECK(desk.find(key).get().size() == 1);
  });
}

// Writes an empty address for a ref, and reads each ref as one to the same actor.
class one_actor final : public casty::wire::ref_codec {
 public:
  one_actor(casty::actor_system& system, casty::detail::actor_handle actor)
      : system_(system), actor_(actor) {}

  void write_ref(casty::wire::byte_buffer& to, const casty::detail::actor_handle& /*actor*/,
                 const casty::wire::protocol_descriptor& /*descriptor*/) override {
    to.append(empty_address.data(), empty_address.size());
  }
  casty::detail::actor_handle read_ref(
      casty::wire::byte_reader& from,
      const casty::wire::protocol_descriptor& /*descriptor*/) override {
    from.skip(empty_address.size());
    return actor_;
  }
  void write_reply_to(casty::wire::message_writer& /*to*/,
                      std::unique_ptr<casty::wire::pending_reply> /*asker*/) override {}
  std::shared_ptr<casty::wire::reply_route> read_reply_to(
      casty::wire::byte_reader& /*from*/) override {
    return nullptr;
  }
  void drop_message(casty::byte_view /*message*/, casty::errc /*error*/) noexcept override {}
  casty::detail::system_services* system() noexcept override {
    return casty::detail::services_of(system_);
  }

 private:
  static constexpr std::array<char, 11> empty_address = {};  // node, incarnation, number and path

  casty::actor_system& system_;
  casty::detail::actor_handle actor_;
};

TEST_CASE("cluster/shared_services: a service without a common schema is ignored, with a warning") {
  std::vector<std::string> warnings;
  casty::testkit::test_system system(
      1, {.log = casty::log_level::warning,
          .log_to = [&](const casty::log_line& line) { warnings.emplace_back(line.text); }});
  const auto remote = system.spawn(printer(2));
  one_actor refs(system, casty::detail::ref_access::get(casty::actor_ref<GetNode>(remote)));
  std::string record;
  std::string value;
  casty::cluster::shared_services services(
      system, refs, "node1:1",
      [&](const std::string& key, const std::optional<std::string>& written) {
        record = key;
        value = written.value_or("");
      });
  const casty::receptionist desk(system);
  desk.register_service(key, system.spawn(printer(1)));
  system.drain();

  services.record_changed(2, record, &value);
  CHECK(desk.find(key).get().size() == 2);
  CHECK(warnings.empty());

  value.at(1) = static_cast<char>(value.at(1) ^ 1);  // the fingerprint of the only message
  services.record_changed(2, record, &value);
  CHECK(desk.find(key).get().size() == 2);  // it may only have gained a field
  CHECK(warnings.empty());

  value.back() = static_cast<char>(value.back() ^ 1);  // the hash of its name
  services.record_changed(2, record, &value);
  CHECK(desk.find(key).get().size() == 1);
  CHECK(warnings == std::vector<std::string>{"a service of another member cannot be used"});
  CHECK(system.terminate());
}

}  // namespace shared_services_test
