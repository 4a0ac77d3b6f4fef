#include "consensus/raft_codec.hpp"

#include <cstddef>
#include <memory>
#include <string_view>
#include <vector>

#include <doctest/doctest.h>

#include "casty/core/error.hpp"

namespace {

using namespace casty::consensus;
using casty::duration;
using casty::wire::byte_buffer;

shared_bytes bytes_of(std::string_view text) {
  const auto* begin = reinterpret_cast<const std::byte*>(text.data());
  return std::make_shared<const std::vector<std::byte>>(begin, begin + text.size());
}

std::vector<raft_message> messages_of_all_kinds() {
  const std::vector<entry> entries{
      {.index = 5, .term = 2, .proposer = 9, .request = 300, .data = bytes_of("set")},
      {.index = 6, .term = 2, .kind = entry_kind::voters, .voters = {1, 2}},
      {.index = 7, .term = 3, .kind = entry_kind::term_start, .proposer = 1}};
  const duration time = duration::milliseconds(-5);
  return {{1, 2, 3, vote_request{4, 2, true, false}},
          {1, 2, 3, vote_reply{false, true}},
          {1, 2, 3, append_request{4, 2, 3, time, entries}},
          {1, 2, 3, append_reply{true, 7, time}},
          {1, 2, 3, install_request{4, 2, {1, 2, 3}, 100, 77, 50, {std::byte{1}}, time}},
          {1, 2, 3, install_reply{4, 51, false, time}},
          {1, 2, 3, campaign_now{7, 3}},
          {1, 2, 3, forwarded_command{300, bytes_of("set")}},
          {1, 2, 3, refused_command{300}}};
}

std::vector<std::byte> encoded(const raft_message& message) {
  byte_buffer bytes;
  write_message(bytes, 42, message);
  return {bytes.view().begin(), bytes.view().end()};
}

TEST_CASE("consensus/raft_codec: a message of each kind returns from its bytes") {
  const std::vector<raft_message> messages = messages_of_all_kinds();
  REQUIRE(messages.size() == std::variant_size_v<decltype(raft_message::content)>);
  for (const raft_message& each : messages) {
    const std::vector<std::byte> bytes = encoded(each);
    const received_message read = read_message(bytes);
    CHECK(read.cluster_id == 42);
    CHECK(read.message.content.index() == each.content.index());
    CHECK(encoded(read.message) == bytes);
  }
  const received_message read = read_message(encoded(messages[2]));
  const auto& append = std::get<append_request>(read.message.content);
  CHECK(append.sent_at == duration::milliseconds(-5));
  CHECK(*append.entries[0].data == *bytes_of("set"));
  CHECK(append.entries[1].voters == log_ids{1, 2});
}

TEST_CASE("consensus/raft_codec: a message that ends early or late is corrupt") {
  for (const raft_message& each : messages_of_all_kinds()) {
    std::vector<std::byte> bytes = encoded(each);
    for (std::size_t size = 0; size < bytes.size(); ++size) {
      CHECK_THROWS_AS((void)read_message({bytes.data(), size}), casty::error);
    }
    bytes.push_back(std::byte{0});
    CHECK_THROWS_AS((void)read_message(bytes), casty::error);
  }
}

}  // namespace
