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
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "casty/cluster/system.hpp"
#include "cluster/state/cluster_service.hpp"
#include "net/transport/transport.hpp"

namespace casty::cluster {

/// @thread  The network's, except where noted.
class node_barriers final : public cluster_service {
 public:
  struct caller {
    reply_to<barrier_passed> asker;
    const detail::ask_state* ask;  // of `asker`
    std::uint32_t parties = 0;
    duration deadline = {};
  };

  node_barriers(logger log, net::transport& transport, service_host& host)
      : log_(std::move(log)), transport_(transport), host_(host) {}

  /// @thread  Any.
  void arrive(const std::string& name, const caller& arriving);

  void state_changed(const cluster_state& /*state*/, member_id /*self*/) override { update(); }
  /// Callers whose arrival may be in the log get an error; the others wait until the node is a
  /// member again.
  void member_ended(const member_ending& ending) override;

 private:
  enum class stage : std::uint8_t { idle, arriving, waiting, withdrawing };
  struct barrier {
    stage at = stage::idle;
    std::vector<caller> callers = {};
    std::vector<caller> next = {};  // that have come while the node withdraws
  };
  using named_barrier = std::map<std::string, barrier>::value_type;

  void add_caller(const std::string& name, caller arriving);
  void update();
  [[nodiscard]] bool advance(duration now, named_barrier& named,
                             std::vector<std::pair<std::string, change>>& wanted);
  void settle(named_barrier& named, change_result result);
  void begin_again(named_barrier& named);

  logger log_;
  net::transport& transport_;
  service_host& host_;
  std::map<std::string, barrier> barriers_;
  std::unique_ptr<net::operation> timer_;
};

}  // namespace casty::cluster
