#include "net/peer/handshake.hpp"

#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <cstring>
#include <string>

#include "casty/core/error.hpp"
#include "net/peer/ack_tracker.hpp"

// For libFuzzer: both sides of a handshake, and the tracker of a lane, receive arbitrary frames.
// Without the secret, no handshake may succeed. The secret of clients admits only clients.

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

// Replaces the frame by the reply to it. True if the side is done.
template <class Side>
bool pass(casty::wire::byte_buffer& frame, Side& to) {
  net::frame_reader reader(net::handshake_bytes_max);
  reader.feed(frame.view());
  frame.clear();
  const auto received = reader.next();
  return !received || to.take(*received, frame);
}

bool admits(const net::node_credentials& member, const std::string& address,
            const std::string& secret) {
  const net::node_credentials credentials{{address, 8}, member.cluster, secret};
  net::dialer caller(credentials, net::lane::control, 1, {1});
  net::acceptor called(member, {2});
  casty::wire::byte_buffer frame;
  caller.start(frame);
  while (!pass(frame, called) && !pass(frame, caller)) {
  }
  return called.peer().has_value();
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const casty::byte_view bytes(reinterpret_cast<const std::byte*>(data), size);
  const net::node_credentials credentials{
      {"here:1", 7}, "bank", "a secret of some length", "", "of clients", "of earlier clients"};
  const net::node_credentials client{{"a.client:0", 7}, "bank", credentials.client_secret};
  const net::nonce own = {9, 8, 7};
  {
    net::frame_reader reader(net::handshake_bytes_max);
    reader.feed(bytes);
    require(reader.waiting() == size);
    net::acceptor side(credentials, own);
    meet(side, reader);
  }
  {  // after the hello of a client
    casty::wire::byte_buffer hello;
    net::dialer(client, net::lane::control, 1, own).start(hello);
    net::frame_reader reader(net::handshake_bytes_max);
    reader.feed(hello.view());
    reader.feed(bytes);
    net::acceptor side(credentials, own);
    meet(side, reader);
  }
  const std::string name = std::string(data, data + size).substr(0, 300);
  for (const std::string& address : {name, name + ":1", name + ".client:0"}) {
    require(!admits(credentials, address,
                    net::is_client_address(address) ? credentials.secret : client.secret));
  }
  require(admits(credentials, client.self.address, client.secret));
  for (const net::node_credentials* const caller : {&credentials, &client}) {
    net::frame_reader reader(net::handshake_bytes_max);
    reader.feed(bytes);
    net::dialer side(*caller, net::lane::user, 1, own);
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
