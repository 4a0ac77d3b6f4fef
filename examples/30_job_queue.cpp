// A job queue in three processes, each with a SQLite file. It survives a consumer that is killed,
// and a job that always fails. SIGTERM stops a consumer after its current job.
#include <chrono>
#include <csignal>
#include <cstdio>
#include <exception>
#include <filesystem>
#include <future>
#include <latch>
#include <stdexcept>
#include <string>

#include "casty/ddata.hpp"

#include "three_processes.hpp"

using namespace std::chrono_literals;

struct Job {
  std::string file;
  int pages = 1;
};
using Jobs = casty::distributed_queue<Job>;

// Your work. A job may run twice, so a repetition must be harmless.
void render(const Job& job, int page);

// part: queue
Jobs open_jobs(casty::clustered_actor_system& node) {
  const auto data = node.distributed();  // in the storage of the node
  return data.queue<Job>("documents", {.capacity = 100, .reserve_for = 30s, .attempts_max = 3});
}
// end of part

// Waits while the queue is full. After timeout or unavailable, the job may still be in the queue.
bool submit(const Jobs& jobs, const Job& job) {
  const auto added = jobs.enqueue(job, {.wait = 1min}).wait();
  if (!added) {
    std::fprintf(stderr, "%s\n", added.exception().what());
  }
  return added.has_value();
}

// part: consumer
// Only `ack` deletes a job. If this process dies or hangs first, the job returns.
void run(const casty::reservation<Job>& job) {
  try {
    for (int page = 1; page <= job.value().pages; ++page) {
      if (page > 1 && !job.extend().get()) {
        return;  // another consumer may have the job by now
      }
      render(job.value(), page);
    }
  } catch (const std::exception& failed) {
    std::printf("attempt %u: %s\n", job.attempt(), failed.what());
    job.nack(100ms * (1 << job.attempt())).get();  // after the last attempt: to jobs.failed()
    return;
  }
  if (!job.ack().get()) {
    std::printf("%s was finished too late, and may run again\n", job.value().file.c_str());
  }
}

void consume(const Jobs& jobs, const std::future<void>& stopped) {
  do {
    try {
      while (const auto job = jobs.reserve(1min).get()) {
        run(*job);
      }
    } catch (const casty::error& failed) {
      if (failed.code() != casty::errc::system_terminated) {
        std::fprintf(stderr, "%s\n", failed.what());  // an outage, or a job that cannot be decoded
      }
    }
  } while (stopped.wait_for(100ms) == std::future_status::timeout);
}
// end of part

// After a signal, the node waits for the current job, for half of `shutdown_deadline_seconds`.
void serve(casty::clustered_actor_system& node, const Jobs& jobs) {
  std::promise<void> stopped;
  const auto consumer = std::async(std::launch::async, consume, jobs, stopped.get_future());
  (void)node.run_until_signal();
  stopped.set_value();
  consumer.wait();
}

// The rest of this file causes the failures.

std::latch& terminating() {
  static std::latch latch(1);
  return latch;
}

void render(const Job& job, int page) {
  if (job.file == "broken.pdf") {
    throw std::runtime_error("broken.pdf is damaged");
  }
  if (job.pages > 1) {
    std::printf("%s, page %d\n", job.file.c_str(), page);
  }
  if (job.file == "last.pdf" && page == 1) {
    std::puts("SIGTERM");
    kill(getpid(), SIGTERM);
    terminating().wait();
  }
}

void produce(const Jobs& jobs) {
  for (int number = 0; number < 300; ++number) {
    submit(jobs, {"letter-" + std::to_string(number) + ".pdf"});
  }
  submit(jobs, {"broken.pdf"});
  // Instead, `jobs.retry_failed()` would give the failed jobs new attempts.
  std::printf("failed: %s\n", jobs.failed().dequeue(1min).get().value_or(Job{}).file.c_str());
  submit(jobs, {"last.pdf", 2});
}

void produce_and_serve(casty::clustered_actor_system& node, pid_t other_consumer) {
  const Jobs jobs = open_jobs(node);
  node.distributed().barrier("opened").arrive(3).get();
  submit(jobs, {"report.pdf", 2});
  node.distributed().barrier("reserved").arrive(2).get();
  kill(other_consumer, SIGKILL);
  std::puts("the consumer of report.pdf is killed");
  if (const auto returned = jobs.reserve(1min).get()) {
    run(*returned);
  }
  const auto hook = node.before_termination("example", [] { terminating().count_down(); });
  const auto producer = std::async(std::launch::async, produce, jobs);
  serve(node, jobs);
  producer.wait();
}

void reserve_and_hang(casty::clustered_actor_system& node) {
  const Jobs jobs = open_jobs(node);
  node.distributed().barrier("opened").arrive(3).get();
  const auto job = jobs.reserve(1min).get();
  node.distributed().barrier("reserved").arrive(2).get();
  (void)node.run_until_signal();
}

void keep_copies(casty::clustered_actor_system& node) {
  open_jobs(node);
  node.distributed().barrier("opened").arrive(3).get();
}

int main() {
  const auto folder = std::filesystem::temp_directory_path() / ("jobs-" + std::to_string(getpid()));
  std::filesystem::create_directory(folder);
  std::filesystem::current_path(folder);
  const int status =
      run_three_processes(produce_and_serve, reserve_and_hang, keep_copies, Storage::sqlite);
  std::filesystem::remove_all(folder);
  return status;
}
// the consumer of report.pdf is killed
// report.pdf, page 1
// report.pdf, page 2
// attempt 1: broken.pdf is damaged
// attempt 2: broken.pdf is damaged
// attempt 3: broken.pdf is damaged
// failed: broken.pdf
// last.pdf, page 1
// SIGTERM
// last.pdf, page 2
