/// @file
/// `part_values::with_times` in protocol 7, where it is the second name "times" of a `history`.
#pragma once

#include "sharding/storage/part_messages.hpp"

namespace casty::sharding::compat {

[[nodiscard]] inline part_values history_for_older_host(part_values request) {
  if (request.with_times) {
    request.names.emplace_back("times");
  }
  return request;
}

[[nodiscard]] inline part_values history_from_older_reader(part_values request) {
  request.with_times = request.with_times || request.names.size() > 1;
  return request;
}

}  // namespace casty::sharding::compat
