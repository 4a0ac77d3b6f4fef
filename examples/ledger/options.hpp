/// @file
/// Parses the command line.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <variant>

#include "ledger/generate.hpp"
#include "ledger/journal/place.hpp"

namespace ledger {

// Exit codes of the program. After a signal: 128 + number of the signal.
inline constexpr int exit_done = 0;
inline constexpr int exit_not_verified = 1;
inline constexpr int exit_unknown_account = 1;
inline constexpr int exit_bad_use = 2;

/// The node that `--kill-one` kills.
struct victim_choice {
  enum class kind : std::uint8_t { random, leader, reader, numbered };

  kind by = kind::random;
  unsigned number = 0;  // from 1; only for `numbered`
};

struct run_options {
  std::string input;
  std::string rejects;  // path for rejected lines
  std::optional<std::string> balances = {};
  unsigned workers = 0;  // 0: number of cores
  bool verify = false;
  std::optional<journal_place> journal = {};  // default: next to a file, otherwise in memory
  bool fresh = false;
  unsigned nodes = 0;  // 0: settles the file in this process, without a cluster
  bool kills_one = false;
  victim_choice victim = {};
  int kill_percent = 50;
  bool in_cluster = false;  // this process is a node; another one continues if it ends
  std::optional<std::string> table = {};  // of balances; default: see `table_place`
  unsigned observe_port = 0;              // of the inspector page, and of the first node; 0: none
};

/// One node of a cluster. It settles `run.input` if the cluster chooses it for that.
struct node_options {
  std::string config;
  bool ends_with_input = false;
  run_options run;
};

struct account_options {
  std::string account;
  journal_place journal;
  bool history = false;
};

struct verify_options {
  std::string input;
  journal_place journal;
  std::string table;
};

struct generate_options {
  std::string output;
  generated_file wanted;
};

/// An int is an exit code: the command line was invalid, or the requested text was already printed.
using command =
    std::variant<run_options, node_options, account_options, verify_options, generate_options, int>;

[[nodiscard]] command parse_command_line(int argument_count, const char* const* arguments);

}  // namespace ledger
