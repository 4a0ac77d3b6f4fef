/// @file
/// The barriers at which threads and actors of this node wait.
///
/// The node is one party, however many threads and actors wait. Arrivals and withdrawals are
/// commands in the agreed log, and the cluster state shows whether the node has been released:
///
///     idle --(a member)--> arriving --applied--> waiting --not in the state any more--> released
///     waiting --(all callers have given up)--> withdrawing --applied--> withdrawn
///                                              withdrawing --unchanged--> released
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "casty/cluster/system.hpp"
#include "cluster/membership.hpp"

namespace casty::cluster {

/// @thread  One at a time.
class node_barriers {
 public:
  struct caller {
    reply_to<barrier_passed> asker;
    const detail::ask_state* ask;  // of `asker`
    std::uint32_t parties = 0;
    duration deadline = {};
  };
  /// Proposes a change. `change_ended` receives the token with the result.
  using propose_change = std::function<void(std::uint64_t token, const change& wanted)>;

  node_barriers(logger log, propose_change propose)
      : log_(std::move(log)), propose_(std::move(propose)) {}

  [[nodiscard]] bool empty() const noexcept { return barriers_.empty(); }
  /// Call `update` afterwards.
  void arrive(const std::string& name, caller arriving);
  /// Takes the next steps. Call it after each change of the cluster state, and several times a
  /// second for the deadlines.
  ///
  /// @param core  Null while this node is between two clusters.
  void update(duration now, const membership* core);
  void change_ended(const cluster::change_ended& ended);
  /// This incarnation is not a member any more. Callers whose arrival may be in the log get an
  /// error; the others wait until the node is a member again.
  void member_ended();
  /// This node will not be a member again.
  void fail_all();

 private:
  enum class stage : std::uint8_t { idle, arriving, waiting, withdrawing };
  struct barrier {
    stage at = stage::idle;
    std::uint64_t token = 0;
    std::vector<caller> callers = {};
    std::vector<caller> next = {};  // that have come while the node withdraws
  };
  using named_barrier = std::map<std::string, barrier>::value_type;

  [[nodiscard]] bool advance(duration now, const membership* core, named_barrier& named,
                             std::vector<std::pair<std::uint64_t, change>>& wanted);
  void settle(named_barrier& named, change_result result);
  void begin_again(named_barrier& named);
  void refuse(const std::string& name, const caller& refused, std::uint32_t parties);

  logger log_;
  propose_change propose_;
  std::uint64_t last_token_ = 0;
  std::map<std::string, barrier> barriers_;
};

}  // namespace casty::cluster
