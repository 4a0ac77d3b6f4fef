#include "ledger/options.hpp"

#include <charconv>
#include <filesystem>
#include <iostream>
#include <limits>

#include <CLI/CLI.hpp>

#include "casty/core/version.hpp"

namespace ledger {

namespace {

constexpr unsigned workers_max = 1024;
constexpr unsigned nodes_max = 16;

constexpr const char* about =
    "Settles a file of transactions with one actor for each account, and keeps what\n"
    "became of them in a journal: whatever ends a run, the next one goes on.\n"
    "\n"
    "Exit status: 0 done, also with refused transactions and rejected lines; 1 the\n"
    "verification failed, or the account is unknown; 2 bad usage, input, output or\n"
    "journal, a file whose lines are all rejected, or a failed cluster; 130 and 143\n"
    "stopped by SIGINT and SIGTERM (then no file is written).";

constexpr const char* about_run =
    "Settles FILE.csv, whose header has id,kind,account,amount_cents,other_account,\n"
    "in any order. Commas, semicolons, tabs or | separate the cells.\n"
    "Lines that are not transactions go to FILE.csv.rejects.csv, with line number and\n"
    "reason (for standard input to stdin.rejects.csv in the working directory); without\n"
    "such lines there is no such file, and one of a former run is removed.\n"
    "\n"
    "The journal belongs to this input. A later run reads the lines again that it has\n"
    "settled: if they have changed it stops, what follows them is settled. All balances\n"
    "are also a table of SQLite: FILE.csv.accounts.sqlite, or PATH.accounts.sqlite beside\n"
    "the journal sqlite:PATH.\n"
    "\n"
    "With --nodes, the journal sqlite:PATH is a folder with a file for each node, by default\n"
    "FILE.csv.journal.nodes. The nodes replicate their events, and need no server.";

constexpr const char* about_node =
    "Runs a node of a cluster until a signal arrives. All nodes share the accounts, and\n"
    "get the same FILE.csv. One of them reads it. If that node fails, another one continues.";

constexpr const char* about_balance = "Prints the balance of an account, in cents.";

constexpr const char* about_history =
    "Prints the transactions of an account in the order of their ids: those that name it\n"
    "first, settled or refused, and the transfers that it received. The columns are\n"
    "id,kind,amount_cents,other_account,outcome,balance_cents.";

constexpr const char* about_verify =
    "Compares the journal with a sequential fold of the lines that it has settled, and\n"
    "looks whether each transaction is there once, and each transfer on both sides. Then\n"
    "it compares the table of balances, if there is one.";

constexpr const char* journal_help =
    "sqlite:PATH, postgres:CONNINFO or memory (default: sqlite:FILE.csv.journal.sqlite";

constexpr const char* stored_journal_help = ";\nwithout that file, sqlite:FILE.csv.journal.nodes)";

constexpr const char* about_generate =
    "Writes a file of transactions to settle: a few busy accounts, many quiet ones,\n"
    "about 1 in 20 refused. The same numbers give the same bytes.";

struct raw_journal {
  std::string text = {};

  [[nodiscard]] std::optional<journal_place> place() const { return journal_place_of(text); }
};

// The arguments of the commands that read a journal.
struct account_command {
  std::string input = {};
  std::string account = {};
  raw_journal journal = {};

