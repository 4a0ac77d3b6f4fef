// 100,000 entities on five nodes in one process, over real sockets.
#include "casty/sharding/sharded.hpp"

#include <algorithm>
#include <atomic>
#include <cstddef>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

#include "support/loopback_members.hpp"

namespace many_entities_test {

namespace behaviors = casty::behaviors;
using casty::duration;

struct GetPlace {
  casty::reply_to<std::string> reply_to;
};
struct Entity : casty::protocol<GetPlace> {};

constexpr std::size_t entities = 100'000;
constexpr std::uint32_t shards = 100;
std::atomic<std::size_t> started = 0;
std::atomic<std::size_t> running = 0;

casty::behavior<Entity> entity(const std::string& /*id*/) {
  return behaviors::with_lifecycle(
      behaviors::receive<Entity>([](casty::actor_context<Entity>& ctx, const GetPlace& m) {
        m.reply_to.tell(casty::node_of(ctx.system()).address());
        return behaviors::same;
      }),
      {.pre_start =
           [](auto&) {
             ++started;
             ++running;
           },
       .post_stop =
           [](auto&) {
             --running;
             running.notify_all();
           }});
}

void wait_for_zero(const std::atomic<std::size_t>& count) {
  for (std::size_t now = count; now != 0; now = count) {
    count.wait(now);
  }
}

// The member that runs each entity. A thousand asks are open at a time.
std::vector<std::string> places(casty::clustered_actor_system& asker,
                                const casty::sharded_ref<Entity>& sharded) {
  std::vector<std::string> found;
  std::vector<casty::future<std::string>> open;
  for (std::size_t each = 0; each < entities; ++each) {
    open.push_back(
        asker.ask<GetPlace>(sharded[std::to_string(each)]).within(duration::seconds(30)));
    if (open.size() == 1000 || each + 1 == entities) {
      for (auto& reply : std::exchange(open, {})) {
        found.push_back(reply.get());
      }
    }
  }
  return found;
}

// Keeps one ask open to each shard, and counts the failures.
class shard_probes {
 public:
  shard_probes(casty::clustered_actor_system& asker, const casty::sharded_ref<Entity>& sharded)
      : asker_(asker), sharded_(sharded) {
    for (std::uint32_t shard = 0; shard < shards; ++shard) {
      ask(shard);
    }
  }
  shard_probes(const shard_probes&) = delete;
  shard_probes& operator=(const shard_probes&) = delete;
  ~shard_probes() { stop(); }

  void stop() {
    is_over_ = true;
    wait_for_zero(open_);
  }
  [[nodiscard]] unsigned failed() const { return failed_; }
  // An entity of each shard.
  [[nodiscard]] const std::vector<std::string>& ids() const noexcept { return ids_; }

 private:
  void ask(std::uint32_t shard) {
    ++open_;
    asker_.ask<GetPlace>(sharded_[ids_[shard]])
        .within(duration::seconds(30))
        .then([this, shard](const casty::result<std::string>& reply) {
          failed_ += reply ? 0 : 1;
          if (!is_over_) {
            ask(shard);
          }
          --open_;
          open_.notify_all();
        });
  }
  static std::vector<std::string> find_ids() {
    std::vector<std::string> ids(shards);
    for (std::size_t each = 0; std::ranges::find(ids, "") != ids.end(); ++each) {
      const std::string id = std::to_string(each);
      ids[casty::detail::shard_number(id, shards)] = id;
    }
    return ids;
  }

  std::vector<std::string> ids_ = find_ids();
  std::atomic<unsigned> failed_ = 0;
  casty::clustered_actor_system& asker_;
  casty::sharded_ref<Entity> sharded_;
  std::atomic<std::size_t> open_ = 0;
  std::atomic<bool> is_over_ = false;
};

TEST_CASE("sharding/sharded: 100,000 entities start, reply, passivate and move") {
  const std::vector<std::string> addresses = support::free_addresses(6);
  const std::vector<std::string> founders(addresses.begin(), addresses.end() - 1);
  const auto open = [](casty::clustered_actor_system& node) {
    return node.spawn(
        behaviors::sharded(entity, {.num_shards = shards, .passivate_after = duration::seconds(8)}),
        "entities");
  };
  auto nodes = support::form(founders);
  std::vector<casty::sharded_ref<Entity>> refs;
  for (const auto& node : nodes) {
    refs.push_back(open(*node));
  }

  const std::vector<std::string> places_before = places(*nodes[0], refs[0]);
  CHECK(started == entities);
  std::map<std::string, std::size_t> by_member;
  for (const std::string& each : places_before) {
    ++by_member[each];
  }
  CHECK(by_member.size() == 5);

  wait_for_zero(running);

  casty::cluster_options joining = support::member_options(addresses, 5, 5);
  nodes.push_back(std::make_unique<casty::clustered_actor_system>(joining));
  refs.push_back(open(*nodes[5]));
  std::vector<std::string> places_after;
  while (std::ranges::count(places_after, addresses[5]) <
         static_cast<std::ptrdiff_t>(entities / 8)) {
    places_after = places(*nodes[0], refs[0]);
  }
  std::size_t moved = 0;
  for (std::size_t each = 0; each < entities; ++each) {
    moved += places_before[each] != places_after[each] ? 1 : 0;
  }
  MESSAGE("a join has moved " << moved << " entities");
  CHECK(moved == static_cast<std::size_t>(std::ranges::count(places_after, addresses[5])));

  shard_probes probes(*nodes[0], refs[0]);
  const auto shards_on = [&](const std::string& member) {
    return std::ranges::count_if(probes.ids(), [&](const std::string& id) {
      return nodes[0]->ask<GetPlace>(refs[0][id]).within(duration::seconds(30)).get() == member;
    });
  };
  REQUIRE(shards_on(addresses[1]) > 0);
  CHECK(nodes[1]->terminate());
  probes.stop();
  CHECK(shards_on(addresses[1]) == 0);
  CHECK(probes.failed() == 0);
}

}  // namespace many_entities_test
