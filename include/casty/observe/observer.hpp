/// @file
/// `observer`: shows a running system to the program `casty`, to browsers and to Prometheus.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "casty/core/duration.hpp"

namespace casty {

class actor_system;
class journal;

/// `[observe]` of the system's configuration provides missing options.
struct observer_options {
  /// Of the HTTP server. Without a port, there is none. 0 selects a free one.
  std::optional<std::uint16_t> port = {};
  /// The IP address at which the server listens. Default: "127.0.0.1".
  std::string host = {};
  /// A file with the token that requests must contain: 16 or more random characters. Needed unless
  /// `host` is a loopback address.
  std::string token_file = {};
};

/// Replies to the program `casty` on a local socket. With a port, it also serves the inspector
/// page, `/metrics`, `/alive` and `/ready`. It only reads, on threads of its own.
///
/// A node does all this by itself, and an observer of a node adds to that. What a program adds
/// through an observer ends with that object. Destroy it before its system.
///
/// @thread  Any.
class observer {
 public:
  /// @throws  `casty::error` with bad_argument if an option is invalid, or if the system runs on a
  ///          platform of the caller. With unavailable if the port or the token cannot be used.
  explicit observer(actor_system& system, const observer_options& options = {});
  observer(const observer&) = delete;
  observer& operator=(const observer&) = delete;
  ~observer();

  /// Of the HTTP server; 0 if there is none.
  [[nodiscard]] std::uint16_t port() const noexcept;

  /// `/ready` fails until the program has called this.
  void set_ready(bool is_ready = true);
  /// `/ready` also fails while `holds` returns false or throws, and gives `name` as the reason.
  /// Threads of the observer call the function, several at once. It should return within a second,
  /// and may call no other function of the observer than `responds`.
  void add_condition(std::string name, std::function<bool()> holds);
  /// Whether a journal completes a read within `timeout`. It blocks, so it is meant for conditions.
  [[nodiscard]] bool responds(const journal& store, duration timeout = duration::seconds(1)) const;

  /// Names a journal in the metrics, and lets `casty journal` read it. HTTP never shows that.
  ///
  /// @throws  `casty::error` with name_taken, or with bad_name if the name is empty or "other".
  void add(const journal& store, const std::string& name);

 private:
  struct parts;

  std::unique_ptr<parts> parts_;
};

}  // namespace casty
