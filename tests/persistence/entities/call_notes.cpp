// The notes of open calls, and calls and replies of unusual sizes.
#include "persistence/entities/call_notes.hpp"

#include <chrono>
#include <cstddef>
#include <memory>
#include <stdexcept>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

#include "sharding/entity_places.hpp"
#include "sharding/wake/task_parcel.hpp"
#include "support/till_kit.hpp"
#include "testkit/stored_records.hpp"

namespace call_notes_test {

namespace detail = casty::detail;
using namespace std::chrono_literals;
using namespace support::tills;

struct Mail {
  using reply = std::string;
  std::string body;
};
struct Post {
  std::string body;
  casty::reply_to<casty::done> reply_to;
};
struct Ended {};
struct Mailer : casty::protocol<Post, casty::answered<Mail>, casty::unanswered<Mail>> {};
constexpr casty::entity_type<Mailer> mailers("mailers");

// Its calls have a limit of one hour, and their attempts a timeout of 30 s.
struct mail_server {
  void host(casty::clustered_actor_system& node) {
    using context = casty::entity_context<Mailer, Ended>;
    const auto take_reply = [this](context& ctx, const casty::answered<Mail>& m) {
      if (has_bug) {
        throw std::runtime_error("a bug");
      }
      ctx.after_commit([this, bytes = m.reply.size()] { received_bytes += bytes; });
    };
    const auto send = [this](const Mail& /*call*/, const std::string& /*key*/,
                             casty::reply_to<std::string> to) {
      attempts.push_back(std::move(to));
      if (is_down) {
        throw std::runtime_error("refused");
      }
    };
    (void)node.host(
        mailers,
        casty::behaviors::entity(
            0, casty::on_event<Ended>([](int& /*state*/, Ended /*e*/) {}),
            casty::on_command<Mailer>(
                [](context& ctx, const Post& m) { ctx.call(Mail{m.body}, 1h); }, take_reply,
                [this](context& /*ctx*/, const casty::unanswered<Mail>& /*m*/) { ++unanswered; }),
            other_performer ? detail::performer_of<Mail>{other_performer}
                            : casty::perform<Mail>(send)));
  }

  std::shared_ptr<const detail::performer> other_performer;
  bool is_down = false;
  bool has_bug = false;
  std::vector<casty::reply_to<std::string>> attempts;
  std::size_t received_bytes = 0;
  int unanswered = 0;
};

TEST_CASE("persistence/entities/call_notes: a large call is stored once, and keeps its times") {
  mail_server server;
  server.is_down = true;
  till_kit t;
  server.host(t.kit.system());
  (void)t.kit.ask<Post>(mailers["a"], std::string(100'000, 'b')).value();

  t.kit.advance(30min);
  t.kit.restart();
  server.host(t.kit.system());
  t.kit.advance(30min + 29s);
  CHECK(t.metric("casty_poison_messages") == 0);
  CHECK(server.unanswered == 0);
  std::size_t bytes = 0;  // before the outcome, which is stored with its call after a crash
  for (const casty::stored_value& each : t.records("mailers/a")) {
    bytes += each.bytes.size();
  }
  t.kit.advance(1s);

  CHECK(server.unanswered == 1);
  CHECK(server.attempts.size() >= 19);
  CHECK(server.attempts.size() <= 26);
  CHECK(bytes < 150'000);
  CHECK(
      casty::testkit::detail::stored_records(t.kit.system(), t.kit.journal(), "mailers/a").size() ==
      0);
}

TEST_CASE("persistence/entities/call_notes: a reply that cannot be stored waits for its handler") {
  constexpr std::size_t bytes = 9'000'000;
  mail_server server;
  server.has_bug = true;
  till_cluster t;
  t.program = [&](casty::simulation::node& node) { server.host(node.system()); };
  t.run([&](casty::simulation::cluster& c) {
    (void)c[0].system().ask<Post>(mailers["a"], "").get();
    c.run_for(1s);

    server.attempts.at(0).tell(std::string(bytes, 'r'));
    c.run_for(10s);
    server.has_bug = false;
    c.run_for(30s);

    CHECK(server.attempts.size() == 1);
    CHECK(server.received_bytes == bytes);
  });
}

TEST_CASE("persistence/entities/call_notes: a held call still ends at its time limit") {
  mail_server server;
  till_kit t;
  server.host(t.kit.system());
  (void)t.kit.ask<Post>(mailers["a"], "").value();

  for (int crashes = 0; crashes < 3; ++crashes) {
    t.kit.restart();
    server.host(t.kit.system());
    t.kit.advance(25s);
  }
  t.kit.advance(1h - 75s + 29s);
  CHECK(t.metric("casty_poison_messages") == 1);
  CHECK(server.unanswered == 0);
  t.kit.advance(1s);

  CHECK(server.attempts.size() == 3);
  CHECK(server.unanswered == 1);
}

TEST_CASE("persistence/entities/call_notes: a note makes no suspect just before the limit") {
  for (const bool is_near : {false, true}) {
    mail_server server;
    till_kit t;
    server.host(t.kit.system());
    (void)t.kit.ask<Post>(mailers["a"], "").value();

    for (const auto downtime : {3s, is_near ? 1h - 5s : 60s}) {
      t.kit.restart();
      t.kit.advance(downtime);
      server.host(t.kit.system());
    }

    const auto records =
        casty::testkit::detail::stored_records(t.kit.system(), t.kit.journal(), "mailers/a");
    REQUIRE(records.notes().size() == 1);
    CHECK(records.notes().begin()->second.crashes == (is_near ? 0 : 1));
    CHECK(server.attempts.size() == 3);
  }
}

TEST_CASE("persistence/entities/call_notes: a former owner cannot begin a noted attempt") {
  till_kit t;
  t.world.work = [](const auto&... /*all*/) {};
  t.host();
  (void)t.book({.id = 1, .calls = true});
  const std::size_t records = t.records().size();

  casty::sharding::send_task(
      casty::sharding::find_shard_actor(detail::shards_of(t.kit.system()), "tills", "a"), "a",
      {detail::attempt_task{std::string(detail::call_prefix) + t.world.keys[1],
                            detail::attempt_step::begins, 7}});
  t.kit.run();

  CHECK(t.records().size() == records);
}

// For the runner, its attempts block for ever.
class hung_performer final : public detail::performer {
 public:
  explicit hung_performer(int& attempts)
      : performer("Mail", {.timeout = 1s, .abandoned_max = 2}, true), attempts_(&attempts) {}

  void attempt(detail::system_services* /*system*/, const detail::stored_message& /*call*/,
               const std::string& /*key*/, detail::attempt_callback /*ended*/) const override {
    ++*attempts_;
  }
  [[nodiscard]] detail::stored_message unanswered_of(const detail::stored_message& call,
                                                     const std::string& /*key*/) const override {
    return call;
  }
  [[nodiscard]] bool performs(std::string_view /*name*/) const noexcept override { return true; }

 private:
  int* attempts_;
};

TEST_CASE("persistence/entities/call_notes: a call waits for its noted attempt that hangs") {
  int attempts = 0;
  mail_server server;
  till_kit t;
  server.host(t.kit.system());
  (void)t.kit.ask<Post>(mailers["a"], "").value();
  t.kit.restart();

  server.other_performer = std::make_shared<hung_performer>(attempts);
  server.host(t.kit.system());
  t.kit.advance(1min);

  CHECK(attempts == 1);
  CHECK(t.metric("casty_call_attempts_hung") == 1);
}

}  // namespace call_notes_test
