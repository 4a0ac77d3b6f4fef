// Three nodes keep the events of their accounts in a SQLite file each. All nodes stop and start
// again, and no deposit is lost. A projection adds up the deposits. The nodes run in this process.
#include <array>
#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <exception>
#include <filesystem>
#include <future>
#include <map>
#include <mutex>
#include <string>

#include <unistd.h>

#include "casty/cluster.hpp"
#include "casty/persistence.hpp"

#include "replicated_account.hpp"

using namespace std::chrono_literals;

// The read model. A real one stores its result and its offsets in one transaction.
class Turnover {
 public:
  [[nodiscard]] std::uint64_t offset(std::uint32_t shard) {
    const std::lock_guard lock(guard_);
    return offsets_[shard];
  }
  void add(std::uint32_t shard, std::uint64_t position, std::int64_t cents) {
    const std::lock_guard lock(guard_);
    offsets_[shard] = position;
    cents_ += cents;
    ++deposits_;
    has_changed_.notify_all();
  }
  void print_after(int deposits) {
    std::unique_lock lock(guard_);
    has_changed_.wait_for(lock, 30s, [&] { return deposits_ >= deposits; });
    std::printf("%d deposits add up to %lld\n", deposits_, static_cast<long long>(cents_));
  }

 private:
  std::mutex guard_;
  std::condition_variable has_changed_;
  std::map<std::uint32_t, std::uint64_t> offsets_;
  std::int64_t cents_ = 0;
  int deposits_ = 0;
};

// part: projections
// Each shard has its own order of events, so it needs its own projection and offset.
void project_accounts(casty::clustered_actor_system& node,
                      const casty::sharded_ref<Account>& shards, Turnover& turnover) {
  for (std::uint32_t shard = 0; shard < shards.num_shards(); ++shard) {
    node.spawn(behaviors::project(casty::projection{
        .journal = shards.events_of(shard),
        .offset = [&turnover, shard] { return turnover.offset(shard); },
        .on_event = casty::on_positioned_event<Deposited>(
            [&turnover, shard](const casty::event_position& place, const Deposited& e) {
              turnover.add(shard, place.position, e.cents);
            }),
        .every = 100ms}));
  }
}
// end of part

// Each run of this program has its own address on the loopback.
casty::cluster_options options_of(const std::string& folder, int number) {
  const pid_t run = getpid();
  const std::string host =
      "127.8." + std::to_string(run / 250 % 250) + "." + std::to_string(run % 250 + 1);
  return {.name = "bank",
          .host = host,
          .port = static_cast<std::uint16_t>(25520 + number),
          .seed_nodes = {host + ":25520", host + ":25521", host + ":25522"},
          .workers = 1,
          .log = casty::log_level::error,
          .storage = "sqlite:" + folder + "/node-" + std::to_string(number) + ".db"};
}

struct Node {
  Node(const std::string& folder, int number)
      : system(options_of(folder, number)), shards(host_accounts(system)) {
    system.started();  // this node has no further types
  }

  casty::clustered_actor_system system;
  casty::sharded_ref<Account> shards;
};

// part: a restart
// Each call forms a new cluster. It continues when the files of all nodes are back.
void run_cluster(const std::string& folder, Turnover& turnover, int deposits_so_far) {
  std::array<Node, 3> nodes{{{folder, 0}, {folder, 1}, {folder, 2}}};
  auto& [system, shards] = nodes[0];
  for (const char* owner : {"alice", "bob"}) {
    const std::int64_t balance = system.ask<Deposit>(accounts[owner], 100).get();
    std::printf("%s has %lld\n", owner, static_cast<long long>(balance));
  }
  project_accounts(system, shards, turnover);
  turnover.print_after(deposits_so_far + 2);

  std::array<std::future<bool>, 3> stopping;  // all nodes at the same time
  for (std::size_t each = 0; each < nodes.size(); ++each) {
    stopping.at(each) = std::async(std::launch::async,
                                   [&node = nodes.at(each)] { return node.system.terminate(); });
  }
}
// end of part

int main() {
  std::string folder = (std::filesystem::temp_directory_path() / "bank.XXXXXX").string();
  if (mkdtemp(folder.data()) == nullptr) {
    std::perror(folder.c_str());
    return 1;
  }
  int result = 0;
  try {
    Turnover turnover;
    run_cluster(folder, turnover, 0);
    std::puts("all nodes have stopped");
    run_cluster(folder, turnover, 2);
  } catch (const std::exception& failed) {
    std::fprintf(stderr, "%s\n", failed.what());
    result = 1;
  }
  std::filesystem::remove_all(folder);
  return result;
}
// alice has 100
// bob has 100
// 2 deposits add up to 200
// all nodes have stopped
// alice has 200
// bob has 200
// 4 deposits add up to 400
