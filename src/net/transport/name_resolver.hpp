/// @file
/// Looks up host names. The system's function blocks until a name server replies, so each name has
/// a thread of its own: a name without a reply does not delay others.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "casty/core/duration.hpp"
#include "net/transport/transport.hpp"

namespace casty::net {

/// Returns the IP addresses behind an address, as `transport::resolve` does, and may block.
///
/// @throws  `std::exception` with the reason, if there is none.
/// @thread  Any.
using name_lookup = std::function<std::vector<std::string>(const std::string& address)>;

/// After this time, `name_resolver` gives up. It is less than a node's time for an attempt to
/// connect (5 s), so that the log contains the cause.
inline constexpr duration name_reply_timeout = duration::seconds(4);
inline constexpr std::string_view no_name_reply = "no name server replies";

/// Asks the name servers of this machine.
[[nodiscard]] std::vector<std::string> look_up_name(const std::string& address);

/// @thread  The thread of the transport.
class name_resolver {
 public:
  /// @param transport  For timers, and for the results of other threads.
  explicit name_resolver(transport& transport, name_lookup look_up = look_up_name);
  name_resolver(const name_resolver&) = delete;
  name_resolver& operator=(const name_resolver&) = delete;
  /// Does not wait for name servers.
  ~name_resolver();

  /// See `transport::resolve`. Numeric addresses need neither a name server nor a thread.
  [[nodiscard]] std::unique_ptr<operation> resolve(const std::string& address,
                                                   resolved_addresses done);

 private:
  struct request;
  struct owner_link;
  struct reply {
    std::vector<std::string> addresses = {};
    std::string reason = {};
  };
  // A name that is being looked up, or was looked up a moment ago.
  struct known_name {
    std::vector<std::weak_ptr<request>> requests = {};
    reply last = {};
    duration replied_at = {};
    bool is_running = true;
  };

  // Returns false if there are too many threads.
  [[nodiscard]] bool start(const std::string& address);
  void replied(const std::string& address, reply resolution);

  transport& transport_;
  name_lookup look_up_;
  std::map<std::string, known_name> names_;
  std::map<std::string, reply> found_;  // the last addresses of each name
  std::shared_ptr<owner_link> link_;    // shared with the threads, which may outlive this object
};

}  // namespace casty::net
