#include "casty/simulation/entity_kit.hpp"

#include <chrono>
#include <cstdint>
#include <stdexcept>
#include <string>
#include <vector>

#include <doctest/doctest.h>

#include "casty/persistence.hpp"

namespace {

namespace behaviors = casty::behaviors;
using namespace std::chrono_literals;

struct Charge {
  int cents;  // the handler throws if it is negative
  casty::reply_to<int> reply_to;
};
struct GetDebt {
  casty::reply_to<int> reply_to;
};
struct ChargeLater {
  int cents;
};
struct Account : casty::protocol<Charge, GetDebt, ChargeLater> {};
struct Charged {
  int cents;
};

struct Rent {
  std::string customer;
  int cents;
};
struct Bill {
  std::string customer;
  int cents;
};
struct Return {};
struct Rental : casty::protocol<Rent, Bill, Return> {};

// part: a rental
constexpr casty::entity_type<Account> account_type("accounts");

// Charges the customer once a day.
casty::behavior<Rental> rental(const casty::journal& journal, const std::string& id) {
  using context = casty::command_context<Rental>;
  return behaviors::event_sourced(casty::event_sourcing{
      .entity_id = "rental/" + id,
      .journal = journal,
      .initial_state = 0,
      .on_event = casty::on_event<Charged>([](int sum, Charged e) { return sum + e.cents; }),
      .on_command = casty::on_command<Rental>(
          [](context& ctx, const Rent& m) {
            ctx.reminders().every("bill", Bill{m.customer, m.cents}, 24h);
            return behaviors::same;
          },
          [](context& ctx, const Bill& m) {
            ctx.outbox().tell<Charge>(account_type[m.customer], m.cents);
            return behaviors::persisted(Charged{m.cents});
          },
          [](context& ctx, Return) {
            ctx.erase();
            return behaviors::same;
          })});
}

casty::sharded_behavior<Rental> rentals_in(const casty::journal& journal) {
  return behaviors::sharded([journal](const std::string& id) { return rental(journal, id); },
                            {.journal = journal});
}
// end of part

// The options are those of a real cluster.
casty::sharded_behavior<Account> accounts_in(const casty::journal& journal) {
  const auto account = [journal](const std::string& id) {
    return behaviors::event_sourced(casty::event_sourcing{
        .entity_id = "account/" + id,
        .journal = journal,
        .initial_state = 0,
        .on_event = casty::on_event<Charged>([](int debt, Charged e) { return debt + e.cents; }),
        .on_command = casty::on_command<Account>(
            [](const int& debt, const Charge& m) {
              if (m.cents < 0) {
                throw std::invalid_argument("a negative charge");
              }
              m.reply_to.tell(debt + m.cents);
              return behaviors::persisted(Charged{m.cents});
            },
            [](const int& debt, const GetDebt& m) {
              m.reply_to.tell(debt);
              return behaviors::same;
            },
            [](casty::actor_context<Account>& ctx, ChargeLater m) {
              ctx.timers().once("charge", Charge{m.cents, casty::ignored}, 1min);
              return behaviors::same;
            }),
        .snapshots = {.events = 1, .keep = 1, .deletes_events = true}});
  };
  return behaviors::sharded(
      account,
      {.role = "bank", .replication = {.replicas = 2, .min_acks = 1}, .name_prefix = "account/"});
}

}  // namespace

TEST_CASE("simulation/entity_kit: an entity is tested without the receivers of its outbox") {
  // part: one entity
  casty::testkit::entity_kit kit;
  const auto rentals = kit.spawn(rentals_in(kit.journal()), "rentals");

  rentals["bike"].tell(Rent{"alice", 500});
  const auto bill = kit.reminders("rental/bike").at(0);
  CHECK(bill.due == kit.wall_time() + 24h);
  CHECK(bill.message<Bill>().customer == "alice");

  kit.advance(30 * 24h);
  const auto charges = kit.deliveries("rental/bike");
  REQUIRE(charges.size() == 30);
  CHECK(charges[0].type == "accounts");
  CHECK(charges[0].id == "alice");
  CHECK(charges[0].message<Charge>().cents == 500);
  // end of part
  CHECK_FALSE(charges[0].is<GetDebt>());
  CHECK_THROWS_AS((void)charges[0].message<GetDebt>(), casty::error);
}

TEST_CASE("simulation/entity_kit: a restart keeps reminders, and an erasure ends them") {
  // part: a restart
  casty::testkit::entity_kit kit;
  kit.spawn(rentals_in(kit.journal()), "rentals")["bike"].tell(Rent{"alice", 500});

  kit.restart();
  kit.advance(7 * 24h);  // the service is down
  const auto accounts = kit.spawn(accounts_in(kit.journal()), account_type);
  const auto rentals = kit.spawn(rentals_in(kit.journal()), "rentals");
  CHECK(kit.ask<GetDebt>(accounts["alice"]).value() == 500);  // once for all missed days

  rentals["bike"].tell(Return{});  // erases the entity
  CHECK(kit.reminders("rental/bike").empty());
  // end of part
  kit.advance(48h);
  CHECK(kit.ask<GetDebt>(accounts["alice"]).value() == 500);
}

TEST_CASE("simulation/entity_kit: reminders fire and deliveries arrive at the exact time") {
  for (std::uint64_t seed = 1; seed <= 5; ++seed) {
    CAPTURE(seed);
    casty::testkit::entity_kit kit(seed);
    const auto rentals = kit.spawn(rentals_in(kit.journal()), "rentals");
    const auto alice = kit.spawn(accounts_in(kit.journal()), account_type)["alice"];
    rentals["bike"].tell(Rent{"alice", 1});
    kit.advance(1ms);
    rentals["car"].tell(Rent{"alice", 100});

    kit.advance(30 * 24h - 2ms);
    CHECK(kit.ask<GetDebt>(alice).value() == 2929);
    kit.advance(1ms);
    CHECK(kit.ask<GetDebt>(alice).value() == 2930);
    kit.advance(1ms);
    CHECK(kit.ask<Charge>(alice.exactly_once(), 1).value() == 3031);
    CHECK(kit.wall_time() == std::chrono::sys_days(2026y / 1 / 31) + 1ms);
  }
}

