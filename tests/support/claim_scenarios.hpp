/// @file
/// Scenarios in which clusters follow each other on one journal, with real entities and remoting. A
/// broken promise throws `testkit::unexpected`.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "casty/simulation.hpp"
#include "sharding/storage/journal_claims.hpp"
#include "support/admin_request.hpp"
#include "support/sharded_accounts.hpp"
#include "support/simulated_members.hpp"

namespace support {

/// Accounts in one shard, in the database that all nodes share.
struct claimed_bank {
  std::map<unsigned, casty::sharded_ref<Account>> accounts;

  static void spawn(simulation::node& node, claimed_bank& bank) {
    const auto entity = [journal = node.shared_journal("bank")](const std::string& id) {
      return account(id, journal);
    };
    bank.accounts.insert_or_assign(
        node.number(),
        node.system().spawn(casty::behaviors::sharded(entity, {.num_shards = 1}), "accounts"));
  }

  casty::result<std::int64_t> deposit_once(simulation::cluster& c, unsigned from) const {
    return c[from].system().ask<Deposit>(accounts.at(from)["alice"].exactly_once(), 1).wait();
  }
  casty::result<std::int64_t> deposit(simulation::cluster& c, unsigned from) const {
    return c[from].system().ask<Deposit>(accounts.at(from)["alice"], 1).wait();
  }
};

inline void form_cluster(simulation::cluster& c) {
  c.eventually("one cluster", [&] { return is_whole(c); }, casty::duration::seconds(30));
}

/// Calls the shared journal from an actor of a node, and returns its reply.
template <class Reply, class Call>
Reply call_journal(simulation::cluster& c, unsigned node, const Call& call) {
  struct Request {
    casty::reply_to<Reply> reply_to;
  };
  const auto caller = c[node].system().spawn(casty::behaviors::receive<Request>(
      [call, journal = c[node].shared_journal("bank")](const Request& m) {
        call(*journal, m.reply_to);
        return casty::behaviors::stopped;
      }));
  return c[node].system().template ask<Request>(caller).get();
}

inline std::string claims_of_accounts(simulation::cluster& c, unsigned node) {
  return casty::sharding::claims_entity(c[node].system().name(), "accounts");
}

inline std::vector<casty::sharding::claim> stored_claims(simulation::cluster& c, unsigned node) {
  const auto load = [entity = claims_of_accounts(c, node)](casty::event_journal& journal,
                                                           const auto& done) {
    journal.load(entity, 0, 1000, done);
  };
  std::vector<casty::sharding::claim> claims;
  for (const casty::stored_value& each : call_journal<casty::event_page>(c, node, load).events) {
    claims.push_back(casty::sharding::claim_in(each));
  }
  return claims;
}

/// Does what an entity of another cluster, or of a release without claims, does when it starts.
inline void admit_other_writer(simulation::cluster& c, unsigned node, std::uint64_t epoch) {
  const casty::journal_writer writer{std::string(c[node].system().name()) + "/accounts:0", epoch};
  const auto admit = [writer](casty::event_journal& journal, const auto& done) {
    journal.admit(writer, done);
  };
  c.check("the other writer is admitted",
          !call_journal<casty::journal_status>(c, node, admit).failed());
}

/// The node must be cut off from the majority.
inline void take_over_on(simulation::cluster& c, unsigned node) {
  c.check("the node takes over",
          admin_request(c, node, "take-over").find("\"error\"") == std::string::npos);
}

/// The former cluster runs on, with a leader and a load.
inline void run_two_clusters(std::uint64_t seed) {
  (void)simulation::run<claimed_bank>(
      three_founders(seed), claimed_bank::spawn, [](simulation::cluster& c, claimed_bank& bank) {
        form_cluster(c);
        c.check("the first cluster writes", bank.deposit_once(c, 1).has_value());
        c.partition({0});
        c.run_for(casty::duration::seconds(8));
        take_over_on(c, 0);
        c.run_for(casty::duration::seconds(8));
        std::int64_t balance = 1;
        for (unsigned round = 0; round < 10; ++round) {
          const auto reply = bank.deposit(c, 0);
          c.check("the later cluster keeps the journal", reply.has_value() && *reply == ++balance);
          c.check("the replaced cluster does not write", !bank.deposit(c, 1).has_value());
          c.run_for(casty::duration::seconds(1));
        }
      });
}

/// The cluster loses its majority while the first entity waits for the database.
inline void run_claim_without_leader(std::uint64_t seed) {
  (void)simulation::run<claimed_bank>(
      three_founders(seed), claimed_bank::spawn, [](simulation::cluster& c, claimed_bank& bank) {
        form_cluster(c);
        c.set_database(simulation::database_state::down);
        (void)bank.deposit(c, 0);
        const auto survivor = static_cast<unsigned>(c.below(3));
        c[(survivor + 1) % 3].kill();
        c[(survivor + 2) % 3].kill();
        c.run_for(casty::duration::seconds(5));
        c.set_database(simulation::database_state::good);
        c.run_for(casty::duration::seconds(2));
        c.check("a member without a lease does not claim", stored_claims(c, survivor).empty());
      });
}

/// The outcome of a request is unknown when the cluster has to raise its epochs.
inline void run_raise_during_request(std::uint64_t seed) {
  (void)simulation::run<claimed_bank>(
      three_founders(seed), claimed_bank::spawn, [](simulation::cluster& c, claimed_bank& bank) {
        form_cluster(c);
        c.check("the cluster writes", bank.deposit_once(c, 0).has_value());
        auto open = c[0].system().ask<Deposit>(bank.accounts.at(0)["alice"].exactly_once(), 1);
        c.run_for(casty::duration::nanoseconds(static_cast<std::int64_t>(c.below(4'000'000))));
        c.set_database(simulation::database_state::down);
        c.run_for(casty::duration::milliseconds(200));
        c.set_database(simulation::database_state::good);
        admit_other_writer(c, 0, std::uint64_t{1} << 41U);
        const bool is_acknowledged = open.wait().has_value();
        (void)bank.deposit(c, 0);  // fails if the entity has not noticed the other writer yet
        const auto reply = bank.deposit_once(c, 0);
        c.check("the cluster writes again", reply.has_value());
        const auto page = call_journal<casty::event_page>(
            c, 0, [](casty::event_journal& journal, const auto& done) {
              journal.load("accounts/alice", 0, 1000, done);
            });
        unsigned requests = 0;
        for (const casty::stored_value& each : page.events) {
          requests += each.type.label().name == "casty.request" ? 1U : 0U;
        }
        c.check("each request is applied at most once", requests <= 3);
        c.check("an acknowledged request is applied", !is_acknowledged || requests == 3);
      });
}

}  // namespace support
