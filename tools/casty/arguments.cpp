#include "arguments.hpp"

#include <algorithm>
#include <array>
#include <cstdio>
#include <string_view>

#include "casty/core/version.hpp"

namespace tool {

namespace {

constexpr const char* about = R"(usage: casty cluster COMMAND [--node HOST:PORT] [--json]

Looks at the cluster of a node that runs on this machine, and changes it. Run it as the
user of the node.

  members           the members, and why the cluster waits if it does
  leader            the member that leads
  shards            the shards that the members own, planned moves, and copies
  data              the structures of distributed data, with holders and waiters
  leave             the node leaves its cluster in order
  remove HOST:PORT  another member leaves the cluster
  form              the cluster forms without founders that do not run
  take-over         the node continues the cluster after the loss of the majority
  claim TYPE        the cluster takes a journal back from a cluster that came later
  recover TYPE      replicated shards continue without their absent copies
  drain             the copies of the node move to other nodes
  backup TYPE PATH  the node writes its copies of a replicated type to a file

  --node HOST:PORT  the node to ask, if several of this user run on this machine
  --json            print JSON
  --yes             do not ask before a change
  --help            also after a command
  --version

Exit status: 0 done; 1 refused or failed; 2 wrong usage.

example:
  casty cluster members
)";

struct description {
  std::string_view name;
  command asked;
  bool is_change;
  const char* help;
};

constexpr std::array commands{
    description{"members", command::members, false,
                R"(usage: casty cluster members [--node HOST:PORT] [--json]

Prints the members as the node knows them: their roles and status, who is unreachable, who
votes and who leads. Times begin when the node learned of the change. If the cluster waits
for something, the last lines give the reason.

example:
  casty cluster members --node 10.0.0.1:25520
)"},
    description{"leader", command::leader, false,
                R"(usage: casty cluster leader [--node HOST:PORT] [--json]

Prints the address of the member that leads the cluster. Exits with 1 if there is none.

example:
  casty cluster leader
)"},
    description{"shards", command::shards, false,
                R"(usage: casty cluster shards [--node HOST:PORT] [--json]

Prints for each type of entities how many shards the members own, and their NUMBERS. MOVING
counts the shards that a member hands off next. A second table lists these moves, each with
its reason:

  leaving       the owner leaves the cluster
  rebalancing   other members have fewer shards
  strategy      the strategy of the type chooses another member
  draining      the store of the owner is drained
  no store      the owner has no open store of a replicated type

A third table has the ids of the journals. The members of a type must have the same ones.

For replicated types, further tables show the stores, the stores that are IN SYNC for each
shard, the LAG of copies that catch up, and the shards that wait. A shard is RECOVERABLE if
only the return of a store, or `casty cluster recover`, ends its wait.

example:
  casty cluster shards
)"},
    description{"data", command::data, false,
                R"(usage: casty cluster data [--node HOST:PORT] [--json]

Prints the distributed data that the node has opened: the value of each counter, and the size
of each map, set and queue. A second table has the holders and waiters of locks, semaphores,
barriers and queues, in their order.

Each shard lists up to 100 structures of a kind, and 16 holders and waiters of a structure.
Exits with 1 if a shard does not reply within 5 s.

example:
  casty cluster data
)"},
    description{"leave", command::leave, true,
                R"(usage: casty cluster leave [--yes] [--node HOST:PORT] [--json]

The node leaves its cluster in order. Its process and its actors continue without the
cluster. To join again, restart the process.

example:
  casty cluster leave --yes
)"},
    description{"remove", command::remove, true,
                R"(usage: casty cluster remove HOST:PORT [--yes] [--node HOST:PORT] [--json]

Another member leaves the cluster, as if `casty cluster leave` ran on its machine. If it is
unreachable, the command waits until the leader has removed it.

example:
  casty cluster remove 10.0.0.3:25520
)"},
    description{
        "form", command::form, true,
        R"(usage: casty cluster form --without HOST:PORT... [--yes] [--node HOST:PORT] [--json]

The cluster forms without founders that do not run. Name each of them with --without. Run it
on one of the other founders, once. The missing founders can join later.

Make sure that they do not run elsewhere: they could form a second cluster.

example:
  casty cluster form --without 10.0.0.3:25520
)"},
    description{"take-over", command::take_over, true,
                R"(usage: casty cluster take-over [--yes] [--node HOST:PORT] [--json]

The node continues the cluster alone, with the members that it knows. Use it if the majority
of the voters is lost for good. Run it on one node only: the one with the greatest log_index
in `casty cluster members --json`. Others that still run join again by themselves.

Make sure that the lost voters do not run elsewhere: two clusters would exist until they meet.

example:
  casty cluster take-over
)"},
    description{"claim", command::claim, true,
                R"(usage: casty cluster claim TYPE [--yes] [--node HOST:PORT] [--json]

A journal belongs to the cluster that came to it last. If that cluster is gone, this command
gives the journal of a type of entities back to the cluster of the node. Use it when
`casty cluster shards` reports that another cluster has taken over the journal.

If the other cluster still runs, its entities stop working.

example:
  casty cluster claim accounts
)"},
    description{"recover", command::recover, true,
                R"(usage: casty cluster recover TYPE [SHARD...] [--yes] [--node HOST:PORT] [--json]

Shards of a replicated type that wait for absent stores continue with the newest copy that
is present, or empty. Events that only the absent stores have are lost. Without SHARD, this
applies to all such shards. A SHARD is a number, or a list such as 0-3,7.

If no member has a store of the type, the type is not replicated any more afterwards.

Make sure that the absent stores are gone for good: their return loses nothing.

example:
  casty cluster recover accounts 17
)"},
    description{"drain", command::drain, true,
                R"(usage: casty cluster drain [--cancel] [--yes] [--node HOST:PORT] [--json]

Other nodes take over the copies and shards of all replicated types from the node. The
command prints the progress, and returns when the node can stop without a loss of copies.
It has no time limit, and the drain continues if the command is interrupted.

The node gets no copies until it restarts, or until `casty cluster drain --cancel`.

example:
  casty cluster drain --node 10.0.0.3:25520
)"},
    description{"backup", command::backup, false,
                R"(usage: casty cluster backup TYPE PATH [--node HOST:PORT] [--json]

The node writes its store of a replicated type to a new file, while it continues to work. The
command returns when the file is complete. The file contains the shards of which this node
has a copy, so a backup of the cluster needs the command on each node.

example:
  casty cluster backup accounts /backups/accounts-1.db
)"},
};

const description& find_command(const std::string& name) {
  const auto* const found = std::ranges::find(commands, name, &description::name);
  if (found == commands.end()) {
    throw usage_error("unknown command '" + name + "'; see casty --help");
  }
  return *found;
}

// Removes `name` from the words.
bool take_flag(std::vector<std::string>& words, std::string_view name) {
  return std::erase(words, name) != 0;
}

std::optional<std::string> take_option(std::vector<std::string>& words, std::string_view name) {
  const auto found = std::ranges::find(words, name);
  if (found == words.end()) {
    return std::nullopt;
  }
  if (found + 1 == words.end() || (found + 1)->starts_with("-")) {
    throw usage_error(std::string(name) + " needs an address, HOST:PORT");
  }
  std::string value = *(found + 1);
  words.erase(found, found + 2);
  return value;
}

std::string take_operand(std::vector<std::string>& words, const std::string& missing) {
  if (words.empty() || words.front().empty() || words.front().starts_with("-")) {
    throw usage_error(missing);
  }
  std::string value = words.front();
  words.erase(words.begin());
  return value;
}

void take_copy_arguments(std::vector<std::string>& words, arguments& result) {
  if (result.asked == command::recover) {
    result.type = take_operand(words, "recover needs the name of a replicated type");
    while (!words.empty() && !words.front().starts_with("-")) {
      result.shards.push_back(take_operand(words, "a SHARD is empty"));
      if (result.shards.back().find_first_not_of("0123456789,-") != std::string::npos) {
        throw usage_error("'" + result.shards.back() +
                          "' is not a shard; use a number, or a list such as 0-3,7");
      }
    }
  } else if (result.asked == command::drain) {
    result.is_cancelled = take_flag(words, "--cancel");
  } else if (result.asked == command::backup) {
    result.type = take_operand(words, "backup needs the name of a replicated type, and a path");
    result.path = take_operand(words, "backup needs the path of a new file");
  }
}

void print(const char* text) {
  if (std::fputs(text, stdout) < 0 || std::fflush(stdout) != 0) {
    throw std::runtime_error("cannot write to the standard output");
  }
}

}  // namespace