TEST_CASE("simulation/entity_kit: many remembered entities are due at once after a restart") {
  casty::testkit::entity_kit kit;
  auto remembered = rentals_in(kit.journal());
  remembered.options.remember_in = kit.journal();
  const auto rentals = kit.spawn(remembered, "rentals");
  for (int each = 0; each < 200; ++each) {
    rentals[std::to_string(each)].tell(Rent{"alice", 1});
  }
  kit.restart();
  kit.spawn(remembered, "rentals");
  const auto accounts = kit.spawn(accounts_in(kit.journal()), account_type);

  kit.advance(48h);

  CHECK(kit.ask<GetDebt>(accounts["alice"]).value() == 400);
}

TEST_CASE("simulation/entity_kit: applied deliveries are not shown, and a poison one is") {
  std::vector<std::string> reasons;
  casty::testkit::entity_kit kit(1, casty::log_level::off);
  (void)kit.system().event_stream().subscribe(
      [&](const casty::stored_message_failed& failed) { reasons.push_back(failed.reason); });
  const auto bike = kit.spawn(rentals_in(kit.journal()), "rentals")["bike"];
  kit.spawn(accounts_in(kit.journal()), account_type);

  for (const int cents : {1, 2, 3, -4, 5}) {
    bike.tell(Bill{"alice", cents});
  }
  bike.tell(Bill{"bob", 6});

  const auto open = kit.deliveries("rental/bike");
  REQUIRE(open.size() == 2);
  CHECK(open[0].message<Charge>().cents == -4);
  CHECK(open[1].message<Charge>().cents == 5);
  CHECK(reasons == std::vector<std::string>{"a negative charge"});
}

TEST_CASE("simulation/entity_kit: a type that is spawned later gets its deliveries") {
  for (std::uint64_t seed = 1; seed <= 3; ++seed) {
    CAPTURE(seed);
    casty::testkit::entity_kit kit(seed);
    const auto bike = kit.spawn(rentals_in(kit.journal()), "rentals")["bike"];
    bike.tell(Rent{"alice", 500});
    kit.advance(72h);
    bike.tell(Return{});
    kit.restart();
    CHECK(kit.reminders("rental/bike").empty());
    CHECK(kit.deliveries("rental/bike").size() == 3);

    kit.spawn(rentals_in(kit.journal()), "rentals");
    const auto accounts = kit.spawn(accounts_in(kit.journal()), account_type);
    kit.advance(10min);

    CHECK(kit.ask<GetDebt>(accounts["alice"]).value() == 1500);
    CHECK(kit.deliveries("rental/bike").empty());
  }
}

TEST_CASE("simulation/entity_kit: advance fires timers, and lets idle entities passivate") {
  int starts = 0;
  casty::testkit::entity_kit kit;
  auto counted = accounts_in(kit.journal());
  counted.make_entity = [&starts, make = counted.make_entity](const auto& id, const auto& others) {
    ++starts;
    return make(id, others);
  };
  const auto alice = kit.spawn(counted, account_type)["alice"];
  alice.tell(ChargeLater{5});

  kit.advance(1min - 1ms);
  CHECK(kit.ask<GetDebt>(alice).value() == 0);
  kit.advance(1ms);
  CHECK(kit.ask<GetDebt>(alice).value() == 5);
  kit.advance(1h);
  CHECK(kit.ask<GetDebt>(alice).value() == 5);
  CHECK(starts == 2);
}

TEST_CASE("simulation/entity_kit: mistakes of a test are errors") {
  casty::testkit::entity_kit kit(1, casty::log_level::off);
  const auto former = kit.spawn(accounts_in(kit.journal()), account_type);
  kit.restart();

  CHECK_FALSE(kit.ask<GetDebt>(former["alice"]));
  CHECK_THROWS_AS(kit.spawn(rentals_in(casty::in_memory_journal()), "rentals"), casty::error);
  CHECK_THROWS_AS((void)kit.deliveries("nobody"), casty::error);
  CHECK_THROWS_AS(kit.advance(-1s), casty::error);
  CHECK_THROWS_AS(kit.advance(casty::duration::max()), casty::error);
}

TEST_CASE("simulation/entity_kit: run fails beside an actor that is never idle") {
  casty::testkit::entity_kit kit;
  const auto repeat = [](casty::actor_context<Return>& ctx, Return) {
    ctx.self().tell(Return{});
    return behaviors::same;
  };
  kit.system().spawn(behaviors::receive<Return>(repeat)).tell(Return{});

  CHECK_THROWS_AS(kit.run(), casty::testkit::unexpected);
}

// It needs the library casty-cluster for the name of the receiver.
TEST_CASE("simulation/entity_kit: an actor that is not sharded has no outbox") {
  std::string reason;
  casty::testkit::entity_kit kit(1, casty::log_level::off);
  (void)kit.system().event_stream().subscribe(
      [&](const casty::stored_message_failed& failed) { reason = failed.reason; });
  kit.system().spawn(rental(kit.journal(), "plain")).tell(Rent{"alice", 500});

  kit.advance(24h);
  kit.advance(10s);

  CHECK(reason == "only a sharded entity or a singleton has an outbox");
  CHECK(kit.deliveries("rental/plain").empty());
}
