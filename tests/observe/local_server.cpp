#include "observe/local_server.hpp"

#include <filesystem>
#include <future>
#include <memory>
#include <string>
#include <string_view>

#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <doctest/doctest.h>

#include "casty/core/error.hpp"
#include "observe/local_client.hpp"
#include "support/folder.hpp"

namespace {

using casty::observe::io_threads;
using casty::observe::local_server;

// A server that replies with its own name.
std::unique_ptr<local_server> serve(io_threads& threads, const std::string& folder,
                                    const std::string& name) {
  return std::make_unique<local_server>(
      threads, name, [name](std::string_view) { return name; },
      local_server::options{.folders = {folder}});
}

// Sends a line to the socket at `path`, and returns the reply.
std::string reply_at(const std::string& path) {
  sockaddr_un address = {};
  address.sun_family = AF_UNIX;
  path.copy(address.sun_path, sizeof(address.sun_path) - 1);
  const int client = ::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
  std::string reply(100, '\0');
  ssize_t bytes = -1;
  if (::connect(client, reinterpret_cast<const sockaddr*>(&address), sizeof(address)) == 0 &&
      ::send(client, "?\n", 2, MSG_NOSIGNAL) == 2) {
    bytes = ::recv(client, reply.data(), reply.size(), MSG_WAITALL);
  }
  ::close(client);
  reply.resize(bytes < 0 ? 0 : static_cast<std::size_t>(bytes));
  return reply;
}

TEST_CASE("observe/local_server: servers that start at the same time get their own sockets") {
  const support::folder sockets;
  const std::string folder = sockets.file("sockets");
  for (int round = 0; round < 200; ++round) {
    io_threads first_threads;
    io_threads second_threads;
    auto starting =
        std::async(std::launch::async, [&] { return serve(first_threads, folder, "a:1"); });
    const auto second = serve(second_threads, folder, "b:2");
    const auto first = starting.get();

    REQUIRE(reply_at(first->path()) == "a:1");
    REQUIRE(reply_at(second->path()) == "b:2");
  }
}

TEST_CASE("observe/local_server: a late removal leaves the socket of a restarted process") {
  const support::folder sockets;
  const std::string folder = sockets.file("sockets");
  io_threads threads;
  auto server = serve(threads, folder, "a:1");

  casty::observe::remove_unused_socket(server->path());
  CHECK(reply_at(server->path()) == "a:1");

  std::filesystem::rename(server->path(), folder + "/killed.sock");
  server.reset();
  casty::observe::remove_unused_socket(folder + "/killed.sock");
  CHECK(std::filesystem::is_empty(folder));
}

TEST_CASE("observe/local_server: uses no folder that others can open, and no link to a folder") {
  const support::folder parent;
  io_threads threads;
  const std::string open_folder = parent.file("open");
  std::filesystem::create_directory(open_folder);
  std::filesystem::permissions(open_folder, std::filesystem::perms::others_exec,
                               std::filesystem::perm_options::add);
  const std::string link = parent.file("link");
  std::filesystem::create_directory_symlink(parent.file(""), link);

  CHECK_THROWS_AS(serve(threads, open_folder, "a:1"), casty::error);
  CHECK_THROWS_AS(serve(threads, link, "a:1"), casty::error);
  CHECK_NOTHROW(serve(threads, parent.file("new"), "a:1"));
}

}  // namespace
