/// @file
/// Events about event-sourced actors, published on the event stream.
#pragma once

#include <string>

namespace casty {

/// An event-sourced actor has failed, because this program cannot read one of its events, or its
/// only snapshot. Usually a later version of the program has written it.
struct entity_unreadable {
  std::string entity;  ///< its `entity_id`
  std::string reason;  ///< the sequence number, the type, and both schemas
};

/// An actor could not handle a reminder or a delivery. The message stays, and is tried again.
struct stored_message_failed {
  std::string entity;   ///< the `entity_id` of the receiver, or "TYPE/ID" if it was not reached
  std::string message;  ///< the name of its type
  std::string reason;
};

}  // namespace casty
