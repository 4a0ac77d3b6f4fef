/// @file
/// Lists the schemas of all types that a program serializes, as a text for version control, and
/// tells whether the program is compatible with the text of an earlier release.
///
/// Includes cereal.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "casty/core/protocol.hpp"
#include "casty/wire/codec.hpp"
#include "casty/wire/detail/names.hpp"

namespace casty::wire {

/// Protocols, or single types, that nodes send to each other. Replies are part of their requests.
template <class... Protocols>
struct sent {};
/// Protocols of events, states with snapshots, values of distributed data, and the messages of
/// reminders and outboxes.
template <class... Protocols>
struct stored {};

/// From the best to the worst.
enum class compatibility : std::uint8_t {
  same,
  compatible,   ///< both programs read the bytes of the other one
  no_rollback,  ///< the earlier program cannot read all that this one writes
  broken,       ///< this program cannot read all that the earlier one writes
};

[[nodiscard]] std::string_view to_string(compatibility verdict) noexcept;

struct lock_finding {
  std::string type;
  compatibility verdict = compatibility::same;
  std::string reason;  ///< names the field; "here" is this program, and "there" is the lock
};

namespace detail {

// The encoded `schema<Type>::sample()`.
struct locked_sample {
  std::string_view description;
  std::vector<std::byte> bytes;
};

struct locked_type {
  bool is_stored = false;
  bool is_exact = false;
  bool (*is_titled)(std::string_view name) = nullptr;
  type_label label;
  spelling spelled;
  const type_names* names = nullptr;
  const locked_type* older = nullptr;  // the argument of the upcaster
};

struct locked_program {
  std::vector<const locked_type*> types;
  std::vector<locked_sample> samples;

  // As an output for a description.
  void put(std::string_view /*text*/) const noexcept {}
  template <class Struct>
  void meet() {
    if constexpr (requires { schema<Struct>::sample(); }) {
      byte_buffer bytes;
      wire::encode_stored<Struct>(bytes, schema<Struct>::sample());
      samples.push_back({description_of<Struct>, {bytes.view().begin(), bytes.view().end()}});
    }
  }
};

template <class Type>
inline constexpr locked_type locked_as_sent{
    false,
    is_exact<Type>,
    [](std::string_view name) { return name == label_name_of<Type>; },
    {label_name_of<Type>, version_of<Type>, description_of<Type>},
    spelling_of<Type>,
    &names_of<Type>::value};

template <class Type>
inline constexpr locked_type locked_as_stored{true, is_exact<Type>, &wire::is_titled<Type>,
                                              label_of<Type>, spelling_of<Type>,
                                              &names_of<Type>::value};
template <upcasted Type>
inline constexpr locked_type locked_as_stored<Type>{true, is_exact<Type>, &wire::is_titled<Type>,
                                                    label_of<Type>, spelling_of<Type>,
                                                    &names_of<Type>::value,
                                                    &locked_as_stored<older_of<Type>>};

template <bool IsStored, class... Types>
void lock_types(locked_program& program, meta::type_list<Types...> /*types*/) {
  if constexpr (IsStored) {
    program.types.insert(program.types.end(), {&locked_as_stored<Types>...});
  } else {
    program.types.insert(program.types.end(), {&locked_as_sent<Types>...});
  }
  // A list, because clang limits a fold to 256 operands.
  (void)std::initializer_list<int>{(detail::describe<Types>(program), 0)...};
}

template <class Protocol>
struct lock_part {
  static void add_to(locked_program& program) {
    detail::lock_types<false>(program, messages_of<Protocol>{});
  }
};
template <class... Protocols>
struct lock_part<sent<Protocols...>> {
  static void add_to(locked_program& program) { (lock_part<Protocols>::add_to(program), ...); }
};
template <class... Protocols>
struct lock_part<stored<Protocols...>> {
  static void add_to(locked_program& program) {
    (detail::lock_types<true>(program, messages_of<Protocols>{}), ...);
  }
};

template <class Part>
inline constexpr bool has_role = false;
template <class... Protocols>
inline constexpr bool has_role<sent<Protocols...>> = true;
template <class... Protocols>
inline constexpr bool has_role<stored<Protocols...>> = true;

template <class... Parts>
[[nodiscard]] locked_program program_of() {
  locked_program program;
  (lock_part<Parts>::add_to(program), ...);
  return program;
}

[[nodiscard]] std::string lock_text_of(const locked_program& program);
[[nodiscard]] std::vector<lock_finding> check_lock(const locked_program& program,
                                                   std::string_view lock);
[[nodiscard]] int lock_main(const locked_program& program, int count, const char* const* arguments);

}  // namespace detail

/// Returns one line for each type, ordered by name. A line contains the name, the fingerprint and
/// the description of the schema. A struct with a `casty::schema<Type>::sample()` has another line,
/// with the bytes of that value. Further lines have the names of fields, of alternatives, and of
/// the values of enums from 0 to 127. Lines that begin with `#trait` record what a schema omits,
/// such as whether a map is a multimap.
///
/// @tparam Parts  Protocols, single types, `sent` or `stored`.
template <class... Parts>
[[nodiscard]] std::string schema_lock() {
  return detail::lock_text_of(detail::program_of<Parts...>());
}

/// Compares the types of this program with the `schema_lock` of an earlier release. Returns a
/// finding for each type of either, ordered by name.
///
///     wire::check_lock<wire::sent<Account>, wire::stored<AccountEvent, AccountState>>(text)
///
/// A name that has moved to another position or value is `broken`, unless the version has changed.
///
/// The schema of a type with serialization functions of its own does not show its fields. Give it a
/// `sample()`: other bytes with the same version are then `broken`. Another name of such a type is
/// `broken`, unless `former_names` lists the locked name, or both samples have the same bytes.
///
/// @throws  `casty::error` with corrupt, and the number of the line, if `lock` is not such a text.
template <class... Parts>
  requires(detail::has_role<Parts> && ...)
[[nodiscard]] std::vector<lock_finding> check_lock(std::string_view lock) {
  return detail::check_lock(detail::program_of<Parts...>(), lock);
}

/// A whole `main` for a build step: `PROGRAM [--allow-no-rollback | --write] FILE`. It prints the
/// findings of `check_lock`, or writes the file.
///
/// @returns  1 if a type is `broken` or has `no_rollback`; 2 for a wrong argument or file.
template <class... Parts>
  requires(detail::has_role<Parts> && ...)
[[nodiscard]] int lock_main(int count, const char* const* arguments) {
  return detail::lock_main(detail::program_of<Parts...>(), count, arguments);
}

}  // namespace casty::wire
