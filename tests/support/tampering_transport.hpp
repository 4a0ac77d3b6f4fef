/// @file
/// A transport that can modify the bytes that it receives.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <utility>

#include "support/bytes.hpp"
#include "support/passing_transport.hpp"

namespace support {

class tampering_network final : public passing_network {
 public:
  /// Called with each piece before it is passed to the node. An empty function changes nothing.
  using tamper = std::function<void(std::string& piece)>;

  tampering_network(casty::net::transport& below, tamper change)
      : passing_network(below), change_(std::move(change)) {}

 private:
  class tampered final : public passing_stream {
   public:
    tampered(std::unique_ptr<casty::net::stream> below, const tamper& change)
        : passing_stream(std::move(below)), change_(change) {}

   private:
    void received(casty::byte_view bytes) override {
      std::string piece(text_of(bytes));
      change_(piece);
      passing_stream::received(bytes_of(piece));
    }

    const tamper& change_;
  };

  std::unique_ptr<casty::net::stream> over(std::unique_ptr<casty::net::stream> below) override {
    if (!change_) {
      return below;
    }
    return std::make_unique<tampered>(std::move(below), change_);
  }

  tamper change_;
};

}  // namespace support
