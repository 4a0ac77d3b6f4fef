// A node for data_processes.py, or the checker of the histories of such nodes:
//
//   data_node ADDRESS DATA_DIR JOURNAL HISTORY LIFE SEED...
//   data_node check HISTORY...
//
// JOURNAL is a SQLite file, or "postgres:CONNINFO". Threads use a map, a counter and a lock all the
// time. A line of the history is "begin ID TIME KEY VERB VALUE EXPECTED" or "end ID TIME REPLY",
// with times of the monotonic clock.
//
// Commands on the standard input get one line each: hold, is_held, enqueue, reserve, arrive.
#include <atomic>
#include <chrono>
#include <cstdint>
#include <exception>
#include <fstream>
#include <future>
#include <iostream>
#include <map>
#include <mutex>
#include <optional>
#include <sstream>
#include <string>
#include <thread>
#include <vector>

#include "casty/ddata.hpp"
#include "casty/persistence/sqlite_journal.hpp"
#include "casty/testkit/linearizability.hpp"
#ifdef CASTY_HAS_POSTGRES
#include "casty/persistence/postgres_journal.hpp"
#endif

namespace {

using namespace std::chrono_literals;

struct request {
  std::string verb;
  std::uint64_t value = 0;  // 0: absent
  std::uint64_t expected = 0;
};

// The reply to `hold` is its token, which the model takes from the request.
std::uint64_t apply(std::uint64_t& value, const request& asked) {
  const std::uint64_t former = value;
  if (asked.verb == "increment") {
    return ++value;
  }
  if (asked.verb == "swap") {
    value = former == asked.expected ? asked.value : former;
    return former == asked.expected ? 1 : 0;
  }
  if (asked.verb == "hold") {
    value = asked.value;
    return asked.value > former ? 1 : 0;
  }
  return former;
}

int check(const std::vector<std::string>& files) {
  std::map<std::uint64_t, casty::testkit::history_entry<request, std::uint64_t>> by_id;
  for (const std::string& each : files) {
    std::ifstream file(each);
    for (std::string line; std::getline(file, line) && !file.eof();) {
      std::istringstream words(line);
      std::string event;
      std::uint64_t id = 0;
      std::int64_t time = 0;
      words >> event >> id >> time;
      auto& entry = by_id[id];
      if (event == "begin") {
        entry.start = casty::duration::nanoseconds(time);
        words >> entry.key >> entry.request.verb >> entry.request.value >> entry.request.expected;
      } else {
        entry.end = casty::duration::nanoseconds(time);
        words >> entry.reply.emplace();
      }
      entry.process = id >> 32U;
    }
  }
  std::vector<casty::testkit::history_entry<request, std::uint64_t>> history;
  for (auto& [id, entry] : by_id) {
    if (entry.request.verb == "hold") {
      entry.request.value = entry.reply.value_or(0);
      entry.reply = entry.reply ? std::optional<std::uint64_t>(1) : std::nullopt;
    }
    if (entry.reply || entry.request.verb == "increment" || entry.request.verb == "swap") {
      history.push_back(entry);
    }
  }
  const auto result = casty::testkit::linearizable(history, std::uint64_t{0}, apply);
  std::cout << history.size() << " operations; " << (result ? "linearizable" : result.text) << '\n';
  return result ? 0 : 1;
}

class recorder {
 public:
  recorder(const std::string& path, std::uint64_t life) : file_(path), last_id_(life << 32U) {}

  [[nodiscard]] std::uint64_t new_value() { return ++last_id_; }

  /// Returns the reply, or 0.
  template <class Call>
  std::uint64_t record(const std::string& key, const request& asked, const Call& call) {
    const std::string id = std::to_string(++last_id_);
    write("begin " + id, key + ' ' + asked.verb + ' ' + std::to_string(asked.value) + ' ' +
                             std::to_string(asked.expected));
    try {
      const auto reply = static_cast<std::uint64_t>(call());
      write("end " + id, std::to_string(reply));
      return reply;
    } catch (const casty::error&) {
      return 0;
    }
  }

