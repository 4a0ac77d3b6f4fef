#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <functional>
#include <iterator>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "casty/cluster.hpp"
#include "casty/testkit/test_system.hpp"
#include "remote/node.hpp"
#include "remote/opcodes.hpp"
#include "simulation/transport.hpp"
#include "support/net_node.hpp"

// For libFuzzer: an authenticated peer sends arbitrary messages among valid ones. The node must
// continue to serve this peer.

struct Add {
  std::int64_t number;
  std::optional<std::string> text = {};
};
struct GetSum {
  casty::reply_to<std::int64_t> reply_to;
};
struct Counter;
struct Lend {
  std::vector<casty::actor_ref<Counter>> others;
  casty::reply_to<casty::actor_ref<Counter>> reply_to;
};
struct Counter : casty::protocol<Add, GetSum, Lend> {};
struct Adder : casty::protocol<Add> {};

namespace {

namespace behaviors = casty::behaviors;
namespace net = casty::net;
namespace wire = casty::wire;
using casty::duration;
using casty::remote::opcode;
using casty::remote::write_opcode;
using casty::remote::write_text;

constexpr std::uint64_t node_incarnation = 3;
constexpr std::uint64_t peer_incarnation = 5;
constexpr std::uint64_t actor_of_peer = 77;

void require(bool truth) {
  if (!truth) {
    std::abort();
  }
}

casty::behavior<Counter> counter() {
  return behaviors::with_state<Counter>(
      std::uint64_t{0},
      [](std::uint64_t& sum, const Add& m) {
        sum += static_cast<std::uint64_t>(m.number);
        return behaviors::same;
      },
      [](std::uint64_t& sum, const GetSum& m) {
        m.reply_to.tell(static_cast<std::int64_t>(sum));
        return behaviors::same;
      },
      [](std::uint64_t&, const Lend& m) {
        for (const auto& each : m.others) {
          (void)each.try_tell(Add{1});
        }
        if (!m.others.empty()) {
          m.reply_to.tell(m.others.back());
        }
        return behaviors::same;
      });
}

casty::behavior<Adder> adder() { return behaviors::receive<Adder>(behaviors::ignore<Add>); }

class peer_counter_lookup final : public casty::detail::lookup_request {
 public:
  explicit peer_counter_lookup(std::optional<casty::actor_ref<Counter>>& result)
      : result_(result) {}
  void resolved(const casty::detail::actor_handle& actor) override {
    result_ = casty::detail::ref_access::make<Counter>(actor);
  }
  void fail(casty::errc) override {}

 private:
  std::optional<casty::actor_ref<Counter>>& result_;
};

void put_actor(wire::byte_buffer& to, std::string_view node, std::uint64_t run,
               std::uint64_t number) {
  write_text(to, node);
  to.append_number(run);
  to.append_varint(number);
}

void put_asker(wire::byte_buffer& to, std::string_view node, std::uint64_t run,
               std::uint64_t number) {
  to.append_number(static_cast<std::uint8_t>(wire::detail::reply_kind::ask));
  put_actor(to, node, run, number);
}

/// A node and its peer. Each has looked up actors of the other, and the node waits for replies of
/// the peer.
class node_and_peer {
 public:
  node_and_peer()
      : system_(1, {.log_to = [](const casty::log_line&) {}}),
        node_(system_, transport_, {.credentials = {{"a:1", node_incarnation}, "bank", "sesame"}}),
        peer_(peer_transport_, "b:1", peer_incarnation) {
    node_.listen("a:1");
    peer_.at.listen("b:1");
    const auto own = system_.spawn(counter(), "counter");
    system_.spawn(adder(), "adder");
    node_.lookup("/user/counter", "b:1", wire::detail::descriptor_of<Counter>(),
                 std::make_unique<peer_counter_lookup>(peer_counter_));
    find<Counter, GetSum>(1, "/user/counter");
    find<Adder, Add>(2, "/user/adder");
    pass(duration::milliseconds(60));
    answer_find();
    pass(duration::milliseconds(20));
    require(peer_counter_.has_value());
    peer_counter_->tell(Add{1, "one"});
    sum_ = std::make_unique<casty::future<std::int64_t>>(system_.ask<GetSum>(*peer_counter_));
    lent_ = std::make_unique<casty::future<casty::actor_ref<Counter>>>(system_.ask<Lend>(
        *peer_counter_, std::vector<casty::actor_ref<Counter>>{own, *peer_counter_}));
    pass(duration::milliseconds(20));
  }
  ~node_and_peer() { (void)system_.terminate(); }

