/// @file
/// Compares copies of a stream by their lists of epochs.
///
/// @source  Kafka's KIP-101 and KIP-279: a replica truncates by epochs, not by its own mark.
#pragma once

#include <cstdint>

#include "persistence/streams/stream_record.hpp"

namespace casty::replication {

using streams::copy_state;
using streams::store_id;
using streams::stream_position;

[[nodiscard]] stream_position last_position(const copy_state& copy) noexcept;
/// An incomplete copy lacks confirmed records. They may replace records in its gaps.
[[nodiscard]] bool is_complete(const copy_state& copy) noexcept;
[[nodiscard]] bool contains(const copy_state& copy, stream_position position) noexcept;
/// The index up to which both copies have the same history.
[[nodiscard]] std::uint64_t common_index(const copy_state& left, const copy_state& right) noexcept;
/// Whether `copy` has confirmed records of entities that `other` lacks.
[[nodiscard]] bool has_confirmed_beyond(const copy_state& copy, const copy_state& other) noexcept;
/// Whether no entity has ever stored a record in the copy.
[[nodiscard]] bool is_blank(const copy_state& copy) noexcept;
/// Whether `copy` has records of entities that `other` lacks, and that are not known to be void.
[[nodiscard]] bool is_other_history(const copy_state& copy, const copy_state& other) noexcept;
/// The epoch of the first record of `copy` that `other` lacks. It numbers such a history.
[[nodiscard]] std::uint64_t parting_epoch(const copy_state& copy, const copy_state& other) noexcept;
/// Whether the numbers can be those of a copy.
[[nodiscard]] bool is_possible(const copy_state& copy) noexcept;

}  // namespace casty::replication
