// Measures how long healthy calls wait while their performer retries 10,000 calls to dead hosts.
//
// usage: bench_dead_destinations [--tiny]
#include <algorithm>
#include <chrono>
#include <condition_variable>
#include <cstddef>
#include <cstdint>
#include <exception>
#include <iostream>
#include <mutex>
#include <set>
#include <stdexcept>
#include <string>
#include <string_view>
#include <thread>
#include <vector>

#include "casty/cluster.hpp"
#include "casty/persistence.hpp"

struct Webhook {
  using reply = casty::done;
  bool is_dead = false;
  std::int64_t asked_at_ns = 0;
};
struct Notify {
  Webhook hook;
  casty::reply_to<casty::done> reply_to;
};
struct Notified {};
struct Subscriber : casty::protocol<Notify, casty::answered<Webhook>> {};

namespace {

using namespace std::chrono_literals;
using std::chrono::steady_clock;

constexpr casty::entity_type<Subscriber> subscribers("subscribers");
constexpr auto attempt_timeout = 200ms;
constexpr auto healthy_latency = 10ms;
constexpr auto healthy_interval = 10ms;
constexpr auto phase_time_max = 10min;

std::int64_t now_ns() { return steady_clock::now().time_since_epoch() / 1ns; }

class destinations {
 public:
  void perform(const Webhook& hook, const std::string& key) {
    const std::chrono::nanoseconds waited(now_ns() - hook.asked_at_ns);
    std::this_thread::sleep_for(hook.is_dead ? attempt_timeout : healthy_latency);
    const std::scoped_lock lock(mutex_);
    changed_.notify_all();
    if (hook.is_dead) {
      failed_.insert(key);
      retries_ += waits_.empty() ? 0 : 1;
      throw std::runtime_error("the connection has timed out");
    }
    waits_.push_back(waited);
  }

  void await(std::size_t failed, std::size_t healthy) {
    std::unique_lock lock(mutex_);
    const auto is_reached = [&] { return failed_.size() >= failed && waits_.size() >= healthy; };
    if (!changed_.wait_for(lock, phase_time_max, is_reached)) {
      throw std::runtime_error("some calls have had no attempt within ten minutes");
    }
  }

  void print() {
    const std::scoped_lock lock(mutex_);
    std::ranges::sort(waits_);
    const auto timely =
        std::ranges::upper_bound(waits_, std::chrono::nanoseconds(attempt_timeout)) -
        waits_.begin();
    std::cout << timely << " of " << waits_.size() << " healthy calls began within the timeout\n"
              << "median wait: " << waits_[waits_.size() / 2] / 1.0ms << " ms\n"
              << "99th percentile: " << waits_[waits_.size() * 99 / 100] / 1.0ms << " ms\n"
              << "retries of dead calls meanwhile: " << retries_ << '\n';
  }

 private:
  std::mutex mutex_;
  std::condition_variable changed_;
  std::set<std::string> failed_;
  std::vector<std::chrono::nanoseconds> waits_;
  std::int64_t retries_ = 0;
};

auto subscriber(destinations& hosts) {
  using context = casty::entity_context<Subscriber, Notified>;
  return casty::behaviors::entity(
      0, casty::on_event<Notified>([](int& count, Notified) { ++count; }),
      casty::on_command<Subscriber>(
          [](context& ctx, const Notify& m) { ctx.call(m.hook); },
          [](context& ctx, const casty::answered<Webhook>&) { ctx.persist(Notified{}); }),
      casty::perform<Webhook>(
          [&hosts](const Webhook& hook, const std::string& key) { hosts.perform(hook, key); },
          {.timeout = attempt_timeout}));
}

void measure(std::size_t dead_calls, std::size_t healthy_calls) {
  destinations hosts;
  casty::clustered_actor_system node({.log = casty::log_level::error, .storage = "memory"});
  node.host(subscribers, subscriber(hosts));
  for (std::size_t each = 0; each < dead_calls; ++each) {
    node.ask<Notify>(subscribers["dead-" + std::to_string(each)], Webhook{true}).get();
  }
  hosts.await(dead_calls, 0);

  auto next = steady_clock::now();
  for (std::size_t each = 0; each < healthy_calls; ++each) {
    std::this_thread::sleep_until(next += healthy_interval);
    const Webhook hook{false, next.time_since_epoch() / 1ns};  // a delay of this thread counts
    node.ask<Notify>(subscribers["healthy-" + std::to_string(each)], hook).get();
  }
  hosts.await(dead_calls, healthy_calls);
  hosts.print();
}

}  // namespace

int main(int argument_count, char** arguments) try {
  const std::vector<std::string_view> words(arguments + 1, arguments + argument_count);
  const bool is_tiny = words == std::vector<std::string_view>{"--tiny"};
  if (!words.empty() && !is_tiny) {
    std::cerr << "usage: bench_dead_destinations [--tiny]\n";
    return 2;
  }
  is_tiny ? measure(32, 10) : measure(10'000, 3000);
} catch (const std::exception& failure) {
  std::cerr << failure.what() << '\n';
  return 1;
}
