/// @file
/// The transport below the nodes: byte streams between addresses, and time. Nodes use TCP; tests
/// and simulations have transports of their own.
///
/// Everything except `post` runs on the thread that runs the transport, or on one thread at a time.
/// Callbacks are called later, never within the function that they are passed to.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "casty/core/duration.hpp"
#include "casty/runtime/platform.hpp"
#include "casty/wire/bytes.hpp"

namespace casty::net {

/// Receives the events of a stream.
class stream_events {
 public:
  /// The bytes are valid only during the call.
  virtual void received(byte_view bytes) = 0;
  /// The written bytes are on their way, and the next `write` may follow.
  virtual void drained() = 0;
  /// The last event. Called once.
  virtual void closed(std::string_view reason) = 0;

 protected:
  ~stream_events() = default;
};

/// A stream of bytes in both directions. The destructor closes the stream, and no event follows. A
/// stream may be destroyed during its own events.
class stream {
 public:
  virtual ~stream() = default;
  /// Starts the stream, which reports its events from now on.
  virtual void start(stream_events& events) = 0;
  /// Writes one or more bytes. The next call may follow after `drained`. Until then, `bytes` must
  /// stay valid.
  virtual void write(byte_view bytes) = 0;
  /// True if the peer has proven that it belongs to `host`. Only after something was received.
  /// Always true for transports without authentication. An empty `host` stands for any client.
  [[nodiscard]] virtual bool is_named(const std::string& /*host*/) const { return true; }
  /// The host or network at the other end, without a port. One party controls all addresses of it.
  [[nodiscard]] virtual std::string source() const = 0;
  /// True if a byte has arrived, even if it was not passed to `stream_events` yet.
  [[nodiscard]] virtual bool has_received() const = 0;
  /// Until this call, the stream shares a limited time with all unauthenticated streams.
  virtual void set_authenticated() {}
};

/// The reason of `transport::connect` if nobody listens at the address, for example because the
/// process has died.
inline constexpr std::string_view connection_refused = "connection refused";

/// An operation in progress. The destructor cancels it, and may run within the operation's own
/// callback.
class operation {
 public:
  virtual ~operation() = default;
};

/// Receives the addresses of a name, or no address and the reason.
using resolved_addresses =
    std::function<void(const std::vector<std::string>& addresses, std::string_view reason)>;

class transport {
 public:
  virtual ~transport() = default;

  /// Accepts connections at an address until the operation is destroyed.
  ///
  /// @throws  `casty::error` with unavailable and the reason, or with bad_argument if the address
  ///          is not valid.
  [[nodiscard]] virtual std::unique_ptr<operation> listen(
      const std::string& address, std::function<void(std::unique_ptr<stream>)> called) = 0;
  /// Connects to an address. `done` receives the stream, or null and the reason.
  ///
  /// @throws  `casty::error` with bad_argument if the address is not valid.
  [[nodiscard]] virtual std::unique_ptr<operation> connect(
      const std::string& address,
      std::function<void(std::unique_ptr<stream>, std::string_view reason)> done) = 0;
  /// Looks up the host of an address. `done` receives all addresses of that host, with the same
  /// port and numeric hosts; for a numeric address, only that one. `connect` does this by itself.
  ///
  /// @throws  `casty::error` with bad_argument if the address is not valid.
  [[nodiscard]] virtual std::unique_ptr<operation> resolve(const std::string& address,
                                                           resolved_addresses done) = 0;
  [[nodiscard]] virtual std::unique_ptr<operation> after(duration span,
                                                         std::function<void()> then) = 0;
  /// Runs a task soon, on the thread of the transport. Tasks from one thread run in the order of
  /// the calls. Tasks that have not run when the transport ends are dropped.
  ///
  /// @thread  Any.
  virtual void post(std::function<void()> task) = 0;
  /// Lets other threads that are idle run the transport. Null if only its own thread can run it.
  [[nodiscard]] virtual io_driver* source() noexcept { return nullptr; }

  [[nodiscard]] virtual duration now() const = 0;
  /// A clock that also counts while the machine is suspended, unlike `now` and the timers. Leases
  /// need it: after a suspension they have ended.
  [[nodiscard]] virtual duration boot_time() const { return now(); }
  /// `boot_time` of at most some milliseconds ago, cheap enough to be called for each message.
  ///
  /// @thread  Any.
  [[nodiscard]] virtual duration recent_boot_time() const { return boot_time(); }
  /// Uniform over all 64-bit numbers, and unpredictable for others.
  [[nodiscard]] virtual std::uint64_t random() = 0;
};

}  // namespace casty::net
