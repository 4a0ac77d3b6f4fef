/// @file
/// Collects the state, the last events and the stored messages of an entity, for an operator or a
/// test.
#pragma once

#include <cstddef>

#include "persistence/detail/entity_state.hpp"
#include "persistence/messages/work_listing.hpp"

namespace casty::detail {

/// Keeps a reply below the limit of a message between nodes.
class entity_view {
 public:
  /// @param is_whole  For a test: all events, and no limit of bytes.
  explicit entity_view(bool is_whole) noexcept;

  /// The entity is current, and its batch is closed.
  [[nodiscard]] task<void> add_state_and_events(entity_state& state, work_listing& to);
  [[nodiscard]] shown_value shown(const wire::type_label& type, byte_view bytes);

 private:
  bool is_whole_;
  std::size_t bytes_left_;
};

}  // namespace casty::detail
