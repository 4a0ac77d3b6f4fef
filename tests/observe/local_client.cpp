#include "observe/local_client.hpp"

#include <filesystem>
#include <string>
#include <string_view>

#include <doctest/doctest.h>
#include <boost/asio/io_context.hpp>
#include <boost/asio/local/stream_protocol.hpp>

#include "observe/local_server.hpp"
#include "support/folder.hpp"

namespace {

namespace observe = casty::observe;
using boost::asio::local::stream_protocol;

TEST_CASE("observe/local_client: it gets a long reply whole, and learns the server's process") {
  const support::folder folder;
  observe::io_threads threads;
  const observe::local_server server(
      threads, "node", [](std::string_view line) { return std::string(1'000'000, line.at(0)); },
      {.folders = {folder.file("sockets")}});

  CHECK(observe::ask_local_server(server.path(), "x\n") == std::string(1'000'000, 'x'));
  CHECK(observe::process_of_local_server(server.path()) == casty::os::this_process());
}

TEST_CASE(
    "observe/local_client: a socket with a full queue is in use, and a closed one is removed") {
  const support::folder folder;
  const std::string path = folder.file("busy.sock");
  boost::asio::io_context io;
  stream_protocol::acceptor busy(io, stream_protocol());
  busy.bind(stream_protocol::endpoint(path));
  busy.listen(1);
  for (int each = 0; each < 5; ++each) {
    CHECK(observe::is_socket_in_use(path));
  }

  busy.close();

  CHECK_FALSE(observe::ask_local_server(path, "x\n"));
  CHECK_FALSE(std::filesystem::exists(path));
  CHECK_FALSE(observe::ask_local_server(path, "x\n"));
}

}  // namespace
