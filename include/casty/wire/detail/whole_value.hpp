/// @file
/// The steps before and after the fields of a value: choosing an archive, translating cereal's
/// errors, and checking the end of the bytes. They are compiled once, not for each type.
///
/// Includes cereal.
#pragma once

#include <optional>
#include <string_view>

#include "casty/wire/archive.hpp"
#include "casty/wire/bytes.hpp"

namespace casty::wire::detail {

// The source from which bytes are read. Stored bytes are trusted more than a peer's.
enum class origin : bool { peer, storage };

struct value_kind {
  std::string_view name;  // for errors
  // cereal's part of an archive has several containers, whose construction takes longer than the
  // encoding of a small message. Only a type's own serialization functions use these containers,
  // so all other types share the archive of their thread.
  bool needs_new_archive = false;
};

using value_writer = void (*)(output_archive& to, const void* value);

// Writes `value` with an archive that begins in `state`.
void write_value(const output_archive::value_state& state, const value_kind& kind,
                 value_writer write, const void* value);

// Appends `value` to `to`. If the function throws, `to` is unchanged.
void encode_value(byte_buffer& to, origin read_from, const value_kind& kind, value_writer write,
                  const void* value);

// Provides the archive from which one value is read.
class value_reading {
 public:
  value_reading(const value_kind& kind, byte_view from, missing_fields missing, origin read_from,
                const field_plan* plan, ref_resolver* refs);
  value_reading(const value_reading&) = delete;
  value_reading& operator=(const value_reading&) = delete;
  ~value_reading();

  [[nodiscard]] input_archive& archive() noexcept { return archive_; }
  // @throws  `casty::error` with corrupt if bytes are left.
  void end() const {
    if (archive_.bytes().left() != 0) [[unlikely]] {
      throw_left_over();
    }
  }
  // Throws the failure as a `casty::error` with corrupt.
  [[noreturn]] void fail(const cereal::Exception& failure) const;

 private:
  [[noreturn]] void throw_left_over() const;

  const value_kind& kind_;
  std::optional<input_archive> new_archive_;
  input_archive& archive_;
  // Hash functions and comparisons may use the codec while a table is read. The outer value then
  // continues in this state.
  input_archive::value_state outer_;
};

}  // namespace casty::wire::detail
