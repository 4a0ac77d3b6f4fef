/// @file
/// The command line of `casty`.
#pragma once

#include <optional>
#include <stdexcept>
#include <string>
#include <vector>

namespace tool {

/// The text names the argument and the remedy.
struct usage_error : std::runtime_error {
  using std::runtime_error::runtime_error;
};

enum class command {
  members,
  leader,
  clients,
  shards,
  data,
  leave,
  remove,
  form,
  take_over,
  claim,
  recover,
  forget,
  discard,
  drain,
  backup,
  status,
  export_archive,
  import_archive,
  resume,
  retire,
  drop,
  top,
  tree,
  entity,
  entities,
  dump,
  journal_entities,
  journal_events,
  journal_tail,
  journal_check,
  journal_accept_loss,
};

struct arguments {
  command asked = command::members;
  std::string node = {};                   // HOST:PORT or SYSTEM:PID; empty: the only one
  std::string address = {};                // of `remove` and `forget`
  std::vector<std::string> excluded = {};  // --without
  std::string type = {};                   // of `claim`, `recover`, `backup`, `entity`, `entities`
  std::vector<std::string> shards = {};    // of `recover`
  std::string history = {};                // of `discard`; --keep
  std::string path = {};                   // of `backup`, `export` and `tree`; --file
  std::string id = {};                     // of `entity` and `events`
  std::string retried = {};                // --retry
  std::string dropped = {};                // --drop
  std::string message = {};                // --send
  std::string message_json = "{}";
  std::string projection = {};  // of `retire`
  std::string journal = {};
  std::vector<std::string> paths = {};  // of `import`
  std::vector<std::string> skipped = {};
  std::vector<std::string> skipped_names = {};
  std::vector<std::string> renamed = {};  // OLD=NEW
  unsigned depth = 3;
  unsigned count = 20;  // of `tail`
  bool is_final = false;
  bool is_paused = false;
  bool allows_omissions = false;
  bool erases = false;
  bool lists_work = false;
  bool shows_data = false;  // --show
  bool may_create = false;
  bool dumps_events = false;
  bool dumps_states = false;
  bool is_once = false;
  bool is_cancelled = false;  // --cancel
  bool is_json = false;
  bool is_confirmed = false;  // --yes
};

/// @returns  Nothing if the arguments ask for help or the version, which is printed then.
/// @throws   `usage_error`.
[[nodiscard]] std::optional<arguments> parse(const std::vector<std::string>& words);

}  // namespace tool
