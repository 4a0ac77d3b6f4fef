#include "ledger/cluster/run_nodes.hpp"

#include <algorithm>
#include <chrono>
#include <csignal>
#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <fstream>
#include <optional>
#include <random>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <unistd.h>

#include "ledger/bytes.hpp"
#include "ledger/cluster/child_process.hpp"
#include "ledger/cluster/node.hpp"
#include "ledger/cluster/private_postgres.hpp"
#include "ledger/journal/place.hpp"
#include "ledger/output_file.hpp"
#include "ledger/progress.hpp"
#include "ledger/settle_file.hpp"
#include "ledger/verify_file.hpp"

namespace ledger {

namespace {

using clock = std::chrono::steady_clock;

constexpr std::chrono::milliseconds look_after{20};
constexpr std::chrono::seconds end_timeout{30};
constexpr unsigned first_port = 25520;
constexpr std::string_view message_begin = "ledger: ";

double seconds_between(clock::time_point begin, clock::time_point end) {
  return std::chrono::duration<double>(end - begin).count();
}

std::string seconds_text(double seconds) {
  std::string text = std::to_string(seconds);
  return text.substr(0, text.find('.') + 2) + " s";
}

// Each run has its own address on the loopback interface, so that runs do not disturb each other.
std::string loopback_host() {
  const auto run = static_cast<unsigned>(::getpid());
  return "127.5." + std::to_string(run / 250 % 250) + "." + std::to_string(run % 250 + 1);
}

// Measures the longest time without a finished batch after a node was killed.
class failover_time {
 public:
  void begin() { last_ = clock::now(); }
  /// Returns true when the result is complete: the accounts of the node reply again.
  [[nodiscard]] bool add_batch() {
    if (!last_ || batches_ == 2) {
      return false;
    }
    // The batch under way may already have had all replies of the node. The next one had none.
    const clock::time_point now = clock::now();
    longest_ = std::max(longest_, seconds_between(*last_, now));
    last_ = now;
    return ++batches_ == 2;
  }
  [[nodiscard]] double seconds() const noexcept { return longest_; }

 private:
  std::optional<clock::time_point> last_;
  int batches_ = 0;
  double longest_ = 0;
};

class cluster_run {
 public:
  cluster_run(const run_options& options, signals& stopped)
      : options_(options), stopped_(stopped), host_(loopback_host()) {
    if (options.journal) {
      journal_ = *options.journal;
    } else {
      say("starts a private PostgreSQL server");
      server_.emplace(stopped);
      journal_ = {journal_kind::postgres, server_->conninfo()};
    }
    exclusive_ = open_journal(journal_, options.fresh);
    for (unsigned number = 1; number <= options.nodes; ++number) {
      write_config(number);
      nodes_.push_back(start(number));
    }
  }

  [[nodiscard]] int run() {
    while (!is_settled_) {
      stopped_.pause(look_after);
      if (server_) {
        server_->check();
      }
      for (std::size_t index = 0; index < nodes_.size(); ++index) {
        read_messages(index);
      }
      if (kill_time_ && !killed_ && !is_settled_ && clock::now() >= *kill_time_) {
        kill_one();
      }
    }
    end_nodes();
    exclusive_.reset();
    if (options_.kills_one && !is_replaced_) {
      say(killed_ ? "the file ended before the failover could be measured"
                  : "the file was settled before a node could be killed");
    }
    standard_output output(stopped_);
    output.write(summary_);
    output.flush();
    if (summary_.find("verified: no") != std::string::npos) {
      return exit_not_verified;
    }
    return options_.verify ? verify_file({options_.input, journal_, {}}, stopped_) : exit_done;
  }

 private:
  [[nodiscard]] std::string address(unsigned number) const {
    return host_ + ":" + std::to_string(first_port + number);
  }
  [[nodiscard]] std::filesystem::path config_file(unsigned number) const {
    return folder_.path() / ("node-" + std::to_string(number) + ".toml");
  }

  void write_config(unsigned number) const {
    std::string seeds;
    for (unsigned each = 1; each <= options_.nodes; ++each) {
      seeds += (each == 1 ? "\"" : ", \"") + address(each) + "\"";
    }
    std::ofstream file(config_file(number));
    file << "[system]\nname = \"ledger\"\nworkers = " << options_.workers << "\n"
         << "[log]\nlevel = \"error\"\n"
         << "[cluster]\nhost = \"" << host_ << "\"\nport = " << first_port + number
         << "\nseed_nodes = [" << seeds << "]\n";
    file.close();
    if (!file) {
      throw file_error("cannot write " + config_file(number).string());
    }
  }

