#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "simulation/transport.hpp"
#include "support/tls_node.hpp"

// For libFuzzer: a peer without a certificate sends arbitrary bytes, or bytes between two nodes are
// changed. The nodes must accept only what was sent, reveal nothing to the peer, and still exchange
// messages.

namespace {

using casty::duration;
using casty::simulation::fabric;
using casty::simulation::simulated_transport;
using casty::simulation::world;

void require(bool truth) {
  if (!truth) {
    std::abort();
  }
}

std::uint8_t take_byte(std::string_view& from) {
  const auto byte = static_cast<std::uint8_t>(from.empty() ? 0 : from.front());
  from.remove_prefix(from.empty() ? 0 : 1);
  return byte;
}

// Changes some of the bytes.
std::string changed(std::string words, std::string_view& script) {
  for (int left = take_byte(script) % 8; left > 0 && !words.empty(); --left) {
    const std::size_t place = take_byte(script) * std::size_t{256} + take_byte(script);
    words[place % words.size()] ^= static_cast<char>(take_byte(script));
  }
  return words;
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  static const std::string hello = support::first_words_in_tls();
  require(hello.size() > 100);
  std::string_view script(reinterpret_cast<const char*>(data), size);
  const std::uint8_t options = take_byte(script);
  world simulation(options);
  fabric network(simulation);
  support::tampering_network::tamper tamper;
  if ((options & 3U) == 0) {
    tamper = [&script](std::string& piece) { piece = changed(std::move(piece), script); };
  }
  support::tls_node a(network, "a", "a", tamper);
  support::tls_node b(network, "b", "b", tamper);
  simulated_transport other_transport(network, "x:1");
  std::string words = (options & 4U) != 0 ? changed(hello, script) : std::string();
  words += script;
  support::stranger x(tamper ? std::string() : std::move(words));
  x.listen(other_transport, "x:1");
  require(a.peer.send("b:1", "first"));
  if (tamper) {
    // The bytes are changed as long as the script lasts.
    while (!script.empty()) {
      simulation.run_for(duration::milliseconds(take_byte(script) % 4));
    }
  } else if ((options & 3U) == 1) {
    require(b.peer.send("x:1", "secret"));
  } else {
    x.call(other_transport, "b:1");
  }
  require(a.peer.send("b:1", "second"));
  simulation.run_for(duration::seconds(12));
  require(b.peer.got["a:1"] == std::vector<std::string>{"first", "second"});
  require(b.peer.got.size() == 1 && a.peer.got.empty());
  require(x.heard.find("secret") == std::string::npos);
  return 0;
}
