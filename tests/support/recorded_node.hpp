/// @file
/// A simulated node whose transport keeps a copy of the bytes that the node writes.
#pragma once

#include <cstdint>
#include <functional>
#include <list>
#include <memory>
#include <string>
#include <utility>

#include "simulation/run_state.hpp"
#include "support/bytes.hpp"
#include "support/passing_transport.hpp"

namespace support {

/// Draws one number again and again, so that handshakes are equal in each run.
class recording_transport final : public passing_network {
 public:
  recording_transport(casty::net::transport& below, std::uint64_t random)
      : passing_network(below), random_(random) {}

  [[nodiscard]] std::uint64_t random() override { return random_; }

  /// The bytes of each stream since the last call, streams in the order in which they were opened.
  [[nodiscard]] std::string take_written() {
    std::string bytes;
    for (std::string& stream : written_) {
      bytes += std::exchange(stream, {});
    }
    return bytes;
  }

 private:
  class recording_stream final : public passing_stream {
   public:
    recording_stream(std::unique_ptr<casty::net::stream> below, std::string& written)
        : passing_stream(std::move(below)), written_(written) {}

    void write(casty::byte_view bytes) override {
      written_ += text_of(bytes);
      passing_stream::write(bytes);
    }

   private:
    std::string& written_;
  };

  std::unique_ptr<casty::net::stream> over(std::unique_ptr<casty::net::stream> below) override {
    return std::make_unique<recording_stream>(std::move(below), written_.emplace_back());
  }

  std::uint64_t random_;
  std::list<std::string> written_;
};

struct recorded_node {
  recorded_node(casty::simulation::world& world, casty::simulation::fabric& links,
                const casty::cluster_options& options, const std::string& node_address,
                std::uint64_t incarnation)
      : address(node_address),
        scheduler(world, {}, 1, false),
        below(links, address, scheduler.number(), &scheduler.time()),
        transport(below, incarnation),
        disk(world),
        log(world, disk, scheduler),
        system(options, scheduler,
               std::make_unique<recorded_platform>(transport, world, scheduler, below, address,
                                                   incarnation, requests, log)) {}
  /// The node leaves the simulation without a word.
  ~recorded_node() {
    scheduler.leave();
    below.end(false);
  }
  recorded_node(const recorded_node&) = delete;
  recorded_node& operator=(const recorded_node&) = delete;

  std::string address;
  casty::simulation::node_scheduler scheduler;
  casty::simulation::simulated_transport below;
  recording_transport transport;
  casty::simulation::simulated_platform::local_requests requests;
  casty::simulation::disk disk;
  casty::simulation::disk_log log;
  casty::simulation::simulated_system system;

 private:
  // As the simulated one, with the recording transport.
  class recorded_platform final : public casty::remote::node_platform {
   public:
    template <class... Arguments>
    explicit recorded_platform(casty::net::transport& recorded, Arguments&... simulated)
        : recorded_(recorded), simulated_(simulated...) {}

    [[nodiscard]] casty::net::transport& transport() noexcept override { return recorded_; }
    [[nodiscard]] const std::string& listens_at() const noexcept override {
      return simulated_.listens_at();
    }
    [[nodiscard]] std::uint64_t incarnation() const noexcept override {
      return simulated_.incarnation();
    }
    void start() override { simulated_.start(); }
    void stop() noexcept override { simulated_.stop(); }
    void wait_until(const std::function<bool()>& done, casty::duration longest) override {
      simulated_.wait_until(done, longest);
    }

   private:
    casty::net::transport& recorded_;
    casty::simulation::simulated_platform simulated_;
  };
};

}  // namespace support
