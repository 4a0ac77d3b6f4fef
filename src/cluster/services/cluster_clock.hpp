/// @file
/// `cluster_clock`: gives a node the wall time on which most members agree.
///
/// Reminders and lifetimes are stored as wall times. Without this service, one machine with a wrong
/// clock would end them early for the shards that it owns.
#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "casty/runtime/log.hpp"
#include "cluster/membership/membership.hpp"
#include "cluster/state/cluster_service.hpp"
#include "net/transport/transport.hpp"
#include "runtime/services/system_services.hpp"

namespace casty::cluster {

/// Each 5 s, and after a jump of its own clock, a member asks its watchers for their wall times. It
/// keeps the time of the majority as an offset to its steady clock, so that a jump has no effect
/// before the others have confirmed it. Without a majority, the offset stays.
///
/// @thread  The network's.
class cluster_clock final : public cluster_service {
 public:
  /// The value of this gossip record is the number of seconds by which the writer's clock is ahead.
  /// It exists only while that is more than 5 s in either direction.
  static constexpr const char* error_key = "casty\nclock error";

  cluster_clock(logger log, detail::system_services& system, net::transport& transport,
                service_host& host, std::function<void(clock_message)> send)
      : log_(std::move(log)),
        system_(system),
        transport_(transport),
        host_(host),
        send_(std::move(send)) {}

  void receive(const clock_message& message);
  /// Runs `step` when this process has its first offset, at the latest 2 s after it has become a
  /// member. The steps keep their order. They end with the incarnation.
  void when_settled(std::function<void()> step);

  // cluster_service
  void state_changed(const cluster_state& state, member_id self) override;
  void member_ended(const member_ending& ending) override;

 private:
  // Offsets from the steady clock of this node.
  struct sample {
    duration wall = {};
    std::optional<duration> agreed = {};
  };

  [[nodiscard]] duration own_offset() const noexcept;
  void choose_peers();
  void begin_round();
  void ask_silent_peers();
  void tick();
  /// @param clocks  The number of clocks, of which more than half must agree.
  bool follow_majority(std::size_t clocks);
  void end_round();
  void set_offset(std::optional<duration> offset);
  void report(duration error);
  void settle();

  logger log_;
  detail::system_services& system_;
  net::transport& transport_;
  service_host& host_;
  std::function<void(clock_message)> send_;

  std::optional<duration> offset_;  // two clocks or more have shown it
  duration reported_error_ = {};
  bool is_settled_ = false;
  std::vector<std::function<void()>> waiting_;

  // Of an incarnation.
  std::vector<std::string> peers_;
  std::unique_ptr<net::operation> timer_;

  // Of a round.
  duration round_began_at_ = {};
  duration offset_at_round_ = {};  // of the own clock
  bool is_round_open_ = false;
  std::map<std::string, sample> samples_;
};

}  // namespace casty::cluster
