/// @file
/// The bytes of stream records, in messages and in files. A sequence of records contains the label
/// of each type once, where the type first occurs.
#pragma once

#include <string>
#include <vector>

#include "casty/wire/bytes.hpp"
#include "persistence/streams/stream_record.hpp"

namespace casty::streams {

/// Appends the size of a text or a sequence of bytes, and then its content.
template <class Bytes>
void append_sized(wire::byte_buffer& to, const Bytes& bytes) {
  to.append_varint(bytes.size());
  to.append(bytes.data(), bytes.size());
}
/// The reverse of `append_sized`. It reuses the memory of `bytes`.
template <class Bytes>
void read_sized(wire::byte_reader& from, Bytes& bytes) {
  bytes.resize(from.read_count());
  from.read(bytes.data(), bytes.size());
}

/// These two read a varint, and throw `casty::error` with corrupt if it is too great.
[[nodiscard]] std::uint64_t read_up_to(wire::byte_reader& from, std::uint64_t limit);
[[nodiscard]] std::uint32_t read_small_number(wire::byte_reader& from);

/// The fields that only one kind of record has. They share one number in its bytes.
struct kind_fields {
  std::uint32_t keep = 0;  // of a snapshot
  commit_time time = {};   // of events; unknown outside of the years 2020 to 2155

  [[nodiscard]] static std::uint32_t encode(const stream_record& record) noexcept;
  [[nodiscard]] static kind_fields decode(record_kind kind, std::uint32_t number) noexcept;
};

/// True if the numbers of a record fit its kind. The decoder refuses other records.
[[nodiscard]] bool is_possible(const stream_record& record);

class record_encoder {
 public:
  void append(wire::byte_buffer& to, const stream_record& record);
  /// Gives a type the next number, so that records omit its label. The decoder needs the same
  /// calls. False if the type has a number already.
  [[nodiscard]] bool add_type(const stored_type& type);
  /// Begins another sequence.
  void clear() noexcept { types_.clear(); }

 private:
  void append_type(wire::byte_buffer& to, const stored_type& type);

  std::vector<stored_type> types_;
};

/// Reads the records of one sequence, in order.
class record_decoder {
 public:
  /// @throws  `casty::error` with corrupt.
  [[nodiscard]] record_ptr read(wire::byte_reader& from);
  void add_type(const stored_type& type) { types_.push_back(type); }
  /// Begins another sequence.
  void clear() noexcept;

 private:
  [[nodiscard]] stored_type read_type(wire::byte_reader& from);

  std::vector<stored_type> types_;
  // Of the last sequence that had types. The table of all labels would cost a hash and a lock.
  std::vector<stored_type> former_types_;
  std::string name_;  // these two keep their memory for the next label
  std::string description_;
};

}  // namespace casty::streams
