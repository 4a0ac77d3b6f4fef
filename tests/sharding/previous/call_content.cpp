// The tasks that release 0.7 puts into `shard_call::content`.
#include "sharding/previous/call_content.hpp"

#include <chrono>
#include <cstddef>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include <doctest/doctest.h>

#include "sharding/entity_places.hpp"
#include "support/till_kit.hpp"

namespace call_content_test {

using namespace std::chrono_literals;
using namespace support::tills;
namespace detail = casty::detail;
namespace previous = casty::sharding::previous;

// The encoder of release 0.7 has produced these bytes. The first byte is the number of fields, and
// the second is the kind.
constexpr std::string_view delivery_hex =
    "060103017303010000000000000002020000000000000003000000000000000400000000000000020500000000"
    "000000060000000000000004014d02000000016401620000000000000000000700000000000000";
constexpr std::string_view erasure_hex =
    "060203000300000000000000000200000000000000000000000000000000000000000000000002000000000000"
    "0000000000000000000004000100000000000900000000000000000000000000000000";
constexpr std::string_view publication_hex =
    "060503017403000000000000000002000000000000000000000000000000000000000000000000020000000000"
    "000000000000000000000004014d02000000016400000000000000000002017801790800000000000000";
constexpr std::string_view command_hex =
    "060603000300000000000000000200000000000000000000000000000000000000000000000002000000000000"
    "0000000000000000000004000100000000000000000000000000020464726f7001690000000000000000";
constexpr std::string_view outcome_hex =
    "060803016b03000000000000000002000000000000000000000000000000000000000000000000020000000000"
    "000000000000000000000004014d02000000016401620000000000000000000000000000000000";
constexpr std::string_view attempt_hex =
    "060603016b03000000000000000002000000000000000000000000000000000000000000000000020000000000"
    "000000000000000000000004000100000000000900000000000000000300000000000000";

std::string unhex(std::string_view hex) {
  std::string bytes;
  for (std::size_t at = 0; at < hex.size(); at += 2) {
    bytes += static_cast<char>(std::stoi(std::string(hex.substr(at, 2)), nullptr, 16));
  }
  return bytes;
}

// No valid content is a turn.
template <class Task>
Task decoded(const std::string& bytes) {
  return std::get<Task>(previous::task_in(bytes).value_or(detail::turn_task{}));
}

bool is_sample(const detail::stored_message& message, std::string_view bytes) {
  return message.name == "M" && message.version == 2 && message.description == "d" &&
         message.bytes == bytes;
}

// Passes the content to the shard actor of the till "a" on this node.
detail::call_result send_content(casty::clustered_actor_system& node, std::string_view hex) {
  detail::ask_state* const ask =
      detail::open_ask_for<detail::call_result>(detail::services_of(node));
  auto reply = detail::ask_access::make<casty::future<detail::call_result>>(ask);
  const detail::actor_handle shard =
      casty::sharding::find_shard_actor(detail::shards_of(node), "tills", "a");
  detail::ref_access::make<detail::shard_control>(shard).tell(
      detail::shard_call{detail::unaddressed(detail::sender_kind::not_an_entity), "a", unhex(hex),
                         detail::reply_access::make<detail::call_result>(ask)});
  return std::move(reply).within(20s).get();
}

TEST_CASE("sharding/previous/call_content: a delivery keeps its mark, message and time") {
  const auto delivery = decoded<detail::delivery_task>(unhex(delivery_hex));

  CHECK(delivery.mark.sender == "s");
  CHECK(delivery.mark.number == detail::delivery_number{1, {2, 3}, 4});
  CHECK(delivery.mark.floor == detail::wake_ticket{5, 6});
  CHECK(is_sample(delivery.message, "b"));
  CHECK(delivery.added_at == 7);
}

TEST_CASE("sharding/previous/call_content: an erasure keeps its id") {
  CHECK(decoded<detail::erasure_task>(unhex(erasure_hex)).id == 9);
}

TEST_CASE("sharding/previous/call_content: a publication keeps its sender, epoch and values") {
  const auto publication = decoded<detail::publication_task>(unhex(publication_hex));

  CHECK(publication.data_shard == "t");
  CHECK(publication.epoch == 8);
  CHECK(is_sample(publication.label, ""));
  CHECK(publication.values == std::vector<std::string>{"x", "y"});
}

TEST_CASE("sharding/previous/call_content: an outcome keeps its key and message") {
  const auto outcome = decoded<detail::outcome_task>(unhex(outcome_hex));

  CHECK(outcome.reminder_key == "k");
  CHECK(is_sample(outcome.message, "b"));
}

TEST_CASE("sharding/previous/call_content: an attempt keeps its key, step and process") {
  using enum detail::attempt_step;
  std::string bytes = unhex(attempt_hex);
  CHECK(decoded<detail::attempt_task>(bytes).step == ended);

  for (const detail::attempt_step step : {begins, begins_alone, ended, withdrawn, continues}) {
    bytes.at(bytes.size() - 8) = static_cast<char>(step);

    const auto attempt = decoded<detail::attempt_task>(bytes);

    CHECK(attempt.reminder_key == "k");
    CHECK(attempt.step == step);
    CHECK(attempt.process == 9);
  }
}

TEST_CASE("sharding/previous/call_content: unknown kinds and cut records are refused") {
  std::string bytes = unhex(delivery_hex);

  for (std::size_t size = 0; size < bytes.size(); ++size) {
    CHECK(!previous::task_in(bytes.substr(0, size)));
  }
  for (const int kind : {0, 3, 4, 7, 9, 255}) {
    bytes[1] = static_cast<char>(kind);
    CHECK(!previous::task_in(bytes));
  }
}

TEST_CASE("sharding/previous/call_content: an erasure reaches its entity through each member") {
  for (unsigned member = 0; member < 3; ++member) {
    till_cluster t;
    t.run([member](casty::simulation::cluster& c) {
      casty::clustered_actor_system& node = c[member].system();
      REQUIRE(node.ask<Book>(tills["a"], Order{.cents = 5}).get().value() == 5);

      const detail::call_result reply = send_content(node, erasure_hex);

      CHECK(reply.failure == casty::errc{});
      CHECK(reply.has_existed);
      CHECK(node.ask<Read>(tills["a"]).get().cents == 0);
    });
  }
}

// Release 0.7 shows the reason of such a reply, and looks for a report only after a success.
TEST_CASE("sharding/previous/call_content: the command of an operator is refused with a remedy") {
  till_cluster t;
  t.run([](casty::simulation::cluster& c) {
    const detail::call_result reply = send_content(c[0].system(), command_hex);

    CHECK(reply.failure == casty::errc::unavailable);
    CHECK(reply.reason.ends_with("try again"));
  });
}

}  // namespace call_content_test
