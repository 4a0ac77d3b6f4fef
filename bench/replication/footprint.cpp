// How much disk and memory do a command, a key, a reminder and an erased entity take?
//
// usage: bench_footprint [COUNT [ROW]]
//
// One node stores into SQLite, with the default options. Each row runs COUNT operations twice, and
// reports what the second run has added, so that fixed costs cancel out:
//  - disk: the used pages of the closed file
//  - written: the bytes that the process has passed to the kernel
//
// Caches would hide the memory of one item in a node, so the row "memory" fills the containers of
// keys and wake lists directly.
#include <malloc.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <chrono>
#include <cstdint>
#include <deque>
#include <exception>
#include <filesystem>
#include <fstream>
#include <iostream>
#include <stdexcept>
#include <string>
#include <string_view>
#include <thread>

#include "casty/cluster.hpp"
#include "casty/persistence.hpp"
#include "casty/runtime/metrics.hpp"
#include "persistence/detail/key_table.hpp"
#include "sharding/wake/wake_entries.hpp"

namespace footprint {

using namespace std::chrono_literals;

enum class operation : std::uint8_t { read, note, remind, repeat, erase };
struct Perform {
  operation action;
  casty::reply_to<std::int64_t> reply_to;
};
struct Tick {};
struct Account : casty::protocol<Perform, Tick> {};
struct Noted {
  std::string text;
};
struct State {
  std::int64_t notes = 0;
};

namespace {

constexpr casty::entity_type<Account> accounts("accounts");
constexpr std::int64_t busy_entities = 20;

struct Row {
  std::string_view name;
  operation action;
  bool has_new_entities = false;  // one for each operation
  bool has_keys = false;
};
constexpr std::array rows{
    Row{"command", operation::note},        Row{"key", operation::note, false, true},
    Row{"entity", operation::note, true},   Row{"reminder", operation::remind, true},
    Row{"firing", operation::repeat, true}, Row{"erased", operation::erase, true},
};

casty::entity_behavior<Account> account(std::atomic<std::int64_t>& firings) {
  using context = casty::entity_context<Account, Noted>;
  const auto perform = [](context& ctx, const State& state, const Perform& request) {
    if (request.action == operation::erase) {
      ctx.erase();
    } else if (request.action != operation::read) {
      ctx.persist(Noted{std::string(198, 'x')});  // 200 bytes with its length
    }
    if (request.action == operation::remind) {
      ctx.reminders().once("due", Tick{}, 30 * 24h);
    } else if (request.action == operation::repeat) {
      ctx.reminders().every("due", Tick{}, 1s);
    }
    return state.notes;
  };
  const auto fire = [&firings](context& /*ctx*/, Tick /*tick*/) { ++firings; };
  return casty::behaviors::entity(
      State{}, casty::on_event<Noted>([](State& state, const Noted& /*event*/) { ++state.notes; }),
      casty::on_command<Account>(perform, fire));
}

class Service {
 public:
  Service(const std::string& file, std::atomic<std::int64_t>& firings)
      : node_({.port = 0, .log = casty::log_level::error}) {
    node_.host(accounts, account(firings),
               {.journal = casty::sqlite_journal(file), .replay_version = "1"});
    ask_many({"start", operation::read}, 0, busy_entities);
  }

  void run(const Row& row, std::int64_t first, std::int64_t count) {
    if (row.action == operation::erase) {
      ask_many({"create", operation::note, true}, first, count);
    }
    ask_many(row, first, count);
  }

  // Wake lists publish their figures, and store their reports, once a second.
  void await_scheduled(std::int64_t entities) {
    for (int waits = 0; waits < 100; ++waits) {
      std::this_thread::sleep_for(1500ms);
      const casty::metrics_snapshot metrics = casty::metrics_of(node_);
      if (metrics.find("casty_entities_scheduled")->series.at(0).value ==
          static_cast<double>(entities)) {
        return;
      }
    }
    throw std::runtime_error("the wake lists do not have the expected entries");
  }

