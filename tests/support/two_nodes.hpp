/// @file
/// Two nodes in simulated time, and a third one that writes arbitrary bytes to the first.
#pragma once

#include <algorithm>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

#include "casty/cluster.hpp"
#include "casty/testkit/test_system.hpp"
#include "remote/node.hpp"
#include "remote/opcodes.hpp"
#include "simulation/transport.hpp"
#include "support/net_node.hpp"

namespace support {

using casty::actor_ref;
using casty::duration;
using casty::errc;
namespace behaviors = casty::behaviors;
namespace wire = casty::wire;

struct Measure {
  std::string text;
  casty::reply_to<std::uint64_t> reply_to;
};
struct Fill {
  std::uint32_t bytes;
  casty::reply_to<std::string> reply_to;
};
struct Keep {
  casty::reply_to<std::uint64_t> reply_to;
};
struct ReplyToKept {};
struct Quit {};
struct Scale : casty::protocol<Measure, Fill, Keep, ReplyToKept, Quit> {};

using Kept = std::vector<casty::reply_to<std::uint64_t>>;

inline casty::behavior<Scale> scale() {
  return behaviors::with_state<Scale>(
      Kept(),
      [](Kept&, const Measure& m) {
        m.reply_to.tell(m.text.size());
        return behaviors::same;
      },
      [](Kept&, const Fill& m) {
        m.reply_to.tell(std::string(m.bytes, 'x'));
        return behaviors::same;
      },
      [](Kept& replies, const Keep& m) {
        replies.push_back(m.reply_to);
        return behaviors::same;
      },
      [](Kept& replies, ReplyToKept) {
        for (const auto& each : replies) {
          each.tell(7);
        }
        return behaviors::same;
      },
      [](Kept&, Quit) { return behaviors::stopped; });
}

// Appends the text fields of all log lines to `log`.
inline casty::system_options logging_to(std::string& log) {
  return {.log = casty::log_level::warning, .log_to = [&log](const casty::log_line& line) {
            for (const casty::log_field& each : line.fields) {
              log += each.value.type() == casty::log_value::kind::text
                         ? std::string(each.value.text()) + "\n"
                         : std::string();
            }
          }};
}

class found_scale final : public casty::detail::lookup_request {
 public:
  explicit found_scale(std::optional<actor_ref<Scale>>& result) : result_(result) {}
  void resolved(const casty::detail::actor_handle& actor) override {
    result_ = casty::detail::ref_access::make<Scale>(actor);
  }
  void fail(errc) override {}

 private:
  std::optional<actor_ref<Scale>>& result_;
};

/// Two nodes; the first has a ref to the scale of the second.
struct two_nodes {
  explicit two_nodes(const casty::remote::peer_limits& limits_of_first = {},
                     const casty::net::endpoint_options& endpoint_of_first = {})
      : first_node(first, first_net,
                   {.credentials = {{"a:1", 1}, "bank", "sesame"},
                    .endpoint = endpoint_of_first,
                    .limits = limits_of_first}) {
    first_node.listen("a:1");
    second_node.listen("b:1");
    found = find("/user/scale");
  }
  two_nodes(const two_nodes&) = delete;
  two_nodes& operator=(const two_nodes&) = delete;
  ~two_nodes() {
    (void)first.terminate();
    (void)second.terminate();
  }

  /// Looks up an actor of the second node.
  [[nodiscard]] actor_ref<Scale> find(std::string_view path) {
    std::optional<actor_ref<Scale>> result;
    first_node.lookup(path, "b:1", wire::detail::descriptor_of<Scale>(),
                      std::make_unique<found_scale>(result));
    pass(duration::milliseconds(100));
    REQUIRE(result.has_value());
    return *result;
  }
  void pass(duration span) {
    const duration step = duration::milliseconds(2);
    for (duration passed; passed < span; passed = passed + step) {
      world.run_for(step);
      first.advance(step);
      second.advance(step);
    }
  }
  template <class Reply>
  [[nodiscard]] errc outcome_of(casty::future<Reply> asked) {
    pass(duration::milliseconds(100));
    REQUIRE(asked.is_ready_within({}));
    return asked.wait().error();
  }

