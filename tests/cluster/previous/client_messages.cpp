#include "cluster/previous/client_messages.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include <doctest/doctest.h>

#include "casty/core/error.hpp"
#include "casty/wire/codec.hpp"
#include "support/copied_state.hpp"

namespace {

using namespace casty::cluster;

// The reply of a leader of 0.7 that lacks the client's version.
struct MarkedType {
  shard_type head = {};
  std::optional<replicated_type> copies = {};
  std::vector<changed_row> rows = {};
};
struct MarkedUpdate {
  member_id id = 0;
  state_cursor cursor = {};
  cluster_timing timing = {};
  std::uint8_t required_level = 0;
  member_id leader = 0;
  std::map<member_id, member> members = {};
  std::map<std::string, MarkedType> types = {};
  std::string type_names = {};
};
struct MarkedReply {
  std::uint64_t number = 0;
  std::int64_t sent_at = 0;
  std::uint64_t cluster_id = 0;
  std::variant<MarkedUpdate, client_redirect> content = {};
};

TEST_CASE("cluster/previous/client_messages: the user 0 marks a hosted type") {
  MarkedUpdate sent{.id = 9, .type_names = "'orders'"};
  sent.types["hosted"].head.users = {0};
  sent.types["spawned"].head.changed_at = 5;
  casty::wire::byte_buffer bytes;
  casty::wire::encode(bytes, MarkedReply{.content = sent});

  const auto read = std::get<client_update>(decode_client_reply(bytes.view()).content);

  CHECK(read.types.at("hosted").is_hosted);
  CHECK(!read.types.at("spawned").is_hosted);
  CHECK(read.type_names == "'orders'");
}

TEST_CASE("cluster/previous/client_messages: a hosted type needs no mark") {
  client_update sent;
  sent.types["hosted"].is_hosted = true;

  const client_reply read = decode_client_reply(encode(client_reply{.content = sent}));

  CHECK(std::get<client_update>(read.content).types.at("hosted").is_hosted);
}

TEST_CASE("cluster/previous/client_messages: each update has the level of callers' keys") {
  const support::copied_state cluster(1);
  client_poll poll{.new_types = {"accounts"}};
  SUBCASE("without a wish") {}
  SUBCASE("with the wish for it") { poll.new_types.emplace_back("casty.level/keys"); }
  REQUIRE(cluster.state().get().required_level == 0);

  const client_update update = update_for(cluster.state(), poll, 9);

  CHECK(update.required_level == 8);
  CHECK(update.types.size() == 1);
  CHECK(update.types.contains("accounts"));
}

TEST_CASE("cluster/previous/client_messages: a poll has 1,000 types and the wish for a level") {
  client_poll poll{.known_types = std::vector<std::string>(1000, "accounts"),
                   .new_types = {"casty.level/keys"}};
  CHECK(decode_poll(encode(poll)).new_types == poll.new_types);

  poll.new_types.emplace_back("orders");

  CHECK_THROWS_AS((void)decode_poll(encode(poll)), casty::error);
}

}  // namespace