  void write(const wire::byte_buffer& bytes) {
    require(peer_.send("a:1", support::text_of(bytes.view())));
  }
  void pass(duration span) {
    for (auto passed = duration(); passed < span; passed = passed + duration::milliseconds(2)) {
      world_.run_for(duration::milliseconds(2));
      system_.advance(duration::milliseconds(2));
    }
  }
  /// Returns whether the peer still receives a reply.
  [[nodiscard]] bool serves() {
    wire::byte_buffer bytes;
    write_opcode(bytes, opcode::tell);
    bytes.append_number(node_incarnation);
    bytes.append_varint(counter_);
    bytes.append_number(wire::fingerprint_of<GetSum>);
    bytes.append_varint(1);
    put_asker(bytes, "b:1", peer_incarnation, 1'000'000);
    write(bytes);
    wire::byte_buffer answer;
    write_opcode(answer, opcode::reply);
    answer.append_number(peer_incarnation);
    answer.append_varint(1'000'000);
    for (int count = 0; count < 100; ++count) {
      pass(duration::milliseconds(20));
      for (const std::string& each : peer_.got["a:1"]) {
        if (each.starts_with(support::text_of(answer.view()))) {
          return true;
        }
      }
    }
    return false;
  }
  [[nodiscard]] std::uint64_t counter_number() const { return counter_; }

 private:
  template <class Protocol, class Message>
  void find(std::uint64_t asker, std::string_view path) {
    wire::byte_buffer bytes;
    write_opcode(bytes, opcode::lookup);
    bytes.append_varint(asker);
    write_text(bytes, path);
    write_text(bytes, wire::detail::descriptor_of<Protocol>().name);
    bytes.append_varint(1);
    bytes.append_number(wire::fingerprint_of<Message>);
    write(bytes);
  }
  void answer_find() {
    for (const std::string& each : peer_.got["a:1"]) {
      wire::byte_reader reader(support::bytes_of(each));
      const auto kind = opcode{reader.read_number<std::uint8_t>()};
      if (kind == opcode::lookup) {
        wire::byte_buffer bytes;
        write_opcode(bytes, opcode::resolved);
        bytes.append_number(node_incarnation);
        bytes.append_varint(reader.read_varint());
        bytes.append_varint(actor_of_peer);
        write(bytes);
      } else if (kind == opcode::resolved) {
        require(reader.read_number<std::uint64_t>() == peer_incarnation);
        const bool is_counter = reader.read_varint() == 1;
        const std::uint64_t number = reader.read_varint();
        counter_ = is_counter ? number : counter_;
      }
    }
    require(counter_ != 0);
  }

  casty::simulation::world world_{1};
  casty::simulation::fabric network_{world_};
  casty::simulation::simulated_transport transport_{network_, "a:1"};
  casty::simulation::simulated_transport peer_transport_{network_, "b:1"};
  casty::testkit::test_system system_;
  casty::remote::node node_;
  support::net_node peer_;
  std::uint64_t counter_ = 0;  // the number of the node's counter
  std::optional<casty::actor_ref<Counter>> peer_counter_;
  std::unique_ptr<casty::future<std::int64_t>> sum_;
  std::unique_ptr<casty::future<casty::actor_ref<Counter>>> lent_;
};

/// The input of the fuzzer, read piece by piece.
class script {
 public:
  explicit script(std::string_view text) : left_(text) {}
  [[nodiscard]] bool is_over() const { return left_.empty(); }
  std::uint8_t byte() {
    const std::string_view text = raw(1);
    return text.empty() ? 0 : static_cast<std::uint8_t>(text.front());
  }
  std::uint64_t number() {
    std::uint64_t made = 0;
    for (const char each : raw(8)) {
      made = made << 8 | static_cast<std::uint8_t>(each);
    }
    return made;
  }
  std::string_view raw(std::size_t count) {
    const std::string_view some = left_.substr(0, count);
    left_.remove_prefix(some.size());
    return some;
  }

