#include "casty/cluster/members.hpp"

#include <atomic>
#include <cstddef>
#include <future>
#include <string>
#include <vector>

#include <signal.h>
#include <sys/resource.h>

#include <doctest/doctest.h>

#include "casty/cluster.hpp"
#include "support/folder.hpp"
#include "support/loopback_members.hpp"

namespace {

using casty::duration;
using support::form;
using support::free_addresses;
using system = casty::clustered_actor_system;

casty::cluster_options founder(const std::vector<std::string>& addresses, std::size_t number) {
  return support::member_options(addresses, number, addresses.size());
}

// Limits the size of files to one page: SQLite can open a log, but not fill it.
class full_disk {
 public:
  full_disk() : previous_(::signal(SIGXFSZ, SIG_IGN)) {
    REQUIRE(::getrlimit(RLIMIT_FSIZE, &unlimited_) == 0);
    const rlimit one_page{4096, unlimited_.rlim_max};
    REQUIRE(::setrlimit(RLIMIT_FSIZE, &one_page) == 0);
  }
  full_disk(const full_disk&) = delete;
  full_disk& operator=(const full_disk&) = delete;
  ~full_disk() {
    end();
    (void)::signal(SIGXFSZ, previous_);
  }
  void end() const noexcept { (void)::setrlimit(RLIMIT_FSIZE, &unlimited_); }

 private:
  void (*previous_)(int);
  rlimit unlimited_ = {};
};

TEST_CASE("cluster/members: three nodes on the loopback form a cluster") {
  const auto nodes = form(free_addresses(3));

  CHECK(nodes[0]->members().size() == 3);
  CHECK(nodes[2]->members() == nodes[0]->members());
}

TEST_CASE("cluster/members: a node that terminates leaves the cluster in order") {
  const auto nodes = form(free_addresses(3));
  std::promise<std::string> removed;
  std::atomic<bool> was_unreachable = false;
  casty::event_stream events = nodes[0]->event_stream();
  const casty::scoped_subscription removing(
      events, events.subscribe([&](const casty::member_removed& event) {
        removed.set_value(event.member.address);
      }));
  const casty::scoped_subscription watching(
      events, events.subscribe([&](const casty::unreachable_member&) { was_unreachable = true; }));

  REQUIRE(nodes[2]->terminate());

  CHECK(removed.get_future().get() == nodes[2]->address());
  CHECK(nodes[0]->members().size() == 2);
  CHECK(!was_unreachable);
}

TEST_CASE("cluster/members: two threads can terminate a node") {
  const auto nodes = form(free_addresses(2));
  for (const auto& node : nodes) {
    auto other = std::async(std::launch::async, [&] { return node->terminate(); });
    CHECK(node->terminate());
    CHECK(other.get());
  }
}

TEST_CASE("cluster/members: nodes on the loopback wait for each other at a barrier") {
  const auto nodes = form(free_addresses(3));
  auto first = nodes[0]->barrier("ready", 3);
  auto second = nodes[1]->barrier("ready", 3);
  CHECK(!first.is_ready_within(duration::milliseconds(50)));

  CHECK_NOTHROW(nodes[2]->barrier("ready", 3).get());
  CHECK_NOTHROW(first.get());
  CHECK_NOTHROW(second.get());
}

TEST_CASE("cluster/members: a node alone on the list of seed nodes forms its own cluster") {
  const auto nodes = form(free_addresses(1));

  CHECK(nodes[0]->members().size() == 1);
}

TEST_CASE("cluster/members: with `data_dir`, a cluster continues after the restart of all nodes") {
  const support::folder stored;
  casty::cluster_options alone = founder(free_addresses(1), 0);
  alone.data_dir = stored.file("node");

  const std::uint64_t first = system(alone).members().at(0).id;
  const std::uint64_t second = system(alone).members().at(0).id;

  CHECK(first == 1);
  CHECK(second > first);  // a new cluster would begin with 1
}

TEST_CASE("cluster/members: a node without space for its log stores it when there is space") {
  const support::folder stored;
  std::atomic<bool> has_recovered = false;
  casty::cluster_options alone = founder(free_addresses(1), 0);
  alone.data_dir = stored.file("node");
  alone.log = casty::log_level::info;
  const full_disk disk;
  alone.log_to = [&](const casty::log_line& line) {
    if (line.text.find("this node does not vote or lead") != std::string_view::npos) {
      disk.end();
    } else if (line.text == "a member leads the cluster") {
      has_recovered = true;
      has_recovered.notify_all();
    }
  };
  {
    const system node(alone);
    has_recovered.wait(false);
  }

  CHECK(system(alone).members().at(0).id > 1);  // a new cluster would begin with 1
}

TEST_CASE("cluster/members: a node without any option of membership belongs to no cluster") {
  const system node({.name = "test", .workers = 1, .log = casty::log_level::error});

  CHECK(node.members().empty());
}

TEST_CASE("cluster/members: a node fails to start if `required_quorum` is not reached in time") {
  casty::cluster_options alone = founder(free_addresses(2), 0);
  alone.start_timeout = duration::milliseconds(300);

  CHECK_THROWS_WITH_AS(system{alone}, doctest::Contains(alone.seed_nodes[1].c_str()), casty::error);
}

}  // namespace
