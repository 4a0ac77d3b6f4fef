/// @file
/// The streams of server-sent events of one gateway. Streams with identical requests share one
/// watcher, and one copy of each event. The HTTP server owns their sockets.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "casty/http/detail/typed_watch.hpp"
#include "http/problems.hpp"
#include "observe/http_message.hpp"

namespace casty::http {

[[nodiscard]] problem not_watched_problem();

struct watched_read {
  detail::http_watch watch;
  detail::request_route route;
  const void* route_key;  // identifies the type and the message
  std::string fields;     // the result of `read_query`
  /// Returns the response that a GET would have. It runs on the gateway's thread.
  std::function<response(std::string reply, const error* failure)> respond;
};

struct watch_registry;

/// @thread  The thread of the gateway.
class event_streams {
 public:
  explicit event_streams(actor_system& system);

  /// Pushes the current reply to `responder`, and then its changes, until the caller drops the
  /// returned subscription.
  ///
  /// @throws  The exception from decoding the fields, or `casty::error` with system_terminated.
  [[nodiscard]] std::shared_ptr<void> open(watched_read read,
                                           const observe::http_responder& responder);

 private:
  detail::system_services* system_;
  std::shared_ptr<watch_registry> registry_;
};

}  // namespace casty::http
