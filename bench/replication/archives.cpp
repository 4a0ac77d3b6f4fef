// Measures exports and imports, beside a plain SQLite journal that stores the same events.
//
//   bench_archives NODES EVENTS
//
// One node has a pinned file. Several nodes replicate in files, and share this process. Each step
// has a new process, so that its peak of memory is its own.
#include <sys/resource.h>

#include <atomic>
#include <chrono>
#include <cstdio>
#include <deque>
#include <filesystem>
#include <future>
#include <string>
#include <thread>
#include <vector>

#include "casty/cluster.hpp"
#include "casty/persistence.hpp"
#include "support/folder.hpp"
#include "support/loopback_members.hpp"
#include "support/resident.hpp"

namespace archives {

using namespace std::chrono_literals;
namespace behaviors = casty::behaviors;
using clock = std::chrono::steady_clock;

constexpr std::size_t entities = 10'000;

struct Add {
  std::int64_t amount;
  casty::reply_to<bool> reply_to;
};
struct Added {
  std::int64_t amount;
};
struct Store {
  std::size_t entity;
  casty::reply_to<casty::journal_status> reply_to;
};

namespace {

struct measured {
  double seconds = 0;
  double peak_mb = 0;
};

double seconds_since(clock::time_point began) {
  return std::chrono::duration<double>(clock::now() - began).count();
}

measured measured_since(clock::time_point began) {
  rusage used = {};
  ::getrusage(RUSAGE_SELF, &used);
  return {seconds_since(began), static_cast<double>(used.ru_maxrss) / 1000};
}

casty::behavior<Add> counter(const std::string& id, const casty::journal& journal) {
  return behaviors::event_sourced(casty::event_sourcing{
      .entity_id = "counter/" + id,
      .journal = journal,
      .initial_state = std::int64_t{0},
      .on_event = casty::on_event<Added>([](std::int64_t sum, Added e) { return sum + e.amount; }),
      .on_command = casty::on_command<Add>([](const Add& m) {
        m.reply_to.tell(true);
        return behaviors::persisted(Added{m.amount});
      })});
}

class service {
 public:
  service(const std::vector<std::string>& addresses, const std::string& files, bool awaits_import) {
    for (std::size_t at = 0; at < addresses.size(); ++at) {
      casty::cluster_options options = support::member_options(addresses, at, addresses.size());
      options.required_quorum = 0;
      options.awaits_import = awaits_import;
      const casty::journal journal = casty::sqlite_journal(files + std::to_string(at));
      casty::sharding_options sharding{.journal = journal, .name_prefix = "counter/"};
      if (addresses.size() == 1) {
        sharding.pinned_to = addresses;
      } else {
        sharding.replication.replicas = 2;
      }
      const auto factory = [journal](const std::string& id) { return counter(id, journal); };
      counters_.push_back(
          nodes_.emplace_back(options).spawn(behaviors::sharded(factory, sharding), "counters"));
      nodes_.back().started();
    }
    (void)node().resume_after_export().get();  // waits for each shard
    std::this_thread::sleep_for(3s);           // for their moves
  }

  [[nodiscard]] casty::clustered_actor_system& node() { return nodes_.front(); }
  void add(std::size_t first, std::size_t count) {
    std::vector<casty::future<bool>> open;
    for (std::size_t at = first; at < first + count; ++at) {
      open.push_back(node().ask<Add>(counters_[0][std::to_string(at % entities)], 1).within(60s));
    }
    for (casty::future<bool>& each : open) {
      (void)each.get();
    }
  }

 private:
  std::deque<casty::clustered_actor_system> nodes_;
  std::vector<casty::sharded_ref<Add>> counters_;
};

// One append has all events of an entity, and a thousand appends are open.
measured store_plainly(const std::string& path, std::size_t events) {
  casty::actor_system system({.workers = 1});
  const auto writer = system.spawn(
      behaviors::receive<Store>([events, journal = casty::sqlite_journal(path)](const Store& m) {
        journal->persist("counter/" + std::to_string(m.entity), 0,
                         std::vector(events / entities, casty::stored_value::of(Added{1})),
                         m.reply_to);
        return behaviors::same;
      }));
  const clock::time_point began = clock::now();
  std::deque<casty::future<casty::journal_status>> open;
  for (std::size_t next = 0; next < entities || !open.empty(); open.pop_front()) {
    for (; next < entities && open.size() < 1000; ++next) {
      open.push_back(system.ask<Store>(writer, next).within(60s));
    }
    bench::require(!open.front().get().failed(), "the journal has failed");
  }
  return measured_since(began);
}

// Rounds of 100 commands run without a break. The longest one includes the pause.
void export_under_load(service& running, const std::string& path) {
  running.add(0, entities);
  std::atomic<bool> is_done = false;
  auto load = std::async(std::launch::async, [&] {
    double longest = 0;
    for (std::size_t first = 0; !is_done; first += 100) {
      const clock::time_point began = clock::now();
      running.add(first, 100);
      longest = std::max(longest, seconds_since(began));
    }
    return longest;
  });
  const casty::result<casty::archive_summary> summary = running.node().export_archive(path).wait();
  is_done = true;
  bench::require(summary.has_value(), "the export has failed");
  std::printf("under load: pause %.3f s, longest round of writes %.3f s\n",
              static_cast<double>(summary->pause.count()) / 1e9, load.get());
}

void run(std::size_t nodes, std::size_t events) {
  const support::folder files;
  const std::vector<std::string> addresses = support::free_addresses(nodes);
  const auto on_service = [&](bool is_target, const auto& step) {
    return bench::in_a_new_process<measured>([&] {
      service running(addresses, files.file(is_target ? "target" : "source"), is_target);
      const clock::time_point began = clock::now();
      step(running);
      return measured_since(began);
    });
  };
  const auto plain =
      bench::in_a_new_process<measured>([&] { return store_plainly(files.file("plain"), events); });
  const auto print = [&](const char* name, measured step) {
    std::printf("%s: %.2f s, %.1f times the plain journal, peak %.0f MB\n", name, step.seconds,
                step.seconds / plain.seconds, step.peak_mb);
  };
  print("plain journal", plain);
  (void)on_service(false, [&](service& running) {
    for (std::size_t first = 0; first < events; first += entities / 2) {
      running.add(first, entities / 2);
    }
  });
  const std::string path = files.file("archive");
  print("export", on_service(false, [&](service& running) {
          bench::require(running.node().export_archive(path).get().events == events,
                         "events differ");
        }));
  print("import", on_service(true, [&](service& running) {
          bench::require(running.node().import_archive({path}).get().events == events,
                         "events differ");
        }));
  (void)on_service(false, [&](service& running) { export_under_load(running, path + "2"); });
}

}  // namespace
}  // namespace archives

int main(int count, char** arguments) try {
  bench::require(count == 3 && std::stoul(arguments[2]) % archives::entities == 0,
                 "usage: bench_archives NODES EVENTS; EVENTS is a multiple of 10,000");
  (void)std::setvbuf(stdout, nullptr, _IOLBF, 0);
  archives::run(std::stoul(arguments[1]), std::stoul(arguments[2]));
} catch (const std::exception& failed) {
  (void)std::fprintf(stderr, "%s\n", failed.what());
  return 1;
}
