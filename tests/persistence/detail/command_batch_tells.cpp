// The messages that the handlers of `behaviors::entity` send.
#include <cstdint>
#include <memory>
#include <stdexcept>
#include <string>
#include <vector>

#include <doctest/doctest.h>

#include "casty/persistence.hpp"
#include "casty/testkit/test_system.hpp"
#include "support/faulty_journal.hpp"

namespace command_batch_tells_test {

namespace behaviors = casty::behaviors;

enum class ending : std::uint8_t { accepted, rejected, thrown };

struct Pay {
  ending end;
  casty::reply_to<casty::verdict<int, std::string>> reply_to;
};
struct Paid {};
struct Note {
  std::string text;
};

namespace {

using texts = std::vector<std::string>;

struct Shop {
  [[nodiscard]] casty::actor_ref<Pay> start() {
    const auto apply = [this](int& count, Paid /*e*/) {
      ++count;
      mailer.tell(Note{"event"});
    };
    const auto pay = [this](casty::entity_context<Pay, Paid>& ctx, int count,
                            const Pay& m) -> casty::verdict<int, std::string> {
      ctx.persist(Paid{});
      mailer.tell(Note{"command"});
      ctx.after_commit([this] { mailer.tell(Note{"action"}); });
      if (m.end == ending::thrown) {
        throw std::runtime_error("a bug");
      }
      if (m.end == ending::rejected) {
        return casty::rejected(std::string("declined"));
      }
      return count + 1;
    };
    return system.spawn(
        behaviors::entity(0, casty::on_event<Paid>(apply), casty::on_command<Pay>(pay))
            .stored_in(journal, "17"));
  }
  [[nodiscard]] std::uint64_t withdrawn() {
    return system.counts().dead_of(casty::dead_letter_reason::withdrawn);
  }

  texts received;
  std::shared_ptr<faulty_journal> faults =
      std::make_shared<faulty_journal>(casty::in_memory_journal());
  casty::journal journal = faults;
  casty::testkit::test_system system{1, {.log = casty::log_level::off}};
  casty::actor_ref<Note> mailer = system.spawn(
      behaviors::receive<Note>([this](const Note& m) { received.push_back(m.text); }), "mailer",
      {.mailbox = {.capacity = 3, .overflow = casty::overflow::backpressure}});
};

TEST_CASE_FIXTURE(Shop,
                  "persistence/detail/command_batch: a tell leaves once, and not in a replay") {
  const auto first = start();
  CHECK(system.ask<Pay>(first, ending::accepted).get().value() == 1);
  system.stop(first);
  system.drain();
  CHECK(received == texts{"command", "event", "action"});

  CHECK(system.ask<Pay>(start(), ending::accepted).get().value() == 2);
  system.drain();

  CHECK(received.size() == 6);
}

TEST_CASE_FIXTURE(Shop, "persistence/detail/command_batch: a tell ends with its command") {
  const auto till = start();
  constexpr unsigned rounds = 5;  // more than the mailer has permits

  for (unsigned round = 0; round < rounds; ++round) {
    CHECK(system.ask<Pay>(till, ending::rejected).get().is_rejected());
    CHECK(system.ask<Pay>(till, ending::thrown).wait().error() == casty::errc::handler_failed);
  }
  system.drain();

  CHECK(received.empty());
  CHECK(withdrawn() == 2 * rounds);
  CHECK(system.ask<Pay>(till, ending::accepted).get().value() == 1);
  system.drain();
  CHECK(received.size() == 3);
}

TEST_CASE_FIXTURE(Shop, "persistence/detail/command_batch: a tell ends with a failed write") {
  const auto till = start();
  system.drain();
  faults->fail_with({casty::errc::full, "the disk is full"});

  CHECK(system.ask<Pay>(till, ending::accepted).wait().error() == casty::errc::persist_failed);
  system.drain();

  CHECK(received.empty());
  CHECK(withdrawn() == 2);
}

}  // namespace

}  // namespace command_batch_tells_test
