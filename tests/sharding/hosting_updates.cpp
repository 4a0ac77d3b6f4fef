// Keys, replies and outboxes of hosted entities: in the next program, and at their limits.
#include "casty/sharding/hosting.hpp"

#include <chrono>
#include <cstdint>
#include <stdexcept>
#include <string>
#include <string_view>

#include <doctest/doctest.h>

#include "casty/cluster.hpp"
#include "casty/persistence.hpp"
#include "casty/simulation/entity_kit.hpp"
#include "support/changed_names.hpp"

namespace hosting_updates_test {

template <class Status>
struct Judge {
  casty::reply_to<Status> reply_to;
};
template <class Status>
struct Set {
  Status status = {};
};
template <class Status>
struct Rule {
  Status status = {};
  casty::reply_to<int> reply_to;
};
struct Forward {
  casty::reply_to<casty::done> reply_to;
};
struct IsPaid {
  casty::reply_to<bool> reply_to;
};
struct OldCharge {
  std::int64_t cents = 0;
  casty::reply_to<std::int64_t> reply_to;
};
struct NewCharge {
  std::int64_t cents = 0;
  casty::reply_to<std::int64_t> reply_to;
  std::string note = {};
};
template <class Status, class Charge>
struct Desk : casty::protocol<Judge<Status>, Set<Status>, Forward, IsPaid, Charge> {};
struct Marked {
  bool is_paid = false;
};

// Its copies throw while `is_broken` is set.
struct Fragile {
  Fragile() = default;
  Fragile(const Fragile& other) : is_broken(other.is_broken) {
    if (is_broken) {
      throw std::runtime_error("no copy today");
    }
  }
  Fragile(Fragile&&) = default;
  Fragile& operator=(const Fragile&) = default;
  Fragile& operator=(Fragile&&) = default;
  ~Fragile() = default;
  template <class Archive>
  void serialize(Archive& archive) {
    archive(is_broken);
  }

  bool is_broken = false;
};
struct Hand {
  Fragile item;
  casty::reply_to<int> reply_to;
};

// It goes back and forth until `hops` is 0. `own` is the id of its receiver.
struct Ping {
  std::string partner;
  std::string own;
  int hops = 0;
};
struct Serve {
  Ping ping;
  casty::reply_to<casty::done> reply_to;
};
struct CountPings {
  casty::reply_to<int> reply_to;
};
struct Player : casty::protocol<Ping, Serve, CountPings> {};

}  // namespace hosting_updates_test

template <class Status>
struct casty::schema<hosting_updates_test::Judge<Status>> {
  static constexpr std::string_view name = "Judge";
};
template <class Status>
struct casty::schema<hosting_updates_test::Set<Status>> {
  static constexpr std::string_view name = "Set";
};
template <class Status>
struct casty::schema<hosting_updates_test::Rule<Status>> {
  static constexpr std::string_view name = "Rule";
};
template <>
struct casty::schema<hosting_updates_test::OldCharge> {
  static constexpr std::string_view name = "Charge";
};
template <>
struct casty::schema<hosting_updates_test::NewCharge> {
  static constexpr std::string_view name = "Charge";
};
template <class Status, class Charge>
struct casty::schema<hosting_updates_test::Desk<Status, Charge>> {
  static constexpr std::string_view name = "Desk";
};

namespace hosting_updates_test {
namespace {

using namespace std::chrono_literals;
using namespace support::names;
namespace behaviors = casty::behaviors;

template <class Status, class Charge>
struct Release {
  using protocol = Desk<Status, Charge>;
  using context = casty::entity_context<protocol, Marked>;
  static constexpr casty::entity_type<protocol> desks{"desks"};

  // With the bug, a delivery stays in the outbox of its sender.
  static void host(casty::testkit::entity_kit& kit, bool has_bug) {
    const auto judge = [](context& ctx, const Judge<Status>& /*m*/) {
      ctx.persist(Marked{});
      return Status::paid;
    };
    const auto set = [has_bug](context& ctx, const Set<Status>& m) {
      if (has_bug) {
        throw std::runtime_error("a bug");
      }
      ctx.persist(Marked{m.status == Status::paid});
    };
    const auto forward = [](context& ctx, const Forward& /*m*/) {
      ctx.outbox().template tell<Set<Status>>(desks["receiver"], Status::paid);
    };
    const auto charge = [](context& ctx, const Charge& m) {
      ctx.persist(Marked{});
      return m.cents;
    };
    const auto apply = [](bool& is_paid, Marked e) { is_paid = e.is_paid; };
    const auto read = [](bool is_paid, const IsPaid& /*m*/) { return is_paid; };
    (void)kit.system().host(
        desks, behaviors::entity(false, casty::on_event<Marked>(apply),
                                 casty::on_command<protocol>(judge, set, forward, read, charge)));
  }
};
using First = Release<original_status, OldCharge>;
using Second = Release<inserted_status, NewCharge>;

struct Update {
  Update() { First::host(kit, true); }
  void update() {
    kit.restart();
    Second::host(kit, false);
  }

