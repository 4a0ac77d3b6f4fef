/// @file
/// TLS over another transport: both sides present a certificate that the same CA has signed.
///
/// A stream exists before its handshake, which `start` begins. If the handshake fails, the stream
/// calls `closed` with the reason. Addresses, time and random numbers are those of the transport
/// below.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "net/transport/certificate_status.hpp"
#include "net/transport/transport.hpp"

namespace casty::net {

/// Files in PEM format.
struct tls_options {
  std::string ca_file = {};           ///< the CAs that may sign certificates of peers
  std::string certificate_file = {};  ///< this node's certificate, then the intermediate CAs
  std::string key_file = {};          ///< without a password
  std::string crl_file = {};          ///< revoked certificates; empty: none
  /// Peers require this host in the certificate. Empty: unknown.
  std::string own_host = {};
  bool is_client = false;  ///< it accepts no connections
};

struct tls_hooks {
  /// Called when the files have changed but cannot be used. The old ones stay in use.
  std::function<void(std::string_view reason)> report = {};
  /// Called when a certificate expires soon, when peers would refuse the one in use, and when a
  /// connection ends because the certificate of its peer is no longer valid.
  std::function<void(std::string_view event)> warn = {};
  /// Seconds since 1970, to check whether certificates are valid. Empty: the clock of the machine.
  std::function<std::int64_t()> wall_clock_seconds = {};
  /// Called at the start, and then every 10 s.
  std::function<void(const certificate_status&)> checked = {};
  /// Called when changed files have been taken into use.
  std::function<void()> reloaded = {};
  /// Like `file_checks::begin`. Empty: the thread of the transport looks at the files itself, which
  /// suits only a simulated one.
  std::function<void(std::function<void()> look, std::function<void()> done)> run_aside = {};
};

class tls_context;

/// TLS 1.2 or later. When this node connects to a host, the certificate of the peer must name that
/// host as DNS name or IP address (subjectAltName). The streams of both sides can compare the
/// certificate of the peer with a host. Sessions are not resumed.
///
/// The files are checked beside each new connection and every 10 s, and read again if they have
/// changed. Then open connections end if the certificate of their peer is no longer trusted. Its
/// expiry ends them only if the change revokes some certificate.
///
/// The authorities, the revocations, and the certificate with its key are replaced independently.
/// A certificate that peers would refuse never replaces one that they accept.
class tls_transport final : public transport {
 public:
  /// @param below  Must outlive this transport, with its streams and operations.
  ///
  /// @throws  `casty::error` with unavailable and the name of the file that cannot be used.
  tls_transport(transport& below, tls_options files, tls_hooks hooks = {});
  ~tls_transport() override;

  /// Reads the files, even if they seem to be unchanged.
  ///
  /// @throws  Like the constructor. Then the old content of that file stays in use.
  void reload();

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
  [[nodiscard]] io_driver* source() noexcept override { return transport_below_.source(); }
  [[nodiscard]] duration now() const override;
  [[nodiscard]] duration boot_time() const override;
  [[nodiscard]] duration recent_boot_time() const override;
  [[nodiscard]] std::uint64_t random() override;

 private:
  void check_later();

  transport& transport_below_;
  std::unique_ptr<tls_context> context_;
  std::unique_ptr<operation> next_check_;
};

}  // namespace casty::net
