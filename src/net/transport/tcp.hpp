/// @file
/// The TCP transport, based on Asio.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>

#include "net/transport/name_resolver.hpp"
#include "net/transport/transport.hpp"

namespace casty::net {

class event_loop;

struct tcp_hooks {
  name_lookup look_up = look_up_name;
  /// Called when no connection can be accepted, and then at most once a minute.
  std::function<void(std::string_view reason)> report = {};
};

/// Addresses are HOST:PORT or [IPV6]:PORT. Hosts are looked up, and all their addresses are tried:
/// see `name_resolver` and `connect_to_any`. Streams send at once (no delay).
/// They close if the machine of the peer acknowledges nothing for 2 s (TCP_USER_TIMEOUT).
///
/// While one thread is in `run`, other threads may run the transport in its place, through
/// `source`. So a thread that waits for a message can handle the message itself.
///
/// @thread  The thread that runs the transport; any for `post` and `stop`.
class tcp_transport final : public transport {
 public:
  /// `address_map` contains addresses that are replaced by others when the transport connects.
  explicit tcp_transport(std::map<std::string, std::string> address_map = {}, tcp_hooks hooks = {});
  ~tcp_transport() override;

  /// Binds `address` before `listen` is called, so that no other process gets the port. Callers
  /// wait until `listen(listens_at())`.
  ///
  /// @throws  `casty::error` of unavailable.
  void bind(const std::string& address);
  [[nodiscard]] std::unique_ptr<operation> listen(
      const std::string& address, std::function<void(std::unique_ptr<stream>)> called) override;
  [[nodiscard]] std::unique_ptr<operation> connect(
      const std::string& address,
      std::function<void(std::unique_ptr<stream>, std::string_view reason)> done) override;
  [[nodiscard]] std::unique_ptr<operation> resolve(const std::string& address,
                                                   resolved_addresses done) override;
  [[nodiscard]] std::unique_ptr<operation> after(duration span,
                                                 std::function<void()> then) override;
  void post(std::function<void()> task) override;
  [[nodiscard]] io_driver* source() noexcept override;
  [[nodiscard]] duration now() const override;
  [[nodiscard]] duration boot_time() const override;
  [[nodiscard]] duration recent_boot_time() const override;
  [[nodiscard]] std::uint64_t random() override;

  /// For other sockets on the same thread.
  [[nodiscard]] event_loop& loop() noexcept;
  /// The address that was bound last. The port is a number, even if port 0 was requested.
  [[nodiscard]] const std::string& listens_at() const noexcept;

  /// Runs the event loop until `stop`.
  void run();
  void stop() noexcept;
  /// Runs the event loop for this time.
  void run_for(duration span);

 private:
  struct parts;
  std::unique_ptr<parts> parts_;
};

}  // namespace casty::net
