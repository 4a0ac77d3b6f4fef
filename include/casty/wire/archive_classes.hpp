/// @file
/// `output_archive` and `input_archive`: the state of a value while it is written or read. Include
/// `casty/wire/archive.hpp`, which adds the serialization functions of the supported types.
///
/// Includes cereal.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <type_traits>
#include <utility>
#include <vector>

#include <cereal/cereal.hpp>

#include "casty/wire/bytes.hpp"
#include "casty/wire/detail/cereal_functions.hpp"
#include "casty/wire/detail/class_versions.hpp"
#include "casty/wire/detail/object_tracker.hpp"
#include "casty/wire/detail/special_types.hpp"
#include "casty/wire/shared_objects.hpp"

namespace casty::wire {

/// Maximum nesting depth of structs. Both sides reject deeper values, because decoding them could
/// overflow the stack of the reader.
inline constexpr unsigned nesting_max = 128;

class field_plan;  // the fields and enumerators in which another program's type differs

namespace detail {

[[nodiscard]] std::uint64_t common_fields(const field_plan& plan, std::uint64_t key,
                                          std::uint64_t known) noexcept;

// @throws  `casty::error` with schema_mismatch if the next variant holds an alternative that only
//          the other schema has.
void check_alternative(const field_plan& plan, byte_reader next, std::size_t known);

// An enum whose enumerators may have other values in another program.
template <class Type>
concept numbered_enum = fixed_enum<Type> && !std::is_same_v<Type, std::byte>;

// Identifies such an enum in a `field_plan`.
template <class Type>
inline constexpr std::uint64_t enum_key_of = 0;
template <numbered_enum Enum>
inline constexpr std::uint64_t enum_key_of<Enum> =
    wire::fingerprint_of_text(meta::detail::pretty<Enum>());

// These return the value that an enumerator has in this program, and in the other one of `plan`.
// They throw `casty::error` with schema_mismatch if that program lacks the enumerator.
[[nodiscard]] std::int64_t local_enumerator(const field_plan& plan, std::uint64_t key,
                                            std::int64_t other);
[[nodiscard]] std::int64_t other_enumerator(const field_plan& plan, std::uint64_t key,
                                            std::int64_t local);

[[noreturn]] void throw_too_deep();
[[noreturn]] void throw_not_shareable();
[[noreturn]] void throw_other_fields(const byte_reader& reader, std::uint64_t stored,
                                     std::uint64_t known);

// Created on demand, because few archives need it.
shared_objects& made(std::unique_ptr<shared_objects>& objects);

// The state that both archives keep for the serialization functions of a user's classes.
struct function_state {
  object_tracker tracker;
  bool is_running = false;         // also for the values within such a class
  std::size_t reserved_bytes = 0;  // for vectors, since the outermost function began
};

// Exists while a serialization function of a user's class runs.
class own_function_scope {
 public:
  explicit own_function_scope(function_state& state) noexcept
      : state_(state), is_outermost_(!std::exchange(state.is_running, true)) {}
  own_function_scope(const own_function_scope&) = delete;
  own_function_scope& operator=(const own_function_scope&) = delete;
  ~own_function_scope() {
    if (is_outermost_) {
      state_.is_running = false;
      state_.reserved_bytes = 0;
    }
  }

  [[nodiscard]] bool is_outermost() const noexcept { return is_outermost_; }

 private:
  function_state& state_;
  bool is_outermost_;
};

}  // namespace detail

class message_writer;
class ref_resolver;  // defined by the layer that sends between nodes

/// Serializes values. Like in every archive of cereal, an object behind several `shared_ptr`s is
/// written once.
class output_archive : public cereal::OutputArchive<output_archive> {
 public:
  // Not inline, because the containers of cereal would be compiled for each source file.
  output_archive();
  ~output_archive() override;

