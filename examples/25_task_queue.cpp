// A task queue without a broker or a database. Three processes do the work, a fourth submits it.
// Two workers have the events of each queue in memory. One is killed, and no task is lost.
#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <cstdio>
#include <exception>
#include <string>
#include <vector>

#include <signal.h>
#include <sys/wait.h>
#include <unistd.h>

#include "casty/cluster.hpp"
#include "casty/persistence.hpp"

namespace behaviors = casty::behaviors;
using namespace std::chrono_literals;

struct Submit {
  std::string task;
  casty::reply_to<std::uint64_t> reply_to;  // the number of all tasks so far
};
struct Work {};
struct GetResults {
  casty::reply_to<std::vector<std::string>> reply_to;
};
struct GetProcess {
  casty::reply_to<std::int64_t> reply_to;
};
struct TaskQueue : casty::protocol<Submit, Work, GetResults, GetProcess> {};

struct Submitted {
  std::string task;
};
struct Finished {
  std::string result;
};
struct TaskEvent : casty::protocol<Submitted, Finished> {};

struct Tasks {
  std::vector<std::string> submitted;
  std::vector<std::string> results;  // of the first ones
};

// part: the queue
using effect = casty::effect<TaskEvent>;

// Tasks are done in their order. After a move, the queue goes on with the first one that has no
// result, so a task that was under way runs again.
casty::task<effect> work(casty::actor_context<TaskQueue>& ctx, const Tasks& tasks) {
  const std::size_t next = tasks.results.size();
  if (next == tasks.submitted.size()) {
    co_return behaviors::same;
  }
  co_await ctx.sleep(200ms);  // instead of sending an email
  ctx.self().tell(Work{});
  co_return behaviors::persisted(Finished{"sent: " + tasks.submitted[next]});
}

casty::behavior<TaskQueue> task_queue(const std::string& id, const casty::journal& journal) {
  return behaviors::setup<TaskQueue>([=](casty::actor_context<TaskQueue>& ctx) {
    ctx.self().tell(Work{});
    return behaviors::event_sourced(casty::event_sourcing{
        .entity_id = "queue/" + id,
        .journal = journal,
        .initial_state = Tasks{},
        .on_event = casty::on_event<TaskEvent>(
            [](Tasks tasks, const Submitted& e) {
              tasks.submitted.push_back(e.task);
              return tasks;
            },
            [](Tasks tasks, const Finished& e) {
              tasks.results.push_back(e.result);
              return tasks;
            }),
        .on_command = casty::on_command<TaskQueue>(
            [](casty::actor_context<TaskQueue>& own, const Tasks& tasks, const Submit& m) {
              m.reply_to.tell(tasks.submitted.size() + 1);  // sent when the task is stored
              own.self().tell(Work{});
              return behaviors::persisted(Submitted{m.task});
            },
            [](casty::actor_context<TaskQueue>& own, const Tasks& tasks, Work) {
              return work(own, tasks);
            },
            [](const Tasks& tasks, const GetResults& m) {
              m.reply_to.tell(tasks.results);
              return behaviors::same;
            },
            [](const GetProcess& m) {
              m.reply_to.tell(getpid());
              return behaviors::same;
            })});
  });
}
// end of part

// part: replicated queues
casty::sharded_ref<TaskQueue> open_queues(casty::clustered_actor_system& node) {
  const casty::journal journal = casty::in_memory_journal();
  return node.spawn(
      behaviors::sharded(
          [journal](const std::string& id) { return task_queue(id, journal); },
          {.num_shards = 256, .role = "worker", .replication = {.replicas = 1, .min_acks = 1}}),
      "tasks");
}
// end of part

// Each run of this program has its own address on the loopback.
casty::cluster_options options(pid_t run, std::size_t node) {
  const std::string host =
      "127.6." + std::to_string(run / 250 % 250) + "." + std::to_string(run % 250 + 1);
  return {.name = "tasks",
          .host = host,
          .port = static_cast<std::uint16_t>(25520 + node),
          .seed_nodes = {host + ":25520", host + ":25521", host + ":25522"},
          .roles = {node == 0 ? "office" : "worker"},
          .required_quorum = 4,
          .log = casty::log_level::off};
}

void submit(pid_t run) {
  casty::clustered_actor_system node(options(run, 0));
  const auto queues = open_queues(node);
  node.barrier("all nodes have queues", 4).get();
  const auto emails = queues["emails"];
  std::uint64_t stored = 0;
  for (const char* each : {"welcome to Alice", "welcome to Bob", "invoice to Carol"}) {
    stored = node.ask<Submit>(emails.exactly_once(), each).get();
  }
  std::printf("%d tasks are stored\n", static_cast<int>(stored));

  const std::int64_t worker = node.ask<GetProcess>(emails).get();
  kill(static_cast<pid_t>(worker), SIGKILL);
  std::puts("their worker is killed");

  std::vector<std::string> results;
  while (results.size() < stored) {
    // Fails until another worker has taken over.
    if (auto reply = node.ask<GetResults>(emails).wait()) {
      results = *reply;
    }
  }
  for (const std::string& each : results) {
    std::printf("%s\n", each.c_str());
  }
}

void work_until_signal(pid_t run, std::size_t number) {
  casty::clustered_actor_system node(options(run, number));
  (void)open_queues(node);
  node.barrier("all nodes have queues", 4).get();
  (void)node.run_until_signal();
}

template <class Run>
int status_of(Run run) {
  try {
    run();
    return 0;
  } catch (const std::exception& failed) {
    std::fprintf(stderr, "%s\n", failed.what());
    return 1;
  }
}

int main() {
  const pid_t run = getpid();
  std::array<pid_t, 3> workers{};
  for (std::size_t each = 0; each < workers.size(); ++each) {
    workers.at(each) = fork();
    if (workers.at(each) == 0) {
      return status_of([&] { work_until_signal(run, each + 1); });
    }
  }
  const int result = status_of([&] { submit(run); });
  for (const pid_t each : workers) {
    kill(each, SIGTERM);
    waitpid(each, nullptr, 0);
  }
  return result;
}
// 3 tasks are stored
// their worker is killed
// sent: welcome to Alice
// sent: welcome to Bob
// sent: invoice to Carol
