/// @file
/// Reads and prints the part of a node's status that is about replicated types.
#pragma once

#include <cstdint>
#include <string>

#include <boost/json/object.hpp>

namespace tool {

/// @param type  An element of `shards` in a status.
[[nodiscard]] bool is_dormant(const boost::json::object& type);

/// Tables of the stores, the in-sync sets, the copies that lag, and the shards that wait. Empty if
/// no type is replicated.
[[nodiscard]] std::string copies_text(const boost::json::object& status);

/// Null if the type is not replicated.
[[nodiscard]] const boost::json::object* find_copies(const boost::json::object& status,
                                                     const std::string& type);

/// The open stores of the node that has replied, summed up over all types.
struct own_stores {
  std::uint64_t count = 0;
  std::uint64_t draining = 0;
  std::uint64_t copies = 0;
  std::uint64_t shards = 0;
  std::string obstacle = {};      ///< of a drain that has begun
  std::string fewer_copies = {};  ///< sentences about types that have too few stores without them
};
[[nodiscard]] own_stores own_stores_in(const boost::json::object& status);

/// The last backup of a type; null if there was none.
[[nodiscard]] const boost::json::object* find_backup(const boost::json::object& status,
                                                     const std::string& type);

/// Whether a list in the copies of a type has an element with this value in a field.
///
/// @param type  Empty: any.
[[nodiscard]] bool lists(const boost::json::object& status, const std::string& type,
                         const char* list, const char* field, const boost::json::value& value);

}  // namespace tool
