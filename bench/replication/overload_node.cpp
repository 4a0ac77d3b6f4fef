// A node with replicated counters that skip and refuse asks, or their client. host_node.hpp has the
// arguments. Its commands:
//
//   open, status                    as for counter_node.cpp
//   members                         the number of members that are up
//   offer KEYS ONCE RATE SECONDS    asks random counters, with `exactly_once` if ONCE is 1. With
//   the
//                                   rate 0, 256 asks are open. Prints the replies in that time.
//   finish                          awaits the asks of the last offer, and prints their results
#include <algorithm>
#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <random>
#include <sstream>
#include <stdexcept>
#include <string>
#include <thread>
#include <vector>

#include "replication/counters.hpp"
#include "replication/host_node.hpp"

namespace {

using namespace std::chrono_literals;

constexpr const char* type_name = "counters";
constexpr std::int64_t open_asks_of_closed_loop = 256;
constexpr std::size_t event_bytes = 200;

struct ask_counts {
  std::atomic<std::int64_t> sent = 0;
  std::atomic<std::int64_t> replies = 0;
  std::atomic<std::int64_t> failures = 0;

  [[nodiscard]] std::int64_t open() const noexcept { return sent - replies - failures; }
};

class overload_node {
 public:
  explicit overload_node(bench::host_node& host) : host_(&host) {}

  std::string execute(const std::string& command) {
    std::istringstream words(command);
    std::string verb;
    std::size_t keys = 0;
    bool is_once = false;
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
    if (verb == "offer" && words >> keys >> is_once >> rate >> seconds) {
      return offer(keys, is_once, rate, seconds);
    }
    if (verb == "finish") {
      return finish();
    }
    throw std::runtime_error("'" + command + "' is not a command");
  }

 private:
  std::string open() {
    const casty::journal journal = host_->open_journal();
    const auto factory = [journal, host = host_](const std::string& id) {
      return bench::counter(id, journal, &host->address());
    };
    casty::sharding_options options = host_->sharding();
    options.journal = journal;
    options.skips_late = true;
    options.wait_max = 2s;
    counters_ = host_->system().spawn(casty::behaviors::sharded(factory, options), type_name);
    return "{}";
  }

  void ask(std::size_t key, bool is_once) {
    if (!counters_) {
      throw std::runtime_error("the command open must come first");
    }
    const auto counter = (*counters_)[std::to_string(key)];
    const std::string padding(event_bytes, 'x');
    ++last_->sent;
    (is_once ? host_->system().ask<bench::Increment>(counter.exactly_once(), padding)
             : host_->system().ask<bench::Increment>(counter, padding))
        .then([own = last_, all = all_](const casty::result<std::uint64_t>& reply) {
          ++(reply ? own->replies : own->failures);
          all->replies += reply ? 1 : 0;
        });
  }

  std::string offer(std::size_t keys, bool is_once, double rate, double seconds) {
    last_ = std::make_shared<ask_counts>();
    const std::int64_t before = all_->replies;
    const auto began = std::chrono::steady_clock::now();
    for (double passed = 0; passed < seconds;) {
      while (rate == 0 ? last_->open() < open_asks_of_closed_loop
                       : static_cast<double>(last_->sent) < rate * passed) {
        ask(random_() % keys, is_once);
      }
      std::this_thread::sleep_for(1ms);
      passed = std::chrono::duration<double>(std::chrono::steady_clock::now() - began).count();
    }
    return R"({"replies":)" + std::to_string(all_->replies - before) + "}";
  }

  [[nodiscard]] std::string finish() const {
    while (last_->open() != 0) {  // each ask has a timeout
      std::this_thread::sleep_for(10ms);
    }
    return R"({"sent":)" + std::to_string(last_->sent) + R"(,"replies":)" +
           std::to_string(last_->replies) + "}";
  }

  bench::host_node* host_;
  std::optional<casty::sharded_ref<bench::Counter>> counters_;
  std::shared_ptr<ask_counts> all_ = std::make_shared<ask_counts>();
  std::shared_ptr<ask_counts> last_ = std::make_shared<ask_counts>();
  std::mt19937_64 random_{1};  // NOLINT(cert-msc32-c,cert-msc51-cpp): each run has the same keys
};

}  // namespace

int main(int argument_count, char** arguments) {
  return bench::serve_commands<overload_node>({arguments + 1, arguments + argument_count});
}
