/// @file
/// The locks, semaphores, barriers and queues of a data shard, and the claims on them.
///
/// A claim is one `acquire`, `take` or `arrive` of a session. It waits, or holds a permit or an
/// element. A structure without claims and elements does not exist.
#pragma once

#include <compare>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <utility>

#include "ddata/format/operations.hpp"
#include "ddata/format/summary.hpp"
#include "ddata/shard/value_labels.hpp"

namespace casty::ddata {

/// The tickets of an epoch begin at `epoch << ticket_bits`. So they grow even if the state is lost.
inline constexpr unsigned ticket_bits = 20;

class claim_table {
 public:
  explicit claim_table(value_labels& labels) noexcept : labels_(&labels) {}

  /// The epoch of the following changes.
  void use_epoch(std::uint64_t epoch) noexcept { epoch_ = epoch; }
  /// Appends one reply.
  void apply(const session_id& session, const record& selection, const record& operation,
             std::string& replies);
  void end_waiters(const session_id& session);
  /// Ends all claims and notices.
  void end_session(const session_id& session);
  /// Ends the claims and notices of all sessions, and takes a ticket of `epoch`.
  void end_all(std::uint64_t epoch);

  /// Numbers the grants of permits, and the notices.
  [[nodiscard]] std::uint64_t last_ticket() const noexcept { return last_ticket_; }
  [[nodiscard]] bool has_claims() const noexcept { return !claims_.empty(); }
  /// The notices of a session with tickets above `seen`, up to `reply_bytes_max`.
  [[nodiscard]] std::string notices_for(const session_id& session, std::uint64_t seen) const;
  void drop_notices(const session_id& session, std::uint64_t seen);

  /// About the size that `save` adds for the elements.
  [[nodiscard]] std::size_t bytes() const noexcept { return bytes_; }
  void save(std::string& to) const;
  /// Takes the records of `save`, in order.
  ///
  /// @throws  `casty::error` with corrupt.
  void restore(const record& saved);
  void describe(shard_summary& to) const;

 private:
  // The bytes that a checkpoint needs besides the value.
  static constexpr std::size_t element_overhead = 8;

  struct claim_id {
    session_id session;
    std::uint64_t number;

    friend auto operator<=>(const claim_id&, const claim_id&) = default;
  };
  /// Positions order elements and claims. They are unique in the shard.
  template <class Value>
  using by_position = std::map<std::uint64_t, Value>;

  struct contended {
    std::uint32_t count = 0;  // of permits or parties
    by_position<claim_id> waiters = {};
    by_position<claim_id> holders = {};
    by_position<data_value> elements = {};
    std::map<std::string, std::size_t> parties = {};  // with the number of their waiters
  };
  using structure_table = std::map<std::string, contended, std::less<>>;
  using structure_ref = structure_table::iterator;

  struct claim {
    structure_ref structure;
    std::uint64_t position = 0;
    std::uint64_t grant = 0;  // the ticket of a permit, or the position of an element; 0: it waits
    data_value element = {};
    std::string party = {};
  };
  using claim_ref = std::map<claim_id, claim>::iterator;

  [[nodiscard]] std::uint64_t next_ticket() noexcept;
  [[nodiscard]] structure_ref open(std::string_view id);
  void close_if_unused(structure_ref structure);
  claim_ref add_waiter(structure_ref structure, const claim_id& id, std::uint64_t position,
                       std::string_view party = {});
  [[nodiscard]] static bool can_grant(structure_ref structure) noexcept;
  void grant(claim_ref waiter);
  /// Grants to waiters as far as possible, and removes the structure if it is unused.
  void serve(structure_ref structure);
  void notify(const claim_id& id, std::uint64_t ticket);
  /// Does not serve the structure.
  void remove(claim_ref ended, bool returns_element);
  void end_claims(const session_id& session, bool ends_grants);

  void begin_claim(const claim_id& id, const record& selection, const record& operation,
                   std::string& replies);
  void arrive(const claim_id& id, structure_ref structure, const record& operation,
              std::string& replies);
  void take_granted(claim_ref holder, const record& selection, const record& operation,
                    std::string& replies);
  void apply_to_queue(const record& selection, const record& operation, std::string& replies);
  void destroy_queue(structure_ref queue);

  value_labels* labels_;
  structure_table structures_;
  std::map<claim_id, claim> claims_;
  std::map<std::pair<session_id, std::uint64_t>, std::uint64_t> notices_;  // claims, by ticket
  std::uint64_t epoch_ = 0;
  std::uint64_t last_ticket_ = 0;
  std::uint64_t last_position_ = 0;
  std::size_t bytes_ = 0;
};

}  // namespace casty::ddata
