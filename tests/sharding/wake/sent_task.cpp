#include "sharding/wake/sent_task.hpp"

#include <cstddef>
#include <cstdint>
#include <string>
#include <variant>
#include <vector>

#include <doctest/doctest.h>

#include "support/folder.hpp"
#include "support/locked_messages.hpp"
#include "support/source_path.hpp"

namespace sent_task_test {

namespace detail = casty::detail;
using casty::sharding::task_for_peer;
using casty::sharding::task_from_peer;

// The erasure of a later release.
struct LaterErasure {
  static constexpr casty::fixed_name stored_name{"casty.task.erasure"};

  std::uint64_t id = 0;
  std::string note = {};
};

TEST_CASE("sharding/wake/sent_task: the messages between nodes fit their schema lock") {
  const std::string lock =
      support::folder::text_of(support::source_path("tests/sharding/messages.lock"));

  // After a compatible change, run `meson compile schema_lock`.
  for (const casty::wire::lock_finding& each :
       casty::wire::check_lock<locked::SentMessages>(lock)) {
    CHECK_MESSAGE(each.verdict == casty::wire::compatibility::same, each.type, ": ", each.reason);
  }
}

TEST_CASE("sharding/wake/sent_task: each task arrives as its own struct, with all its fields") {
  const detail::stored_message message{"M", 2, "d", "b"};
  const std::vector<detail::entity_task> tasks{
      detail::delivery_task{{.sender = "s", .number = {1, {2, 3}, 4}}, message, 7},
      detail::erasure_task{9},
      detail::publication_task{"t", 8, message, {"x", "y"}},
      detail::operator_task{detail::operator_action::create, "i", true, "Pay", "{}"},
      detail::outcome_task{"k", message},
      detail::attempt_task{"k", detail::attempt_step::withdrawn, 5}};

  for (const detail::entity_task& each : tasks) {
    const detail::stored_message sent = task_for_peer(each).value_or(detail::stored_message());
    const detail::entity_task received = task_from_peer(sent).value_or(detail::turn_task{});

    CHECK(received.index() == each.index());
    CHECK(task_for_peer(received).value_or(message).bytes == sent.bytes);
  }
}

TEST_CASE("sharding/wake/sent_task: wake-ups, receipts and turns do not leave their node") {
  CHECK(!task_for_peer(detail::wake_up_task{1}));
  CHECK(!task_for_peer(detail::receipt_task{}));
  CHECK(!task_for_peer(detail::turn_task{}));
}

TEST_CASE("sharding/wake/sent_task: a field of a later release is skipped") {
  const auto received = task_from_peer(detail::store_message(LaterErasure{9, "new"}));

  CHECK(std::get<detail::erasure_task>(received.value_or(detail::erasure_task{})).id == 9);
}

TEST_CASE("sharding/wake/sent_task: an unknown name and cut bytes are refused") {
  const detail::stored_message whole = detail::store_message(detail::attempt_task{"key"});
  detail::stored_message changed = whole;

  changed.name = "casty.task.wake_up";
  CHECK(!task_from_peer(changed));
  changed.name = whole.name;
  for (std::size_t size = 0; size < whole.bytes.size(); ++size) {
    changed.bytes = whole.bytes.substr(0, size);
    CHECK(!task_from_peer(changed));
  }
}

}  // namespace sent_task_test
