/// @file
/// The right of an actor to write to a journal that several nodes share.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <utility>

namespace casty::detail {

struct cell;

/// Shared by all entities of a shard, while their node owns it. A later owner gets another one,
/// and so does an owner that keeps the shard after it has released it.
struct fencing_token {
  using member_check = std::function<bool(std::uint64_t member)>;

  fencing_token(std::string named, std::uint64_t first_epoch, member_check check, bool is_movable)
      : group(std::move(named)),
        epoch(first_epoch),
        is_member(std::move(check)),
        may_move(is_movable) {}

  const std::string group;           // see `journal_writer`
  std::atomic<std::uint64_t> epoch;  // grows while the node remains the owner
  /// Whether a member of the cluster has not been removed. From any thread.
  const member_check is_member;
  const bool may_move;  // see `journal_writer`
};

void set_fencing_token(cell* actor, std::shared_ptr<const fencing_token> token);
/// Null for an actor that is not an entity of a shard.
[[nodiscard]] const std::shared_ptr<const fencing_token>& fencing_token_of(
    const cell* actor) noexcept;

}  // namespace casty::detail
