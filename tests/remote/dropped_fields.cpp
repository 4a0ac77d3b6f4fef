// A rolling update to a program whose request has gained a field.
#include "remote/dropped_fields.hpp"

#include <chrono>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

#include <doctest/doctest.h>

#include "casty/cluster.hpp"
#include "casty/persistence.hpp"
#include "casty/simulation.hpp"
#include "support/recorded_log.hpp"
#include "support/simulated_members.hpp"

namespace dropped_fields_test {

struct OldCharge {
  casty::reply_to<int> reply_to;
};
struct NewCharge {
  casty::reply_to<int> reply_to;
  bool is_dry_run = false;
  std::string note = "none";
};
struct OldQuote {
  int cents = 0;
};
struct NewQuote {
  int cents = 0;
  bool is_estimate = false;
};
template <class Quote>
struct GetQuote {
  bool wants_estimate = false;
  casty::reply_to<Quote> reply_to;
};
struct OldWallet : casty::protocol<OldCharge> {};
struct NewWallet : casty::protocol<NewCharge> {};
struct Charged {};

}  // namespace dropped_fields_test

template <>
struct casty::schema<dropped_fields_test::OldCharge> {
  static constexpr std::string_view name = "Charge";
};
template <>
struct casty::schema<dropped_fields_test::NewCharge> {
  static constexpr std::string_view name = "Charge";
};
template <>
struct casty::schema<dropped_fields_test::OldWallet> {
  static constexpr std::string_view name = "Wallet";
};
template <>
struct casty::schema<dropped_fields_test::NewWallet> {
  static constexpr std::string_view name = "Wallet";
};
template <>
struct casty::schema<dropped_fields_test::OldQuote> {
  static constexpr std::string_view name = "Quote";
};
template <>
struct casty::schema<dropped_fields_test::NewQuote> {
  static constexpr std::string_view name = "Quote";
};
template <class Quote>
struct casty::schema<dropped_fields_test::GetQuote<Quote>> {
  static constexpr std::string_view name = "GetQuote";
};
// In two real builds, these are one type.
template <>
inline constexpr std::string_view casty::meta::type_name<dropped_fields_test::NewWallet> =
    casty::meta::type_name<dropped_fields_test::OldWallet>;

namespace dropped_fields_test {

using namespace std::chrono_literals;
namespace behaviors = casty::behaviors;
namespace simulation = casty::simulation;

namespace {

constexpr int wallet_count = 12;

template <class Wallet, class Charge>
void host_wallets(simulation::node& node) {
  const auto charge = [](casty::entity_context<Wallet, Charged>& ctx, int count, const Charge& m) {
    if constexpr (requires { m.is_dry_run; }) {
      if (m.is_dry_run) {
        return count;
      }
    }
    ctx.persist(Charged{});
    return count + 1;
  };
  const auto apply = [](int& count, Charged /*e*/) { ++count; };
  (void)node.system().host(
      casty::entity_type<Wallet>("wallets"),
      behaviors::entity(0, casty::on_event<Charged>(apply), casty::on_command<Wallet>(charge)),
      {.num_shards = 6});
}

struct outcomes {
  int charged = 0;
  int refused = 0;
};

// Only node 0 is updated.
struct Update {
  void run(const std::function<void(simulation::cluster&)>& scenario) {
    simulation::options options = support::three_founders(1);
    options.length = {};
    options.node.storage = "sqlite:events";
    const auto start = [](simulation::node& node) {
      node.number() == 0 || node.version() == "2" ? host_wallets<NewWallet, NewCharge>(node)
                                                  : host_wallets<OldWallet, OldCharge>(node);
      node.system().started();
    };
    (void)simulation::run(log.with(options), start, [&](simulation::cluster& c) {
      c.run_for(10s);
      scenario(c);
    });
  }
  static outcomes charge_all(simulation::cluster& c, const std::string& prefix, bool is_dry_run) {
    const casty::entity_type<NewWallet> wallets("wallets");
    outcomes all;
    for (int id = 0; id < wallet_count; ++id) {
      const auto reply =
          c[0].system().ask<NewCharge>(wallets[prefix + std::to_string(id)], is_dry_run).wait();
      all.charged += reply ? *reply : 0;
      all.refused += !reply && reply.error() == casty::errc::schema_mismatch ? 1 : 0;
    }
    return all;
  }

  support::recorded_log log;
};

TEST_CASE_FIXTURE(Update, "remote/dropped_fields: a set field is refused until all are updated") {
  run([this](simulation::cluster& c) {
    const outcomes first = charge_all(c, "dry", true);

    CHECK(first.charged == 0);
    CHECK(first.refused > 0);
    CHECK(log.count("a message is not sent") == 1);
    CHECK(charge_all(c, "usual", false).charged == wallet_count);

    for (const unsigned node : {1U, 2U}) {
      c[node].stop();
      c[node].set_version("2");
      c[node].start();
      c.run_for(15s);
    }
    const outcomes second = charge_all(c, "dry", true);
    CHECK(second.charged == 0);
    CHECK(second.refused == 0);
  });
}

TEST_CASE("remote/dropped_fields: an ask fails if its asker lacks a field that the reply has set") {
  const auto start = [](simulation::node& node) {
    const auto quote = [](const GetQuote<NewQuote>& m) { return NewQuote{5, m.wants_estimate}; };
    (void)node.system().spawn(behaviors::receive<GetQuote<NewQuote>>(quote), "prices");
  };
  (void)simulation::run({.nodes = 2, .length = {}}, start, [](simulation::cluster& c) {
    using OldGetQuote = GetQuote<OldQuote>;
    const auto prices = c[0].system().lookup<OldGetQuote>("/user/prices", c[1].address()).get();

    const auto estimate = c[0].system().ask<OldGetQuote>(prices, true).wait();

    CHECK(estimate.error() == casty::errc::schema_mismatch);
    CHECK(c[0].system().ask<OldGetQuote>(prices, false).get().cents == 5);
  });
}

}  // namespace

}  // namespace dropped_fields_test
