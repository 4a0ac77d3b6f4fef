// A node that hosts replicated counters whose handlers have a cost, or their caller. host_node.hpp
// has the arguments. Its commands:
//
//   open, status                       as for counter_node.cpp
//   members                            the number of members that are up
//   offer KEYS GIVES_UP RATE SECONDS   asks random counters, and prints the requests that have
//                                      succeeded in that time. With the rate 0, 64 are open. If
//                                      GIVES_UP is 1, callers leave after 5 s, and try three times.
//   finish                             awaits the requests of the last offer, and prints their ends
#include <algorithm>
#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <random>
#include <sstream>
#include <stdexcept>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "casty/persistence.hpp"
#include "replication/host_node.hpp"

struct Count {
  std::string note;
  casty::reply_to<std::int64_t> reply_to;
};
struct Counted {
  std::string note;
};

namespace {

using namespace std::chrono_literals;
using std::chrono::steady_clock;

constexpr const char* type_name = "counters";
constexpr casty::entity_type<Count> counters("counters");
constexpr std::int64_t open_asks_of_closed_loop = 64;
constexpr std::size_t event_bytes = 200;
// A handler sleeps, so that the cores are free to offer ten times the capacity.
constexpr auto handler_time = 10ms;
constexpr auto caller_timeout = 5s;
constexpr auto retry_pause = 1s;
constexpr int attempts_max = 3;

auto counter() {
  using context = casty::entity_context<Count, Counted>;
  return casty::behaviors::entity(
      std::int64_t{0},
      casty::on_event<Counted>([](std::int64_t& count, const Counted&) { ++count; }),
      casty::on_command<Count>([](context& ctx, std::int64_t count, const Count& m) {
        std::this_thread::sleep_for(handler_time);
        ctx.persist(Counted{m.note});
        return count + 1;
      }));
}

struct ask_counts {
  std::atomic<std::int64_t> sent = 0;
  std::atomic<std::int64_t> replies = 0;
  std::atomic<std::int64_t> failures = 0;

  [[nodiscard]] std::int64_t open() const noexcept { return sent - replies - failures; }
};

struct request {
  std::size_t key = 0;
  bool gives_up = false;
  std::shared_ptr<ask_counts> counts;
  int attempt = 1;
};

/// A caller that gives up does not cancel its ask, like a caller behind an HTTP gateway.
class callers : public std::enable_shared_from_this<callers> {
 public:
  explicit callers(casty::clustered_actor_system& node) : node_(&node) {}

  [[nodiscard]] std::int64_t replies() const noexcept { return replies_; }

  void send(const request& sent) {
    const attempt_id id{steady_clock::now() + (sent.gives_up ? caller_timeout : 1h), ++attempts_};
    {
      const std::scoped_lock lock(mutex_);
      open_.emplace(id, sent);
    }
    node_->ask<Count>(counters[std::to_string(sent.key)], std::string(event_bytes, 'x'))
        .then([self = shared_from_this(), id](const casty::result<std::int64_t>& reply) {
          const std::scoped_lock lock(self->mutex_);
          self->end(id, reply.has_value());
        });
  }

  /// Gives up the attempts that are too old, and sends the retries that are due.
  void poll() {
    const auto now = steady_clock::now();
    std::unique_lock lock(mutex_);
    while (!open_.empty() && open_.begin()->first.first <= now) {
      end(open_.begin()->first, false);
    }
    while (!retries_.empty() && retries_.begin()->first <= now) {
      const auto due = retries_.extract(retries_.begin());
      lock.unlock();
      send(due.mapped());
      lock.lock();
    }
  }

 private:
  using attempt_id = std::pair<steady_clock::time_point, std::uint64_t>;  // the deadline, a number

  void end(attempt_id id, bool has_reply) {
    const auto ended = open_.extract(id);
    if (ended.empty()) {
      return;
    }
    request& asked = ended.mapped();
    if (has_reply) {
      ++replies_;
      ++asked.counts->replies;
    } else if (asked.gives_up && ++asked.attempt <= attempts_max) {
      retries_.emplace(steady_clock::now() + retry_pause, std::move(asked));
    } else {
      ++asked.counts->failures;
    }
  }

  casty::clustered_actor_system* node_;
  std::uint64_t attempts_ = 0;
  std::atomic<std::int64_t> replies_ = 0;
  std::mutex mutex_;  // for the two tables
  std::map<attempt_id, request> open_;
  std::multimap<steady_clock::time_point, request> retries_;
};

class overload_node {
 public:
  explicit overload_node(bench::host_node& host) : host_(&host) {}

  std::string execute(const std::string& command) {
    std::istringstream words(command);
    std::string verb;
    std::size_t keys = 0;
    bool gives_up = false;
    double rate = 0;
    double seconds = 0;
    words >> verb;
    if (verb == "open") {
      return open();
    }
    if (verb == "status") {
      return host_->status(type_name);
    }
    if (verb == "members") {
      return R"({"up":)" +
             std::to_string(std::ranges::count(host_->system().members(), casty::member_status::up,
                                               &casty::cluster_member::status)) +
             "}";
    }
    if (verb == "offer" && words >> keys >> gives_up >> rate >> seconds) {
      return offer(keys, gives_up, rate, seconds);
    }
    if (verb == "finish") {
      return finish();
    }
    throw std::runtime_error("'" + command + "' is not a command");
  }

 private:
  std::string open() {
    const casty::sharding_options placement = host_->sharding();
    host_->system().host(counters, counter(),
                         {.num_shards = placement.num_shards,
                          .journal = host_->open_journal(),
                          .role = placement.role});
    return "{}";
  }

  std::string offer(std::size_t keys, bool gives_up, double rate, double seconds) {
    last_ = std::make_shared<ask_counts>();
    const std::int64_t before = callers_->replies();
    const auto began = std::chrono::steady_clock::now();
    for (double passed = 0; passed < seconds;) {
      const std::int64_t due = rate == 0 ? open_asks_of_closed_loop - last_->open()
                                         : static_cast<std::int64_t>(rate * passed) - last_->sent;
      for (std::int64_t each = 0; each < due; ++each) {
        ++last_->sent;
        callers_->send({random_() % keys, gives_up, last_});
      }
      callers_->poll();
      std::this_thread::sleep_for(1ms);
      passed = std::chrono::duration<double>(std::chrono::steady_clock::now() - began).count();
    }
    return R"({"replies":)" + std::to_string(callers_->replies() - before) + "}";
  }

  [[nodiscard]] std::string finish() const {
    while (last_->open() != 0) {  // each ask has a timeout
      callers_->poll();
      std::this_thread::sleep_for(10ms);
    }
    return R"({"sent":)" + std::to_string(last_->sent) + R"(,"replies":)" +
           std::to_string(last_->replies) + "}";
  }

  bench::host_node* host_;
  std::shared_ptr<callers> callers_ = std::make_shared<callers>(host_->system());
  std::shared_ptr<ask_counts> last_ = std::make_shared<ask_counts>();
  std::mt19937_64 random_{1};  // NOLINT(cert-msc32-c,cert-msc51-cpp): each run has the same keys
};

}  // namespace

int main(int argument_count, char** arguments) {
  return bench::serve_commands<overload_node>({arguments + 1, arguments + argument_count});
}
