// A node for taking_the_edition.py. It is an unchanged program of 0.6; only its casty.toml may have
// the edition. It prints one line for each line of its input.
//
//   ID AMOUNT  adds the amount to an entity and to a distributed counter; prints both sums
#include <cstdint>
#include <exception>
#include <iostream>
#include <string>

#include "casty/cluster.hpp"
#include "casty/config/load.hpp"
#include "casty/ddata.hpp"
#include "casty/persistence.hpp"

namespace edition {

namespace behaviors = casty::behaviors;

struct Add {
  std::int64_t amount;
  casty::reply_to<std::int64_t> reply_to;
};
struct Added {
  std::int64_t amount;
};

namespace {

constexpr casty::entity_type<Add> sums("sums");

casty::entity_behavior<Add> sum() {
  const auto apply = [](std::int64_t& total, Added e) { total += e.amount; };
  const auto add = [](casty::entity_context<Add, Added>& ctx, std::int64_t total, const Add& m) {
    ctx.persist(Added{m.amount});
    return total + m.amount;
  };
  return behaviors::entity(std::int64_t{0}, casty::on_event<Added>(apply),
                           casty::on_command<Add>(add));
}

void serve() {
  casty::clustered_actor_system node(casty::load_config());
  node.host(sums, sum(), {.num_shards = 6, .replay_version = "1"});
  const casty::distributed_data data = node.distributed();
  node.started();
  std::string id;
  for (std::int64_t amount = 0; std::cin >> id >> amount;) {
    const std::int64_t in_entity = node.ask<Add>(sums[id], amount).get();
    const std::int64_t in_counter = data.counter(id).increment(amount).get();
    std::cout << in_entity << ' ' << in_counter << '\n' << std::flush;
  }
}

}  // namespace

}  // namespace edition

int main() try { edition::serve(); } catch (const std::exception& failed) {
  std::cerr << failed.what() << '\n';
  return 1;
}
