/// @file
/// `attempt_slots`: the running attempts of one performer, and the threads on which they block.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "casty/persistence/calls.hpp"
#include "persistence/entities/call_offer.hpp"
#include "persistence/entities/call_queue.hpp"
#include "runtime/services/measures.hpp"
#include "runtime/services/names.hpp"
#include "runtime/services/node_calls.hpp"

namespace casty::detail {

/// The unconfirmed replies of a `stored_in` actor, by the key of their reminder. A failed write
/// restarts that actor and so ends its runners, but its behavior keeps this table.
using kept_replies = locked<std::map<std::string, stored_message>>;

struct attempt_ended {
  std::uint64_t attempt = 0;
  std::optional<stored_message> outcome = {};
  std::string failure = {};
};

struct attempt_order {
  std::uint64_t attempt = 0;
  std::string key;    // for the service
  std::string label;  // for observers
  stored_message call;
  std::shared_ptr<kept_replies> kept;
};

/// An attempt may outlive its call, so it has a number of its own.
///
/// @thread  The thread of the runner.
class attempt_slots {
 public:
  struct attempt {
    std::string reminder_key;
    std::string entity;
    call_lane lane = call_lane::first;
    node_calls::guard stop_delay;
    std::optional<actor_ref<attempt_order>> thread = {};
    duration times_out_at = duration::max();  // set at its start
    bool is_abandoned = false;
    bool is_redundant = false;  // another attempt of its call has replied
  };

  /// Gives the runner a label, which observers show in place of its generated name.
  ///
  /// @param kept  May be null.
  attempt_slots(std::shared_ptr<const performer> function, const actor_ref<attempt_ended>& runner,
                std::shared_ptr<kept_replies> kept);
  attempt_slots(const attempt_slots&) = delete;
  attempt_slots& operator=(const attempt_slots&) = delete;
  ~attempt_slots();

  [[nodiscard]] const lane_counts& occupied() const noexcept { return occupied_; }
  [[nodiscard]] const std::map<std::uint64_t, attempt>& attempts() const noexcept {
    return attempts_;
  }

  /// Takes a slot, and returns the number of the attempt.
  ///
  /// @throws  `casty::error` if the performer needs another thread, and none can be started.
  [[nodiscard]] std::uint64_t reserve(const call_offer& offer, call_lane lane);
  /// Calls the performer. The runner then gets one `attempt_ended`.
  ///
  /// @param prefix  Of the name of the entity.
  void start(std::uint64_t number, stored_message call, const std::string& prefix);
  /// Frees the slot of a hung attempt. False if `abandoned_max` does not permit that.
  [[nodiscard]] bool abandon(std::uint64_t number);
  /// For an attempt that has ended, or has not started.
  attempt release(std::uint64_t number);
  /// For an attempt whose call has ended. A stop no longer waits for it.
  void detach(std::uint64_t number, bool is_redundant);
  /// A stop no longer waits for the attempts that have timed out by that time.
  void end_stop_delays(duration timed_out_by);

  [[nodiscard]] std::optional<stored_message> kept_reply(const std::string& reminder_key) const;
  void discard_reply(const std::string& reminder_key) const;

 private:
  [[nodiscard]] actor_ref<attempt_order> take_thread();

  std::shared_ptr<const performer> function_;
  actor_ref<attempt_ended> runner_;
  cell* actor_;
  std::shared_ptr<kept_replies> kept_;
  name_table* names_;
  std::uint64_t actor_number_;
  std::map<std::uint64_t, attempt> attempts_;
  std::vector<actor_ref<attempt_order>> idle_threads_;
  lane_counts occupied_ = {};
  std::uint32_t abandoned_ = 0;
  std::uint64_t last_number_ = 0;
};

}  // namespace casty::detail
