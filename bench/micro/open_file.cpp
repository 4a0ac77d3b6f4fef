// Does the time to open a file with copies grow with its size? Opening is `sqlite_journal`, the
// store and its `describe`, with none of the file in the page cache. Times are medians.
#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <fstream>
#include <string>
#include <utility>
#include <vector>

#include "casty/persistence/sqlite_journal.hpp"
#include "support/folder.hpp"
#include "support/meter.hpp"
#include "support/stream_client.hpp"

namespace {

constexpr std::uint32_t file_shards = 100;

[[nodiscard]] double bytes_read() {
  std::string name;
  double bytes = 0;
  std::ifstream("/proc/self/io") >> name >> bytes;
  return bytes;
}

class sized_file {
 public:
  // Large records fill the file quickly. The last ones are small, and fill the inbox.
  sized_file(casty::actor_system& system, std::uintmax_t bytes) : system_(system) {
    const support::stream_client client(
        system, casty::sqlite_journal(path_, {.waits_for_disk = false}), "accounts", file_shards);
    bench::require(!client.describe().status.failed(), "the store does not open");
    for (int small_left = bench::is_tiny() ? 1 : 50; small_left != 0; ++end_) {
      const bool is_filled = bench::is_tiny() || std::filesystem::file_size(path_) >= bytes;
      const std::size_t record_bytes = is_filled ? 1800 : 200'000;
      small_left -= is_filled ? 1 : 0;
      const auto record = support::one_event(end_ + 1, "account-" + std::to_string(end_ % 100),
                                             (end_ / 100) + 1, record_bytes);
      casty::streams::store_write write;
      for (std::uint32_t shard = 0; shard < file_shards; ++shard) {
        write.changes.push_back(support::confirmed_append(shard, end_, {record}));
      }
      bench::require(!client.begin_write(std::move(write)).get().failed(), "a write has failed");
    }
  }

  void open() {
    const int descriptor = ::open(path_.c_str(), O_RDONLY | O_CLOEXEC);
    bench::require(::posix_fadvise(descriptor, 0, 0, POSIX_FADV_DONTNEED) == 0,
                   "the file stays in the cache");
    ::close(descriptor);
    const double read_before = bytes_read();
    const bench::meter meter;
    const support::stream_client client(system_, casty::sqlite_journal(path_), "accounts",
                                        file_shards);
    bench::require(client.describe().copies[0].end == end_, "records are missing");
    times_ms_.push_back(static_cast<double>(meter.read().nanoseconds) / 1e6);
    read_mb_ = (bytes_read() - read_before) / 1e6;
  }

  // Returns the time in milliseconds.
  double report(benchmark::State& state, const std::string& name) {
    std::ranges::sort(times_ms_);
    state.counters[name + "_read_mb"] = read_mb_;
    return state.counters[name + "_ms"] = times_ms_[times_ms_.size() / 2];
  }

 private:
  casty::actor_system& system_;
  support::folder folder_;
  std::string path_ = folder_.file("journal.sqlite");
  std::uint64_t end_ = 0;
  std::vector<double> times_ms_;
  double read_mb_ = 0;
};

void open_file(benchmark::State& state) {
  casty::actor_system system(bench::one_worker());
  constexpr std::uintmax_t bytes = 100'000'000;
  sized_file small(system, bytes);
  sized_file large(system, 10 * bytes);
  while (state.KeepRunning()) {
    for (int round = 0; round < (bench::is_tiny() ? 1 : 11); ++round) {
      small.open();
      large.open();
    }
    const double large_ms = large.report(state, "1gb");
    const double ratio = large_ms / small.report(state, "100mb");
    state.SetIterationTime(large_ms / 1e3);
    state.counters["ratio"] = ratio;
    bench::require(bench::is_tiny() || ratio <= 2, "1 GB takes more than twice as long as 100 MB");
  }
}
BENCHMARK(open_file)->Iterations(1)->Apply(bench::nanoseconds);

}  // namespace
