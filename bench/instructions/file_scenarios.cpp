// The cost of an event in the stream store of a SQLite file, whose entities write in turn.
//
//   bench_file_instructions write|recover|both SHARDS ENTITIES EVENTS [FILE]
//
// `write` appends in commits of 64, until the file has EVENTS. `recover` loads all entities, shard
// by shard. Under `valgrind --tool=callgrind --separate-threads=yes`, the last thread is the
// writer.
#include <algorithm>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <ctime>
#include <string>
#include <utility>
#include <vector>

#include "casty/persistence/sqlite_journal.hpp"
#include "support/folder.hpp"
#include "support/stream_client.hpp"

namespace {

struct workload {
  std::uint32_t shards;
  std::uint64_t entities;  // a multiple of `shards`
  std::uint64_t events;
};

void require(bool condition, const char* problem) {
  if (!condition) {
    (void)std::fprintf(stderr, "%s\n", problem);
    std::_Exit(1);
  }
}

std::string name_of(std::uint64_t entity) { return "counter-" + std::to_string(entity); }

void write(const support::stream_client& client, const workload& load, std::uint64_t stored) {
  while (stored < load.events) {
    casty::streams::store_write commit;
    for (; stored < load.events && commit.changes.size() < 64; ++stored) {
      const std::uint64_t previous = stored / load.shards;
      commit.changes.push_back(support::confirmed_append(
          static_cast<std::uint32_t>(stored % load.shards), previous,
          {support::one_event(previous + 1, name_of(stored % load.entities),
                              stored / load.entities + 1, 0)}));
      // The confirmation lags as in a cluster, except for the last record of a shard.
      commit.changes.back().confirmed.index -= stored + load.shards < load.events ? 1 : 0;
    }
    std::ranges::stable_sort(commit.changes, {}, &casty::streams::stream_change::shard);
    require(!client.begin_write(std::move(commit)).get().failed(), "a write has failed");
  }
}

void recover(const support::stream_client& client, const workload& load) {
  std::uint64_t events = 0;
  for (std::uint32_t shard = 0; shard < load.shards; ++shard) {
    for (std::uint64_t entity = shard; entity < load.entities; entity += load.shards) {
      const casty::event_page page = client.load(shard, name_of(entity));
      require(!page.status.failed() && page.events.size() == page.last, "a load has failed");
      events += page.last;
    }
  }
  require(events == load.events, "events are missing");
}

}  // namespace

int main(int count, char** values) {
  const std::vector<std::string> arguments(values + 1, values + count);
  require(arguments.size() >= 4, "arguments: write|recover|both SHARDS ENTITIES EVENTS [FILE]");
  const workload load{static_cast<std::uint32_t>(std::stoul(arguments[1])),
                      std::stoull(arguments[2]), std::stoull(arguments[3])};
  const support::folder folder;
  const std::string path = arguments.size() > 4 ? arguments[4] : folder.file("journal.sqlite");
  casty::actor_system system({.workers = 1});
  const support::stream_client client(
      system, casty::sqlite_journal(path, {.waits_for_disk = false}), "counters", load.shards);
  const casty::streams::store_description description = client.describe();
  require(!description.status.failed(), "the store does not open");
  std::uint64_t stored = 0;
  for (const auto& [shard, copy] : description.copies) {
    stored += copy.end;
  }
  auto report = [start = std::clock()](const char* phase, std::uint64_t events) mutable {
    const std::clock_t previous = std::exchange(start, std::clock());
    std::printf(
        "%s: %.2f us of processor time for each event\n", phase,
        1e6 * static_cast<double>(start - previous) / CLOCKS_PER_SEC / static_cast<double>(events));
  };
  if (arguments[0] != "recover" && stored < load.events) {
    write(client, load, stored);
    report("write", load.events - stored);
  }
  if (arguments[0] != "write") {
    recover(client, load);
    report("recover", load.events);
  }
}
