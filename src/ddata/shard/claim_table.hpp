/// @file
/// The locks, semaphores, barriers and queues of a data shard, and the claims on them.
///
/// A claim is one `acquire`, `take`, `arrive` or waiting `enqueue` of a session. It waits, or holds
/// a permit or an element. A structure without claims and elements does not exist.
#pragma once

#include <compare>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "ddata/format/fields.hpp"
#include "ddata/format/summary.hpp"
#include "ddata/shard/position_times.hpp"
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
  void apply(const session_id& session, const selection_fields& selection, const record& operation,
             const terms_fields& terms, std::string& replies);
  /// Ends the reservations and delays that are over.
  void advance_to(duration now);
  [[nodiscard]] duration first_deadline() const noexcept {
    return deadlines_.empty() ? duration::max() : deadlines_.begin()->first.first;
  }
  [[nodiscard]] bool is_granted(const session_id& session, std::uint64_t number) const;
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
  /// Appends until `to` has `rows_max` rows.
  void list(std::vector<listed_structure>& to, const list_range& range, const position_times& times,
            duration now) const;
  [[nodiscard]] std::uint64_t last_position() const noexcept { return last_position_; }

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

  struct delayed_element {
    duration until;
    data_value element;
  };
  struct contended {
    std::uint32_t count = 0;  // of permits or parties
    by_position<claim_id> waiters = {};
    by_position<claim_id> holders = {};
    by_position<claim_id> producers = {};  // they wait for capacity
    by_position<data_value> elements = {};
    by_position<delayed_element> delayed = {};
    std::map<std::string, std::size_t> parties = {};  // with the number of their waiters

    /// The elements of a queue that count for its capacity.
    [[nodiscard]] std::size_t load() const noexcept {
      return elements.size() + holders.size() + delayed.size();
    }
  };
  using structure_table = std::map<std::string, contended, std::less<>>;
  using structure_ref = structure_table::iterator;

  struct claim {
    structure_ref structure;
    std::uint64_t position = 0;
    std::uint64_t grant = 0;  // the ticket of a permit, or the position of an element; 0: it waits
    data_value element = {};
    std::string party = {};
    terms_fields terms = {};
    duration deadline = {};  // of a reservation; 0: none
  };
  using claim_ref = std::map<claim_id, claim>::iterator;

  struct notice {
    std::uint64_t claim;
    std::optional<std::uint64_t> size = {};  // the result of an `enqueue`
  };
  /// One operation.
  struct request {
    op_code code;
    claim_id id;
    const selection_fields& selection;
    const terms_fields& terms;
    std::string& replies;
  };

  [[nodiscard]] std::uint64_t next_ticket() noexcept;
  [[nodiscard]] structure_ref open(std::string_view id);
  void close_if_unused(structure_ref structure);
  claim_ref add_waiter(structure_ref structure, const claim_id& id, std::uint64_t position,
                       std::string_view party = {});
  [[nodiscard]] static bool can_grant(structure_ref structure) noexcept;
  void grant(claim_ref waiter);
  /// Grants to waiters as far as possible, and removes the structure if it is unused.
  void serve(structure_ref structure);
  void serve_changed();
  void notify(const claim_id& id, std::uint64_t ticket, std::optional<std::uint64_t> size = {});
  // These two do not serve the structure.
  /// Deletes the claim, with its element.
  void remove(claim_ref ended);
  /// Deletes the claim. A reserved element returns, or moves to the failed ones.
  void release(claim_ref ended, end_reason reason = end_reason::released, duration delay = {});
  void end_claims(const session_id& session, bool ends_grants);

  void begin_claim(const request& asked, const claim_fields& wanted);
  void end_claim(const request& asked, end_reason reason);
  void reply_with_grant(const request& asked, claim_ref holder, bool removes);
  void arrive(const request& asked, structure_ref structure, std::string_view party);

  // claim_table_queues.cpp
  void apply_to_queue(const request& asked, const record& operation);
  void enqueue(const request& asked, structure_ref queue, const claim_fields& wanted);
  void add_last(structure_ref queue, data_value element, duration delay = {});
  void add_failed(structure_ref queue, data_value element);
  [[nodiscard]] std::uint64_t retry_failed(structure_ref queue, std::uint64_t count_max,
                                           std::uint64_t capacity);
  /// False if no producer waits, or the first one does not fit.
  [[nodiscard]] bool admit_producer(structure_ref queue);
  void reserve_first(claim& holder);
  /// @param deadline  0: none.
  void set_deadline(claim& holder, duration deadline);
  void return_element(claim& holder, end_reason reason, duration delay);
  [[nodiscard]] record reservation_of(const claim& holder) const;
  void destroy_queue(structure_ref queue);

  // claim_table_checkpoint.cpp
  void restore_element(const record& saved, structure_ref queue);
  void restore_claim(const record& saved, structure_ref structure);

  value_labels* labels_;
  structure_table structures_;
  std::map<claim_id, claim> claims_;
  std::map<std::pair<session_id, std::uint64_t>, notice> notices_;  // by ticket
  // By time, and by the position of the holder or the delayed element.
  std::map<std::pair<duration, std::uint64_t>, structure_ref> deadlines_;
  std::set<std::string> changed_;  // the ids for `serve_changed`
  duration now_;
  std::uint64_t epoch_ = 0;
  std::uint64_t last_ticket_ = 0;
  std::uint64_t last_position_ = 0;
  std::size_t bytes_ = 0;
};

}  // namespace casty::ddata
