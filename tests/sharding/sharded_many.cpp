// 100,000 entities on five nodes in one process, over real sockets.
#include "casty/sharding/sharded.hpp"

#include <algorithm>
#include <atomic>
#include <chrono>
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
using std::chrono::steady_clock;

struct GetPlace {
  casty::reply_to<std::string> reply_to;
};
struct Entity : casty::protocol<GetPlace> {};

constexpr std::size_t entities = 100'000;
constexpr std::uint32_t shards = 100;
std::atomic<std::size_t> running = 0;

casty::behavior<Entity> entity(const std::string& /*id*/) {
  return behaviors::with_lifecycle(
      behaviors::receive<Entity>([](casty::actor_context<Entity>& ctx, const GetPlace& m) {
        m.reply_to.tell(casty::node_of(ctx.system()).address());
        return behaviors::same;
      }),
      {.pre_start = [](auto&) { ++running; },
       .post_stop =
           [](auto&) {
             --running;
             running.notify_all();
           }});
}

double seconds_since(steady_clock::time_point begin) {
  return std::chrono::duration<double>(steady_clock::now() - begin).count();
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

// The longest ask to each shard while a member leaves, in milliseconds. One ask is open for each.
class latencies {
 public:
  struct sample {
    std::atomic<double> longest = 0;
    std::atomic<unsigned> failed = 0;
  };

  latencies(casty::clustered_actor_system& asker, const casty::sharded_ref<Entity>& sharded)
      : asker_(asker), sharded_(sharded) {
    for (std::uint32_t shard = 0; shard < shards; ++shard) {
      ask(shard);
    }
  }
  latencies(const latencies&) = delete;
  latencies& operator=(const latencies&) = delete;
  ~latencies() { stop(); }

  void stop() {
    is_over_ = true;
    wait_for_zero(open_);
  }
  [[nodiscard]] unsigned failed() const {
    unsigned sum = 0;
    for (const sample& each : samples_) {
      sum += each.failed;
    }
    return sum;
  }
  [[nodiscard]] std::vector<double> longest(const std::vector<std::uint32_t>& chosen) const {
    std::vector<double> times;
    std::ranges::transform(chosen, std::back_inserter(times),
                           [&](std::uint32_t shard) { return samples_[shard].longest.load(); });
    std::ranges::sort(times);
    return times;
  }
  // An entity of each shard.
  [[nodiscard]] const std::vector<std::string>& ids() const noexcept { return ids_; }

 private:
  void ask(std::uint32_t shard) {
    ++open_;
    const auto begin = steady_clock::now();
    asker_.ask<GetPlace>(sharded_[ids_[shard]])
        .then([this, shard, begin](const casty::result<std::string>& reply) {
          sample& known = samples_[shard];
          known.longest = std::max<double>(known.longest, seconds_since(begin) * 1000);
          known.failed += reply ? 0 : 1;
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
  std::vector<sample> samples_{shards};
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

  auto begin = steady_clock::now();
  const std::vector<std::string> places_before = places(*nodes[0], refs[0]);
  MESSAGE(entities << " entities have replied after " << seconds_since(begin) << " s");
  CHECK(running == entities);
  std::map<std::string, std::size_t> by_member;
  for (const std::string& each : places_before) {
    ++by_member[each];
  }
  CHECK(by_member.size() == 5);

  begin = steady_clock::now();
  wait_for_zero(running);
  MESSAGE("all are passivated after " << seconds_since(begin) << " s");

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

  latencies probes(*nodes[0], refs[0]);
  std::vector<std::uint32_t> leaving;
  for (std::uint32_t shard = 0; shard < shards; ++shard) {
    if (nodes[0]->ask<GetPlace>(refs[0][probes.ids()[shard]]).get() == addresses[1]) {
      leaving.push_back(shard);
    }
  }
  begin = steady_clock::now();
  CHECK(nodes[1]->terminate());
  MESSAGE(leaving.size() << " shards were handed off within " << seconds_since(begin) << " s");
  probes.stop();
  const std::vector<double> times = probes.longest(leaving);
  MESSAGE("longest ask of each shard: median " << times[times.size() / 2] << " ms, maximum "
                                               << times.back() << " ms");
  CHECK(times[times.size() / 2] < 200);
  CHECK(probes.failed() == 0);
}

}  // namespace many_entities_test