 private:
  std::string_view left_;
};

constexpr std::string_view other_add = "Add{i64,text,bool}";
constexpr std::uint64_t fingerprints[] = {wire::fingerprint_of<Add>, wire::fingerprint_of<GetSum>,
                                          wire::fingerprint_of<Lend>,
                                          wire::fingerprint_of_text(other_add)};

// Writes the beginning of a message: nothing, an opcode, a message to some actor or ask, a `tell`
// to the counter, or a schema.
void append_begin(script& from, wire::byte_buffer& to, std::uint64_t counter_number) {
  const std::uint8_t kind = from.byte();
  if (kind < 48) {
    const std::uint8_t flags = kind < 24 ? 0 : casty::remote::has_asks;
    to.append_number(static_cast<std::uint8_t>(kind % 12 | flags));
  } else if (kind < 128) {
    to.append_number(static_cast<std::uint8_t>(kind % 12));
    to.append_number(node_incarnation);
    to.append_varint(from.byte() % 16U);
  } else if (kind < 192) {
    write_opcode(to, opcode::tell);
    to.append_number(node_incarnation);
    to.append_varint(counter_number);
    to.append_number(fingerprints[kind % std::size(fingerprints)]);
  } else if (kind < 200) {
    write_opcode(to, opcode::schema);
    to.append_number(fingerprints[3]);
    write_text(to, "Add");
    write_text(to, other_add);
  } else if (kind < 208) {
    write_opcode(to, opcode::down);
    to.append_number(node_incarnation);
    to.append_number(peer_incarnation);
  }
}

// Writes one piece of a message. Returns false at the end of the message.
bool append_piece(script& from, wire::byte_buffer& to, std::uint64_t counter_number) {
  constexpr std::string_view texts[] = {"a:1",     "b:1",   "c:1",           "nowhere", "Add",
                                        "Counter", "/user", "/user/counter", "\1:1",    ""};
  const std::uint8_t kind = from.byte();
  const auto more = static_cast<std::uint8_t>(kind >> 4);
  switch (kind & 15U) {
    case 0:
      return false;
    case 1:
      to.append_number(node_incarnation);
      return true;
    case 2:
      to.append_varint(more);
      return true;
    case 3:
      to.append_number(fingerprints[more % std::size(fingerprints)]);
      return true;
    case 4:
      write_text(to, texts[more % std::size(texts)]);
      return true;
    case 5:
      write_text(to, from.raw(more));
      return true;
    case 6:
      to.append_varint(from.number());
      return true;
    case 7:
      to.append_varint((more & 1U) != 0 ? counter_number : actor_of_peer);
      return true;
    case 8:
      put_actor(to, texts[more % std::size(texts)], from.byte() % 8, from.byte() % 128);
      write_text(to, "/user/a");
      return true;
    case 9:
      put_actor(to, "a:1", node_incarnation, more);
      write_text(to, "/user/counter");
      return true;
    case 10:
      put_actor(to, "b:1", peer_incarnation, actor_of_peer);
      write_text(to, "/user/counter");
      return true;
    case 11:
      to.append_number(peer_incarnation);
      return true;
    default: {
      const std::string_view bytes = from.raw(more + 1U);
      to.append(bytes.data(), bytes.size());
      return true;
    }
  }
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  script from({reinterpret_cast<const char*>(data), size});
  node_and_peer nodes;
  for (int count = 0; count < 64 && !from.is_over(); ++count) {
    wire::byte_buffer bytes;
    append_begin(from, bytes, nodes.counter_number());
    while (append_piece(from, bytes, nodes.counter_number())) {
    }
    if (bytes.size() != 0) {
      nodes.write(bytes);
    }
  }
  nodes.pass(duration::milliseconds(40));
  require(nodes.serves());
  return 0;
}
