#include "net/transport/blocking_thread.hpp"

#include <future>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include <doctest/doctest.h>

#include "net/transport/tcp.hpp"

namespace {

TEST_CASE(
    "net/transport/blocking_thread: work runs in order, and completion runs on the network's "
    "thread") {
  casty::net::tcp_transport network;
  std::vector<std::string> done;
  std::vector<std::thread::id> threads(2);
  {
    casty::net::blocking_thread thread(network, "casty-test");
    for (int each = 0; each < 2; ++each) {
      thread.run([&threads, each] { threads[each] = std::this_thread::get_id(); },
                 [&, each] {
                   done.push_back(std::to_string(each));
                   if (each == 1) {
                     network.stop();
                   }
                 });
    }
  }
  CHECK(done.empty());
  network.run();

  CHECK(done == std::vector<std::string>{"0", "1"});
  CHECK(threads[0] == threads[1]);
  CHECK(threads[0] != std::this_thread::get_id());
}

TEST_CASE("net/transport/blocking_thread: with a timeout, its end leaves hung work behind") {
  std::promise<void> disk;
  const auto closed = std::make_shared<std::promise<void>>();
  {
    casty::net::tcp_transport transport;
    casty::net::blocking_thread thread(transport, "casty-test", casty::duration::milliseconds(10));
    thread.run([works = disk.get_future().share()] { works.wait(); }, [] {});
    thread.run([closed] { closed->set_value(); }, [] {});
  }
  std::future<void> closing = closed->get_future();

  disk.set_value();

  CHECK_NOTHROW(closing.get());
}

}  // namespace
