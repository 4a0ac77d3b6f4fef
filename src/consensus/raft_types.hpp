/// @file
/// The input and output of the Raft core: entries, messages, events and writes.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <variant>
#include <vector>

#include "casty/core/duration.hpp"
#include "consensus/agreed_log.hpp"

namespace casty::consensus {

using log_ids = std::vector<log_id>;

enum class entry_kind : std::uint8_t {
  command,
  voters,      // a new list of voters: in effect as soon as it is appended
  term_start,  // the first entry of a leader
};

struct entry {
  std::uint64_t index = 0;
  std::uint64_t term = 0;
  entry_kind kind = entry_kind::command;
  log_id proposer = 0;        // of a command; of a term_start, the leader
  std::uint64_t request = 0;  // the proposer's number of a command
  shared_bytes data = nullptr;
  log_ids voters = {};
};

/// The state after all entries up to `index`.
struct snapshot {
  std::uint64_t index = 0;
  std::uint64_t term = 0;
  log_ids voters = {};
  shared_bytes state = nullptr;
};

// Messages. `sent_at` is the leader's clock, which the reply returns.

struct vote_request {
  std::uint64_t last_index;
  std::uint64_t last_term;
  bool is_trial;        // a pre-vote: nobody changes its state
  bool is_handed_over;  // the leader has asked for this election
};
struct vote_reply {
  bool is_trial;
  bool is_granted;
};
struct append_request {
  std::uint64_t previous_index;
  std::uint64_t previous_term;
  std::uint64_t committed;
  duration sent_at;
  std::vector<entry> entries;
};
struct append_reply {
  bool is_matching;
  std::uint64_t index;  // the last matching one, which is durable; or the next one to try
  duration sent_at;
};
struct install_request {
  std::uint64_t index;
  std::uint64_t term;
  log_ids voters;
  std::uint64_t size;
  std::uint64_t checksum;  // of the whole state
  std::uint64_t offset;
  std::vector<std::byte> piece;
  duration sent_at;
};
struct install_reply {
  std::uint64_t index;
  std::uint64_t offset;  // of the next piece
  bool is_complete;
  duration sent_at;
};
struct campaign_now {
  std::uint64_t last_index;
  std::uint64_t last_term;
};
struct forwarded_command {
  std::uint64_t request;
  shared_bytes data;
};
struct refused_command {
  std::uint64_t request;
};

struct raft_message {
  log_id from = 0;
  log_id to = 0;
  std::uint64_t term = 0;
  std::variant<vote_request, vote_reply, append_request, append_reply, install_request,
               install_reply, campaign_now, forwarded_command, refused_command>
      content;
};

// Events.

struct tick {};
/// Starts an election without waiting for the timeout: the first founder of a cluster does.
struct campaign {};
struct message_received {
  raft_message message;
};
/// All writes up to `number` are durable.
struct write_done {
  std::uint64_t number;
};
struct write_failed {};
struct propose {
  std::uint64_t request;  // greater than all before, also before a restart
  shared_bytes data;
  std::optional<std::uint64_t> term = std::nullopt;  // only the leader of that term may append it
};
struct resign {};
/// All members, the oldest first. The nodes that formed the cluster come before all others.
struct members_changed {
  std::vector<log_member> members;
};
struct snapshot_saved {
  std::uint64_t index;
  shared_bytes state;
};

using raft_event = std::variant<tick, campaign, message_received, write_done, write_failed, propose,
                                resign, members_changed, snapshot_saved>;

// Outputs.

struct term_and_vote {
  std::uint64_t term = 0;
  log_id vote = 0;  // 0: none in this term

  friend bool operator==(const term_and_vote&, const term_and_vote&) = default;
};

/// Reaches the disk completely or not at all, and after all writes with smaller numbers. In this
/// order: the snapshot replaces entries up to its index, entries from `truncate_from` on are
/// deleted, new entries are added.
struct storage_write {
  std::uint64_t number = 0;
  std::optional<term_and_vote> vote = {};
  std::optional<snapshot> saved = {};
  std::uint64_t truncate_from = 0;  // 0: nothing
  std::vector<entry> entries = {};

  [[nodiscard]] bool empty() const noexcept {
    return !vote && !saved && truncate_from == 0 && entries.empty();
  }
};

struct outgoing_message {
  raft_message message;
  std::uint64_t send_after = 0;  // leaves when this write is durable; 0: at once
};

struct proposal_outcome {
  std::uint64_t request;
  outcome result;
};

struct raft_output {
  std::vector<storage_write> writes;
  std::vector<outgoing_message> messages;
  std::optional<snapshot> restore;
  std::vector<entry> committed;
  std::vector<proposal_outcome> outcomes;
};

/// The content of the disk when a core begins.
struct stored_state {
  std::uint32_t restarts = 0;  // 0: the log was created just now, so it has made no promises
  term_and_vote vote = {};
  snapshot saved = {};
  std::vector<entry> entries = {};
};

/// Equal on all members, because leases depend on it.
struct raft_timing {
  duration election_timeout_min = duration::milliseconds(1000);
  duration election_timeout_max = duration::milliseconds(1500);
  duration heartbeat = duration::milliseconds(250);
  duration learner_heartbeat = duration::milliseconds(750);
  duration lease_margin = duration::milliseconds(200);

  friend bool operator==(const raft_timing&, const raft_timing&) = default;
};
/// For machines with idle cores.
inline constexpr raft_timing fast_timing{
    .election_timeout_min = duration::milliseconds(300),
    .election_timeout_max = duration::milliseconds(450),
    .heartbeat = duration::milliseconds(50),
    .learner_heartbeat = duration::milliseconds(200),
    .lease_margin = duration::milliseconds(50),
};

struct raft_settings {
  log_id self = 0;
  std::uint64_t seed = 0;
  raft_timing timing = {};
  bool is_durable = false;  // the log survives the process
  duration proposal_timeout = duration::seconds(2);
  std::size_t open_proposals_max = 64;  // on their way to the log; others wait
  std::size_t waiting_proposals_max = 1024;
  std::size_t command_bytes_max = 64 * 1024;
  std::size_t uncommitted_bytes_max = 4 * 1024 * 1024;
  std::size_t append_bytes_max = 256 * 1024;
  std::size_t in_flight_bytes_max = 1024 * 1024;
  std::size_t snapshot_piece_bytes = 256 * 1024;
  std::size_t snapshot_bytes_max = 32 * 1024 * 1024;
  std::uint64_t kept_entries = 1000;  // before a snapshot, for members that lag
};

}  // namespace casty::consensus
