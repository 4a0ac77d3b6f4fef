/// @file
/// The names of living actors, and the paths that consist of them.
#pragma once

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <exception>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <unordered_set>

#include "casty/core/address.hpp"
#include "runtime/state/cell.hpp"

namespace casty::detail {

/// One step of a path: the name of an actor, or its number if it has no name, and the step above.
/// Children share the steps of their parent, so a deep tree needs linear memory. Reference-counted.
/// A path becomes text only when an `actor_path` is read, and that object owns the text.
struct path_step {
  std::atomic<std::uint32_t> references;
  std::uint32_t name_length;  // 0: without a name
  path_step* above;           // null: a root
  std::uint64_t number;       // of the actor; 0: a root
  // The characters of the name follow.

  [[nodiscard]] std::string_view name() const noexcept {
    return {reinterpret_cast<const char*>(this + 1), name_length};
  }
};

// The functions that return a step or a text return one reference to it.

void retain(path_step* step) noexcept;
void release(path_step* step) noexcept;

/// Takes over the reference to `above`, even if it throws.
[[nodiscard]] path_step* make_step(path_step* above, std::uint64_t number,
                                   std::string_view name = {});
/// The step "/user", above all top-level actors.
[[nodiscard]] path_step* user_step() noexcept;
/// The step of an actor on any worker. If an actor above it has stopped, the path begins with
/// "/dead" instead.
[[nodiscard]] path_step* step_of(actor_handle actor);

/// The path that ends with `last`, or with an actor below `last` that has a number but no name.
/// Takes over the reference to `last`, even if it throws.
[[nodiscard]] path_text* make_path(path_step* last, std::uint64_t number = 0);

/// For `terminated::failure`. No other thread may have the path yet.
void set_failure(path_text* path, std::exception_ptr failure) noexcept;

/// @throws  `casty::error` with bad_name. An empty name is valid, and means no name.
void check_name(std::string_view name);
// The name of one of the program's actors may be any text. Its path has each byte that `check_name`
// would refuse as in a URL, such as "%20".
[[nodiscard]] std::string name_in_path(std::string_view name);
/// True for 1 to 127 letters, digits, '-', '_' and '.'.
[[nodiscard]] bool is_system_name(std::string_view name) noexcept;

/// The names of living actors. Used when actors start and stop, and when another thread reads a
/// path, but not when messages are sent.
/// @thread  Any.
class name_table {
 public:
  name_table() = default;
  name_table(const name_table&) = delete;
  name_table& operator=(const name_table&) = delete;
  ~name_table();

  /// Gives the name to actor `number`. Takes over the reference to `parent`, even if it throws.
  /// @throws  `casty::error` with name_taken.
  [[nodiscard]] path_step* take(path_step* parent, std::string_view name, std::uint64_t number);
  /// The same for the proxy `number` of an actor on another node. `path` is the path of that actor,
  /// and need not be unique.
  [[nodiscard]] path_step* take_remote(std::string_view path, std::uint64_t number);
  /// Frees the name of an actor. Does nothing for an actor without a name.
  void free(path_step* named, const actor_key& ended = {}) noexcept;
  /// The step of an actor with a name; null for other actors.
  [[nodiscard]] path_step* find(std::uint64_t number) noexcept;
  /// The step of an actor that has stopped; null if it had no name, or many have stopped since.
  [[nodiscard]] path_step* find_ended(const actor_key& actor) noexcept;

  /// A label stands for the name of an actor that has none: an entity whose id is not a name.
  void set_label(std::uint64_t number, std::optional<std::string> label);
  [[nodiscard]] std::optional<std::string> label_of(std::uint64_t number);

 private:
  // Names are unique among the children of one parent.
  struct name_hash {
    std::size_t operator()(const path_step* step) const noexcept;
  };
  struct same_name {
    bool operator()(const path_step* left, const path_step* right) const noexcept;
  };

  std::mutex mutex_;
  std::unordered_set<path_step*, name_hash, same_name> by_name_;
  std::unordered_map<std::uint64_t, path_step*> by_number_;  // each with a reference
  std::unordered_map<std::uint64_t, std::string> labels_;
  // The last actors with names that have stopped, for the texts of errors. A ring buffer.
  struct ended_actor {
    actor_key actor = {};
    path_step* step = nullptr;  // with a reference
  };
  std::array<ended_actor, 256> ended_ = {};
  std::size_t next_ended_ = 0;
};

}  // namespace casty::detail
