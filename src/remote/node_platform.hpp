/// @file
/// The platform of a node: sockets and a thread in production, virtual time in simulations.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "net/transport/transport.hpp"

namespace casty::consensus {
class log_store;
class log_volume;
}  // namespace casty::consensus

namespace casty::remote {

/// Outlives the node.
class node_platform {
 public:
  node_platform() = default;
  node_platform(const node_platform&) = delete;
  node_platform& operator=(const node_platform&) = delete;
  virtual ~node_platform() = default;

  [[nodiscard]] virtual net::transport& transport() noexcept = 0;
  /// HOST:PORT.
  [[nodiscard]] virtual const std::string& listens_at() const noexcept = 0;
  /// Greater than all earlier incarnations of the node.
  [[nodiscard]] virtual std::uint64_t incarnation() const noexcept = 0;
  /// The most files and sockets that the process can have open.
  [[nodiscard]] virtual std::size_t descriptors_max() const noexcept { return SIZE_MAX; }
  /// Stores the agreed log of a node with `data_dir`. Null: a file in that folder does.
  [[nodiscard]] virtual consensus::log_volume* log_volume() noexcept { return nullptr; }
  /// Keeps the agreed log, if the options of the node name a store.
  [[nodiscard]] virtual consensus::log_store* log_store() noexcept { return nullptr; }

  /// Lets a simulation make the requests of the program `casty`.
  virtual void take_requests(const std::function<std::string(std::string_view)>& /*reply*/) {}

  /// Starts the network, which reports events until `stop`.
  virtual void start() = 0;
  virtual void stop() noexcept = 0;
  /// Calls `done` on the network's thread until it returns true, or until `timeout` has
  /// passed.
  virtual void wait_until(const std::function<bool()>& done, duration timeout) = 0;
};

}  // namespace casty::remote