  [[nodiscard]] journal_place place() const {
    return journal.place().value_or(existing_journal(input));
  }
};

std::string check_journal(const std::string& text) {
  return journal_place_of(text) ? std::string()
                                : "none of sqlite:PATH, postgres:CONNINFO, memory: " + text;
}

void add_journal(CLI::App& sub, raw_journal& journal, const std::string& help_ends) {
  sub.add_option("--journal", journal.text, journal_help + help_ends)
      ->check(check_journal)
      ->type_name("J");
}

victim_choice victim_of(const std::string& text) {
  using enum victim_choice::kind;
  if (text == "random") {
    return {random};
  }
  if (text == "leader" || text == "reader") {
    return {text == "leader" ? leader : reader};
  }
  unsigned number = 0;
  const char* const end = text.data() + text.size();
  if (std::from_chars(text.data(), end, number).ptr != end || number == 0) {
    throw CLI::ValidationError(
        "--kill", "'" + text + "' is not valid; use leader, reader, random or a number from 1");
  }
  return {numbered, number};
}

void add_kill(CLI::App& sub, run_options& run) {
  sub.add_flag("--kill-one", run.kills_one,
               "Kill one of the nodes half-way, measure the failover, and start\n"
               "the node again; the run fails if one of these steps fails");
  sub.add_option_function<std::string>(
         "--kill", [&run](const std::string& text) { run.victim = victim_of(text); },
         "The node to kill: leader (of the cluster), reader (of the file),\n"
         "a number from 1, or random (default)")
      ->needs("--kill-one")
      ->type_name("NODE");
  sub.add_option("--kill-at", run.kill_percent, "Kill it after this part of the file (default: 50)")
      ->check(CLI::Range(1, 90))
      ->needs("--kill-one")
      ->type_name("PERCENT");
}

// The options of the commands that settle a file.
void add_results(CLI::App& sub, run_options& run) {
  sub.add_option("--balances", run.balances, "Write the balances, sorted by account")
      ->type_name("OUT.csv");
  sub.add_option("--rejects", run.rejects, "Write rejected lines there instead")
      ->type_name("OUT.csv");
  sub.add_flag("--verify", run.verify, "Compare with a sequential fold of the same lines");
}

void add_run(CLI::App& app, run_options& run, raw_journal& journal) {
  CLI::App* sub = app.add_subcommand("run", about_run);
  sub->add_option("FILE.csv", run.input, "The transactions; - for standard input")->required();
  sub->add_option("--workers", run.workers, "Threads that run actors (default: one a core)")
      ->check(CLI::Range(1U, workers_max))
      ->type_name("N");
  add_results(*sub, run);
  sub->add_option("--nodes", run.nodes,
                  "Start a cluster of N processes, which replicate their journal\n"
                  "unless it is in PostgreSQL")
      ->check(CLI::Range(1U, nodes_max))
      ->type_name("N");
  add_kill(*sub, run);
  sub->add_option("--observe", run.observe_port,
                  "Serve the inspector page and metrics at http://127.0.0.1:PORT;\n"
                  "further nodes take the next ports")
      ->check(CLI::Range(1U, 65536 - nodes_max))
      ->type_name("PORT");
  add_journal(*sub, journal, "; memory for\ninput that is not a regular file)");
  sub->add_flag("--fresh", run.fresh,
                "Begin anew, and keep a journal that is there under a numbered name");
}

void add_node(CLI::App& app, node_options& node, raw_journal& journal) {
  CLI::App* sub = app.add_subcommand("node", about_node);
  sub->add_option("FILE.csv", node.run.input,
                  "The transactions; without it, the node only\n"
                  "has a part of the accounts");
  sub->add_option("--config", node.config, "The configuration of the node, as in casty.toml")
      ->required()
      ->type_name("FILE");
  sub->add_option("--journal", journal.text,
                  "sqlite:PATH, a file of this node for its part of a replicated\n"
                  "journal; or postgres:CONNINFO, the journal of all nodes")
      ->check(check_journal)
      ->required()
      ->type_name("J");
  add_results(*sub, node.run);
  sub->add_option("--table", node.run.table,
                  "The table of balances, if this node reads the file (default:\n"
                  "PATH.accounts.sqlite, or FILE.csv.accounts.sqlite with PostgreSQL)")
      ->type_name("OUT.sqlite");
  sub->add_flag("--end-with-input", node.ends_with_input,
                "Also stop when the standard input ends, as when the\n"
                "program that has started the node is killed");
}

void add_account(CLI::App& app, const char* name, const char* described, account_command& command) {
  CLI::App* sub = app.add_subcommand(name, described);
  sub->add_option("FILE.csv", command.input, "The input that was settled")->required();
  sub->add_option("ACCOUNT", command.account, "The account")->required();
  add_journal(*sub, command.journal, stored_journal_help);
}

void add_verify(CLI::App& app, account_command& command) {
  CLI::App* sub = app.add_subcommand("verify", about_verify);
  sub->add_option("FILE.csv", command.input, "The input that was settled")->required();
  add_journal(*sub, command.journal, stored_journal_help);
}

void add_generate(CLI::App& app, generate_options& generate) {
  constexpr auto most = std::uint64_t{std::numeric_limits<std::int64_t>::max()} / 100'000;
  CLI::App* sub = app.add_subcommand("generate", about_generate);
  sub->add_option("--transactions", generate.wanted.transactions, "How many lines")
      ->required()
      ->check(CLI::Range(std::uint64_t{0}, most))
      ->type_name("N");
  sub->add_option("--accounts", generate.wanted.accounts,
                  "Over how many accounts; at most every second line opens one")
      ->required()
      ->check(CLI::Range(std::uint64_t{1}, most))
      ->type_name("M");
  sub->add_option("--seed", generate.wanted.seed, "Another seed, another file")
      ->required()
      ->type_name("S");
  sub->add_option("OUT.csv", generate.output, "The file; - for standard output")->required();
}

// Standard input, by any of its names. It cannot be opened again, and there is no place for files
// next to it.
bool is_standard_input(const std::string& path) {
  return path == "-" || path == "/dev/stdin" || path == "/dev/fd/0" || path == "/proc/self/fd/0";
}

// Describes a contradiction between the options, for the user. Empty if there is none.
std::string contradiction(const run_options& run, bool is_node) {
  if (run.input.empty() && !is_node) {
    return "FILE.csv is empty";
  }
  if (const bool in_cluster = is_node || run.nodes != 0; in_cluster) {
    if (run.input == "-") {
      return "a cluster cannot read standard input, because another node may have to continue";
    }
    if (run.journal && run.journal->kind == journal_kind::memory) {
      return "the nodes of a cluster need the journal sqlite:PATH or postgres:CONNINFO";
    }
    if (run.kills_one && run.nodes < 3) {
      return "--kill-one needs --nodes 3 or more: fewer nodes cannot go on without one";
    }
    if (run.victim.number > run.nodes) {
      return "--kill " + std::to_string(run.victim.number) +
             " is not a node; use a number from 1 to " + std::to_string(run.nodes);
    }
  } else if (run.kills_one) {
    return "--kill-one needs --nodes";
  }
  if (run.table && run.table->empty()) {
    return "--table needs the name of a file";
  }
  if (run.balances && (run.balances->empty() || *run.balances == "-")) {
    return "--balances needs the name of a file: standard output holds the summary";
  }
  return {};
}

int complain(const std::string& text) {
  std::cerr << "ledger: " << text << "\nRun ledger --help for the usage.\n";
  return exit_bad_use;
}

}  // namespace

command parse_command_line(int argument_count, const char* const* arguments) {
  run_options run;
  node_options node;
  raw_journal journal;
  account_command asked_of;
  generate_options generate;
  CLI::App app(about, "ledger");
  app.set_version_flag("--version", "ledger " + std::string(casty::version()));
  app.require_subcommand(1);
  add_run(app, run, journal);
  add_node(app, node, journal);
  add_account(app, "balance", about_balance, asked_of);
  add_account(app, "history", about_history, asked_of);
  add_verify(app, asked_of);
  add_generate(app, generate);
  try {
    app.parse(argument_count, arguments);
  } catch (const CLI::Success& asked) {
    const int code = app.exit(asked);
    std::cout.flush();
    return std::cout ? code : complain("cannot write standard output");
  } catch (const CLI::Error& wrong) {
    return complain(wrong.what());
  }
  if (app.got_subcommand("generate")) {
    return generate.output.empty() ? command(complain("OUT.csv is empty")) : command(generate);
  }
  if (app.got_subcommand("verify")) {
    return verify_options{asked_of.input, asked_of.place(),
                          table_place(asked_of.input, asked_of.place())};
  }
  if (const bool history = app.got_subcommand("history");
      history || app.got_subcommand("balance")) {
    return account_options{asked_of.account, asked_of.place(), history};
  }
  const bool is_node = app.got_subcommand("node");
  run_options& settled = is_node ? node.run : run;
  settled.journal = journal.place();
  if (is_standard_input(settled.input)) {
    settled.input = "-";
  }
  if (const std::string wrong = contradiction(settled, is_node); !wrong.empty()) {
    return complain(wrong);
  }
  const std::string beside = settled.input == "-" ? "stdin" : settled.input;
  if (settled.rejects.empty()) {
    settled.rejects = beside + ".rejects.csv";
  }
  return is_node ? command(node) : command(run);
}

}  // namespace ledger
