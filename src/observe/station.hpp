/// @file
/// The threads, the local socket and the views that all observers of a system share.
///
/// On the socket, `casty 1 get TARGET` requests a view of inspector.hpp or journal_views.hpp. The
/// latter take the parameter `journal`. All other lines go to the node.
#pragma once

#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>

#include "casty/observe/observer.hpp"
#include "casty/persistence/journal.hpp"
#include "observe/http_server.hpp"
#include "observe/inspector.hpp"
#include "observe/local_server.hpp"

namespace casty::observe {

/// @thread  Any, except its own threads.
class station {
 public:
  /// The station of a system. It is made if the system has none.
  ///
  /// @param name  Of a new station; empty: SYSTEM:PID.
  [[nodiscard]] static std::shared_ptr<station> of_system(actor_system& system,
                                                          const std::string& name = {});

  station(actor_system& system, const std::string& name);

  [[nodiscard]] inspector& views() noexcept { return views_; }
  /// Null if neither the options nor the configuration have a port. Callers without options share
  /// one server. Release it before the station.
  [[nodiscard]] std::shared_ptr<http_server> serve_http(const observer_options& options);

  void add_journal(const void* observer, const journal& store, const std::string& name);
  /// Removes all that an observer has added.
  void forget(const void* observer);

 private:
  struct added_journal {
    const void* observer;
    journal store;
  };

  [[nodiscard]] std::string reply_to_line(std::string_view line);
  [[nodiscard]] journal journal_named(const std::string& name) const;

  inspector views_;
  detail::locked<std::map<std::string, added_journal>> journals_;
  std::mutex http_mutex_;
  std::weak_ptr<http_server> configured_http_;
  io_threads threads_;  // they use the members above
  std::optional<local_server> socket_;
};

}  // namespace casty::observe
