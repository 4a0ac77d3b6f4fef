#include "remote/failure_notice.hpp"

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

#include "remote/compat/failure_text.hpp"
#include "remote/opcodes.hpp"

namespace failure_notice_test {

using casty::errc;
using casty::detail::failure_cause;
using casty::remote::sent_failure;
namespace remote = casty::remote;

struct Pay {};

// The failure as a current node reads it for an ask with the request `Pay`.
sent_failure sent_with(std::uint16_t version, const sent_failure& failure) {
  const casty::wire::byte_buffer bytes = remote::failure_notice(version, 1, 2, failure);
  casty::wire::byte_reader reader(bytes.view());
  const auto kind = static_cast<remote::opcode>(reader.read_number<std::uint8_t>());
  CHECK(reader.read_number<std::uint64_t>() == 1);
  const auto code = static_cast<errc>(reader.read_number<std::uint8_t>());
  CHECK(reader.read_number<std::uint64_t>() == 2);
  casty::detail::ask_state ask{};
  ask.head.operations = &casty::detail::reply_operations_of<int, Pay>;
  return kind == remote::opcode::failed ? remote::read_failure(reader, code, ask)
                                        : remote::compat::failure_from_older_peer({code}, {});
}

TEST_CASE("remote/failure_notice: the facts and the reason arrive in protocols 7 and 8") {
  const std::vector<sent_failure> failures{
      {errc::full, "many keys", {failure_cause::key_limit, true, 86'400}},
      {errc::full, "many reminders", {.is_unapplied = true}},
      {errc::full, "the disk"},
      {errc::unavailable, "no type", {.is_unapplied = true}},
      {errc::mailbox_full, "Pay", {.is_unapplied = true}},
      {errc::conflict, "", {failure_cause::stale_attempt}},
      {errc::conflict, "", {failure_cause::stale_request}}};

  for (const std::uint16_t version : {std::uint16_t{7}, remote::facts_version}) {
    for (const sent_failure& each : failures) {
      const sent_failure received = sent_with(version, each);

      CHECK(received.facts == each.facts);
      CHECK(received.reason == each.reason);
    }
  }
}

TEST_CASE("remote/failure_notice: no text and no code stands for a fact in protocol 8") {
  for (const sent_failure& each :
       {sent_failure{errc::full, "x; the request was not applied"}, sent_failure{errc::conflict},
        sent_failure{errc::mailbox_full, "Pay has not reached its handler"}}) {
    CHECK(sent_with(remote::facts_version, each).facts == casty::detail::failure_facts());
  }
}

TEST_CASE("remote/failure_notice: an older node's loss of another message proves nothing") {
  CHECK_FALSE(
      sent_with(7, {errc::mailbox_full, "RelayPay", {.is_unapplied = true}}).facts.is_unapplied);
}

}  // namespace failure_notice_test