 private:
  void write(const std::string& head, const std::string& rest) {
    const std::chrono::nanoseconds time = std::chrono::steady_clock::now().time_since_epoch();
    const std::lock_guard lock(mutex_);
    file_ << head << ' ' << time.count() << ' ' << rest << '\n' << std::flush;
  }

  std::mutex mutex_;
  std::ofstream file_;
  std::atomic<std::uint64_t> last_id_;
};

void run_round(const casty::distributed_data& data, recorder& history, int kind) {
  if (kind == 0) {
    history.record("counter", {"increment"},
                   [&] { return data.counter("hits").increment().get(); });
  } else if (kind == 1) {
    history.record("lock", {"hold"}, [&] { return data.lock("busy").hold(1s).get().token(); });
  } else {
    const auto cells = data.map<std::uint64_t, std::uint64_t>("cells");
    const std::uint64_t value = history.new_value();
    const std::uint64_t key = value % 7;
    const std::string name = "cell" + std::to_string(key);
    const std::uint64_t read =
        history.record(name, {"get"}, [&] { return cells.get(key).get().value_or(0); });
    history.record(name, {"swap", value, read}, [&] {
      return cells.compare_and_set(key, read == 0 ? std::nullopt : std::optional(read), value)
          .get();
    });
  }
}

casty::journal open_journal(const std::string& name) {
#ifdef CASTY_HAS_POSTGRES
  if (name.starts_with("postgres:")) {
    return casty::postgres_journal(name.substr(name.find(':') + 1));
  }
#endif
  return casty::sqlite_journal(name);
}

void obey(const casty::distributed_data& data) {
  std::optional<casty::held_lock> held;
  std::optional<casty::reservation<int>> job;
  std::vector<casty::future<casty::barrier_passed>> arrivals;
  for (std::string command; std::cin >> command;) {
    if (command == "hold") {
      std::cout << held.emplace(data.lock("deploy").hold(60s).get()).token();
    } else if (command == "is_held") {
      std::cout << (held && held->is_held());
    } else if (command == "enqueue") {
      std::cout << data.queue<int>("jobs").enqueue(7).get();
    } else if (command == "reserve") {
      job = data.queue<int>("jobs").reserve(60s).get();
      std::cout << (job ? job->value() : 0);
    } else if (command == "arrive") {
      std::cout << arrivals.emplace_back(data.barrier("meeting").arrive(2)).is_ready_within(2s);
    }
    std::cout << '\n' << std::flush;
  }
}

void run_node(const std::vector<std::string>& words) {
  const std::size_t colon = words.at(0).find(':');
  casty::clustered_actor_system node(
      {.host = words[0].substr(0, colon),
       .port = static_cast<std::uint16_t>(std::stoul(words[0].substr(colon + 1))),
       .seed_nodes = {words.begin() + 5, words.end()},
       .data_dir = words.at(1),
       .workers = 1,
       .log = casty::log_level::warning});
  const casty::distributed_data data =
      node.distributed({.journal = open_journal(words.at(2)), .num_shards = 6});
  recorder history(words.at(3), std::stoull(words.at(4)));
  std::promise<void> end;
  const std::shared_future<void> has_ended = end.get_future();
  std::vector<std::jthread> threads;
  threads.reserve(3);
  for (int kind = 0; kind < 3; ++kind) {
    threads.emplace_back([&, kind, has_ended] {
      while (has_ended.wait_for(10ms) == std::future_status::timeout) {
        run_round(data, history, kind);
      }
    });
  }
  try {
    obey(data);
  } catch (const casty::error& failed) {
    std::cout << failed.what() << '\n' << std::flush;
  }
  end.set_value();
}

}  // namespace

int main(int argument_count, char** arguments) {
  try {
    const std::vector<std::string> words(arguments + 1, arguments + argument_count);
    if (words.at(0) == "check") {
      return check({words.begin() + 1, words.end()});
    }
    run_node(words);
    return 0;
  } catch (const std::exception& failed) {
    std::cerr << failed.what() << '\n';
    return 1;
  }
}
