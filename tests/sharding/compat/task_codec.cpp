// The bytes of each kind of task between nodes.
#include "sharding/compat/task_codec.hpp"

#include <cstddef>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include <doctest/doctest.h>

namespace task_codec_test {

namespace compat = casty::sharding::compat;
namespace detail = casty::detail;

// Release 0.5 sends these bytes. The first byte is the number of fields, and the second the kind.
constexpr std::string_view delivery_hex =
    "060103017303010000000000000002020000000000000003000000000000000400000000000000020500000000"
    "000000060000000000000004014d02000000016401620000000000000000000700000000000000";
constexpr std::string_view erasure_hex =
    "060203000300000000000000000200000000000000000000000000000000000000000000000002000000000000"
    "0000000000000000000004000100000000000900000000000000000000000000000000";
constexpr std::string_view publication_hex =
    "060503017403000000000000000002000000000000000000000000000000000000000000000000020000000000"
    "000000000000000000000004014d02000000016400000000000000000002017801790800000000000000";
constexpr std::string_view order_hex =
    "060603000300000000000000000200000000000000000000000000000000000000000000000002000000000000"
    "0000000000000000000004000100000000000000000000000000020464726f7001690000000000000000";
constexpr std::string_view outcome_hex =
    "060803016b03000000000000000002000000000000000000000000000000000000000000000000020000000000"
    "000000000000000000000004014d02000000016401620000000000000000000000000000000000";

std::string unhex(std::string_view hex) {
  std::string bytes;
  for (std::size_t at = 0; at < hex.size(); at += 2) {
    bytes += static_cast<char>(std::stoi(std::string(hex.substr(at, 2)), nullptr, 16));
  }
  return bytes;
}

// No valid record decodes as a turn.
detail::entity_task decoded(const std::string& bytes) {
  return compat::from_wire(bytes).value_or(compat::older_task{detail::turn_task{}}).task;
}

TEST_CASE("sharding/compat/task_codec: each kind of task keeps the bytes of earlier releases") {
  const detail::stored_message message{"M", 2, "d", "b"};
  const detail::stored_message label{"M", 2, "d"};
  const detail::received_mark mark{.sender = "s", .number = {1, {2, 3}, 4}, .floor = {5, 6}};
  const std::vector<std::pair<detail::entity_task, std::string_view>> samples{
      {detail::delivery_task{.mark = mark, .message = message, .added_at = 7}, delivery_hex},
      {detail::erasure_task{.id = 9}, erasure_hex},
      {detail::publication_task{
           .data_shard = "t", .epoch = 8, .label = label, .values = {"x", "y"}},
       publication_hex},
      {detail::operator_task{.action = detail::operator_action::drop, .item = "i"}, order_hex},
      {detail::outcome_task{.reminder_key = "k", .message = message}, outcome_hex}};

  for (const auto& [sent, hex] : samples) {
    const std::string bytes = unhex(hex);
    CHECK(compat::to_wire(sent) == bytes);
    CHECK(compat::to_wire(decoded(bytes)) == bytes);
  }
}

TEST_CASE("sharding/compat/task_codec: wake-ups, receipts and turns do not leave their node") {
  CHECK(!compat::to_wire(detail::wake_up_task{1}));
  CHECK(!compat::to_wire(detail::receipt_task{}));
  CHECK(!compat::to_wire(detail::turn_task{}));
}

TEST_CASE("sharding/compat/task_codec: local kinds, unknown kinds and cut records are refused") {
  std::string bytes = unhex(delivery_hex);

  for (std::size_t size = 0; size < bytes.size(); ++size) {
    CHECK(!compat::from_wire(bytes.substr(0, size)));
  }
  for (const int kind : {0, 3, 4, 7, 9, 255}) {
    bytes[1] = static_cast<char>(kind);
    CHECK(!compat::from_wire(bytes));
  }
}

TEST_CASE("sharding/compat/task_codec: a delivery without its last field has an unknown age") {
  std::string bytes = unhex(delivery_hex);
  bytes[0] = 5;
  bytes.resize(bytes.size() - 8);

  const auto delivery = std::get<detail::delivery_task>(decoded(bytes));

  CHECK(delivery.mark.sender == "s");
  CHECK(delivery.added_at == 0);
}

TEST_CASE("sharding/compat/task_codec: an order without its two words has no action") {
  std::string bytes = unhex(erasure_hex);
  bytes[1] = unhex(order_hex)[1];

  CHECK(std::get<detail::operator_task>(decoded(bytes)).action == detail::operator_action::none);
}

TEST_CASE("sharding/compat/task_codec: a message of an operator keeps its name and its JSON") {
  const std::string bytes =
      compat::to_wire(detail::operator_task{.action = detail::operator_action::send,
                                            .message_name = "Pay",
                                            .json = "{}"})
          .value_or("");

  const auto order = std::get<detail::operator_task>(decoded(bytes));

  CHECK(order.sends_message());
  CHECK(order.message_name == "Pay");
  CHECK(order.json == "{}");
}

TEST_CASE(
    "sharding/compat/task_codec: a step of an attempt travels as an order without an action") {
  using enum detail::attempt_step;
  for (const detail::attempt_step step : {begins, begins_alone, ended, withdrawn, continues}) {
    std::string bytes = compat::to_wire(detail::attempt_task{"k", step, 9}).value_or("");

    const auto attempt = std::get<detail::attempt_task>(decoded(bytes));

    CHECK(attempt.reminder_key == "k");
    CHECK(attempt.step == step);
    CHECK(attempt.process == 9);
    for (const int unknown : {0, 6}) {  // release 0.5 ignores the step, and a later one may add one
      bytes.at(bytes.size() - 8) = static_cast<char>(unknown);
      CHECK(std::get<detail::operator_task>(decoded(bytes)).action ==
            detail::operator_action::none);
    }
  }
}

}  // namespace task_codec_test
