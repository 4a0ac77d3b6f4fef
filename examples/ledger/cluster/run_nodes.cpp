#include "ledger/cluster/run_nodes.hpp"

#include <algorithm>
#include <chrono>
#include <cmath>
#include <csignal>
#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <fstream>
#include <optional>
#include <random>
#include <set>
#include <string>
#include <string_view>
#include <system_error>
#include <utility>
#include <vector>

#include "ledger/bytes.hpp"
#include "ledger/cluster/child_process.hpp"
#include "ledger/cluster/failover_probe.hpp"
#include "ledger/cluster/loopback.hpp"
#include "ledger/cluster/node.hpp"
#include "ledger/cluster/temporary_folder.hpp"
#include "ledger/journal/node_files.hpp"
#include "ledger/journal/place.hpp"
#include "ledger/output_file.hpp"
#include "ledger/progress.hpp"
#include "ledger/settle_file.hpp"
#include "ledger/transaction_reader.hpp"
#include "ledger/verify_file.hpp"

namespace ledger {

namespace {

using clock = std::chrono::steady_clock;

constexpr std::chrono::milliseconds node_look_after{20};
constexpr std::chrono::seconds end_timeout{30};
// For each of: finding the node to kill, the failover, and the restart.
constexpr std::chrono::seconds step_timeout{60};
constexpr std::string_view message_begin = "ledger: ";
constexpr std::string_view not_verified = "verified: no\n";

double seconds_between(clock::time_point begin, clock::time_point end) {
  return std::chrono::duration<double>(end - begin).count();
}

// Rounds up to tenths, so that a result is never better than the measurement.
std::string seconds_text(double seconds) {
  const auto tenths = static_cast<std::uint64_t>(std::ceil(seconds * 10));
  return std::to_string(tenths / 10) + "." + std::to_string(tenths % 10);
}

std::string node_name(std::size_t index) { return "node " + std::to_string(index + 1); }

std::string roles_text(bool is_leader, bool is_reader) {
  if (is_leader) {
    return is_reader ? "the leader and the reader" : "the leader, but not the reader";
  }
  return is_reader ? "the reader, but not the leader" : "neither the leader nor the reader";
}

// A node checks only that an output does not replace its own file.
void refuse_outputs_in(const std::string& folder, const run_options& options) {
  for (const std::string& each : {options.rejects, options.balances.value_or(options.rejects)}) {
    if (std::filesystem::path(place_of(each)).parent_path() == place_of(folder)) {
      throw file_error("cannot write " + each + ": the journal is there");
    }
  }
}

// The steps of `--kill-one`, in their order. A run does not end before `done`.
enum class kill_step : std::uint8_t {
  too_early,    // the reader has not reached `--kill-at`
  planned,      // waits for the moment, for a leader, and until all nodes own shards
  killed,       // waits until the sample of accounts replies
  failed_over,  // waits for the end of a batch, or of the file
  restarted,    // waits until the node is up
  done,
};

class cluster_run {
 public:
  cluster_run(const run_options& options, signals& stopped)
      : options_(options),
        stopped_(stopped),
        journal_(options.journal.value_or(default_cluster_journal(options.input))) {
    // A wrong input must not create a journal, or put one aside. A pipe cannot be read twice.
    if (std::error_code failed; !std::filesystem::is_other(options.input, failed)) {
      transaction_reader(options.input, stopped).read_header();
    }
    if (journal_.kind == journal_kind::sqlite) {
      refuse_outputs_in(journal_.where, options);
      files_.emplace(journal_.where, options.nodes, options.fresh, stopped);
    } else {
      exclusive_ = open_journal(journal_, options.fresh);
    }
    for (unsigned number = 1; number <= options.nodes; ++number) {
      write_config(number);
      nodes_.push_back(start(number));
    }
  }

  [[nodiscard]] int run() {
    while (!is_settled_ || step_ != kill_step::done) {
      stopped_.pause(node_look_after);
      for (std::size_t index = 0; index < nodes_.size(); ++index) {
        read_messages(index);
      }
      continue_kill();
    }
    end_nodes();
    exclusive_.reset();
    files_.reset();
    if (options_.kills_one) {
      summary_ += "killed_node: " + std::to_string(victim_ + 1) + "\n";
      summary_ += "failover_seconds: " + seconds_text(failover_seconds_) + "\n";
    }
    standard_output output(stopped_);
    output.write(summary_);
    output.flush();
    if (summary_.find(not_verified) != std::string::npos) {
      return exit_not_verified;
    }
    return options_.verify ? verify_file({options_.input, journal_, {}}, stopped_) : exit_done;
  }

