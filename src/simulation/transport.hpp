/// @file
/// The transport of a simulated node, in the time of the world.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "net/transport/transport.hpp"
#include "simulation/drifting_clock.hpp"
#include "simulation/fabric.hpp"

namespace casty::simulation {

/// @thread  The thread of the world.
class simulated_transport final : public net::transport {
 public:
  /// For a process with a clock of its own, or for no process in particular.
  simulated_transport(fabric& fabric, std::string address, process_number process = nobody,
                      const drifting_clock* time = nullptr)
      : fabric_(fabric), address_(std::move(address)), process_(process), time_(time) {}

  [[nodiscard]] std::unique_ptr<net::operation> listen(
      const std::string& address,
      std::function<void(std::unique_ptr<net::stream>)> called) override;
  [[nodiscard]] std::unique_ptr<net::operation> connect(
      const std::string& address,
      std::function<void(std::unique_ptr<net::stream>, std::string_view)> done) override;
  /// The addresses from `fabric::set_addresses`. A host that is unknown there has only this one.
  [[nodiscard]] std::unique_ptr<net::operation> resolve(const std::string& address,
                                                        net::resolved_addresses done) override;
  [[nodiscard]] std::unique_ptr<net::operation> after(duration span,
                                                      std::function<void()> then) override;
  void post(std::function<void()> task) override;
  [[nodiscard]] duration now() const override;
  [[nodiscard]] std::uint64_t random() override { return fabric_.simulated_world().random(); }

  /// Called when the process has died. The operating system closes its connections; if the whole
  /// machine is gone, nothing does. From now on nothing is sent or received.
  void end(bool with_machine);

 private:
  using calls = std::deque<std::function<void()>>;

  fabric& fabric_;
  std::string address_;
  process_number process_;
  const drifting_clock* time_;
  bool has_ended_ = false;
  std::vector<std::string> listens_at_;
  // Tasks run in the order of their calls, although each has its own delay.
  std::shared_ptr<calls> calls_ = std::make_shared<calls>();
};

}  // namespace casty::simulation
