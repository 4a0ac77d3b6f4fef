/// @file
/// The agreed log: commands that all members of a cluster apply in the same order.
///
/// See raft_driver.hpp and store_log.hpp. Every implementation must pass the conformance suite in
/// tests/consensus/agreed_log_conformance.hpp.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include "casty/core/duration.hpp"
#include "casty/core/error.hpp"
#include "casty/wire/bytes.hpp"

namespace casty::consensus {

using shared_bytes = std::shared_ptr<const std::vector<std::byte>>;

/// A random number, created with a member's copy of the log. A node that has lost its copy gets
/// another number, so it cannot vote twice in a term. 0 means none.
using log_id = std::uint64_t;

/// The fate of a proposed command.
enum class outcome : std::uint8_t {
  applied,  // it is in the log, and has been applied on this member
  refused,  // it will never be in the log
  unknown,  // it may still appear: propose it again under the same request number
};

struct leadership {
  std::uint64_t term = 0;    // grows with each new leader
  log_id leader = 0;         // 0 during an election
  duration acts_until = {};  // the end of the leader lease, on this machine's clock; leader only
};

struct log_member {
  log_id id = 0;
  bool is_leaving = false;
};

/// Receives the log of one member. The cluster state implements it.
class agreed_log_events {
 public:
  /// Another member has proposed this command to this member, the leader.
  ///
  /// @throws  `casty::error`, if the command cannot be applied, or names another proposer. Then it
  ///          does not get into the log, where it would end all members.
  virtual void check(log_id /*proposer*/, byte_view /*command*/) {}
  virtual void committed(std::uint64_t index, byte_view command) = 0;
  /// A new leader has begun. In order with `committed`.
  virtual void term_started(std::uint64_t index, std::uint64_t term, log_id leader) = 0;
  /// The same in a store, where a node may lead that is not a member. Then it describes itself.
  virtual void candidate_won(std::uint64_t index, std::uint64_t term, log_id leader,
                             byte_view /*description*/) {
    term_started(index, term, leader);
  }
  /// Replaces the whole state by the state after the command with this index.
  virtual void restore(std::uint64_t index, byte_view state) = 0;
  /// This copy of the log is lost, and the node must join as a new member.
  virtual void failed(const error& reason) = 0;

 protected:
  ~agreed_log_events() = default;
};

/// One member's access to the log.
///
/// 1. *Order.* All members receive the same calls with the same indexes, in the same order. Indexes
///    grow, and may have gaps. A member that starts from a snapshot ends up with the same state.
/// 2. *Outcome.* Each proposal ends with one `outcome`, which is true.
/// 3. *One leader.* At most one member has an `acts_until` in the future, as long as clocks run
///    within 2 % of true time.
/// 4. *Terms.* A command proposed with a term comes before `term_started` of every later term, or
///    never.
/// 5. *Leaders are up to date.* `acts_until` is set only after the leader has received its own
///    `term_started`, and so everything before it.
/// 6. *Progress.* When faults have ended, commands are applied again within 5 s.
///
/// @thread  The event loop, for all calls and events. Events may call the log, but not destroy it.
class agreed_log {
 public:
  virtual ~agreed_log() = default;

  /// Appends a command, and calls `done` once, unless the log is destroyed before.
  ///
  /// @param term  Only the leader of this term may append the command.
  virtual void propose(shared_bytes command, std::optional<std::uint64_t> term,
                       std::function<void(outcome)> done) = 0;
  [[nodiscard]] virtual const leadership& current_leadership() const noexcept = 0;
  /// Hands leadership to another member, if this one leads.
  virtual void resign() = 0;
  /// Stores the state after the command with this index. Earlier commands may be deleted.
  ///
  /// @throws  `casty::error` with too_large, if the state exceeds 32 MiB.
  virtual void save_snapshot(std::uint64_t index, shared_bytes state) = 0;
  /// The members of the cluster, among which the log chooses its voters: the nodes that formed the
  /// cluster, then the others, the oldest first.
  virtual void set_members(std::vector<log_member> members) = 0;
};

}  // namespace casty::consensus
