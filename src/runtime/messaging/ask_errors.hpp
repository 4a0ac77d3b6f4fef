/// @file
/// Describes actors and requests for the texts of errors.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "casty/runtime/ask.hpp"
#include "casty/runtime/detail/explained_reply.hpp"
#include "runtime/state/cell.hpp"

namespace casty::detail {

/// Also finds the path of an actor that has stopped, if it had a name and few others have stopped
/// since.
[[nodiscard]] std::string path_text_of(const actor_handle& actor);

/// Like `path_text_of`, but ends with the id of an entity even if that is not a name.
[[nodiscard]] std::string shown_path_of(system_services& system, const actor_handle& actor);

/// True if the receiver has given this failure in place of a reply.
[[nodiscard]] inline bool is_given(const ask_failure& failure) noexcept {
  return failure.facts == static_cast<std::uint8_t>(failure_cause::given);
}

struct awaited_reply {
  std::string text = {};                   // "GetBalance to /user/account"
  actor_key receiver = {};                 // of an entity: the actor of its shard
  std::optional<std::string> entity = {};  // the beginning of its id
  std::vector<awaited_reply> parts = {};   // see `describe_needed_parts`
};
/// @thread  The asker's.
[[nodiscard]] awaited_reply describe_awaited(system_services& system, const ask_state* block);

/// Stores the reason why another node cannot be reached. Errors of lookups that time out contain
/// the reason, until an empty one is stored.
/// @thread  Any.
void note_unreachable(std::string_view node, std::string_view reason);

/// The place of the entities behind a local actor.
struct receiver_text {
  std::string place;     // "'accounts' on 10.0.0.1:25520"
  std::string obstacle;  // the reason why they may not reply; empty: none is known
};
/// Errors of asks to `actor` contain the result of `describe` in place of the path of the actor,
/// until an empty function is stored.
/// @thread  Any. That also applies to `describe`.
void describe_receiver(const actor_handle& actor, std::function<receiver_text()> describe);
/// Empty texts if the actor has no description.
[[nodiscard]] receiver_text description_of_receiver(const actor_handle& actor);

}  // namespace casty::detail
