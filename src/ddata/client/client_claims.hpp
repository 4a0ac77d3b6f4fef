/// @file
/// The claims of a client: those that wait for their result, and the grants of its owners.
///
/// Whatever ends a claim that may have reached its shard, `end` follows it in the same lane. So a
/// grant that nobody takes is returned.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "casty/runtime/log.hpp"
#include "ddata/client/batch_lanes.hpp"

namespace casty::ddata {

class client_claims {
 public:
  client_claims(batch_lanes& lanes, const logger& log)
      : lanes_(&lanes), log_(log), queued_(lanes.size()) {}

  /// Returns the time at which `expire` must be called for it.
  [[nodiscard]] duration submit(submission&& request, duration now);
  /// False for the operation of a claim that has ended before it was sent.
  [[nodiscard]] bool is_needed(const operation& unsent) const;
  void note_sent(const operation& sent);

  /// The reply to an operation with a claim.
  void receive(operation& sent, const record& reply, duration now);
  void receive_notice(std::uint32_t shard, const record& notice, duration now);
  /// Whether claims wait for notices of this shard.
  [[nodiscard]] bool has_queued(std::uint32_t shard) const noexcept { return queued_[shard] != 0; }
  [[nodiscard]] bool empty() const noexcept { return open_.empty() && owners_.empty(); }

  /// Ends the waits that are over, or whose future is gone. Returns the next deadline.
  [[nodiscard]] duration expire(duration now,
                                const std::function<std::string(std::uint32_t shard)>& reason);
  /// Without a member lease, other members may soon get the grants. So they are given up, and new
  /// ones are refused.
  void allow_grants(bool is_allowed);
  /// Gives up the grants and fails the waiters, of one shard or of all.
  void lose(std::optional<std::uint32_t> shard, errc failure, std::string_view reason);

 private:
  enum class step : std::uint8_t {
    unsent,
    sent,
    queued,
    ending,  // the reply to `end` or `ack` decides the result
  };
  struct open_claim {
    structure_ptr target;
    claim_request request;
    open_reply reply;
    step state = step::unsent;
    duration wait_until = {};  // the end of the time in the queue
    duration deadline = {};    // for the reply of the shard
  };
  using claim_ref = std::map<std::uint64_t, open_claim>::iterator;

  struct grant {
    std::uint64_t claim;
    std::uint64_t token;
  };
  struct owner_claims {
    structure_ptr target;
    std::weak_ptr<grant_owner> owner;
    std::vector<grant> grants = {};  // the oldest first
    std::set<std::uint64_t> open = {};
  };
  using owner_ref = std::map<std::uint64_t, owner_claims>::iterator;

  [[nodiscard]] duration begin(submission&& request, duration now);
  void end_oldest(submission&& request, duration now);
  void end_owner(std::uint64_t id);
  void send_end(const structure_ptr& target, op_code code, std::uint64_t claim,
                open_reply reply = {}, duration deadline = duration::max());
  void set_state(open_claim& claim, step next);
  /// Removes a claim from `open_`, and returns it.
  open_claim close(claim_ref claim);
  /// The same, and ends it in its shard.
  open_claim withdraw(claim_ref claim);
  /// Publishes the token of an owner, and forgets an owner without claims.
  void update(owner_ref owner);
  void lose_grants(std::optional<std::uint32_t> shard);

  void decide(claim_ref claim, const record& reply, duration now);
  void accept_grant(claim_ref claim, const record& reply);
  void accept_element(claim_ref claim, const record& reply, duration now);
  void end_wait(claim_ref claim, duration now, const std::string& reason);

  batch_lanes* lanes_;
  logger log_;
  std::map<std::uint64_t, open_claim> open_;
  std::map<std::uint64_t, owner_claims> owners_;
  std::vector<std::size_t> queued_;  // claims, by shard
  std::uint64_t last_claim_ = 0;
  bool allows_grants_ = true;
};

}  // namespace casty::ddata
