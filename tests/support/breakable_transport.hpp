/// @file
/// A transport whose connections a test can break. It also counts them.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "support/passing_transport.hpp"

namespace support {

class breakable_network final : public passing_network {
 public:
  using passing_network::passing_network;

  std::unique_ptr<casty::net::operation> listen(
      const std::string& address,
      std::function<void(std::unique_ptr<casty::net::stream>)> called) override {
    return passing_network::listen(address, [this, called = std::move(called)](auto made) {
      ++taken;
      called(std::move(made));
    });
  }

  void break_all() {
    for (breakable* each : std::vector(open_)) {
      each->break_off();
    }
  }

  std::size_t taken = 0;  // number of accepted connections

 private:
  class breakable final : public passing_stream {
   public:
    breakable(breakable_network& network, std::unique_ptr<casty::net::stream> below)
        : passing_stream(std::move(below)), network_(network) {
      network_.open_.push_back(this);
    }
    ~breakable() override { std::erase(network_.open_, this); }

    void break_off() {
      end_below();
      ending_ = network_.after({}, [this] { closed("it broke"); });
    }

   private:
    breakable_network& network_;
    std::unique_ptr<casty::net::operation> ending_;
  };

  std::unique_ptr<casty::net::stream> over(std::unique_ptr<casty::net::stream> below) override {
    return std::make_unique<breakable>(*this, std::move(below));
  }

  std::vector<breakable*> open_;
};

}  // namespace support
