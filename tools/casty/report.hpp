/// @file
/// Prints the state of a cluster for people.
#pragma once

#include <string>

#include <boost/json/array.hpp>
#include <boost/json/object.hpp>

namespace tool {

/// The member with this address; null if there is none.
[[nodiscard]] const boost::json::object* find_member(const boost::json::object& status,
                                                     const std::string& address);
/// The member with this id.
[[nodiscard]] bool has_member(const boost::json::object& status, std::uint64_t id);
/// Whether a member has found that another cluster uses a journal of this type.
[[nodiscard]] bool is_replaced(const boost::json::object& status, const std::string& type);

/// A table of the members, and why the cluster waits.
[[nodiscard]] std::string members_text(const boost::json::object& status);
/// A table of the clients.
[[nodiscard]] std::string clients_text(const boost::json::array& clients);
/// A paragraph with the number of clients; empty if there is none.
[[nodiscard]] std::string client_count_text(const boost::json::object& status);
/// A table of the types of entities with the shards of each member, and tables of planned moves,
/// journals and copies.
[[nodiscard]] std::string shards_text(const boost::json::object& status);
/// Why the cluster waits; empty if it does not.
[[nodiscard]] std::string waiting_text(const boost::json::object& status);

}  // namespace tool
