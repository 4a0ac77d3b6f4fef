/// @file
/// The storage of a shard, as its event-sourced actors see it.
#pragma once

#include <cstddef>
#include <string_view>
#include <vector>

#include "casty/core/detail/fencing_token.hpp"
#include "casty/core/task.hpp"
#include "casty/persistence/journal.hpp"
#include "persistence/one_time_key.hpp"

namespace casty::detail {

// A mark is a snapshot with one of these names. Its sequence number is the epoch of its primary. It
// lasts as long as the stream, while the agreed log may end with the cluster.

/// The stream has continued after a loss.
inline constexpr std::string_view loss_mark = "casty.mark/loss";
/// The stream has continued from a partial copy, so entities may lack events and snapshots.
inline constexpr std::string_view gaps_mark = "casty.mark/gaps";

class entity_log;
class log_place;
class wake_host;
struct storage_places;

/// The `fencing_token::host` of each entity. The objects that it returns live as long as the token.
///
/// @thread  Any.
class storage_host : public entity_host {
 public:
  [[nodiscard]] virtual const log_place& log_of_entity(const journal& named) const noexcept = 0;
  /// Null if the events of the descendant stay outside of the shard's storage.
  [[nodiscard]] virtual task<const log_place*> log_of_descendant(const entity_log& log) const = 0;
  [[nodiscard]] virtual const wake_host& wakes() const noexcept = 0;
  [[nodiscard]] virtual const storage_places& places() const noexcept = 0;

  // They are virtual because only the cluster's library links OpenSSL.
  /// Encrypts the bytes with a new key.
  [[nodiscard]] virtual one_time_key encrypt(std::vector<std::byte>& bytes) const = 0;
  /// False if the bytes belong to another key, or have changed.
  [[nodiscard]] virtual bool decrypt(std::vector<std::byte>& bytes, one_time_key key) const = 0;
};

[[nodiscard]] inline const storage_host& storage_of(const fencing_token& token) noexcept {
  return static_cast<const storage_host&>(*token.host);
}

}  // namespace casty::detail
