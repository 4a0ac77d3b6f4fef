#include "remote/failure_notice.hpp"

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include <doctest/doctest.h>

#include "remote/opcodes.hpp"
#include "remote/previous/stale_codes.hpp"

namespace failure_notice_test {

using casty::errc;
using casty::detail::failure_cause;
using casty::remote::sent_failure;
namespace remote = casty::remote;

// The failure as the asker's node reads it.
sent_failure sent(const sent_failure& failure) {
  const casty::wire::byte_buffer bytes = remote::failure_notice(1, 2, failure);
  casty::wire::byte_reader reader(bytes.view());
  const auto kind = static_cast<remote::opcode>(reader.read_number<std::uint8_t>());
  CHECK(reader.read_number<std::uint64_t>() == 1);
  const auto code = static_cast<errc>(reader.read_number<std::uint8_t>());
  CHECK(reader.read_number<std::uint64_t>() == 2);
  return kind == remote::opcode::failed ? remote::read_failure(reader, code) : sent_failure{code};
}

TEST_CASE("remote/failure_notice: the code, the facts and the reason arrive") {
  const std::vector<sent_failure> failures{
      {errc::full, "many keys", {failure_cause::key_limit, true, 86'400}},
      {errc::full, "many reminders", {.is_unapplied = true}},
      {errc::full, "the disk"},
      {errc::unavailable, "no type", {.is_unapplied = true}},
      {errc::mailbox_full, "Pay", {.is_unapplied = true}},
      {errc::conflict, "", {failure_cause::stale_attempt}},
      {errc::conflict, "", {failure_cause::stale_request}}};

  for (const sent_failure& each : failures) {
    const sent_failure received = sent(each);

    CHECK(received.code == each.code);
    CHECK(received.facts == each.facts);
    CHECK(received.reason == each.reason);
  }
}

TEST_CASE("remote/failure_notice: no text and no code stands for a fact") {
  for (const sent_failure& each :
       {sent_failure{errc::full, "x; the request was not applied"}, sent_failure{errc::conflict},
        sent_failure{errc::mailbox_full, "Pay has not reached its handler"}}) {
    CHECK(sent(each).facts == casty::detail::failure_facts());
  }
}

TEST_CASE("remote/failure_notice: a failure with only a code is a no_reply") {
  const casty::wire::byte_buffer bytes = remote::failure_notice(1, 2, {errc::persist_failed});

  CHECK(remote::kind_of(bytes.view()) == remote::opcode::no_reply);
  CHECK(bytes.size() == 18);
}

TEST_CASE("remote/failure_notice: an explained failure has the bytes that release 0.7 reads") {
  const casty::wire::byte_buffer bytes =
      remote::failure_notice(1, 2, {errc::full, "keys", {failure_cause::key_limit, true, 258}});
  std::vector<unsigned> numbers;
  for (const std::byte each : bytes.view()) {
    numbers.push_back(std::to_integer<unsigned>(each));
  }

  CHECK(numbers == std::vector<unsigned>{15,                               // opcode::failed
                                         1,  0,   0,   0,   0,   0, 0, 0,  // the incarnation
                                         19,                               // errc::full
                                         2,  0,   0,   0,   0,   0, 0, 0,  // the ask
                                         4,  'k', 'e', 'y', 's',           // the reason
                                         2,  1,   2,   1,   0,   0});      // the facts
}

// Release 0.7 sends these codes in an `opcode::no_reply`.
static_assert(remote::previous::cause_in(errc::conflict) == failure_cause::stale_attempt);
static_assert(remote::previous::cause_in(errc::bad_argument) == failure_cause::stale_request);
static_assert(remote::previous::cause_in(errc::no_reply) == failure_cause::none);

}  // namespace failure_notice_test