 private:
  [[nodiscard]] std::filesystem::path config_file(unsigned number) const {
    return folder_.path() / ("node-" + std::to_string(number) + ".toml");
  }

  void write_config(unsigned number) const {
    std::string seeds;
    for (unsigned each = 1; each <= options_.nodes; ++each) {
      seeds += (each == 1 ? "\"" : ", \"") + loopback_address(each) + "\"";
    }
    std::ofstream file(config_file(number));
    file << "[system]\nname = \"ledger\"\nworkers = " << options_.workers << "\n"
         << "[log]\nlevel = \"error\"\n"
         << "[cluster]\nhost = \"" << loopback_host() << "\"\nport = " << loopback_port(number)
         << "\nseed_nodes = [" << seeds << "]\n";
    if (options_.observe_port != 0) {
      const std::string port = std::to_string(options_.observe_port + number - 1);
      file << "[observe]\nport = " << port << "\n";
      say(node_name(number - 1) + ": the inspector is at http://127.0.0.1:" + port);
    }
    file.close();
    if (!file) {
      throw file_error("cannot write " + config_file(number).string());
    }
  }

  [[nodiscard]] child_process start(unsigned number) const {
    const std::string journal =
        files_ ? "sqlite:" + files_->file_of(number) : "postgres:" + journal_.where;
    std::vector<std::string> command = {path_of_this_program(),
                                        "node",
                                        options_.input,
                                        "--end-with-input",
                                        "--config",
                                        config_file(number),
                                        "--journal",
                                        journal,
                                        "--table",
                                        table_place(options_.input, journal_),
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
    const bool is_down =
        index == victim_ && (step_ == kill_step::killed || step_ == kill_step::failed_over);
    const std::optional<int> ended = node.status();
    for (const std::string& line : node.errors().lines()) {
      take_message(index,
                   line.starts_with(message_begin) ? line.substr(message_begin.size()) : line);
    }
    if (ended && !is_down) {
      throw file_error(node_name(index) + " has ended with status " + std::to_string(*ended));
    }
  }

  void take_message(std::size_t index, const std::string& message) {
    if (message.starts_with(batch_settled)) {
      reader_ = index;
      count_batch(std::stoull(message.substr(batch_settled.size())));
    } else if (message.starts_with(leader_is)) {
      set_leader(index, message.substr(leader_is.size()));
    } else if (message.starts_with(accounts_reply)) {
      end_failover(message.substr(accounts_reply.size()));
    } else {
      say(node_name(index) + ": " + message);
    }
    if (message.starts_with(node_reads)) {
      reader_ = index;
      if (step_ == kill_step::too_early) {
        last_batch_ = clock::now();
      }
    } else if (message == node_runs_accounts) {
      shard_owners_.insert(index);
    } else if (message == file_settled) {
      is_settled_ = true;
      take_summary(index);
    } else if (message == node_is_up && step_ == kill_step::restarted && index == victim_) {
      begin_step(kill_step::done);
    }
  }

  // Keeps the first summary. The successor of a killed reader prints another one, although it may
  // have settled nothing. Only a failed verification is taken from that summary.
  void take_summary(std::size_t index) {
    std::string printed;
    for (const std::string& line : nodes_[index].output().lines()) {
      printed += line + "\n";
    }
    if (summary_.empty()) {
      summary_ = printed;
    } else if (printed.find(not_verified) != std::string::npos) {
      say("the repeated verification on " + node_name(index) + " has failed");
      summary_ += not_verified;
    }
  }

  // All nodes report each leader. The restarted node replays the agreed log, so its reports may
  // name former leaders.
  void set_leader(std::size_t reporter, const std::string& leader_address) {
    if (options_.kills_one && step_ >= kill_step::restarted && reporter == victim_) {
      return;
    }
    for (unsigned index = 0; index < options_.nodes; ++index) {
      if (loopback_address(index + 1) == leader_address && leader_ != index) {
        leader_ = index;
        say(node_name(index) + " leads the cluster");
      }
    }
  }

  void count_batch(std::uint64_t settled_bytes) {
    const clock::time_point now = clock::now();
    const clock::duration batch_time = now - std::exchange(last_batch_, now);
    if (step_ == kill_step::done) {
      return;
    }
    const std::uint64_t file_bytes = std::filesystem::file_size(options_.input);
    has_last_batch_ended_ = settled_bytes >= file_bytes;
    if (step_ == kill_step::too_early &&
        settled_bytes * 100 >= file_bytes * static_cast<unsigned>(options_.kill_percent)) {
      // The node dies at a random moment of the next batch.
      begin_step(kill_step::planned, now + batch_time * (random_() % 100) / 100);
    } else if (killed_at_) {
      // The batch under way may already have had all replies of the node, so the longest counts.
      const double gap = seconds_between(std::max(*killed_at_, now - batch_time), now);
      interruption_seconds_ = std::max(interruption_seconds_.value_or(0), gap);
    }
  }

  void begin_step(kill_step step, clock::time_point begin = clock::now()) {
    step_ = step;
    step_begin_ = begin;
  }

  void check_timeout(const std::string& failure) const {
    if (clock::now() - step_begin_ > step_timeout) {
      throw file_error("--kill-one has failed: " + failure + " within " +
                       std::to_string(step_timeout.count()) + " s");
    }
  }

  void continue_kill() {
    switch (step_) {
      case kill_step::too_early:
        if (is_settled_) {
          begin_step(kill_step::planned);
        }
        break;
      case kill_step::planned:
        if (!leader_) {
          check_timeout("the nodes did not report a leader");
        } else if (shard_owners_.size() < nodes_.size()) {
          check_timeout("some nodes did not receive accounts");
        } else if (is_settled_ || clock::now() >= step_begin_) {
          kill(choose_victim(*leader_));
        }
        break;
      case kill_step::killed:
        check_timeout("the sample of accounts did not reply");
        break;
      case kill_step::failed_over:
        // A node that joins takes over accounts, which would interrupt the same batch again.
        if (is_settled_ || last_batch_ > step_begin_) {
          restart();
        }
        break;
      case kill_step::restarted:
        check_timeout(node_name(victim_) + " did not join the cluster again");
        break;
      case kill_step::done:
        break;
    }
  }

  [[nodiscard]] std::size_t choose_victim(std::size_t leader) {
    switch (options_.victim.by) {
      case victim_choice::kind::leader:
        return leader;
      case victim_choice::kind::reader:
        return reader_;
      case victim_choice::kind::numbered:
        return options_.victim.number - 1;
      case victim_choice::kind::random:
        break;
    }
    return random_() % nodes_.size();
  }

  void kill(std::size_t victim) {
    victim_ = victim;
    begin_step(kill_step::killed);
    nodes_[victim].send_signal(SIGKILL);
    (void)nodes_[victim].wait();
    read_messages(victim);
    take_summary(victim);
    killed_at_ = step_begin_;
    const bool has_file_ended = is_settled_ || has_last_batch_ended_;
    say(node_name(victim) + " is killed" + (has_file_ended ? " after the end of the file" : "") +
        "; it was " + roles_text(victim == leader_, victim == reader_));
  }

  void restart() {
    if (interruption_seconds_) {
      say("settling was interrupted for " + seconds_text(*interruption_seconds_) + " s");
    }
    nodes_[victim_] = start(static_cast<unsigned>(victim_) + 1);
    begin_step(kill_step::restarted);
    say(node_name(victim_) + " starts again");
  }

  // All remaining nodes report the end. The first report counts.
  void end_failover(const std::string& failed_address) {
    if (step_ == kill_step::killed &&
        failed_address == loopback_address(static_cast<unsigned>(victim_) + 1)) {
      failover_seconds_ = seconds_between(step_begin_, clock::now());
      begin_step(kill_step::failed_over);
      say("a sample of " + std::to_string(sample_size) + " accounts replied " +
          seconds_text(failover_seconds_) + " s after the kill of " + node_name(victim_));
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
      stopped_.pause(node_look_after);
    }
    for (std::size_t index = 0; index < nodes_.size(); ++index) {
      take_summary(index);
    }
    nodes_.clear();
  }

  const run_options& options_;
  signals& stopped_;
  temporary_folder folder_;
  journal_place journal_;
  std::optional<node_files> files_;  // of a replicated journal
  std::vector<child_process> nodes_;
  std::optional<casty::journal> exclusive_;  // keeps other runs from using the journal
  std::string summary_;
  bool is_settled_ = false;
  bool has_last_batch_ended_ = false;
  // Indices of nodes.
  std::set<std::size_t> shard_owners_;
  std::size_t reader_ = 0;
  std::optional<std::size_t> leader_;
  std::size_t victim_ = 0;
  kill_step step_ = options_.kills_one ? kill_step::too_early : kill_step::done;
  clock::time_point step_begin_;
  std::optional<clock::time_point> killed_at_;
  double failover_seconds_ = 0;
  std::optional<double> interruption_seconds_;  // the longest wait for a batch since the kill
  std::minstd_rand random_{static_cast<unsigned>(clock::now().time_since_epoch().count())};
  clock::time_point last_batch_ = clock::now();  // its end; at first, the start of the reader
};

}  // namespace

int run_nodes(const run_options& options, signals& stopped) {
  return cluster_run(options, stopped).run();
}

}  // namespace ledger
