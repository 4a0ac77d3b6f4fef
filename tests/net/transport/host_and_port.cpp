#include "net/transport/host_and_port.hpp"

#include <string>

#include <doctest/doctest.h>

#include "casty/core/error.hpp"

namespace {

using casty::net::is_loopback;

TEST_CASE("net/transport/host_and_port: is_loopback accepts localhost and numeric addresses") {
  for (const char* host : {"localhost", "127.0.0.1", "127.1", "127.255.0.9", "::1", "0:0::1"}) {
    CAPTURE(host);
    CHECK(is_loopback(host));
  }
}

TEST_CASE("net/transport/host_and_port: addresses have a port and a host of limited size") {
  CHECK(casty::net::parts_of("[::1]:25520").host == "::1");
  for (const std::string& wrong :
       {std::string("node"), std::string("node:"), std::string(":25520"), std::string("node:http"),
        std::string("node:255200"), std::string(256, 'n') + ":25520"}) {
    CHECK_THROWS_AS((void)casty::net::parts_of(wrong), casty::error);
  }
}

TEST_CASE("net/transport/host_and_port: is_loopback refuses names that look like addresses") {
  for (const char* host : {"127.corp.example", "127.0.0.1.example", "localhost.example", "::2",
                           "0.0.0.0", "::", "128.0.0.1", ""}) {
    CAPTURE(host);
    CHECK_FALSE(is_loopback(host));
  }
}

TEST_CASE("net/transport/host_and_port: all spellings of an address have one canonical form") {
  using casty::net::canonical_address;

  CHECK(canonical_address("[0:0:0:0:0:0:0:1]:25520") == "[::1]:25520");
  CHECK(canonical_address("2001:DB8:0::1:80") == "[2001:db8::1]:80");
  CHECK(canonical_address("[FE80::0:1%Eth0]:80") == "[fe80::1%Eth0]:80");
  CHECK(canonical_address("Node1.Example.COM:080") == "node1.example.com:80");
  CHECK(canonical_address("No Port") == "No Port");
  CHECK(!casty::net::is_same_address("localhost:80", "127.0.0.1:80"));
}

}  // namespace
