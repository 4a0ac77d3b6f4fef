/// @file
/// The platform of real nodes: sockets, and a thread that runs them.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "casty/cluster/system.hpp"
#include "consensus/log_store.hpp"
#include "net/transport/file_checks.hpp"
#include "net/transport/name_resolver.hpp"
#include "net/transport/network_thread.hpp"
#include "net/transport/tcp.hpp"
#include "net/transport/tls.hpp"
#include "remote/node_platform.hpp"

namespace casty::cluster {

/// The longest pause between two polls of a wait. Nodes notice their quorum up to this time apart,
/// so it is short. It grows with the quorum, because many nodes on one machine would otherwise
/// spend their time on these polls.
[[nodiscard]] duration poll_pause_max(std::size_t required_quorum) noexcept;

class credential_report;

class socket_platform final : public remote::node_platform {
 public:
  /// Binds the port of the node, and connects to the store of its agreed log.
  ///
  /// @throws  `casty::error` with unavailable.
  socket_platform(const logger& log, const cluster_options& options,
                  net::name_lookup look_up = net::look_up_name, bool listens = true);
  /// The same, and adds the state of the credentials to the metrics and findings of the system.
  socket_platform(actor_system& system, const cluster_options& options,
                  net::name_lookup look_up = net::look_up_name, bool listens = true);

  [[nodiscard]] net::transport& transport() noexcept override;
  [[nodiscard]] const std::string& listens_at() const noexcept override { return listens_at_; }
  [[nodiscard]] std::uint64_t incarnation() const noexcept override;
  [[nodiscard]] std::size_t descriptors_max() const noexcept override;
  [[nodiscard]] consensus::log_store* log_store() noexcept override { return store_.get(); }
  void start() override { running_.emplace(tcp_); }
  void stop() noexcept override { running_.reset(); }
  void wait_until(const std::function<bool()>& done, duration timeout) override;

 private:
  struct waiting_thread;

  void poll(waiting_thread& waiting);

  net::tcp_transport tcp_;
  std::string listens_at_;
  duration poll_pause_max_;
  std::shared_ptr<credential_report> credentials_;
  net::file_checks tls_checks_{tcp_};
  std::unique_ptr<net::tls_transport> tls_;
  std::unique_ptr<consensus::log_store> store_;
  std::optional<net::network_thread> running_;
};

}  // namespace casty::cluster
