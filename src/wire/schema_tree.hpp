/// @file
/// Parses the description of a schema into a tree. The text may come from another node.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <string_view>
#include <vector>

namespace casty::wire {

enum class schema_kind : std::uint8_t {
  fixed,  // a number, an enum, a duration, or nothing
  text,
  list,
  set,
  map,
  tuple,
  array,
  pointer,
  optional,
  variant,
  ref,
  reply,
  structure,
  recursion,      // `^`
  own_functions,  // `*`
};

struct schema_node {
  schema_kind kind = schema_kind::fixed;
  std::string_view text;   // the whole description of this node
  std::string_view field;  // its name in a struct that is adapted for Boost.Hana
  std::string_view name;   // of a struct
  std::uint64_t version = 0;
  std::uint64_t size = 0;                  // fixed: bytes; array: elements
  const schema_node* enclosing = nullptr;  // recursion: the struct that it stands for
  std::size_t depth = 0;                   // the number of structs around it
  std::vector<const schema_node*> parts;
};

/// The nodes refer to the description, which must outlive the tree.
class schema_tree {
 public:
  explicit schema_tree(std::string_view description);
  schema_tree(const schema_tree&) = delete;
  schema_tree& operator=(const schema_tree&) = delete;

  /// Null if the description is invalid, cut, or nested deeper than `nesting_max`.
  [[nodiscard]] const schema_node* root() const noexcept { return root_; }
  [[nodiscard]] std::size_t size() const noexcept { return nodes_.size(); }

 private:
  std::deque<schema_node> nodes_;
  const schema_node* root_ = nullptr;
};

}  // namespace casty::wire
