/// @file
/// A program for simulated members and their clients, and the means of a test to control it.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "casty/sources.hpp"
#include "cluster/services/node_copies.hpp"
#include "cluster/services/node_sessions.hpp"
#include "support/data_history.hpp"

namespace support::clients {

namespace simulation = casty::simulation;
using casty::duration;

/// One half of a transfer. The reply is `booking`.
struct Book {
  std::uint64_t booking;
  std::int64_t cents;
  casty::reply_to<std::uint64_t> reply_to;
};
struct Booked {
  std::uint64_t booking;
  std::int64_t cents;
};
struct Audit {
  casty::reply_to<std::vector<Booked>> reply_to;
};
struct Wallet : casty::protocol<Book, Audit> {};

struct Note {
  std::uint64_t stream;  // one sender and one receiver
  std::uint64_t number;  // from 1 on
};
/// The reply is the number of the node.
struct Locate {
  casty::reply_to<unsigned> reply_to;
};
/// Gets its reply at the next `Note`.
struct Await {
  casty::reply_to<unsigned> reply_to;
};
/// The entity passes it on to the entity `through`, or adds the ref to `observations::listeners`.
struct Introduce {
  casty::actor_ref<Note> listener;
  std::string through;
};
/// The entity adds the sink to `observations::sinks`.
struct Export {
  casty::reply_to<casty::source<int>> reply_to;
};
struct Recorder : casty::protocol<Note, Locate, Await, Introduce, Export> {};
struct Subscriber : casty::protocol<Note, casty::messages_missed> {};

inline constexpr unsigned entity_count = 4;  // that the load uses of each type

struct run_settings {
  /// The first three members are the founders, and the seeds of the clients.
  explicit run_settings(std::uint64_t seed = 1, unsigned members = 3, unsigned clients = 2);

  simulation::options options;
  data::data_settings data;
  casty::sharding_options recorders = {.num_shards = 6};
  bool replicates_wallets = false;
  bool hosts_wallets;  // otherwise they use behaviors::sharded
  bool has_admission;  // of hosted wallets
};

struct node_handles {
  casty::sharded_ref<Wallet> wallets;
  casty::sharded_ref<Recorder> recorders;
  casty::distributed_data data;
};

struct lock_holder {
  unsigned node;
  unsigned starts;
  std::weak_ptr<casty::held_lock> lock;
};

struct publication {
  std::uint64_t number = 0;
  unsigned gaps = 0;  // that were reported before it
};

struct observations : data::history {
  std::map<unsigned, node_handles> handles;  // by node; a client gets them after some time
  unsigned leader = 0;
  unsigned ended_sessions = 0;
  unsigned singleton_starts = 0;
  std::map<unsigned, casty::actor_ref<Note>> listeners;  // by the member that has the ref
  std::vector<casty::sink<int>> sinks;

  std::set<std::uint64_t> acknowledged_bookings;
  std::string booking_failure;                                // the last one
  std::map<std::uint64_t, std::uint64_t> sent_notes;          // by stream
  std::map<std::uint64_t, std::vector<std::uint64_t>> notes;  // likewise
  std::vector<lock_holder> holders;
  std::uint64_t greatest_token = 0;

  // Of the topic, by client.
  std::map<unsigned, casty::actor_ref<Subscriber>> subscribers;
  std::map<unsigned, Note> published;                                     // the last one
  std::map<unsigned, std::map<std::uint64_t, publication>> publications;  // the last of each stream
  std::map<unsigned, unsigned> gaps;
};

struct client_run {
  [[nodiscard]] const node_handles& operator[](unsigned node) const {
    return seen.handles.at(node);
  }
  /// Only running nodes, like the next function.
  [[nodiscard]] std::vector<unsigned> members() const;
  [[nodiscard]] std::vector<unsigned> clients() const;
  [[nodiscard]] std::shared_ptr<const casty::cluster::session_view> sessions(unsigned node) const;
  /// Null for a type without replicas.
  [[nodiscard]] std::shared_ptr<const casty::cluster::copy_view> copies(
      unsigned node, const std::string& type) const;
  [[nodiscard]] duration up_to(duration limit) const;
  [[nodiscard]] casty::result<unsigned> locate(unsigned from, const std::string& recorder) const;
  /// The id of a recorder that runs on this member.
  [[nodiscard]] std::string recorder_on(unsigned member) const;
  /// Each stream of `sent_notes` has arrived, completely and in order.
  [[nodiscard]] bool have_all_notes_arrived() const;
  /// No member has removed a client that has a lease.
  [[nodiscard]] bool are_leases_kept() const;

  /// Like `eventually`, but looks at the condition only every 20 ms. The default timeout covers
  /// the minute for which a node may wait after repeated removals.
  void expect(const char* promise, const std::function<bool()>& holds,
              duration timeout = duration::seconds(90)) const;
  /// All members vote, all copies are in sync, and all clients have the members and their handles.
  void expect_recovery() const;
  /// Each workload succeeds on each client.
  void expect_service() const;
  /// Ends the load, and checks the promises that hold under any faults.
  void expect_history() const;

  simulation::cluster& c;
  observations& seen;
};

/// The members spawn "wallets", "recorders", the singleton "clerk", and the distributed "data".
simulation::report run_program(const run_settings& chosen,
                               const std::function<void(client_run&)>& scenario);

/// Runs a scenario without a load, when the cluster has formed.
void with_clients(const std::function<void(client_run&)>& scenario,
                  const run_settings& chosen = run_settings());

}  // namespace support::clients
