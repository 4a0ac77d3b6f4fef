#include "ledger/cluster/failover_probe.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <set>
#include <utility>

#include "ledger/cluster/node.hpp"
#include "ledger/progress.hpp"
#include "ledger/transaction_reader.hpp"

namespace ledger {

namespace {

constexpr std::uint64_t sample_lines_max = 10'000;
constexpr casty::duration ask_timeout = casty::duration::seconds(1);
constexpr std::chrono::milliseconds retry_after{20};
constexpr std::chrono::seconds start_accounts_after{1};

}  // namespace

std::vector<std::string> sample_accounts(const std::string& input, signals& stopped) {
  std::set<std::string> names;
  // A pipe cannot be read twice.
  if (std::filesystem::is_regular_file(input)) {
    transaction_reader reader(input, stopped);
    reader.read_header();
    while (names.size() < sample_size && reader.line_number() < sample_lines_max &&
           reader.next(nullptr)) {
      if (const auto& next = reader.found()) {
        names.emplace(next->account);
      }
    }
  }
  for (std::size_t number = 0; names.size() < sample_size; ++number) {
    names.insert("probe-" + std::to_string(number));
  }
  return {names.begin(), names.end()};
}

failover_probe::failover_probe(casty::clustered_actor_system& node,
                               casty::sharded_ref<ShardedAccount> accounts,
                               std::vector<std::string> sample,
                               const std::atomic<bool>& runs_accounts)
    : node_(node),
      accounts_(std::move(accounts)),
      sample_(std::move(sample)),
      runs_accounts_(runs_accounts),
      removed_(node.event_stream(),
               node.event_stream().subscribe([this](const casty::member_removed& removed) {
                 if (removed.member.status != casty::member_status::leaving) {
                   const std::lock_guard lock(guard_);
                   failed_.push_back(removed.member.address);
                   has_failed_.notify_one();
                 }
               })),
      thread_([this] { run(); }) {}

failover_probe::~failover_probe() {
  {
    const std::lock_guard lock(guard_);
    is_ending_ = true;
  }
  has_failed_.notify_one();
  thread_.join();
}

void failover_probe::run() {
  while (!is_ending_) {
    std::unique_lock lock(guard_);
    has_failed_.wait_for(lock, start_accounts_after,
                         [this] { return is_ending_ || !failed_.empty(); });
    if (failed_.empty()) {
      lock.unlock();
      if (!runs_accounts_ && !is_ending_) {
        (void)ask(sample_);
      }
      continue;
    }
    const std::string address = std::move(failed_.front());
    failed_.pop_front();
    lock.unlock();

    for (auto silent = ask(sample_); !silent.empty(); silent = ask(silent)) {
      // The pause limits the rate of asks that fail at once. Only a stop ends it early.
      lock.lock();
      has_failed_.wait_for(lock, retry_after, [this] { return is_ending_.load(); });
      lock.unlock();
      if (is_ending_) {
        return;
      }
    }
    say(std::string(accounts_reply) + address);
  }
}

std::vector<std::string> failover_probe::ask(const std::vector<std::string>& names) {
  std::vector<casty::future<Balance>> replies;
  replies.reserve(names.size());
  for (const std::string& name : names) {
    replies.push_back(node_.ask<GetBalance>(accounts_[name]).within(ask_timeout));
  }
  std::vector<std::string> silent;
  for (std::size_t at = 0; at < names.size(); ++at) {
    if (is_ending_ || !replies[at].wait()) {
      silent.push_back(names[at]);
    }
  }
  return silent;
}

}  // namespace ledger