  /// Writes values, with their `casty::stored_as` or with the functions that cereal would choose.
  template <class Type>
  output_archive& operator()(Type&& value) {
    using plain = std::remove_const_t<std::remove_reference_t<Type>>;
    if constexpr (detail::special_type<plain>) {
      detail::process_special(*this, value);
    } else if constexpr (detail::has_only_free_save<output_archive, plain>) {
      using cereal::epilogue, cereal::prologue;
      prologue(*this, value);
      (void)CEREAL_SAVE_FUNCTION_NAME(*this, static_cast<const plain&>(value));
      epilogue(*this, value);
    } else if constexpr (detail::written_with_version<output_archive, plain>) {
      using cereal::epilogue, cereal::prologue;
      prologue(*this, value);
      detail::write_with_version(*this, value);
      epilogue(*this, value);
    } else if constexpr (detail::numbered_enum<plain>) {
      plain written = value;
      if (value_.plan != nullptr) [[unlikely]] {
        written = static_cast<plain>(detail::other_enumerator(
            *value_.plan, detail::enum_key_of<plain>, static_cast<std::int64_t>(value)));
      }
      OutputArchive::operator()(written);
    } else {
      OutputArchive::operator()(static_cast<Type&&>(value));
    }
    return *this;
  }
  template <class... Types>
    requires(sizeof...(Types) > 1)
  output_archive& operator()(Types&&... values) {
    return ((*this)(static_cast<Types&&>(values)), ...);
  }
  template <class Type>
  output_archive& operator&(Type&& value) {
    return (*this)(static_cast<Type&&>(value));
  }
  template <class Type>
  output_archive& operator<<(Type&& value) {
    return (*this)(static_cast<Type&&>(value));
  }
  /// Writes the data in `cereal::defer` now. Without this call, the data follows the outermost
  /// class that has its own serialization functions.
  void serializeDeferments() { functions_.tracker.process_all(); }

  /// Starts a value.
  void begin(byte_buffer& to, message_writer* message = nullptr) noexcept {
    value_ = {&to, message, 0};
  }
  /// The value that is being written.
  struct value_state {
    byte_buffer* to = nullptr;
    message_writer* message = nullptr;
    unsigned depth = 0;
    bool is_stored = false;            // see `encode_stored`
    const field_plan* plan = nullptr;  // omits the fields that the reader does not know
  };
  [[nodiscard]] value_state& value() noexcept { return value_; }
  [[nodiscard]] byte_buffer& bytes() noexcept { return *value_.to; }
  /// Null if the value is not part of a message for another node.
  [[nodiscard]] message_writer* message() noexcept { return value_.message; }
  void enter() {
    if (++value_.depth > nesting_max) [[unlikely]] {
      detail::throw_too_deep();
    }
  }
  void leave() noexcept { --value_.depth; }
  /// Writes and returns the number of fields that follow, out of `known` ones.
  [[nodiscard]] std::uint64_t write_fields(std::uint64_t key, std::uint64_t known) {
    if (value_.plan != nullptr) [[unlikely]] {
      known = detail::common_fields(*value_.plan, key, known);
    }
    value_.to->append_varint(known);
    return known;
  }
  // As in cereal, only the first object of a class has the class version.
  void write_version_once(std::size_t type_hash, std::uint32_t version);

  [[nodiscard]] detail::function_state& functions() noexcept { return functions_; }
  [[nodiscard]] detail::object_tracker& tracker() noexcept { return functions_.tracker; }
  [[nodiscard]] detail::shared_objects& shared() { return detail::made(shared_); }
  // Hides the function of cereal with the same name, which cereal calls.
  [[nodiscard]] std::uint32_t registerSharedPointer(const std::shared_ptr<const void>& object);

 private:
  value_state value_;
  std::unique_ptr<detail::shared_objects> shared_;
  detail::function_state functions_;
  std::vector<std::size_t> versioned_types_;
};

/// Determines whether bytes with fewer fields than the type are accepted. Missing fields then keep
/// their default values.
enum class missing_fields : std::uint8_t {
  refused,
  defaulted,
  /// For bytes that casty has made from JSON, which can omit a field in the middle of a struct.
  /// Each field beyond the struct's count begins with a `bool`, and has a value only if it is true.
  marked,
};

/// Deserializes values.
class input_archive : public cereal::InputArchive<input_archive> {
 public:
  input_archive();
  ~input_archive() override;

