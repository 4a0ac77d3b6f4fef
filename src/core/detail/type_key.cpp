// The table of types. Two keys describe the same type if:
//  1. they are in different binaries, because the linker has merged the equal keys of one binary;
//  2. neither type is private to its file or function;
//  3. their names and sizes are equal.
#include "casty/core/detail/type_key.hpp"

#include <algorithm>
#include <array>
#include <deque>
#include <mutex>
#include <string>
#include <vector>

#include "core/fork_locks.hpp"

namespace casty::detail {

namespace {

// The names are copies, because a plugin may be unloaded.
struct known_type {
  std::string name;
  std::string mangled_name;  // empty without RTTI
  std::size_t bytes;
  bool is_private;
  std::vector<std::uint32_t> binaries = {};
};

struct known_types {
  std::mutex mutex;
  std::deque<known_type> types;
  std::uint32_t binaries = 0;
};

known_types& table_of_types() {
  static auto* const table = new known_types;  // never destroyed: static destructors may publish
  return *table;
}

[[gnu::constructor]] void hold_types_during_fork() { hold_during_fork(table_of_types().mutex); }

// Anonymous namespaces, unnamed types and the scopes of functions, as g++ and clang write them.
constexpr std::array<std::string_view, 9> private_marks{"{anonymous}", "(anonymous ", "<lambda(",
                                                        "(lambda ",    "<unnamed ",   "(unnamed ",
                                                        ")::",         " const::",    "&::"};

// clang omits the function from the name of a local type. The mangled name has a `Z` for it, and
// also for a function or variable among the template arguments, which may be static.
bool is_private_type(std::string_view name, std::string_view mangled_name) {
  const auto is_in_name = [name](std::string_view mark) { return name.find(mark) != name.npos; };
  return std::ranges::any_of(private_marks, is_in_name) ||
         std::ranges::count(mangled_name, 'Z') > std::ranges::count(name, 'Z');
}

// Compilers spell some names differently, but mangle them alike.
bool are_alike(const known_type& left, const known_type& right) noexcept {
  const bool are_mangled = !left.mangled_name.empty() && !right.mangled_name.empty();
  return !left.is_private && !right.is_private &&
         (left.bytes == right.bytes || left.bytes == 0 || right.bytes == 0) &&
         (are_mangled ? left.mangled_name == right.mangled_name : left.name == right.name);
}

[[gnu::noinline]] const void* enter_type(type_key& key) {
  const std::string_view mangled_name = key.info == nullptr ? "" : key.info->name();
  known_type wanted{std::string(key.name), std::string(mangled_name), key.bytes,
                    is_private_type(key.name, mangled_name)};
  known_types& table = table_of_types();
  const std::lock_guard lock(table.mutex);
  if (key.identity != nullptr) {
    return key.identity;
  }
  if (*key.binary_number == 0) {
    *key.binary_number = ++table.binaries;
  }
  const std::uint32_t binary = *key.binary_number;
  const auto found = std::ranges::find_if(table.types, [&](const known_type& each) {
    return are_alike(each, wanted) && std::ranges::count(each.binaries, binary) == 0;
  });
  known_type& type = found != table.types.end() ? *found : table.types.emplace_back(wanted);
  type.binaries.push_back(binary);
  __atomic_store_n(&key.identity, &type, __ATOMIC_RELAXED);
  return &type;
}

}  // namespace

// Callers only compare an identity, so the load needs no ordering.
const void* identify(type_key& key) {
  const void* const identity = __atomic_load_n(&key.identity, __ATOMIC_RELAXED);
  return identity != nullptr ? identity : enter_type(key);
}

}  // namespace casty::detail
