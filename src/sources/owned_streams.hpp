/// @file
/// Breaks the streams that would keep the entities of a shard from moving.
#pragma once

#include <cstdint>
#include <map>
#include <string_view>
#include <utility>

#include "casty/core/ref.hpp"

namespace casty::detail {

class source_side;

/// Lists a side under the topmost ancestor of the actor that has opened it, until its destruction.
///
/// @thread  Any, like the next function.
class owned_stream {
 public:
  owned_stream(const actor_handle& opener, source_side& side);
  owned_stream(const owned_stream&) = delete;
  owned_stream& operator=(const owned_stream&) = delete;
  ~owned_stream();

  using table = std::multimap<std::pair<const cell*, std::uint32_t>, source_side*>;

 private:
  table::iterator entry_;
};

/// Breaks the open streams that the descendants of an actor without a parent have opened.
///
/// @returns  False if there was none.
bool break_streams_below(const actor_handle& top, std::string_view reason);

}  // namespace casty::detail
