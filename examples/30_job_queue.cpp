// A job queue in three processes. One consumer is killed in the middle of a job, and another one
// gets that job again.
#include <chrono>
#include <csignal>
#include <cstdio>
#include <string>

#include "casty/ddata.hpp"

#include "three_processes.hpp"

using namespace std::chrono_literals;

struct Job {
  int number = 0;
  std::string file;
};

// part: consumer
// A job leaves the queue only when it is done. If this process dies first, the job returns.
void consume(const casty::distributed_queue<Job>& jobs, int count) {
  while (count > 0) {
    if (const auto job = jobs.reserve(30s).get()) {
      std::printf("job %d: %s\n", job->value().number, job->value().file.c_str());
      count -= job->ack().get() ? 1 : 0;
    }
  }
}
// end of part

void produce_and_consume(casty::clustered_actor_system& node, pid_t other_consumer) {
  const auto data = node.distributed();
  const auto jobs = data.queue<Job>("thumbnails");
  for (const Job& each : {Job{1, "a.png"}, Job{2, "b.png"}, Job{3, "c.png"}}) {
    jobs.enqueue(each).get();
  }
  data.barrier("job 1 has begun").arrive(3).get();
  kill(other_consumer, SIGKILL);
  std::puts("the consumer of job 1 is killed");
  consume(jobs, 3);
}

void begin_job_and_hang(casty::clustered_actor_system& node) {
  const auto data = node.distributed();
  const auto job = data.queue<Job>("thumbnails").reserve(30s).get();
  data.barrier("job 1 has begun").arrive(3).get();
  (void)node.run_until_signal();
}

int main() {
  return run_three_processes(produce_and_consume, begin_job_and_hang,
                             [](casty::clustered_actor_system& node) {
                               node.distributed().barrier("job 1 has begun").arrive(3).get();
                             });
}
// the consumer of job 1 is killed
// job 2: b.png
// job 3: c.png
// job 1: a.png
