#include "net/transport/blocking_thread.hpp"

#include <future>
#include <memory>

#include <doctest/doctest.h>

#include "net/transport/tcp.hpp"

namespace {

TEST_CASE("net/transport/blocking_thread: with a timeout, its end leaves hung work behind") {
  std::promise<void> disk;
  const auto closed = std::make_shared<std::promise<void>>();
  {
    casty::net::tcp_transport transport;
    casty::net::blocking_thread thread(transport, casty::duration::milliseconds(10));
    thread.run([works = disk.get_future().share()] { works.wait(); }, [] {});
    thread.run([closed] { closed->set_value(); }, [] {});
  }
  std::future<void> closing = closed->get_future();

  disk.set_value();

  CHECK_NOTHROW(closing.get());
}

}  // namespace
