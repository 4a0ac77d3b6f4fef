/// @file
/// The note with which each file of pinned shards lists all files of its type.
///
/// Gossip ends with the last member. With the note, a node that has lost its file is still refused
/// after a restart of all nodes, and an import finds a file that the operator has left out.
#pragma once

#include <set>
#include <string>
#include <string_view>

#include "wire/fixed_name.hpp"

namespace casty::sharding {

/// "SYSTEM/TYPE" follows.
inline constexpr std::string_view pinned_files_prefix = "casty.pinned/";

/// New fields come last.
struct pinned_files {
  static constexpr fixed_name stored_name{"casty.pinned_files"};

  std::set<std::string> addresses = {};  // of the nodes that have used their files

  friend bool operator==(const pinned_files&, const pinned_files&) = default;
};

}  // namespace casty::sharding
