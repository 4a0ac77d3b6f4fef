#include "casty/simulation/node.hpp"

#include <cstdint>
#include <vector>

#include <doctest/doctest.h>

#include "simulation/run_state.hpp"
#include "support/simulated_book.hpp"
#include "support/simulated_members.hpp"

namespace disk_image_test {

namespace simulation = casty::simulation;
using support::GetKept;
using support::Keep;
using support::Ledger;

void open_ledger(simulation::node& node) {
  node.system().spawn(support::ledger(node.journal("ledger")), "ledger");
}
casty::actor_ref<Ledger> ledger_at(simulation::node& node) {
  return node.system().lookup<Ledger>("/user/ledger", node.address()).get();
}
void keep(simulation::node& node, std::uint64_t number) {
  REQUIRE(node.system().ask<Keep>(ledger_at(node), number).get());
}
std::vector<std::uint64_t> numbers_at(simulation::node& node) {
  return node.system().ask<GetKept>(ledger_at(node)).get();
}

// part: an older disk
void return_with_older_disk(simulation::cluster& c) {
  keep(c[0], 1);
  const simulation::disk_image yesterday = c[0].save_disk();
  keep(c[0], 2);

  c[0].kill();
  c[0].restore_disk(yesterday);
  c[0].start();

  c.check("only the first number is there", numbers_at(c[0]) == std::vector<std::uint64_t>{1});
}
// end of part

TEST_CASE("simulation/node: restore_disk undoes the writes after save_disk") {
  CHECK(simulation::run({.nodes = 1}, open_ledger, return_with_older_disk).runs == 1);
}

TEST_CASE("simulation/node: an image can be restored on another node that is down") {
  (void)simulation::run({.nodes = 2}, open_ledger, [](simulation::cluster& c) {
    keep(c[0], 1);
    const simulation::disk_image image = c[0].save_disk();
    CHECK_THROWS_WITH_AS(c[1].restore_disk(image), doctest::Contains("is up"), casty::error);

    c[1].kill();
    c[1].restore_disk(image);
    c[1].start();
    keep(c[1], 2);
    c[0].kill();
    c[0].restore_disk({});
    c[0].start();

    CHECK(numbers_at(c[0]).empty());
    CHECK(numbers_at(c[1]) == std::vector<std::uint64_t>{1, 2});
  });
}

TEST_CASE("simulation/node: restore_disk replaces data_dir only with disk_parts::everything") {
  simulation::options options = support::three_founders(1);
  options.node.data_dir = "data";
  options.length = {};
  (void)simulation::run(options, open_ledger, [](simulation::cluster& c) {
    c.eventually("one cluster", [&] { return support::is_whole(c); }, casty::duration::seconds(30));
    const simulation::disk_image image = c[0].save_disk();
    simulation::disk& disk = c[0].inside().storage;
    c[0].kill();
    c[0].wipe_disk();

    c[0].restore_disk(image, simulation::disk_parts::journals);
    CHECK(disk.find("ledger") != nullptr);
    CHECK(!disk.agreed_log().has_value());
    c[0].restore_disk(image);
    CHECK(disk.agreed_log().has_value());
  });
}

}  // namespace disk_image_test
