/// @file
/// Encodes the events of a command. Each thread keeps the memory of an earlier command for this.
#pragma once

#include <cstddef>
#include <vector>

#include "casty/persistence/journal.hpp"

namespace casty::detail {

/// `records` is empty.
void reserve_records(std::vector<stored_value>& records, std::size_t count);
void add_encoded(std::vector<stored_value>& records, stored_type type, byte_view bytes);
/// Empties `records`, and may keep their memory for the next command on this thread.
void recycle_records(std::vector<stored_value>& records) noexcept;

template <class Event>
void add_record(std::vector<stored_value>& records, const Event& event) {
  thread_local wire::byte_buffer buffer;
  buffer.clear();
  wire::encode_stored(buffer, event);
  detail::add_encoded(records, stored_type::of<Event>(), buffer.view());
}

}  // namespace casty::detail
