// How much does the daily check of a file lower the rate of writes while it runs? Runs with and
// without the check alternate on one file of 300 MB, and the figure is the median of their ratios.
#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "persistence/sqlite/store.hpp"
#include "support/folder.hpp"
#include "support/meter.hpp"
#include "support/stream_client.hpp"

namespace {

class checked_file {
 public:
  explicit checked_file(casty::actor_system& system) : system_(system) {
    const support::stream_client client = open(false);
    for (int left = bench::is_tiny() ? 1 : 1500; left != 0; --left) {
      append(client, 2000);
    }
  }

  // A pass over the file takes longer than this.
  [[nodiscard]] double writes_in_a_second(bool checks) {
    const support::stream_client client = open(checks);
    const std::int64_t nanoseconds = bench::is_tiny() ? 1'000'000 : 1'000'000'000;
    double writes = 0;
    for (const bench::meter meter; std::cmp_less(meter.read().nanoseconds, nanoseconds); ++writes) {
      append(client, 200);
    }
    return writes;
  }

 private:
  // Without syncs, the writer's thread is the limit, which is the worst case.
  [[nodiscard]] support::stream_client open(bool checks) const {
    const casty::sqlite::stream_limits limits{.check_delay = std::chrono::hours(checks ? 0 : 1)};
    support::stream_client client(
        system_, casty::sqlite::open_journal(path_, {.waits_for_disk = false}, nullptr, limits));
    bench::require(!client.describe().status.failed(), "the store does not open");
    return client;
  }

  // One event for each of 100 entities.
  void append(const support::stream_client& client, std::size_t bytes) {
    const std::uint64_t previous = end_;
    casty::streams::record_list records;
    for (int entity = 0; entity < 100; ++entity) {
      records.push_back(
          support::one_event(++end_, std::to_string(entity), (previous / 100) + 1, bytes));
    }
    bench::require(
        !client.write(support::confirmed_append(0, previous, std::move(records))).failed(),
        "a write has failed");
  }

  casty::actor_system& system_;
  support::folder folder_;
  std::string path_ = folder_.file("journal.sqlite");
  std::uint64_t end_ = 0;
};

void check_file(benchmark::State& state) {
  casty::actor_system system(bench::one_worker());
  checked_file file(system);
  while (state.KeepRunning()) {
    std::vector<double> ratios;
    for (int round = 0; round < (bench::is_tiny() ? 1 : 11); ++round) {
      const double without = file.writes_in_a_second(false);
      ratios.push_back(file.writes_in_a_second(true) / without);
    }
    std::ranges::sort(ratios);
    state.SetIterationTime(1);
    state.counters["ratio"] = ratios[ratios.size() / 2];
  }
}
BENCHMARK(check_file)->Iterations(1)->Apply(bench::nanoseconds);

}  // namespace
