#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "casty/core/duration.hpp"
#include "net/peer/frame.hpp"
#include "net/peer/handshake.hpp"
#include "simulation/transport.hpp"
#include "support/net_node.hpp"
#include "support/odd_peer.hpp"

// For libFuzzer: a peer completes its handshake, and then writes arbitrary bytes. The node must
// still exchange messages with another peer.

namespace {

namespace net = casty::net;
using casty::duration;
using casty::simulation::simulated_transport;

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

// Frames whose numbers may be in order or not, and bytes that are not a frame.
std::string bytes_of_script(std::string_view from) {
  casty::wire::byte_buffer output;
  while (!from.empty()) {
    const std::uint8_t head = take_byte(from);
    const std::string_view text = from.substr(0, head >> 4);
    if ((head & 15U) < 12) {
      const auto kind = static_cast<net::frame_kind>(head & 15U);
      const std::size_t begin = net::begin_frame(output, kind);
      output.append_number(std::uint64_t{take_byte(from)});
      output.append(text.data(), text.size());
      net::end_frame(output, begin, net::frame_bytes_max);
    } else {
      output.append(text.data(), text.size());
    }
    from.remove_prefix(std::min(from.size(), text.size()));
  }
  return std::string(support::text_of(output.view()));
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  std::string_view from(reinterpret_cast<const char*>(data), size);
  const std::uint8_t options = take_byte(from);
  const bool calls = (options & 1U) != 0;
  casty::simulation::world world(options);
  casty::simulation::fabric network(world);
  simulated_transport transport(network, "a:1");
  simulated_transport odd_transport(network, "b:1");
  simulated_transport other_transport(network, "c:1");
  support::net_node node(transport, "a:1");
  support::net_node other(other_transport, "c:1");
  node.at.listen("a:1");
  const net::node_credentials credentials{{"b:1", 5}, "bank", "sesame"};
  support::odd_peer odd(credentials, calls, bytes_of_script(from));
  const auto listening = odd_transport.listen(
      "b:1", [&](std::unique_ptr<net::stream> line) { odd.take(std::move(line)); });
  std::unique_ptr<net::operation> call;
  if (calls) {
    call = odd_transport.connect("a:1", [&](std::unique_ptr<net::stream> line, std::string_view) {
      odd.take(std::move(line));
    });
  } else {
    for (int count = 0; count < 20; ++count) {
      require(node.send("b:1", "one of twenty"));
    }
  }
  require(other.send("a:1", "before"));
  world.run_for(duration::milliseconds(200));
  require(odd.has_met());
  require(other.send("a:1", "after"));
  world.run_for(duration::seconds(7));
  require(node.got["c:1"].size() == 2 && other.lost_count == 0);
  require(node.got["b:1"].size() <= size);
  return 0;
}