  /// Reads values, with their `casty::stored_as` or with the functions that cereal would choose.
  template <class Type>
  input_archive& operator()(Type&& value) {
    using plain = std::remove_reference_t<Type>;
    if constexpr (detail::special_type<std::remove_const_t<plain>>) {
      detail::process_special(*this, value);
    } else if constexpr (detail::has_only_free_load<input_archive, plain>) {
      using cereal::epilogue, cereal::prologue;
      prologue(*this, value);
      (void)CEREAL_LOAD_FUNCTION_NAME(*this, value);
      epilogue(*this, value);
    } else {
      InputArchive::operator()(static_cast<Type&&>(value));
      if constexpr (detail::numbered_enum<plain>) {
        if (value_.plan != nullptr) [[unlikely]] {
          value = static_cast<plain>(detail::local_enumerator(
              *value_.plan, detail::enum_key_of<plain>, static_cast<std::int64_t>(value)));
        }
      }
    }
    return *this;
  }
  template <class... Types>
    requires(sizeof...(Types) > 1)
  input_archive& operator()(Types&&... values) {
    return ((*this)(static_cast<Types&&>(values)), ...);
  }
  template <class Type>
  input_archive& operator&(Type&& value) {
    return (*this)(static_cast<Type&&>(value));
  }
  template <class Type>
  input_archive& operator>>(Type&& value) {
    return (*this)(static_cast<Type&&>(value));
  }
  /// Reads the data in `cereal::defer` now. Without this call, the data follows the outermost
  /// class that has its own serialization functions.
  void serializeDeferments() { functions_.tracker.process_all(); }

  /// Starts a value.
  void begin(byte_view from, missing_fields missing = missing_fields::refused,
             ref_resolver* refs = nullptr) noexcept {
    value_ = {byte_reader(from), refs, 0, missing};
  }
  struct value_state {
    byte_reader from{{}};
    ref_resolver* refs = nullptr;
    unsigned depth = 0;
    missing_fields missing = missing_fields::refused;
    bool is_stored = false;            // see `decode_stored`
    const field_plan* plan = nullptr;  // skips the fields that only the writer knows
  };
  [[nodiscard]] value_state& value() noexcept { return value_; }
  [[nodiscard]] byte_reader& bytes() noexcept { return value_.from; }
  [[nodiscard]] ref_resolver* refs() noexcept { return value_.refs; }
  void enter() {
    if (++value_.depth > nesting_max) [[unlikely]] {
      value_.from.throw_bad("nested too deep");
    }
  }
  void leave() noexcept { --value_.depth; }
  /// Returns the number of stored fields. Only with a plan, it may be above `known`.
  [[nodiscard]] std::uint64_t read_fields(std::uint64_t known) {
    const std::uint64_t stored = value_.from.read_varint();
    if (stored != known) [[unlikely]] {
      if (stored > known ? value_.plan == nullptr : value_.missing == missing_fields::refused) {
        detail::throw_other_fields(value_.from, stored, known);
      }
    }
    return stored;
  }
  // True if the bytes have a value for the next field. `left` is the rest of the struct's count.
  [[nodiscard]] bool begin_field(std::uint64_t& left) {
    if (left == 0) [[unlikely]] {
      return begin_uncounted_field();
    }
    --left;
    return true;
  }
  [[nodiscard]] bool begin_uncounted_field();
  /// Skips the fields from `known` to `stored`, after the known ones were read.
  void skip_fields(std::uint64_t key, std::uint64_t known, std::uint64_t stored);
  // Reads a `cereal::SizeTag`. The caller may allocate that many elements, so the tag is limited by
  // the remaining bytes. Within a class's own functions, it may count their bits.
  [[nodiscard, gnu::always_inline]] std::size_t read_size_tag() {
    const std::uint64_t size = value_.from.read_varint();
    if (size > value_.from.left()) [[unlikely]] {
      check_count_of_bits(size);
    }
    return static_cast<std::size_t>(size);
  }
  // A map or set has dropped an element. Two keys in JSON can differ only in a default.
  void check_repeated_key() const;
  // The capacity to reserve for the vector that follows, within a class's own functions.
  [[nodiscard]] std::size_t capacity_for_vector(std::size_t element_size);

  [[nodiscard]] detail::function_state& functions() noexcept { return functions_; }
  [[nodiscard]] detail::object_tracker& tracker() noexcept { return functions_.tracker; }
  [[nodiscard]] detail::shared_objects& shared() { return detail::made(shared_); }
  // Hide the functions of cereal with the same names, which cereal calls.
  void registerSharedPointer(std::uint32_t number, std::shared_ptr<void> made);
  [[nodiscard]] std::shared_ptr<void> getSharedPointer(std::uint32_t number);

 private:
  void check_count_of_bits(std::uint64_t count) const;

  value_state value_;
  std::unique_ptr<detail::shared_objects> shared_;
  detail::function_state functions_;
};

}  // namespace casty::wire
