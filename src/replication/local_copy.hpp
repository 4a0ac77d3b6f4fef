/// @file
/// The copy of one stream in this node's store, and the rules by which it follows a primary.
#pragma once

#include <cstdint>
#include <optional>

#include "replication/stream_context.hpp"

namespace casty::replication {

/// Its state includes the changes that the store has not made yet. If one of them fails, the store
/// is closed, and the copy is read again.
class local_copy {
 public:
  local_copy(stream_context& context, std::uint32_t shard) noexcept
      : context_(&context), shard_(shard) {}

  [[nodiscard]] const copy_state& state() const noexcept { return state_; }
  [[nodiscard]] std::uint32_t shard() const noexcept { return shard_; }
  [[nodiscard]] const streams::side_histories& histories() const noexcept { return histories_; }
  /// False while the copy may be from an older file: since this node has started, it has not
  /// reached the epoch of a primary.
  [[nodiscard]] bool is_verified() const noexcept { return is_verified_; }
  /// The greatest epoch from which the copy has taken a note. It refuses lower ones.
  [[nodiscard]] std::uint64_t promise() const noexcept { return promise_; }

  /// The store was opened.
  void reset(copy_state stored, streams::side_histories histories);
  /// Epochs of the earlier cluster say nothing about those of the new one.
  void forget_promise() noexcept;
  /// The copy may have records that the cluster has never seen.
  void distrust() noexcept { is_verified_ = false; }

  /// Sets the copy aside, because the store cannot read it. The empty copy keeps the confirmed
  /// position, so it is incomplete until it has caught up, and cannot lead.
  void set_aside_damaged();
  [[nodiscard]] bool has_damaged_copy() const noexcept {
    return !histories_.empty() && streams::is_damaged_copy(histories_.rbegin()->first);
  }
  /// The copy was taken from a damaged one, and has not begun an epoch since.
  [[nodiscard]] bool has_gaps() const noexcept { return has_gaps_; }
  /// After a recovery, a shorter copy takes what can be read of the damaged one. False otherwise.
  [[nodiscard]] bool salvage();

  /// False for a note of a former owner.
  [[nodiscard]] bool accepts(const note& received) const;
  /// Takes an accepted note of the owner.
  void receive(member_id owner, note&& received);
  /// Offers a copy that nobody uses to the owner.
  void offer();

  /// Null unless the shard switches to another history, as far as this node knows.
  [[nodiscard]] const history_request* choice() const noexcept {
    return choice_ ? &*choice_ : nullptr;
  }
  /// A choice ends with the next in-sync set.
  void review();
  void choose(const history_request& wanted) { choice_ = wanted; }
  /// Exchanges the copy for the chosen history, if the store has it.
  void follow_choice();
  void discard(std::uint64_t history);

  // On the primary.

  /// Returns the first record of the epoch, which the caller passes to `store`.
  [[nodiscard]] streams::record_ptr begin_epoch(std::uint64_t epoch);
  void confirm(stream_position position) noexcept { state_.confirmed = position; }
  [[nodiscard]] bool has_stored_confirmation() const noexcept {
    return stored_confirmed_ == state_.confirmed;
  }
  /// Appends the records up to `end`, and writes the confirmed position.
  void store(streams::record_list records, std::uint64_t end);

 private:
  void begin(member_id owner, const copy_state& primary);
  void append(member_id owner, append_records&& received);
  /// Empties the copy. It is set aside if `other` lacks some of its records.
  void give_way(const copy_state& other);
  void take_back(streams::side_histories::iterator chosen);
  void cut(streams::change_kind kind, std::uint64_t end);
  [[nodiscard]] outbox::addressed_note reply(member_id owner, note_body body) const {
    return {owner, {shard_, promise_, round_, std::move(body)}};
  }

  stream_context* context_;
  std::uint32_t shard_;
  copy_state state_;
  stream_position stored_confirmed_;  // after the changes in the outbox
  bool is_verified_ = false;
  bool has_gaps_ = false;
  streams::side_histories histories_;
  std::optional<history_request> choice_;

  std::uint64_t promise_ = 0;
  std::uint64_t round_ = 0;  // the newest one of that epoch
  bool is_in_step_ = false;  // in that round
};

}  // namespace casty::replication