  casty::simulation::world world{1};
  casty::simulation::fabric fabric{world};
  casty::simulation::simulated_transport first_net{fabric, "a:1"};
  casty::simulation::simulated_transport second_net{fabric, "b:1"};
  std::string first_log;
  std::string second_log;
  casty::testkit::test_system first{1, logging_to(first_log)};
  casty::testkit::test_system second{2, logging_to(second_log)};
  casty::remote::node first_node;
  casty::remote::node second_node{
      second, second_net, {.credentials = {{"b:1", 2}, "bank", "sesame"}}};
  actor_ref<Scale> scale_there = second.spawn(scale(), "scale");
  std::optional<actor_ref<Scale>> found;
};

/// A peer of the first node that follows no protocol above the frames.
struct hostile_node {
  explicit hostile_node(two_nodes& between, std::uint64_t run = incarnation,
                        const std::string& address = "c:1")
      : nodes(between),
        network(between.fabric, address),
        peer(network, address, run),
        self{address, run} {}

  void write(const wire::byte_buffer& bytes) { REQUIRE(peer.send("a:1", text_of(bytes.view()))); }
  /// Returns the number of a scale of the first node.
  [[nodiscard]] std::uint64_t find(std::string_view path) {
    wire::byte_buffer request;
    write_opcode(request, casty::remote::opcode::lookup);
    request.append_varint(1);
    casty::remote::write_text(request, path);
    casty::remote::write_text(request, wire::detail::descriptor_of<Scale>().name);
    request.append_varint(1);
    request.append_number(wire::fingerprint_of<Measure>);
    write(request);
    nodes.pass(duration::milliseconds(100));
    const auto& got = peer.got["a:1"];
    const auto reply =
        std::ranges::find(got, static_cast<char>(casty::remote::opcode::resolved),
                          [](const std::string& message) { return message.front(); });
    REQUIRE(reply != got.end());
    wire::byte_reader reader(bytes_of(*reply).subspan(1));
    (void)reader.read_number<std::uint64_t>();  // the incarnation of this node
    REQUIRE(reader.read_varint() == 1);
    return reader.read_varint();
  }
  /// Sends a `Measure` whose `reply_to` is any ask, or any actor, of any node.
  void measure(std::uint64_t scale, wire::detail::reply_kind kind,
               const casty::net::node_identity& asker, std::uint64_t number) {
    wire::byte_buffer request = begin_request<Measure>(scale, 2);
    casty::remote::write_text(request, "forged");
    request.append_number(static_cast<std::uint8_t>(kind));
    casty::remote::write_text(request, asker.address);
    request.append_number(asker.incarnation);
    request.append_varint(number);
    if (kind == wire::detail::reply_kind::actor) {
      casty::remote::write_text(request, "/user/asker");
    }
    write(request);
  }

  /// Sends a `Keep` whose `reply_to` is an actor.
  void keep(std::uint64_t scale, const casty::net::node_identity& home, std::uint64_t number,
            std::string_view path = "/user/kept") {
    wire::byte_buffer request = begin_request<Keep>(scale, 1);
    request.append_number(static_cast<std::uint8_t>(wire::detail::reply_kind::actor));
    casty::remote::write_text(request, home.address);
    request.append_number(home.incarnation);
    request.append_varint(number);
    casty::remote::write_text(request, path);
    write(request);
  }

  /// Asks for a reply of this size.
  void fill(std::uint64_t scale, std::uint32_t bytes, std::uint64_t ask) {
    wire::byte_buffer request = begin_request<Fill>(scale, 2);
    request.append_number(bytes);
    request.append_number(static_cast<std::uint8_t>(wire::detail::reply_kind::ask));
    casty::remote::write_text(request, self.address);
    request.append_number(self.incarnation);
    request.append_varint(ask);
    write(request);
  }

  template <class Message>
  [[nodiscard]] static wire::byte_buffer begin_request(std::uint64_t scale, std::uint64_t fields) {
    wire::byte_buffer request;
    write_opcode(request, casty::remote::opcode::tell);
    request.append_number(std::uint64_t{1});  // the incarnation of the receiver
    request.append_varint(scale);
    request.append_number(wire::fingerprint_of<Message>);
    request.append_varint(fields);
    return request;
  }

  static constexpr std::uint64_t incarnation = 3;
  two_nodes& nodes;
  casty::simulation::simulated_transport network;
  net_node peer;
  casty::net::node_identity self;
};

}  // namespace support
