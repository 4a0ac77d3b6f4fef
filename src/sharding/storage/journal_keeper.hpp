/// @file
/// The actor that admits the entities of one type on this node to one journal. It keeps the claims
/// of the cluster, and lets the entities wait while the journal is unavailable.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "casty/actor.hpp"
#include "cluster/services/node_services.hpp"
#include "persistence/admission.hpp"
#include "sharding/storage/start_guard.hpp"

namespace casty::sharding {

/// Makes the keeper do what no entity waits for: the check of `sharding_options::journal`, and the
/// return of a replaced cluster.
struct journal_review {};
/// The timer of a `database_guard`.
struct database_tick {};
struct keeper_messages : protocol<detail::admission_request, journal_review, database_tick> {};

/// The part of a `cluster::journal_record` that is about one journal.
struct keeper_report {
  std::uint64_t cluster_id = 0;
  std::uint64_t journal_id = 0;  // 0: the cluster has no claim
  std::uint64_t successor = 0;   // the key of its claim; 0: none
  std::string problem = {};
  bool is_excluded = false;  // see `node_journals::publish_exclusion`

  friend bool operator==(const keeper_report&, const keeper_report&) = default;
};

struct keeper_settings {
  std::string type;
  const cluster::node_services* services;
  std::weak_ptr<event_journal> journal;
  bool is_checked;  // this node hosts the type only if the other hosts use the same journal
  bool is_watched;  // the keeper looks for later clusters regularly, not only after a refusal
  std::function<void(const keeper_report&)> report;  // called after each change
  start_guard guard;
  journal_status refusal;  // by the guard; the keeper then stores no claim
  bool is_pinned_file;     // the type has pinned shards, and this is their file on this node
  bool is_adopted;         // the type has no option `journal`, and its first entity has named this
  std::vector<std::string> pinned_to;
};

[[nodiscard]] behavior<keeper_messages> journal_keeper(keeper_settings settings);

}  // namespace casty::sharding
