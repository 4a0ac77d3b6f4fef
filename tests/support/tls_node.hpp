/// @file
/// Nodes with certificates on a simulated network, and a peer without TLS.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "net/transport/tls.hpp"
#include "simulation/transport.hpp"
#include "support/bytes.hpp"
#include "support/certificates.hpp"
#include "support/net_node.hpp"
#include "support/tampering_transport.hpp"

namespace support {

/// Certificates for the nodes a, b and c. Created only once, because this starts several programs.
[[nodiscard]] inline const certificates& node_certificates() {
  struct ready final : certificates {
    ready() {
      make_ca("ours");
      for (const std::string name : {"a", "b", "c"}) {
        make_node("ours", name, "--host " + name);
      }
    }
  };
  static const ready files;
  return files;
}

struct tls_node {
  tls_node(casty::simulation::fabric& over, const std::string& name, const std::string& host,
           tampering_network::tamper change = {})
      : plain(over, host + ":1"),
        tampering(plain, std::move(change)),
        secure(tampering, node_certificates().of("ours", name)),
        peer(secure, host + ":1") {
    peer.at.listen(host + ":1");
  }
  tls_node(casty::simulation::fabric& over, const std::string& name) : tls_node(over, name, name) {}

  casty::simulation::simulated_transport plain;
  tampering_network tampering;
  casty::net::tls_transport secure;
  net_node peer;
};

/// A peer that does not use TLS. It can connect or accept, and records the received bytes.
struct stranger final : casty::net::stream_events {
  explicit stranger(std::string words = {}) : says(std::move(words)) {}
  void call(casty::net::transport& transport, const std::string& to) {
    calling = transport.connect(to, [this](std::unique_ptr<casty::net::stream> got,
                                           std::string_view) { take(std::move(got)); });
  }
  void listen(casty::net::transport& transport, const std::string& at) {
    listening = transport.listen(
        at, [this](std::unique_ptr<casty::net::stream> got) { take(std::move(got)); });
  }

  std::string says;  // sent first on each connection
  std::string heard;
  bool is_closed = false;
  std::unique_ptr<casty::net::operation> calling;
  std::unique_ptr<casty::net::operation> listening;
  std::unique_ptr<casty::net::stream> line;  // the last connection

 private:
  void take(std::unique_ptr<casty::net::stream> got) {
    if (got == nullptr) {
      return;
    }
    line = std::move(got);
    line->start(*this);
    if (!says.empty()) {
      line->write(bytes_of(says));
    }
  }
  void received(casty::byte_view bytes) override { heard.append(text_of(bytes)); }
  void drained() override {}
  void closed(std::string_view) override { is_closed = true; }
};

/// Returns the first bytes that a connecting node with a certificate sends.
[[nodiscard]] inline std::string first_words_in_tls() {
  casty::simulation::world world(1);
  casty::simulation::fabric over(world);
  casty::simulation::simulated_transport net(over, "a:1");
  casty::net::tls_transport secure(net, node_certificates().of("ours", "a"));
  stranger called;
  stranger caller;
  called.listen(net, "recorder:1");
  caller.call(secure, "recorder:1");
  world.run_for(casty::duration::milliseconds(100));
  return called.heard;
}

}  // namespace support
