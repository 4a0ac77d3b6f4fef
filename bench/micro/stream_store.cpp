// Measures the stores of replication streams: the cost of a record in commits over many shards, and
// in a copy that catches up. The time, `cpu_ns` and `written_bytes` are per record. `cpu_ns`
// includes the writer's thread, but not the wait for the disk. `longest_cpu_ms` is of one commit.
#include <time.h>

#include <algorithm>
#include <cstdint>
#include <fstream>
#include <random>
#include <string>
#include <utility>
#include <vector>

#include "casty/persistence/sqlite_journal.hpp"
#include "support/folder.hpp"
#include "support/meter.hpp"
#include "support/resident.hpp"
#include "support/stream_client.hpp"

namespace {

namespace streams = casty::streams;
using support::stream_client;

constexpr std::uint32_t num_shards = 100;
constexpr std::size_t page_bytes = std::size_t{256} << 10U;

[[nodiscard]] std::int64_t scaled(std::int64_t count) {
  return bench::is_tiny() ? count / 1000 + 1 : count;
}

// Sums the cost of several spans, so that a benchmark can leave out the making of records.
class usage {
 public:
  template <class Work>
  void add(const Work& work) {
    const std::int64_t cpu_before = cpu_ns();
    const bench::meter meter;
    work();
    nanoseconds_ += meter.read().nanoseconds;
    const std::int64_t cpu = cpu_ns() - cpu_before;
    cpu_ns_ += cpu;
    longest_cpu_ns_ = std::max(longest_cpu_ns_, cpu);
  }
  void report(benchmark::State& state, std::int64_t records) const {
    const auto per_record = [records](std::int64_t total) {
      return static_cast<double>(total) / static_cast<double>(records);
    };
    state.SetIterationTime(per_record(nanoseconds_) * 1e-9);
    state.counters["cpu_ns"] = per_record(cpu_ns_);
    state.counters["written_bytes"] = per_record(written_bytes() - written_before_);
    state.counters["longest_cpu_ms"] = static_cast<double>(longest_cpu_ns_) / 1e6;
    state.counters["resident_mb"] = static_cast<double>(bench::resident()) / 1e6;
  }

 private:
  [[nodiscard]] static std::int64_t cpu_ns() {
    timespec time = {};
    ::clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &time);
    return time.tv_sec * 1'000'000'000 + time.tv_nsec;
  }
  [[nodiscard]] static std::int64_t written_bytes() {
    std::string name;
    std::int64_t bytes = 0;
    std::ifstream("/proc/self/io") >> name >> bytes >> name >> bytes;
    return bytes;
  }

  std::int64_t nanoseconds_ = 0;
  std::int64_t cpu_ns_ = 0;
  std::int64_t longest_cpu_ns_ = 0;
  std::int64_t written_before_ = written_bytes();
};

// Makes the records of random entities. After every 100 events, an entity may replace them with a
// snapshot.
class workload {
 public:
  workload(std::int64_t entities, std::uint32_t shards, std::int64_t bytes, bool compacts)
      : sequences_(static_cast<std::size_t>(entities)),
        ends_(shards),
        bytes_(static_cast<std::size_t>(bytes)),
        compacts_(compacts) {}

  [[nodiscard]] streams::store_write next(std::int64_t events) {
    std::vector<streams::record_list> by_shard(ends_.size());
    const std::vector<std::uint64_t> previous = ends_;
    for (std::int64_t each = 0; each < events; ++each) {
      const std::size_t entity = random_() % sequences_.size();
      const std::size_t shard = entity % ends_.size();
      const std::string name = "account-" + std::to_string(entity);
      const std::uint64_t sequence = ++sequences_[entity];
      streams::record_list& records = by_shard[shard];
      records.push_back(support::one_event(++ends_[shard], name, sequence, bytes_));
      if (compacts_ && sequence % 100 == 0) {
        records.push_back(support::share({streams::record_kind::snapshot, ++ends_[shard], sequence,
                                          2, name, records.back()->values}));
        records.push_back(support::deletion(++ends_[shard], name, sequence));
      }
    }
    streams::store_write write;
    for (std::uint32_t shard = 0; shard < ends_.size(); ++shard) {
      if (!by_shard[shard].empty()) {
        write.changes.push_back(
            support::confirmed_append(shard, previous[shard], std::move(by_shard[shard])));
        write.changes.back().confirmed.index = previous[shard];  // it lags, as in a cluster
      }
    }
    return write;
  }
  [[nodiscard]] std::uint64_t end_of(std::uint32_t shard) const { return ends_[shard]; }

