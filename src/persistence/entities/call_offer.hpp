/// @file
/// The messages from an entity to the runner of its calls.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "casty/core/detail/fencing_token.hpp"
#include "persistence/messages/wake_host.hpp"
#include "persistence/storage_host.hpp"
#include "runtime/services/node_calls.hpp"

namespace casty::detail {

/// This close to a time limit, an attempt waits neither for the next owner nor for a former one.
inline constexpr wall_ms hand_off_time = 4000;

/// This node's ownership of the shard of a call. An actor outside of shards never loses its calls.
class call_owner {
 public:
  call_owner() = default;
  explicit call_owner(const std::shared_ptr<const fencing_token>& token) noexcept
      : token_(token), process_(token == nullptr ? 0 : storage_of(*token).wakes().process()) {}

  [[nodiscard]] bool is_sharded() const noexcept { return process_ != 0; }
  [[nodiscard]] std::uint64_t process() const noexcept { return process_; }
  [[nodiscard]] bool has_ended() const noexcept {
    const auto token = token_.lock();
    return token == nullptr ? is_sharded() : storage_of(*token).wakes().is_gone();
  }
  [[nodiscard]] bool lacks_lease() const noexcept {
    const auto token = token_.lock();
    return token != nullptr && !token->host->has_lease();
  }
  [[nodiscard]] bool has_peers() const {
    const auto token = token_.lock();
    return token != nullptr && storage_of(*token).wakes().has_peers();
  }

 private:
  std::weak_ptr<const fencing_token> token_;
  std::uint64_t process_ = 0;
};

/// Permits one attempt, unless the call has an attempt or a reply already. It follows a commit.
struct call_offer {
  std::string reminder_key;
  std::string entity;  // its id
  stored_message call;
  wall_ms began = 0;
  wall_ms valid_until = 0;
  wall_ms deadline = never_due;  // for the beginning of attempts
  bool is_first = false;         // so no other process can have tried the call
  call_owner owner = {};
  std::optional<stored_message> unanswered = {};  // the outcome, once the time limit is over
  // Of a first offer whose command precedes a stop, until the runner has looked for a slot.
  std::shared_ptr<node_calls> stop_delay = {};
};

enum class call_news : std::uint8_t {
  is_closed,       ///< by the program or by an operator
  runs_elsewhere,  ///< a former owner still has an attempt or a reply
};
struct call_notice {
  std::string reminder_key;
  call_news news = call_news::is_closed;
};

}  // namespace casty::detail
