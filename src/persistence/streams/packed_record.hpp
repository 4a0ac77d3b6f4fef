/// @file
/// `packed_record`: a stream record as a copy in memory keeps it. These bytes are never stored or
/// sent.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <span>
#include <utility>
#include <vector>

#include "casty/wire/bytes.hpp"
#include "persistence/streams/stream_record.hpp"

namespace casty::streams {

/// Numbers stand for the entity and the types.
///
/// @cost  24 bytes, and one allocation if its numbers and values need more than 15 bytes.
class packed_record {
 public:
  struct head {
    record_kind kind;
    bool is_large;
    std::size_t entity;
    std::uint64_t number;
    std::uint32_t keep;
    commit_time time;
    std::size_t value_count;

    [[nodiscard]] std::uint64_t last_sequence() const noexcept { return number + value_count; }
  };

  /// Of a large record, only the head is packed. Sharing its values is cheaper than copying them.
  [[nodiscard]] static bool is_large(const stream_record& record) noexcept {
    return bytes_of(record) > small_bytes_max;
  }

  /// @param types  Gets the types that it lacks.
  packed_record(const stream_record& record, std::size_t entity, std::vector<stored_type>& types);
  packed_record(const packed_record& other) : index_(other.index_) { keep(other.bytes()); }
  packed_record(packed_record&& other) noexcept
      : index_(other.index_), place_(other.place_), size_(std::exchange(other.size_, 0)) {}
  packed_record& operator=(packed_record other) noexcept {
    index_ = other.index_;
    std::swap(place_, other.place_);
    std::swap(size_, other.size_);
    return *this;
  }
  ~packed_record() { clear(); }

  [[nodiscard]] std::uint64_t index() const noexcept { return index_; }
  [[nodiscard]] bool empty() const noexcept { return size_ == 0; }
  /// Only the index stays.
  void clear() noexcept;

  [[nodiscard]] head read_head() const;
  /// Unless the record is large, sets all fields of `to` but the entity, and reuses its memory.
  [[nodiscard]] head unpack(std::span<const stored_type> types, stream_record& to) const;

 private:
  static constexpr std::size_t small_bytes_max = 4096;
  static constexpr std::uint8_t on_heap = UINT8_MAX;

  [[nodiscard]] byte_view bytes() const noexcept;
  void keep(byte_view packed);

  std::uint64_t index_;
  std::array<std::byte, 15> place_ = {};  // the bytes, or their address and their size
  std::uint8_t size_ = 0;                 // or `on_heap`
};

}  // namespace casty::streams
