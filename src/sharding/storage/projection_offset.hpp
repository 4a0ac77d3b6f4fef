/// @file
/// The stored offset of one projection in one part: the number of a snapshot. A journal keeps the
/// highest number, so a former owner cannot lower it.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "casty/actor.hpp"
#include "casty/persistence/journal.hpp"
#include "wire/fixed_name.hpp"

namespace casty::sharding {

/// Positions of different origins cannot be compared.
struct position_origin {
  std::uint64_t import_id = 0;   // see `part_status`
  std::uint64_t loss_epoch = 0;  // of the newest mark of a loss, or of a change of the history

  friend bool operator==(const position_origin&, const position_origin&) = default;
};

/// The state of that snapshot. New fields come last.
struct offset_state {
  static constexpr fixed_name stored_name{"casty.position_origin"};

  std::uint64_t import_id = 0;
  std::uint64_t loss_epoch = 0;
  std::uint64_t marker = 0;      // see projection_marks.hpp
  std::uint64_t last_event = 0;  // see `handled_events`
};

/// The events up to a position are handled, and their results are durable.
struct handled_events {
  std::uint64_t position = 0;
  std::uint64_t marker = 0;      // the last one among them: see projection_marks.hpp
  std::uint64_t last_event = 0;  // the `identity_of_event` at the position; 0: unknown
};

/// The tasks throw `casty::error` with the failure of the journal.
class projection_offset {
 public:
  projection_offset(detail::cell* self, journal store, std::string entity) noexcept
      : self_(self), store_(std::move(store)), entity_(std::move(entity)) {}

  /// Deletes an offset of another origin.
  [[nodiscard]] task<void> load(std::uint64_t import_id);
  [[nodiscard]] task<void> save(handled_events handled);
  /// Deletes the offset, so that the projection begins again, also under the next owner.
  [[nodiscard]] task<void> discard();

  [[nodiscard]] const position_origin& origin() const noexcept { return origin_; }
  [[nodiscard]] std::optional<std::uint64_t> stored() const noexcept { return stored_; }
  [[nodiscard]] std::uint64_t marker() const noexcept { return marker_; }
  [[nodiscard]] std::uint64_t last_event() const noexcept { return last_event_; }

 private:
  [[nodiscard]] task<void> write(const handled_events& handled, std::uint32_t keep) const;

  detail::cell* self_;
  journal store_;
  std::string entity_;
  position_origin origin_;
  std::optional<std::uint64_t> stored_;
  std::uint64_t marker_ = 0;
  std::uint64_t last_event_ = 0;
};

}  // namespace casty::sharding
