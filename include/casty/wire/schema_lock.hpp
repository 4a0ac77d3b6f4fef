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
#include <type_traits>
#include <variant>
#include <vector>

#include "casty/core/protocol.hpp"
#include "casty/core/read_only.hpp"
#include "casty/core/request.hpp"
#include "casty/wire/codec.hpp"
#include "casty/wire/detail/names.hpp"

namespace casty::wire {

/// Protocols, or single types, that nodes send to each other. Replies are part of their requests.
template <class... Protocols>
struct sent {};
/// Protocols of events, states with snapshots, calls, and the messages of reminders and outboxes.
/// A call, a request, and a type that is also `sent` are judged like `stored_whole`.
template <class... Protocols>
struct stored {};
/// Stored types of which a program does not skip unknown fields: values of distributed data, and
/// the events that a projection reads.
template <class... Protocols>
struct stored_whole {};
/// Requests that an `http_gateway` serves. They count as `sent`, and their JSON must keep working
/// for existing callers.
template <class... Requests>
struct exposed {};
/// Like `exposed`, for requests that are served with `expose_options::applies_defaults`.
template <class... Requests>
struct exposed_with_defaults {};

/// From the best to the worst.
enum class compatibility : std::uint8_t {
  same,
  compatible,   ///< both programs read the bytes of the other one
  no_rollback,  ///< the earlier program cannot read all that this one writes
  broken,       ///< this program cannot read all that the earlier one writes, or breaks callers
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
  bool is_call = false;
};

struct locked_route {
  const locked_type* request = nullptr;
  bool applies_defaults = false;
  bool replies_with_variant = false;  // a `verdict` has the same schema, but other JSON
  bool is_read = false;
};

struct locked_program {
  std::vector<const locked_type*> types;
  std::vector<locked_sample> samples;
  std::vector<const locked_type*> whole_types;  // also in `types`
  std::vector<locked_route> routes;
  std::vector<spelled_text> protocol_names;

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
concept declares_reply = requires { typename Type::reply; };
template <class Type>
concept replies_with_variant = request<Type> && is_instance_of<reply_of<Type>, std::variant>;

template <class Type>
inline constexpr locked_type locked_as_stored{
    true,           is_exact<Type>,      &wire::is_titled<Type>,
    label_of<Type>, spelling_of<Type>,   &names_of<Type>::value,
    nullptr,        declares_reply<Type>};
template <upcasted Type>
inline constexpr locked_type locked_as_stored<Type>{true,
                                                    is_exact<Type>,
                                                    &wire::is_titled<Type>,
                                                    label_of<Type>,
                                                    spelling_of<Type>,
                                                    &names_of<Type>::value,
                                                    &locked_as_stored<older_of<Type>>,
                                                    declares_reply<Type>};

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

template <class... Types>
void lock_whole_types(locked_program& program, meta::type_list<Types...> types) {
  detail::lock_types<true>(program, types);
  program.whole_types.insert(program.whole_types.end(), {&locked_as_stored<Types>...});
}

template <bool AppliesDefaults, class... Requests>
void lock_routes(locked_program& program, meta::type_list<Requests...> requests) {
  detail::lock_types<false>(program, requests);
  program.routes.insert(
      program.routes.end(),
      {locked_route{&locked_as_sent<Requests>, AppliesDefaults, replies_with_variant<Requests>,
                    casty::detail::declared_read_only<Requests>}...});
}

// Nodes compare the name in the schema. For entities, they also compare the C++ name.
template <class Protocol>
void lock_protocol_name(locked_program& program) {
  if constexpr (!std::is_same_v<messages_of<Protocol>, meta::type_list<Protocol>>) {
    if constexpr (has_a_name<Protocol>) {
      program.protocol_names.push_back({name_of<Protocol>, spelling_of<Protocol>});
    }
    if constexpr (detail::is_the_same_everywhere(meta::type_name<Protocol>)) {
      program.protocol_names.push_back({meta::type_name<Protocol>, {}});
    }
  }
}

template <class Protocol>
struct lock_part {
  static void add_to(locked_program& program) {
    detail::lock_types<false>(program, messages_of<Protocol>{});
  }
};
template <class... Protocols>
struct lock_part<sent<Protocols...>> {
  static void add_to(locked_program& program) {
    (lock_part<Protocols>::add_to(program), ...);
    (detail::lock_protocol_name<Protocols>(program), ...);
  }
};
template <class... Protocols>
struct lock_part<stored<Protocols...>> {
  static void add_to(locked_program& program) {
    (detail::lock_types<true>(program, messages_of<Protocols>{}), ...);
  }
};
template <class... Protocols>
struct lock_part<stored_whole<Protocols...>> {
  static void add_to(locked_program& program) {
    (detail::lock_whole_types(program, messages_of<Protocols>{}), ...);
  }
};
template <class... Requests>
struct lock_part<exposed<Requests...>> {
  static void add_to(locked_program& program) {
    (detail::lock_routes<false>(program, messages_of<Requests>{}), ...);
  }
};
template <class... Requests>
struct lock_part<exposed_with_defaults<Requests...>> {
  static void add_to(locked_program& program) {
    (detail::lock_routes<true>(program, messages_of<Requests>{}), ...);
  }
};

template <class Part>
inline constexpr bool has_role = false;
template <class... Protocols>
inline constexpr bool has_role<sent<Protocols...>> = true;
template <class... Protocols>
inline constexpr bool has_role<stored<Protocols...>> = true;
template <class... Protocols>
inline constexpr bool has_role<stored_whole<Protocols...>> = true;
template <class... Requests>
inline constexpr bool has_role<exposed<Requests...>> = true;
template <class... Requests>
inline constexpr bool has_role<exposed_with_defaults<Requests...>> = true;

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
/// the values of enums from 0 to 127. Lines that begin with `#` record what a schema omits, such
/// as whether a map is a multimap, or whether a request is exposed.
///
/// @tparam Parts  Protocols, single types, or lists such as `sent` and `stored`.
template <class... Parts>
[[nodiscard]] std::string schema_lock() {
  return detail::lock_text_of(detail::program_of<Parts...>());
}

/// Compares the types of this program with the `schema_lock` of an earlier release. Returns a
/// finding for each type of either, and for each protocol whose name is gone, ordered by name.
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
