// The scenarios of call_days.hpp whose performers block real threads.
#include <atomic>
#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <string>

#include "support/call_days.hpp"
#include "support/till_program.hpp"

namespace support::call_model {

namespace {

using namespace std::chrono_literals;

// A node with one slot, whose performer blocks until `release`.
class hanging_node {
 public:
  explicit hanging_node(std::uint32_t abandoned_max)
      : system_(casty::cluster_options{.workers = 1, .log = casty::log_level::off}) {
    outside_.options = {.at_once = 1, .timeout = 20ms, .abandoned_max = abandoned_max};
    outside_.dig = [shared = gate_](const tills::Dig& /*call*/, const std::string& /*key*/) {
      std::unique_lock lock(shared->mutex);
      ++shared->attempts;
      shared->changed.wait_for(lock, 5min, [&] { return shared->is_open; });
    };
    (void)tills::host_tills(system_, outside_,
                            {.num_shards = 1, .journal = casty::in_memory_journal()});
    system_.started();
  }
  hanging_node(const hanging_node&) = delete;
  hanging_node& operator=(const hanging_node&) = delete;
  ~hanging_node() { release(); }

  [[nodiscard]] casty::clustered_actor_system& system() { return system_; }
  [[nodiscard]] std::uint32_t attempts() const { return gate_->attempts; }
  void call() {
    (void)system_.ask<tills::Book>(tills::tills["a"], tills::Order{.digs = true}).get();
  }
  void release() {
    const std::scoped_lock lock(gate_->mutex);
    gate_->is_open = true;
    gate_->changed.notify_all();
  }
  // Metrics do not announce their changes, so this polls, for at least 20 s.
  [[nodiscard]] bool reaches(const std::function<bool()>& condition) const {
    for (int left = 1000; left > 0 && !condition(); --left) {
      std::unique_lock lock(gate_->mutex);
      gate_->changed.wait_for(lock, 20ms, [] { return false; });
    }
    return condition();
  }

 private:
  // A hung thread can outlive the node.
  struct gate {
    std::mutex mutex;
    std::condition_variable changed;
    std::atomic<std::uint32_t> attempts = 0;
    bool is_open = false;
  };

  std::shared_ptr<gate> gate_ = std::make_shared<gate>();
  tills::outside outside_;
  casty::clustered_actor_system system_;
};

void require_rule(bool holds, const std::string& rule) {
  if (!holds) {
    throw casty::testkit::unexpected("rule '" + rule + "' does not hold", 0, {});
  }
}

}  // namespace

void run_hung_attempts(std::uint32_t abandoned_max) {
  hanging_node node(abandoned_max);
  const std::uint32_t threads = abandoned_max + 1;
  const std::uint32_t calls = threads + 2;
  const auto have_all_timed_out = [&] {
    return tills::metric_of(node.system(), "casty_call_attempts_hung") >= threads;
  };
  const auto are_all_answered = [&] {
    const tills::Books books = node.system().ask<tills::Read>(tills::tills["a"]).get();
    return books.count(tills::entry_kind::dug, 0) == calls;
  };

  for (std::uint32_t count = 0; count < calls; ++count) {
    node.call();
  }

  require_rule(node.reaches([&] { return node.attempts() >= threads; }),
               "a hung attempt gives up its slot");
  require_rule(node.reaches(have_all_timed_out), "a metric counts hung attempts");
  require_rule(node.attempts() == threads, "abandoned_max limits the abandoned threads");
  node.release();
  require_rule(node.reaches(are_all_answered), "a call has exactly one outcome");
}

void run_hung_attempts_by_default() {
  constexpr std::uint32_t calls = 5;
  hanging_node node(casty::call_options().abandoned_max);
  for (std::uint32_t count = 0; count < calls; ++count) {
    node.call();
  }
  const auto have_all_timed_out = [&] {
    return tills::metric_of(node.system(), "casty_call_attempts_hung") >= calls;
  };
  const auto are_all_answered = [&] {
    const tills::Books books = node.system().ask<tills::Read>(tills::tills["a"]).get();
    return books.count(tills::entry_kind::dug, 0) == calls;
  };

  require_rule(node.reaches(have_all_timed_out), "a hung attempt gives up its slot");
  node.release();
  require_rule(node.reaches(are_all_answered), "a call has exactly one outcome");
  require_rule(node.attempts() == calls, "a call has only one abandoned attempt");
}

void run_stop_with_hung_attempt() {
  hanging_node node(0);
  node.call();
  require_rule(node.reaches([&] { return node.attempts() == 1; }), "a call gets an attempt");

  (void)node.system().terminate(4s);

  require_rule(node.system().run_until_signal(), "a hung performer does not fail a stop");
}

}  // namespace support::call_model