std::optional<arguments> parse(const std::vector<std::string>& words) {
  std::vector<std::string> rest = words;
  if (take_flag(rest, "--version")) {
    print(("casty " + std::string(casty::version()) + "\n").c_str());
    return std::nullopt;
  }
  const bool asks_for_help = take_flag(rest, "--help") || take_flag(rest, "-h");
  if (rest.empty() || rest == std::vector<std::string>{"cluster"}) {
    if (!asks_for_help) {
      throw usage_error("a command is missing; see casty --help");
    }
    print(about);
    return std::nullopt;
  }
  if (rest.front() != "cluster") {
    throw usage_error("unknown command '" + rest.front() + "'; see casty --help");
  }
  const description& chosen = find_command(rest[1]);
  if (asks_for_help) {
    print(chosen.help);
    return std::nullopt;
  }
  rest.erase(rest.begin(), rest.begin() + 2);

  arguments result{.asked = chosen.asked};
  result.is_json = take_flag(rest, "--json");
  result.is_confirmed = chosen.is_change && take_flag(rest, "--yes");
  result.node = take_option(rest, "--node").value_or("");
  if (chosen.asked == command::form) {
    while (const std::optional<std::string> excluded = take_option(rest, "--without")) {
      result.excluded.push_back(*excluded);
    }
    if (result.excluded.empty()) {
      throw usage_error("form needs --without HOST:PORT for each founder that does not run");
    }
  }
  if (chosen.asked == command::remove) {
    if (rest.empty() || rest.front().starts_with("-")) {
      throw usage_error("remove needs the address of a member, HOST:PORT");
    }
    result.address = rest.front();
    rest.erase(rest.begin());
  }
  if (chosen.asked == command::claim) {
    if (rest.empty() || rest.front().starts_with("-")) {
      throw usage_error("claim needs the name of a type of entities");
    }
    result.type = rest.front();
    rest.erase(rest.begin());
  }
  take_copy_arguments(rest, result);
  if (!rest.empty()) {
    throw usage_error("unexpected argument '" + rest.front() + "'; see casty cluster " +
                      std::string(chosen.name) + " --help");
  }
  return result;
}

}  // namespace tool
