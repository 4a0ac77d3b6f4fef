/// @file
/// The claims of a client: those that wait for their result, and the grants of its owners.
///
/// Whatever ends a claim that may have reached its shard, `end` follows it in the same lane. So a
/// grant that nobody takes is returned. At the end of a wait, the shard decides whether the grant
/// or the end came first.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "casty/runtime/log.hpp"
#include "ddata/client/batch_lanes.hpp"

namespace casty::ddata {

class client_claims {
 public:
  client_claims(batch_lanes& lanes, const logger& log)
      : lanes_(&lanes), log_(log), shards_(lanes.size()) {}

  void submit(submission&& request, duration now);
  /// False for the operation of a claim that has ended before it was sent.
  [[nodiscard]] bool is_needed(const operation& unsent) const;
  void note_sent(const operation& sent);

  /// The reply to an operation with a claim.
  void receive(operation& sent, const record& reply, duration now);
  /// Takes each notice once.
  void receive_notice(const record& notice, duration now);
  /// Whether claims wait for notices of this shard.
  [[nodiscard]] bool has_queued(std::uint32_t shard) const noexcept {
    return shards_[shard].queued != 0;
  }
  [[nodiscard]] bool empty() const noexcept { return open_.empty() && owners_.empty(); }
  /// Whether the node has reservations, or requests for them.
  [[nodiscard]] bool has_jobs() const noexcept;
  /// Whether a claim without `is_late` waits for its result.
  [[nodiscard]] bool has_early() const noexcept;

  [[nodiscard]] duration first_deadline() const noexcept {
    return deadlines_.empty() ? duration::max() : deadlines_.begin()->first;
  }
  void expire(duration now, const std::function<std::string(std::uint32_t shard)>& reason);
  /// While the node leaves, consumers fail with this code, and other waits are short. errc{}: the
  /// node stays.
  void set_leaving(errc failure, duration now);

  /// Permits end with their `node_sessions::grant_period`. In period 0, new grants are refused.
  void set_period(std::uint64_t period);
  /// A new `last_loss` of a shard ends its grants, and fails its waiters.
  void set_loss(std::uint32_t shard, std::uint64_t loss);
  /// Gives up all grants, and fails all waiters.
  void lose_all(errc failure, std::string_view reason);

 private:
  enum class step : std::uint8_t {
    unsent,
    sent,
    queued,
    closing,   // the wait is over, and the shard decides its result
    granted,   // the shard has kept the claim, and its notice has the result
    removing,  // the `ack` of a `dequeue` is open
  };
  struct open_claim {
    structure_ptr target;
    claim_request request;
    open_reply reply;
    bool is_late = false;
    step state = step::unsent;
    duration wait_until = {};
    duration deadline = duration::max();  // of the step
    errc cut_by = {};                     // `set_leaving` has shortened the wait
    bool is_doubtful = false;             // it was sent before a loss of its shard

    /// All steps together end here, except the removal of an element that has arrived.
    [[nodiscard]] duration last_deadline() const noexcept { return wait_until + target->timeout; }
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

  struct shard_claims {
    std::size_t queued = 0;
    std::uint64_t loss = 0;
  };

  void begin(std::uint64_t id, open_claim&& claim, std::string_view element, duration now);
  void cut_wait(open_claim& claim, duration now) const;
  void set_state(claim_ref claim, step next, duration deadline);
  void send_end(const structure_ptr& target, const end_fields& end);
  /// Removes a claim from `open_`, and returns it.
  open_claim close(claim_ref claim);
  /// The same, and ends it in its shard.
  open_claim withdraw(claim_ref claim);

  void decide(claim_ref claim, const record& reply, duration now);
  void decide_after_loss(claim_ref claim, duration now);
  void accept_element(claim_ref claim, const record& reply, duration now);
  void end_step(claim_ref claim, duration now,
                const std::function<std::string(std::uint32_t shard)>& reason);
  void end_wait(claim_ref claim, claim_state found);

  // client_claims_grants.cpp
  void accept_grant(claim_ref claim, const record& reply);
  void end_oldest(submission&& request, duration now);
  void end_owner(std::uint64_t id);
  /// Publishes the token of an owner, and forgets an owner without claims.
  void update(owner_ref owner);
  void lose_grants(const std::function<bool(const structure&)>& is_lost);

  static constexpr std::string_view lost_text = "its shard has lost all in-sync copies";

  batch_lanes* lanes_;
  logger log_;
  std::map<std::uint64_t, open_claim> open_;
  std::set<std::pair<duration, std::uint64_t>> deadlines_;  // of the claims in `open_`
  std::map<std::uint64_t, owner_claims> owners_;
  std::vector<shard_claims> shards_;
  std::uint64_t period_ = 0;
  errc leaving_ = {};
};

}  // namespace casty::ddata