  [[nodiscard]] child_process start(unsigned number) const {
    std::vector<std::string> command = {std::filesystem::read_symlink("/proc/self/exe"),
                                        "node",
                                        options_.input,
                                        "--config",
                                        config_file(number),
                                        "--journal",
                                        "postgres:" + journal_.where,
                                        "--rejects",
                                        options_.rejects};
    if (options_.balances) {
      command.insert(command.end(), {"--balances", *options_.balances});
    }
    if (options_.verify) {
      command.emplace_back("--verify");
    }
    return child_process(command);
  }

  void read_messages(std::size_t index) {
    child_process& node = nodes_[index];
    const bool is_down = killed_ == index && !is_replaced_;
    const std::optional<int> ended = node.status();
    for (const std::string& line : node.errors().lines()) {
      const std::string message =
          line.starts_with(message_begin) ? line.substr(message_begin.size()) : line;
      if (message.starts_with(batch_settled)) {
        plan_kill(std::stoull(message.substr(batch_settled.size())));
        count_batch();
        continue;
      }
      say("node " + std::to_string(index + 1) + ": " + message);
      if (message == file_settled) {
        is_settled_ = true;
        reader_ = index;
      }
    }
    if (ended && !is_down) {
      throw file_error("node " + std::to_string(index + 1) + " has ended with status " +
                       std::to_string(*ended));
    }
  }

  // The node dies at a random moment of the next batch.
  void plan_kill(std::uint64_t settled_bytes) {
    const clock::time_point now = clock::now();
    const clock::duration batch_time = now - std::exchange(last_batch_, now).value_or(now);
    if (options_.kills_one && !kill_time_ &&
        settled_bytes * 100 >= std::filesystem::file_size(options_.input) *
                                   static_cast<unsigned>(options_.kill_percent)) {
      kill_time_ = now + batch_time * (random_() % 100) / 100;
    }
  }

  void kill_one() {
    killed_ = random_() % nodes_.size();
    nodes_[*killed_].send_signal(SIGKILL);
    failover_.begin();
    say("node " + std::to_string(*killed_ + 1) + " is killed");
  }

  void count_batch() {
    if (failover_.add_batch()) {
      is_replaced_ = true;
      const std::string name = "node " + std::to_string(*killed_ + 1);
      say("the accounts of " + name + " were back after " + seconds_text(failover_.seconds()));
      (void)nodes_[*killed_].wait();
      nodes_[*killed_] = start(static_cast<unsigned>(*killed_) + 1);
      say(name + " starts again");
    }
  }

  // The nodes leave the cluster in order.
  void end_nodes() {
    for (const child_process& each : nodes_) {
      each.send_signal(SIGTERM);
    }
    const clock::time_point deadline = clock::now() + end_timeout;
    while (clock::now() < deadline &&
           std::ranges::any_of(nodes_, [](child_process& each) { return !each.status(); })) {
      stopped_.pause(look_after);
    }
    for (const std::string& line : nodes_[reader_].output().lines()) {
      summary_ += line + "\n";
    }
    nodes_.clear();
  }

  const run_options& options_;
  signals& stopped_;
  std::string host_;
  temporary_folder folder_;
  std::optional<private_postgres> server_;
  journal_place journal_;
  std::vector<child_process> nodes_;
  std::optional<casty::journal> exclusive_;  // keeps other runs from using the journal
  std::string summary_;
  bool is_settled_ = false;
  std::size_t reader_ = 0;             // the index of the node that has settled the last line
  std::optional<std::size_t> killed_;  // the index of the killed node
  bool is_replaced_ = false;
  failover_time failover_;
  std::minstd_rand random_{static_cast<unsigned>(clock::now().time_since_epoch().count())};
  std::optional<clock::time_point> last_batch_;
  std::optional<clock::time_point> kill_time_;
};

}  // namespace

int run_nodes(const run_options& options, signals& stopped) {
  return cluster_run(options, stopped).run();
}

}  // namespace ledger
