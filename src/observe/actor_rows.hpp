/// @file
/// Describes living actors, on their workers or from outside.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "runtime/messaging/ask_errors.hpp"
#include "runtime/scheduler/census.hpp"
#include "runtime/scheduler/worker_pool.hpp"

namespace casty::observe {

/// True for the message within which a synchronous performer runs.
[[nodiscard]] bool is_attempt_of_call(std::string_view message) noexcept;

struct actor_row {
  detail::actor_key key = {};
  detail::actor_key parent = {};
  std::string path = {};  // as `actor_ref::path` has it
  std::string name = {};  // the last step of the path, or the id of an entity
  std::string_view state = {};
  std::string activity = {};           // "awaits the journal (persist)"
  std::optional<double> seconds = {};  // since the activity has begun
  std::uint64_t mailbox = 0;
  std::uint64_t stash = 0;
  std::uint64_t children = 0;
  unsigned worker = 0;
  bool is_in_cycle = false;
  bool is_entity = false;
  bool is_performer = false;
  bool awaits_journal = false;
  detail::awaited_reply awaited = {};

  /// The path with the id of an entity. A performer has only its name, with the call and entity.
  [[nodiscard]] std::string shown_path() const;
};

[[nodiscard]] std::string json_of(const actor_row& row);
[[nodiscard]] std::string json_of(std::span<const actor_row> rows);

/// The first `count` items, or all if there are fewer.
template <class Item>
[[nodiscard]] std::span<const Item> at_most(std::size_t count, const std::vector<Item>& items) {
  return std::span(items).first(std::min(items.size(), count));
}

// On the worker of the actor.

/// Nothing for an actor without a name, unless it is an entity.
[[nodiscard]] std::optional<std::string> name_of(detail::worker& worker, const detail::cell& actor);
/// The time for which a handler has been suspended; nothing if that is unknown.
[[nodiscard]] std::optional<double> seconds_waited(detail::worker& worker,
                                                   const detail::cell& actor);
[[nodiscard]] actor_row row_of(detail::worker& worker, const detail::cell& actor,
                               std::uint64_t mailbox);

// On other threads.

struct census_result {
  bool is_complete = true;
  /// The actors whose handlers keep their workers from taking part.
  std::vector<actor_row> running;
};
/// Waits for a census of all workers, as long as it makes progress, but at most for 2 s.
[[nodiscard]] census_result take_census(detail::worker_pool& system, detail::census::visitor visit);
/// The actor whose handler has kept a worker from its inbox for 200 ms.
[[nodiscard]] std::optional<actor_row> blocker_of(detail::worker& worker);

}  // namespace casty::observe
