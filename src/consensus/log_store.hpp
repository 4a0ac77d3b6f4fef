/// @file
/// The store: a service outside the cluster that keeps the agreed log, such as PostgreSQL or etcd.
///
/// A store knows no rules of the log. It executes seven requests, each one atomically, and a
/// request sees all that were acknowledged before it began. The rules are in store_log.hpp.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <variant>
#include <vector>

#include "consensus/agreed_log.hpp"

namespace casty::consensus {

/// All zero in an empty store.
struct log_head {
  std::uint64_t cluster_id = 0;
  std::uint64_t last = 0;  // the index of the newest entry, or of the snapshot
  std::uint64_t hash = 0;  // of all entries up to `last`
  std::uint64_t beat = 0;  // changes with each term and each renewal, and never repeats

  friend bool operator==(const log_head&, const log_head&) = default;
};

/// Reads the head and the next entries. If the store lacks the entry after `previous` although the
/// log is longer, the reply has the snapshot instead.
struct read_log {
  static constexpr std::size_t entries_max = 256;
  std::uint64_t previous = 0;  // an index
};
/// Appends an entry, if the head has the expected hash.
struct append_entry {
  log_head expected = {};
  shared_bytes entry = {};
  std::uint64_t hash = 0;  // afterwards
  /// Also requires the expected beat. `hash` then becomes the beat, and the name of the lead.
  bool starts_term = false;
};
/// Sets the beat, if the lead has this name.
struct renew_lead {
  std::uint64_t lead = 0;
  std::uint64_t beat = 0;
};
/// Replaces the snapshot and deletes old entries, if the head has the expected hash.
struct store_snapshot {
  std::uint64_t expected_hash = 0;
  shared_bytes snapshot = {};
  std::uint64_t delete_to = 0;  // this index and all before it
};
/// Replaces the whole log by a head and a snapshot, if the head has the expected hash.
struct replace_log {
  std::uint64_t expected_hash = 0;  // 0: the store is empty
  log_head head = {};
  shared_bytes snapshot = {};
};
/// Reads the store list of a replicated type. Lists are beside the log, and outlast its deletion.
struct read_list {
  std::string type = {};
};
/// Replaces the store list of a type, unless the stored list has a higher version.
struct keep_list {
  std::string type = {};
  std::uint64_t version = 0;
  std::string bytes = {};
};
using store_request = std::variant<read_log, append_entry, renew_lead, store_snapshot, replace_log,
                                   read_list, keep_list>;

struct store_reply {
  std::string failure = {};  // if not empty, a write may have happened, or may happen later
  std::uint64_t server = 0;  // changes when the content may have come from a backup or a standby
  bool is_written = false;
  // Of a read.
  log_head head = {};
  shared_bytes snapshot = {};
  std::vector<shared_bytes> entries = {};
  std::string list = {};  // empty if there is none
};

/// Requests give up after this time without progress.
inline constexpr duration store_timeout = duration::seconds(1);

/// A connection to a store. Each service implements it.
///
/// @thread  One at a time.
class store_client {
 public:
  virtual ~store_client() = default;

  /// Waits for the reply.
  ///
  /// @throws  `casty::error`, with the name of the service and without passwords.
  [[nodiscard]] virtual store_reply execute(const store_request& request) = 0;
};

/// The store, as the event loop uses it.
///
/// @thread  The event loop.
class log_store {
 public:
  virtual ~log_store() = default;

  /// Calls `done` once, and later. Requests are sent one after the other.
  virtual void send(store_request request, std::function<void(const store_reply&)> done) = 0;
};

}  // namespace casty::consensus
