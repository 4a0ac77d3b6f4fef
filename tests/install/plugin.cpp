// A shared library that runs a node. `load_plugin.py` loads it with `dlopen`.
#include <array>
#include <cstddef>

#include "casty/cluster.hpp"
#include "casty/wire/codec.hpp"

namespace {

struct Get {
  casty::reply_to<int> reply_to;
};

// More than the loader reserves for libraries with the model initial-exec.
thread_local std::array<int, 16384> replies;

}  // namespace

extern "C" int ask_other_node(int reply) {
  // The codec uses thread-local archives.
  casty::wire::byte_buffer bytes;
  casty::wire::encode(bytes, reply);
  reply = casty::wire::decode<int>(bytes.view());
  casty::clustered_actor_system server({.name = "plugin", .log = casty::log_level::error});
  casty::clustered_actor_system client({.name = "plugin", .log = casty::log_level::error});
  server.spawn(casty::behaviors::receive<Get>([reply](const Get& m) {
                 m.reply_to.tell(reply);
                 return casty::behaviors::same;
               }),
               "server");
  const auto found = client.lookup<Get>("/user/server", server.address()).get();
  int& received = replies.at(static_cast<std::size_t>(reply));
  received = client.ask<Get>(found).get();
  return received;
}