 private:
  void ask_many(const Row& row, std::int64_t first, std::int64_t count) {
    std::deque<casty::future<std::int64_t>> open;
    for (std::int64_t at = first; at < first + count; ++at) {
      const auto name =
          accounts[std::to_string(10'000'000 + (row.has_new_entities ? at : at % busy_entities))];
      open.push_back(row.has_keys
                         ? node_.ask<Perform>(name.once_for(std::to_string(at), 60s), row.action)
                         : node_.ask<Perform>(name.exactly_once(60s), row.action));
      while (std::ssize(open) >= (at + 1 == first + count ? 1 : busy_entities)) {
        (void)open.front().get();
        open.pop_front();
      }
    }
  }

  casty::clustered_actor_system node_;
};

std::int64_t heap_bytes() {
  const auto heap = ::mallinfo2();
  return static_cast<std::int64_t>(heap.uordblks + heap.hblkhd);
}

std::int64_t written_bytes() {
  std::string name;
  std::int64_t bytes = 0;
  std::ifstream("/proc/self/io") >> name >> bytes >> name >> bytes;  // rchar, and then wchar
  return bytes;
}

// The header of a SQLite file has the size of a page at offset 16, and the free pages at 36.
std::int64_t used_bytes(const std::filesystem::path& path) {
  std::ifstream file(path, std::ios::binary);
  const auto number_at = [&file](int offset, int size) {
    std::int64_t number = 0;
    for (file.seekg(offset); size > 0; --size) {
      number = (256 * number) + file.get();
    }
    return number;
  };
  return static_cast<std::int64_t>(file_size(path)) - (number_at(16, 2) * number_at(36, 4));
}

struct Sizes {
  std::int64_t disk = 0;
  std::int64_t written = 0;
  std::int64_t operations = 0;
};

Sizes sizes_after(const Row& row, const std::string& file, std::int64_t first, std::int64_t count) {
  std::atomic<std::int64_t> firings = 0;
  if (Service service(file, firings); row.action == operation::repeat) {
    service.run(row, 0, first == 0 ? (count / 10) + 1 : 0);  // the reminders outlast the first run
    std::this_thread::sleep_for(10s);
  } else {
    service.run(row, first, count);
    service.await_scheduled(row.action == operation::remind ? first + count : 0);
  }
  {
    const Service restarted(file, firings);  // moves the last records to their final tables
    std::this_thread::sleep_for(1500ms);
  }
  return {used_bytes(file), written_bytes(),
          row.action == operation::repeat ? firings.load() : count};
}

void measure_memory(std::int64_t count) {
  const std::int64_t empty = heap_bytes();
  const std::array<std::byte, 8> reply = {};
  casty::detail::key_table keys(1);
  for (std::int64_t at = 0; at < 2 * count; ++at) {
    keys.drop_before(at - count);
    keys.put({.key = {0, static_cast<std::uint64_t>(at)}, .time = at, .reply = reply});
  }
  const std::int64_t with_keys = heap_bytes();
  casty::sharding::wake_entries list;
  for (std::int64_t at = 0; at < count; ++at) {
    list.replay({.entries = {{std::to_string(10'000'000 + at), {.due = at}}}});
  }
  const std::int64_t with_list = heap_bytes();
  std::cout << "memory: key " << (with_keys - empty) / count << " B, sleeping reminder "
            << (with_list - with_keys) / count << " B\n";
}

void measure(const Row& row, const std::filesystem::path& folder, std::int64_t count) {
  const std::string file = folder / row.name;
  const Sizes before = sizes_after(row, file, 0, count);
  const Sizes after = sizes_after(row, file, count, count);
  if (after.operations == 0) {
    throw std::runtime_error("no operation has run");
  }
  std::cout << row.name << ": disk " << (after.disk - before.disk) / after.operations
            << " B, written " << (after.written - before.written) / after.operations << " B\n"
            << std::flush;
}

}  // namespace
}  // namespace footprint

int main(int count, char** words) try {
  const std::int64_t operations = count < 2 ? 10'000 : std::max(std::stoll(words[1]), 1LL);
  if (count < 3 || std::string_view(words[2]) == "memory") {
    footprint::measure_memory(operations);
  }
  const std::filesystem::path folder =
      std::filesystem::temp_directory_path() / ("casty-footprint-" + std::to_string(::getpid()));
  create_directory(folder);
  for (const footprint::Row& row : footprint::rows) {
    if (count < 3 || row.name == words[2]) {
      footprint::measure(row, folder, operations);
    }
  }
  remove_all(folder);
  return 0;
} catch (const std::exception& failure) {
  std::cerr << failure.what() << '\n';
  return 1;
}
