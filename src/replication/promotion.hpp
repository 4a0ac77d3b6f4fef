/// @file
/// Decides whether the owner of a shard may begin its epoch with its own copy.
///
/// A copy in the in-sync set has all confirmed records, unless its file was replaced by an older
/// one. So an owner that has just opened its store first compares its copy with the others. Without
/// a set, or with one that may come from a backup, it compares with all stores that may have
/// records. Only an answer or an operator says that there are no others.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "replication/local_copy.hpp"
#include "replication/stream_context.hpp"

namespace casty::replication {

struct promotion_step {
  enum class action : std::uint8_t { wait, begin, hand_off, raise_epochs, accept_loss };

  action next = action::wait;
  std::uint64_t value = 0;  // the member with the better copy, or the floor of the epochs
  std::string reason = {};  // of the wait
  bool needs_recover = false;
  cluster::forget_advice advice = {};
};

/// Belongs to one epoch.
class promotion {
 public:
  /// @param owned_at  The tick at which this node became the owner, perhaps in an earlier epoch.
  promotion(stream_context& context, const local_copy& own, shard_epoch stream,
            std::uint64_t owned_at) noexcept
      : context_(&context),
        own_(&own),
        stream_(stream),
        owned_at_(owned_at),
        began_at_(context.tick) {}

  void receive(store_id from, state_report report);
  /// Requests the missing states. Call it after each report, each change of the view, and each
  /// tick.
  [[nodiscard]] promotion_step decide();

 private:
  struct peer {
    member_id member = 0;
    std::uint64_t asked_at = 0;  // a tick
    bool has_reported = false;
    state_report report = {};
  };
  struct candidate {
    member_id member = 0;
    const copy_state* copy = nullptr;  // null: none
    store_id store = 0;
  };

  struct shown_list {
    std::uint64_t version = 0;
    std::vector<store_id> stores = {};
    bool is_doubled = false;
  };

  /// Returns the stores that are present and have not reported.
  [[nodiscard]] std::vector<store_id> ask(const std::vector<store_id>& stores);
  [[nodiscard]] promotion_step decide_in_set(const std::vector<store_id>& in_sync);
  [[nodiscard]] promotion_step decide_without_set();
  [[nodiscard]] promotion_step continue_with(const candidate& best) const;
  [[nodiscard]] promotion_step continue_alone(promotion_step step) const;
  /// The own copy is the first.
  [[nodiscard]] std::vector<candidate> candidates() const;
  [[nodiscard]] std::vector<store_id> all_stores() const;
  [[nodiscard]] std::vector<store_id> absent_of(std::vector<store_id> stores) const;
  /// Empty if the owner need not wait. Also applies to the next functions.
  [[nodiscard]] std::optional<promotion_step> wait_for_second(
      const std::vector<store_id>& in_sync) const;
  [[nodiscard]] std::optional<promotion_step> wait_for_answers(bool has_list) const;
  [[nodiscard]] std::optional<promotion_step> wait_for_stores(const shown_list& list) const;
  [[nodiscard]] promotion_step wait_for_host(const std::string& address,
                                             const std::string& reason) const;
  [[nodiscard]] bool has_answered(const cluster::listed_host& host) const;
  [[nodiscard]] bool lacks_second_host() const noexcept;
  [[nodiscard]] shown_list newest_list() const;

  stream_context* context_;
  const local_copy* own_;
  shard_epoch stream_;
  std::uint64_t owned_at_;
  std::uint64_t began_at_;
  std::map<store_id, peer> peers_;
};

}  // namespace casty::replication