  casty::testkit::entity_kit kit{1, casty::log_level::off};
};

TEST_CASE_FIXTURE(Update, "wire/label_marks: a stored reply keeps its enumerator") {
  (void)kit.ask<Judge<original_status>>(First::desks["a"].once_for("receipt")).value();

  update();

  CHECK(kit.ask<Judge<inserted_status>>(Second::desks["a"].once_for("receipt")).value() ==
        inserted_status::paid);
}

TEST_CASE_FIXTURE(Update, "wire/label_marks: a message in an outbox keeps its enumerator") {
  (void)kit.ask<Forward>(First::desks["sender"]).value();

  update();
  kit.advance(5min);

  CHECK(kit.ask<IsPaid>(Second::desks["receiver"]).value());
}

TEST_CASE_FIXTURE(Update, "persistence/detail/key_records: a key survives an added field") {
  CHECK(kit.ask<OldCharge>(First::desks["a"].once_for("k"), 100).value() == 100);

  update();

  CHECK(kit.ask<NewCharge>(Second::desks["a"].once_for("k"), 999).error() ==
        casty::errc::key_reused);
  CHECK(kit.ask<NewCharge>(Second::desks["a"].once_for("k"), 100).value() == 100);
}

template <class Status>
void host_judges(casty::testkit::entity_kit& kit) {
  using context = casty::entity_context<Rule<Status>, Marked>;
  const auto rule = [](context& ctx, int count, const Rule<Status>& /*m*/) {
    ctx.persist(Marked{});
    return count + 1;
  };
  const auto apply = [](int& count, Marked /*e*/) { ++count; };
  (void)kit.system().host(
      casty::entity_type<Rule<Status>>("judges"),
      behaviors::entity(0, casty::on_event<Marked>(apply), casty::on_command<Rule<Status>>(rule)));
}

template <class Status>
casty::result<int> rule_once(casty::testkit::entity_kit& kit, Status status) {
  constexpr casty::entity_type<Rule<Status>> judges("judges");
  return kit.ask<Rule<Status>>(judges["a"].once_for("k"), status);
}

TEST_CASE("persistence/detail/key_records: a retry is recognized after its enumerator has moved") {
  casty::testkit::entity_kit kit(1, casty::log_level::off);
  host_judges<original_status>(kit);
  CHECK(rule_once(kit, original_status::paid).value() == 1);
  CHECK(rule_once(kit, original_status{}).error() == casty::errc::key_reused);

  kit.restart();
  host_judges<inserted_status>(kit);

  CHECK(rule_once(kit, inserted_status::paid).value() == 1);
}

TEST_CASE("sharding/shard_requests: a request whose copy throws fails alone") {
  casty::testkit::entity_kit kit(1, casty::log_level::off);
  constexpr casty::entity_type<Hand> takers("takers");
  const auto take = [](casty::entity_context<Hand, Marked>& ctx, int count, const Hand& /*m*/) {
    ctx.persist(Marked{});
    return count + 1;
  };
  const auto apply = [](int& count, Marked /*e*/) { ++count; };
  (void)kit.system().host(
      takers, behaviors::entity(0, casty::on_event<Marked>(apply), casty::on_command<Hand>(take)),
      {.num_shards = 1});
  Fragile broken;
  broken.is_broken = true;

  const auto refused = kit.ask<Hand>(takers["a"].exactly_once(), std::move(broken));

  CHECK(refused.error() == casty::errc::handler_failed);
  CHECK_THROWS_WITH((void)refused.value(), doctest::Contains("no copy today"));
  CHECK(kit.ask<Hand>(takers["a"].exactly_once(), Fragile()).value() == 1);
}

TEST_CASE("persistence/messages/command_draft: two full outboxes do not block each other") {
  casty::testkit::entity_kit kit(1, casty::log_level::off);
  static constexpr casty::entity_type<Player> players("players");
  using context = casty::entity_context<Player, Marked>;
  bool is_open = false;
  const auto ping = [&is_open](context& ctx, const Ping& m) {
    if (!is_open) {
      throw std::runtime_error("not yet");
    }
    ctx.persist(Marked{});
    if (m.hops != 0) {
      ctx.outbox().tell<Ping>(players[m.partner], m.own, m.partner, m.hops - 1);
    }
  };
  const auto serve = [](context& ctx, const Serve& m) {
    ctx.outbox().tell<Ping>(players[m.ping.own], m.ping);
  };
  const auto apply = [](int& count, Marked /*e*/) { ++count; };
  const auto read = [](int count, const CountPings& /*m*/) { return count; };
  (void)kit.system().host(players,
                          behaviors::entity(0, casty::on_event<Marked>(apply),
                                            casty::on_command<Player>(ping, serve, read)),
                          {.deliveries_max = 1});
  (void)kit.ask<Serve>(players["a"], Ping{"a", "b", 3}).value();
  (void)kit.ask<Serve>(players["b"], Ping{"b", "a", 3}).value();
  CHECK(kit.ask<Serve>(players["a"], Ping{"a", "b", 3}).error() == casty::errc::full);

  is_open = true;
  kit.advance(5min);

  CHECK(kit.ask<CountPings>(players["a"]).value() == 4);
  CHECK(kit.ask<CountPings>(players["b"]).value() == 4);
}

}  // namespace
}  // namespace hosting_updates_test
