/// @file
/// The commands that this member has proposed: numbers them, and repeats them until it is certain
/// whether they are in the agreed log.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "cluster/state/cluster_state.hpp"

namespace casty::cluster {

struct proposal {
  std::uint64_t request = 0;
  std::shared_ptr<const std::vector<std::byte>> command = {};
  std::optional<std::uint64_t> term = {};  // only the leader of this term may append it
};

/// The end of all commands of one call of `open_commands::add`.
struct settled_changes {
  std::uint64_t request = 0;  // as `add` has returned it
  change_result result = {};  // too_large if any command was, otherwise applied if any was
};

class open_commands {
 public:
  /// This node has become a member, or another member than before. Commands of the former member
  /// are dropped.
  ///
  /// @param first  The number of the next command.
  void set_proposer(member_id proposer, std::uint64_t first);
  [[nodiscard]] member_id proposer() const noexcept { return proposer_; }
  /// The log contains commands of this proposer up to this number, perhaps of an earlier process.
  void continue_after(std::uint64_t request) noexcept { next_ = std::max(next_, request + 1); }

  /// Changes above 32 KiB become several commands, which may be applied in any order. So they must
  /// not depend on each other, and neither must the shards or members that one change lists.
  ///
  /// @returns  The number of the first command.
  std::uint64_t add(std::vector<change> changes, std::optional<std::uint64_t> term);
  /// The command has been applied, or never will be.
  ///
  /// @returns  Nothing while other commands with the same changes are open.
  std::optional<settled_changes> settle(std::uint64_t request,
                                        change_result result = change_result::none);
  /// The log has not accepted the command.
  ///
  /// @param may_appear  It is uncertain whether it is in the log.
  /// @returns           Whether the caller must settle the command. All others are repeated.
  [[nodiscard]] bool fail(duration now, std::uint64_t request, bool may_appear);
  /// Commands for an earlier term can never be appended any more.
  void start_term(std::uint64_t term);

  [[nodiscard]] std::vector<proposal> take_due(duration now);
  [[nodiscard]] duration next_deadline() const noexcept;

 private:
  struct open_command {
    proposal proposed;
    settled_changes whole;     // with the result of the parts that are settled
    duration propose_at = {};  // max: it is on its way
  };

  [[nodiscard]] std::uint64_t window_end() const noexcept;

  member_id proposer_ = 0;
  std::uint64_t next_ = 1;
  std::map<std::uint64_t, open_command> open_;
};

}  // namespace casty::cluster
