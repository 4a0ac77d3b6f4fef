/// @file
/// The actors of this node that subscribe to topics or watch keys.
///
/// Each gap ends in the same way: the client subscribes again. The reply has the revision from
/// which the subscription continues, and the current value of a key.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <unordered_map>
#include <vector>

#include "ddata/client/definition_gates.hpp"
#include "ddata/client/mailbox_window.hpp"
#include "ddata/subscriber_meter.hpp"
#include "runtime/state/cell.hpp"

namespace casty::ddata {

struct subscriber_stopped {
  detail::actor_handle actor;
};

class client_subscriptions {
 public:
  struct follow_request {
    std::uint32_t shard;
    std::uint64_t attempt;
    std::uint64_t revision;
  };

  client_subscriptions(actor_system& system, const actor_ref<subscriber_stopped>& client,
                       batch_lanes& lanes, definition_gates& gates, subscriber_meter& meter)
      : system_(&system),
        client_(detail::ref_access::get(client)),
        lanes_(&lanes),
        gates_(&gates),
        meter_(&meter),
        shards_(lanes.size()) {}

  /// Takes `subscribe` or `unsubscribe`, with the key in its bytes.
  void submit(operation&& request, const detail::data_subscriber& subscriber);
  /// The reply to a `subscribe`.
  void receive(operation& sent, const record& reply, duration now);
  void receive(const subscriber_stopped& stopped);

  /// Empty if the shard needs no further request now.
  [[nodiscard]] std::optional<follow_request> begin_follow(std::uint32_t shard, duration now);
  void end_follow(const follow_request& sent, const result<data_replies>& reply, duration now);

  [[nodiscard]] bool empty() const noexcept { return subscriptions_.empty(); }
  /// Renews interrupted subscriptions, and forgets those that have not begun in time.
  void review(duration now);
  /// A new `last_loss` of a shard interrupts its subscriptions.
  void set_loss(std::uint32_t shard, std::uint64_t loss);
  /// The session has ended, with all its operations. A node that has left gets no other one.
  void lose_all(bool has_left);

 private:
  enum class step : std::uint8_t { beginning, active, interrupted, renewing };
  struct subscription {
    std::uint64_t claim;
    structure_ptr target;
    std::string key;
    std::uint32_t shard;
    detail::data_subscriber subscriber;
    duration due;  // the end of `beginning`, or the earliest renewal
    step state = step::beginning;
    bool is_doubtful = false;  // the reply to its `subscribe` may be from before a loss
    bool follows_gap = false;
    std::uint64_t seen = 0;                       // a revision
    std::shared_ptr<mailbox_window> window = {};  // one for each actor

    [[nodiscard]] channel_name name() const { return {target->id, key}; }
  };
  using by_claim = std::map<std::uint64_t, subscription*>;
  struct shard_follower {
    std::map<channel_name, by_claim, channel_order> active;
    std::uint64_t revision = 0;  // all active subscriptions have their entries up to this revision
    std::uint64_t attempt = 0;   // of the open request; 0: none
    duration retry_at;
    std::uint64_t loss = 0;
  };

  [[nodiscard]] static operation operation_for(const subscription& source, op_code code);
  [[nodiscard]] std::vector<subscription*> find(const detail::actor_handle& actor,
                                                const channel_name& name) const;
  void activate(subscription& begun, const record& reply);
  void deactivate(subscription& ended);
  void interrupt(subscription& broken, std::string_view reason);
  void interrupt_shard(std::uint32_t shard, std::string_view reason);
  /// Returns the operation that ends it in its shard.
  operation remove(subscription& ended);

  // client_subscriptions_feed.cpp
  void read_entries(std::uint32_t shard, std::string_view entries);
  /// @param label  Null: the key is absent.
  void deliver(subscription& to, const wire::type_label* label, std::string_view value);
  void log_gap(const subscription& broken, std::string_view reason);
  void report_gap(subscription& to);

  actor_system* system_;
  detail::actor_handle client_;
  batch_lanes* lanes_;
  definition_gates* gates_;
  subscriber_meter* meter_;
  std::map<std::uint64_t, subscription> subscriptions_;
  by_claim inactive_;
  std::unordered_map<detail::actor_key, std::multimap<channel_name, subscription*>,
                     detail::actor_key_hash>
      actors_;
  std::vector<shard_follower> shards_;
  std::uint64_t last_attempt_ = 0;
};

}  // namespace casty::ddata