 private:
  std::vector<std::uint64_t> sequences_;
  std::vector<std::uint64_t> ends_;
  std::size_t bytes_;
  bool compacts_;
  std::minstd_rand random_;
};

struct open_store {
  explicit open_store(bool is_in_file)
      : journal(is_in_file ? casty::sqlite_journal(folder.file("journal.sqlite"))
                           : casty::in_memory_journal()),
        client(system, journal, "accounts", num_shards) {
    bench::require(!client.describe().status.failed(), "the store does not open");
  }

  void fill(workload& records, std::int64_t count, std::int64_t per_commit, usage& spent) const {
    for (std::int64_t done = 0; done < count; done += per_commit) {
      streams::store_write write = records.next(per_commit);
      spent.add([&] {
        bench::require(!client.begin_write(std::move(write)).get().failed(), "a write has failed");
      });
    }
  }

  support::folder folder;
  casty::actor_system system{bench::one_worker()};
  casty::journal journal;
  stream_client client;
};

void once(benchmark::internal::Benchmark* bench) { bench::nanoseconds(bench->Iterations(1)); }

void commits(benchmark::State& state) {
  const std::int64_t per_commit = state.range(1);
  const std::int64_t count = scaled(per_commit == 1 ? 500 : 8'000) * per_commit;
  const open_store store(state.range(0) != 0);
  workload records(state.range(2), num_shards, 40, state.range(3) != 0);
  while (state.KeepRunning()) {
    usage spent;
    store.fill(records, count, per_commit, spent);
    spent.report(state, count);
  }
}
BENCHMARK(commits)
    ->ArgNames({"file", "records", "entities", "compacts"})
    ->ArgsProduct({{0, 1}, {64}, {10'000}, {0}})
    ->ArgsProduct({{0, 1}, {64}, {2'000}, {1}})
    ->ArgsProduct({{0, 1}, {64}, {1'000'000}, {0}})
    ->Args({1, 1, 10'000, 0})
    ->Apply(once);

// For comparison with a commit of one record.
void plain_commits(benchmark::State& state) {
  const std::int64_t count = scaled(500);
  const open_store store(true);
  const std::vector events = {casty::stored_value::of(std::string(40, 'e'))};
  while (state.KeepRunning()) {
    usage spent;
    for (std::uint64_t previous = 0; std::cmp_less(previous, count); ++previous) {
      spent.add([&] {
        auto reply = store.client.begin<casty::journal_status>(
            [&](auto done) { store.journal->persist("alice", previous, events, std::move(done)); });
        bench::require(!reply.get().failed(), "a write has failed");
      });
    }
    spent.report(state, count);
  }
}
BENCHMARK(plain_commits)->Apply(once);

// One store reads the pages of a shard, and another one appends them.
void catching_up(benchmark::State& state) {
  const std::int64_t bytes = state.range(0);
  const std::int64_t per_page = static_cast<std::int64_t>(page_bytes) / (bytes + 48);
  const open_store primary(true);
  const open_store replica(true);
  workload records(state.range(2), 1, bytes, false);
  usage filling;
  primary.fill(records, scaled(state.range(1)), per_page, filling);
  while (state.KeepRunning()) {
    usage spent;
    streams::stream_page page;
    while (!page.is_last) {
      spent.add([&] {
        const std::uint64_t previous = page.end;
        page = primary.client.read(0, previous, page_bytes);
        bench::require(!page.status.failed(), "a read has failed");
        const auto change = support::confirmed_append(0, previous, std::move(page.records));
        bench::require(!replica.client.write(change).failed(), "an append has failed");
      });
    }
    bench::require(page.end == records.end_of(0), "records are missing");
    spent.report(state, static_cast<std::int64_t>(page.end));
  }
}
BENCHMARK(catching_up)
    ->ArgNames({"bytes", "records", "entities"})
    ->Args({40, 500'000, 100})
    ->Args({40, 500'000, 10'000})
    ->Args({4'000, 25'000, 100})
    ->Apply(once);

}  // namespace
