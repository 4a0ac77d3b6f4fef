// A producer and consumers of one queue, for job_processes.py:
// queue_node ADDRESS JOURNAL EVIDENCE FIRST_JOB SEED...
//
// It appends a line "EVENT JOB ATTEMPT" to the file EVIDENCE before and after each step. The end of
// its input stops the producer. After the word "audit", it then empties the queue of failed jobs.
#include "casty/ddata/queue.hpp"

#include <atomic>
#include <chrono>
#include <cstdint>
#include <exception>
#include <fstream>
#include <future>
#include <iostream>
#include <mutex>
#include <stdexcept>
#include <string>
#include <string_view>
#include <thread>
#include <vector>

#include <poll.h>
#include <unistd.h>

#include "casty/ddata.hpp"
#include "casty/persistence/sqlite_journal.hpp"

using namespace std::chrono_literals;

enum class poison_kind : std::uint8_t { throws = 1, hangs = 2, is_undecodable = 3 };

struct Job {
  std::uint64_t number = 0;
  static inline std::atomic<bool> is_audited = false;  // all jobs can be decoded

  [[nodiscard]] bool has(poison_kind poison) const {
    return number % 1000 == static_cast<std::uint64_t>(poison);
  }

  template <class Archive>
  void save(Archive& archive) const {
    archive(number);
  }
  template <class Archive>
  void load(Archive& archive) {
    archive(number);
    if (has(poison_kind::is_undecodable) && !is_audited) {
      throw std::runtime_error("undecodable job " + std::to_string(number));
    }
  }
};

namespace {

constexpr int consumers = 32;
constexpr int burst_jobs = 50;
constexpr int burst_interval_ms = 50;
constexpr auto reserve_for = 2s;

class program {
 public:
  program(const casty::distributed_data& data, const std::string& evidence)
      : jobs_(data.queue<Job>("jobs",
                              {.capacity = 100, .reserve_for = reserve_for, .attempts_max = 3})),
        only_job_(data.queue<Job>("jobs", {.capacity = 1})),
        evidence_(evidence) {}

  void run(casty::clustered_actor_system& node, std::uint64_t first_job) {
    std::vector<std::jthread> threads;
    threads.reserve(consumers + 1);
    threads.emplace_back([&] { produce(first_job); });
    for (int each = 0; each < consumers; ++each) {
      threads.emplace_back([this] { consume(); });
    }
    note(node.run_until_signal() ? "stopped" : "stopped_late");
    stop_.set_value();
  }

 private:
  void note(std::string_view event, std::uint64_t job = 0, std::uint32_t attempt = 0) {
    const std::lock_guard lock(mutex_);
    evidence_ << event << ' ' << job << ' ' << attempt << '\n' << std::flush;
  }
  [[nodiscard]] bool stops_within(std::chrono::milliseconds time) const {
    return stopped_.wait_for(time) == std::future_status::ready;
  }

  // No job is sent twice, so each repetition in the evidence comes from casty.
  void produce(std::uint64_t next) {
    for (pollfd input{STDIN_FILENO, POLLIN, 0}; poll(&input, 1, burst_interval_ms) <= 0;) {
      if (stops_within(0ms)) {
        return;
      }
      std::vector<casty::future<std::uint64_t>> burst;
      for (int each = 0; each < burst_jobs; ++each) {
        const Job job{next + each};
        note("enqueue", job.number);
        burst.push_back(jobs_.enqueue(job, {.wait = 10s}));
      }
      for (auto& each : burst) {
        const auto added = each.wait();
        note(added ? "enqueued" : to_string(added.error()), next++);
      }
    }
    note("produced");
    if (std::string word; std::cin >> word) {
      audit();
    }
  }

  // The capacity of 1 admits a job only after all others have ended, also reserved and delayed
  // ones.
  void audit() {
    only_job_.enqueue(Job{}, {.delay = 1h, .wait = 60s}).get();
    Job::is_audited = true;
    while (const auto failed = jobs_.failed().dequeue().get()) {
      note("failed", failed->number);
    }
    note("audited");
  }

  void consume() {
    while (!stops_within(100ms)) {
      while (const auto job = jobs_.reserve(500ms).wait().value_or(std::nullopt)) {
        handle(*job);
      }
    }
  }

  void handle(const casty::reservation<Job>& job) {
    const std::uint64_t number = job.value().number;
    note("reserved", number, job.attempt());
    try {
      if (job.value().has(poison_kind::throws)) {
        throw std::runtime_error("poison");
      }
      if (job.value().has(poison_kind::hangs) && stops_within(reserve_for + 500ms)) {
        return;
      }
    } catch (const std::runtime_error&) {
      (void)job.nack(50ms).wait();
      return;
    }
    note("ack", number, job.attempt());
    if (const auto is_removed = job.ack().wait()) {
      note(*is_removed ? "acked" : "too_late", number, job.attempt());
    }
  }

  casty::distributed_queue<Job> jobs_;
  casty::distributed_queue<Job> only_job_;
  std::mutex mutex_;
  std::ofstream evidence_;
  std::promise<void> stop_;
  std::shared_future<void> stopped_ = stop_.get_future();
};

}  // namespace

int main(int argument_count, char** arguments) {
  try {
    const std::vector<std::string> words(arguments + 1, arguments + argument_count);
    const std::uint64_t first_job = std::stoull(words.at(3));
    const std::size_t colon = words[0].find(':');
    casty::clustered_actor_system node(
        {.host = words[0].substr(0, colon),
         .port = static_cast<std::uint16_t>(std::stoul(words[0].substr(colon + 1))),
         .seed_nodes = {words.begin() + 4, words.end()}});
    program(node.distributed(casty::sqlite_journal(words[1])), words[2]).run(node, first_job);
  } catch (const std::exception& failed) {
    std::cerr << failed.what() << '\n';
    return 1;
  }
}
