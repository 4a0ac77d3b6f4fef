// One node, which finds its own actor as another would.
#include <cstdio>

#include <boost/json/src.hpp>  // a static casty-cluster contains Boost.JSON, too
#include <casty/cluster.hpp>

struct Get {
  casty::reply_to<int> reply_to;
};

int main() {
  casty::clustered_actor_system node({.name = "consumer", .log = casty::log_level::error});
  node.spawn(casty::behaviors::receive<Get>([](const Get& m) {
               m.reply_to.tell(boost::json::parse("42").to_number<int>());
               return casty::behaviors::same;
             }),
             "answer");
  const auto found = node.lookup<Get>("/user/answer", node.address()).get();
  std::printf("%d\n", node.ask<Get>(found).get());
}
// 42
