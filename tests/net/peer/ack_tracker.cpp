#include "net/peer/ack_tracker.hpp"

#include <cstdint>
#include <string>

#include <doctest/doctest.h>

#include "casty/core/error.hpp"
#include "net/peer/frame.hpp"
#include "support/bytes.hpp"

namespace {

using casty::net::ack_tracker;
using casty::wire::byte_buffer;

std::string numbered(std::uint64_t number, std::string_view text) {
  byte_buffer body;
  body.append_number(number);
  body.append(text.data(), text.size());
  return std::string(support::text_of(body.view()));
}

TEST_CASE("net/peer/ack_tracker: a repeated message is dropped, and a gap throws") {
  ack_tracker tracker;
  const std::string first = numbered(1, "one");
  CHECK(support::text_of(*tracker.take(support::bytes_of(first))) == "one");
  CHECK_FALSE(tracker.take(support::bytes_of(first)));
  CHECK(tracker.received() == 1);
  const std::string third = numbered(3, "three");
  CHECK_THROWS_AS((void)tracker.take(support::bytes_of(third)), casty::error);
  CHECK_THROWS_AS((void)tracker.take(support::bytes_of("1234567")), casty::error);
  CHECK(tracker.received() == 1);
}

TEST_CASE("net/peer/ack_tracker: received messages are acknowledged once") {
  ack_tracker tracker;
  byte_buffer output;
  tracker.acknowledge(output);
  CHECK(output.size() == 0);
  (void)tracker.take(support::bytes_of(numbered(1, "")));
  (void)tracker.take(support::bytes_of(numbered(2, "")));
  CHECK(tracker.owes(2));
  CHECK_FALSE(tracker.owes(3));
  tracker.acknowledge(output);
  casty::net::frame_reader reader;
  reader.feed(output.view());
  const auto got = reader.next();
  REQUIRE(got);
  CHECK(got->kind == casty::net::frame_kind::acknowledgement);
  CHECK(casty::net::number_in(got->body) == 2);
  CHECK_FALSE(tracker.owes(1));
  CHECK_THROWS_AS((void)casty::net::number_in(support::bytes_of("123456789")), casty::error);
}

}  // namespace
