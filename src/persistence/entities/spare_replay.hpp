/// @file
/// `spare_replay`: applies the events of an entity to a separate state, while the entity may run.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "casty/core/task.hpp"
#include "casty/persistence/detail/entity_kind.hpp"

namespace casty::detail {

/// The place from which an actor other than the entity reads its events.
struct replay_source {
  cell* reader;
  entity_instance instance;
  journal store;
  /// Comes before each load. It throws to end the work.
  std::function<task<void>()> pause;
  /// Comes between two replays that must agree. It may let the clocks advance.
  std::function<task<void>()> separate_replays;
};

/// It writes nothing, and discards the messages that event handlers send.
///
/// @thread  The thread of the reader.
class spare_replay {
 public:
  /// @param source  Outlives this object.
  explicit spare_replay(const replay_source& source);

  /// Continues up to this record. False if no state follows from the events: some are deleted,
  /// damaged or unknown, have fields of a later program, or make their handler throw.
  ///
  /// @throws  `casty::error` with another failure of the journal.
  [[nodiscard]] task<bool> continue_to(std::uint64_t last);
  /// Encodes and decodes the state, as a restart would. False if that fails.
  [[nodiscard]] bool reload();

  [[nodiscard]] std::uint64_t sequence() const noexcept { return sequence_; }
  /// The oldest record that it has read; the earlier ones were erased. 0 before the first one.
  [[nodiscard]] std::uint64_t first() const noexcept { return first_; }
  [[nodiscard]] const void* state() const noexcept { return entity_->state(); }
  /// The exception of the handler or the decoder that has ended the replay; otherwise empty.
  [[nodiscard]] const std::string& failure() const noexcept { return failure_; }

 private:
  [[nodiscard]] bool apply(const event_page& page, std::uint64_t last);
  [[nodiscard]] bool apply(const stored_value& event);

  const replay_source* source_;
  std::shared_ptr<entity_base> entity_;
  std::uint64_t first_ = 0;
  std::uint64_t sequence_ = 0;
  std::string failure_;
};

}  // namespace casty::detail
