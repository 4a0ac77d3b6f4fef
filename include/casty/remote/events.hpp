/// @file
/// Events about other nodes, published on the event stream of a clustered system.
#pragma once

#include <cstddef>
#include <string>

namespace casty {

/// The connection to another node has ended permanently: the node has terminated, has restarted,
/// was unreachable for too long, or has given up this node.
///
/// Refs to its actors are no longer valid, and their watchers receive `terminated`. Asks that wait
/// for a reply from the node fail with `errc::unavailable`.
struct node_lost {
  std::string address;      ///< HOST:PORT
  std::size_t unsent = 0;   ///< messages to its actors that were never sent
  std::size_t unknown = 0;  ///< messages that may have arrived
};

/// A message type has schemas on two nodes that differ by more than fields at the end. The
/// receiving node rejects messages of this type, and they are lost. Other types are not affected.
/// Both nodes publish this event once.
struct schema_mismatch {
  std::string address;  ///< address of the other node
  std::string type;     ///< name of the message
  std::string field;    ///< first difference, as text: "field 2: i64 here, text there"
  std::string local;    ///< the schemas; empty if the type is unknown
  std::string remote;

  [[nodiscard]] static schema_mismatch of(std::string address, std::string type, std::string local,
                                          std::string remote);
};

}  // namespace casty
