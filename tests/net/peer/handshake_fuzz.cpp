#include "net/peer/handshake.hpp"

#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <cstring>

#include "casty/core/error.hpp"
#include "net/peer/ack_tracker.hpp"

// For libFuzzer: both sides of a handshake, and the tracker of a lane, receive arbitrary frames.
// Without the secret, no handshake may succeed.

namespace {

namespace net = casty::net;

void require(bool truth) {
  if (!truth) {
    std::abort();
  }
}

template <class Side>
void meet(Side& side, net::frame_reader& reader) {
  casty::wire::byte_buffer output;
  try {
    while (const auto got = reader.next()) {
      if (side.take(*got, output)) {
        break;
      }
    }
  } catch (const casty::error&) {  // the stream is corrupt
  }
  require(!side.peer());
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const casty::byte_view bytes(reinterpret_cast<const std::byte*>(data), size);
  const net::node_credentials credentials{{"here:1", 7}, "bank", "a secret of some length"};
  const net::nonce own = {9, 8, 7};
  {
    net::frame_reader reader(net::handshake_bytes_max);
    reader.feed(bytes);
    require(reader.waiting() == size);
    net::acceptor side(credentials, own);
    meet(side, reader);
  }
  {
    net::frame_reader reader(net::handshake_bytes_max);
    reader.feed(bytes);
    net::dialer side(credentials, net::lane::user, 1, own);
    casty::wire::byte_buffer output;
    side.start(output);
    meet(side, reader);
  }
  net::ack_tracker lane;
  try {
    (void)lane.take(bytes);
    require(lane.received() <= 1);
    (void)casty::net::number_in(bytes);
  } catch (const casty::error&) {
  }
  return 0;
}
