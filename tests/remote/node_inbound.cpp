#include <cstdint>
#include <string>
#include <string_view>

#include <doctest/doctest.h>

#include "casty/cluster.hpp"
#include "net/transport/tcp.hpp"
#include "remote/opcodes.hpp"
#include "support/net_node.hpp"

namespace {

using casty::actor_ref;
using casty::duration;
using casty::remote::opcode;
using casty::remote::write_opcode;
using casty::remote::write_text;
using casty::wire::byte_buffer;
namespace behaviors = casty::behaviors;

struct GetTaken {
  casty::reply_to<std::uint64_t> reply_to;
};
struct Taker;
struct Take {
  actor_ref<Taker> whom;
};
struct Taker : casty::protocol<Take, GetTaken> {};

casty::behavior<Taker> taker() {
  return behaviors::with_state<Taker>(
      std::uint64_t{0},
      [](std::uint64_t& taken, const Take&) {
        ++taken;
        return behaviors::same;
      },
      [](std::uint64_t& taken, const GetTaken& m) {
        m.reply_to.tell(taken);
        return behaviors::same;
      });
}

/// A peer that writes arbitrary bytes.
struct odd_node {
  odd_node() : address(free_address()), peer(tcp, address, run) { peer.at.listen(address); }

  std::string free_address() {
    const auto probe = tcp.listen("127.0.0.1:0", [](auto) {});
    return tcp.listens_at();
  }
  void write(const std::string& to, const byte_buffer& bytes) {
    REQUIRE(peer.send(to, support::text_of(bytes.view())));
  }
  /// Waits for the next message with this opcode, and returns its contents.
  std::string wait(const std::string& from, opcode kind) {
    const duration end = tcp.now() + duration::seconds(30);
    while (tcp.now() < end) {
      tcp.run_for(duration::milliseconds(2));
      while (read < peer.got[from].size()) {
        const std::string& next = peer.got[from][read++];
        if (next.front() == static_cast<char>(kind)) {
          return next.substr(1 + sizeof(run));
        }
      }
    }
    FAIL("nothing has come");
    return {};
  }

  static constexpr std::uint64_t run = 9;
  casty::net::tcp_transport tcp;
  std::string address;
  support::net_node peer;
  std::size_t read = 0;
};

TEST_CASE(
    "remote/node_inbound: a message with an invalid address in a ref or reply_to is dropped") {
  casty::clustered_actor_system node(
      {.name = "bank", .secret = "sesame", .workers = 1, .log = casty::log_level::error});
  const auto own = node.spawn(taker(), "taker");
  odd_node odd;
  byte_buffer find;
  write_opcode(find, opcode::lookup);
  find.append_varint(1);
  write_text(find, "/user/taker");
  write_text(find, casty::wire::detail::descriptor_of<Taker>().name);
  find.append_varint(1);
  find.append_number(casty::wire::fingerprint_of<Take>);
  odd.write(node.address(), find);
  const std::string found = odd.wait(node.address(), opcode::resolved);
  casty::wire::byte_reader reader(support::bytes_of(found));
  REQUIRE(reader.read_varint() == 1);
  const std::uint64_t number = reader.read_varint();
  const auto tell = [&](std::uint64_t fingerprint, std::string_view address) {
    byte_buffer bytes;
    write_opcode(bytes, opcode::tell);
    bytes.append_number(odd.peer.runs[node.address()]);
    bytes.append_varint(number);
    bytes.append_number(fingerprint);
    bytes.append_varint(1);  // a message of one field
    if (fingerprint == casty::wire::fingerprint_of<GetTaken>) {
      bytes.append_number(std::uint8_t{1});  // a `reply_to` of an ask
    }
    write_text(bytes, address);
    bytes.append_number(odd_node::run);
    bytes.append_varint(1);
    if (fingerprint == casty::wire::fingerprint_of<Take>) {
      write_text(bytes, "/user/taken");  // the path of the ref
    }
    odd.write(node.address(), bytes);
  };

  const std::string with_nothing("127.0.0.1\0:1", 12);
  for (const std::string& bad : {std::string(), std::string("nowhere"), std::string(":1"),
                                 std::string(".:1"), with_nothing}) {
    tell(casty::wire::fingerprint_of<Take>, bad);
    tell(casty::wire::fingerprint_of<GetTaken>, bad);
  }
  tell(casty::wire::fingerprint_of<GetTaken>, odd.address);
  CHECK(odd.wait(node.address(), opcode::reply).front() == 1);
  tell(casty::wire::fingerprint_of<Take>, odd.address);
  tell(casty::wire::fingerprint_of<GetTaken>, odd.address);
  CHECK(odd.wait(node.address(), opcode::reply).front() == 1);
  CHECK(node.ask<GetTaken>(own).get() == 1);
}

}  // namespace
