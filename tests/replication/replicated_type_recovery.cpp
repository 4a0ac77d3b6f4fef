// Recovery and projections of replicated entities, with values that are hard to read.
#include <cstddef>
#include <cstdint>
#include <map>
#include <stdexcept>
#include <string>
#include <unordered_set>

#include <doctest/doctest.h>

#include "casty/persistence.hpp"
#include "casty/sharding/sharded.hpp"
#include "casty/simulation.hpp"
#include "support/recorded_log.hpp"
#include "support/simulated_members.hpp"

namespace replicated_recovery {

namespace behaviors = casty::behaviors;
namespace simulation = casty::simulation;
using casty::duration;

constexpr std::size_t equal_votes = 1000;  // more than a message may have

struct Voted {
  std::unordered_multiset<int> votes;

  template <class Archive>
  void serialize(Archive& archive) {
    archive(votes);
  }
};
struct UnreadableTally {
  std::size_t votes = 0;

  template <class Archive>
  void save(Archive& archive) const {
    archive(votes);
  }
  template <class Archive>
  void load(Archive& /*archive*/) {
    throw std::runtime_error("not a tally");
  }
};
struct Vote {
  casty::reply_to<std::size_t> reply_to;  // the number of earlier votes
};

struct Ballots {
  std::map<unsigned, casty::sharded_ref<Vote>> by_node;
  std::size_t projected = 0;
};

casty::behavior<Vote> ballot(const std::string& id, const casty::journal& journal) {
  return behaviors::event_sourced(casty::event_sourcing{
      .entity_id = id,
      .journal = journal,
      .initial_state = UnreadableTally{},
      .on_event = casty::on_event<Voted>([](UnreadableTally tally, const Voted& event) {
        return UnreadableTally{tally.votes + event.votes.size()};
      }),
      .on_command = casty::on_command<Vote>([](const UnreadableTally& tally, const Vote& vote) {
        Voted event;
        while (event.votes.size() < equal_votes) {
          event.votes.insert(7);
        }
        vote.reply_to.tell(tally.votes);
        return behaviors::persisted(event);
      }),
      .snapshots = {.events = 2}});
}

void start_ballots(simulation::node& node, Ballots& ballots) {
  const casty::journal journal = node.journal("ballots.db");
  const casty::sharding_options options{.num_shards = 1,
                                        .passivate_after = duration::seconds(5),
                                        .journal = journal,
                                        .replication = {.replicas = 2, .min_acks = 1}};
  const auto make = [journal](const std::string& id) { return ballot(id, journal); };
  ballots.by_node.insert_or_assign(
      node.number(), node.system().spawn(behaviors::sharded(make, options), "ballots"));
}

template <class Scenario>
void run_ballots(support::recorded_log& log, const Scenario& scenario) {
  simulation::options options = log.with(support::three_founders(1, 3));
  options.length = {};
  (void)simulation::explore<Ballots>(1, options, start_ballots,
                                     [&](simulation::cluster& c, Ballots& ballots) {
                                       c.run_for(duration::seconds(10));
                                       scenario(c, ballots);
                                     });
}

std::size_t vote_at(simulation::node& node, Ballots& ballots) {
  const auto entity = ballots.by_node.at(node.number())["a"].exactly_once(duration::seconds(60));
  return node.system().ask<Vote>(entity).get();
}

TEST_CASE("replication/replicated_type: an entity with an unreadable snapshot replays events") {
  support::recorded_log log;
  run_ballots(log, [](simulation::cluster& c, Ballots& ballots) {
    std::size_t expected = 0;
    for (unsigned each = 0; each < 3; ++each) {
      for (int vote = 0; vote < 3; ++vote, expected += equal_votes) {
        CHECK(vote_at(c[each], ballots) == expected);
      }
      c[each].kill();  // one of the three is the primary
      c.run_for(duration::seconds(30));
      c[each].start();
      c.run_for(duration::seconds(30));
    }
    CHECK(vote_at(c[0], ballots) == expected);
  });

  CHECK(log.count("snapshot cannot be read") >= 3);
}

// The node with the projection is alone for longer than a read waits for a primary.
void project_through_outage(simulation::cluster& c, Ballots& ballots, unsigned survivor) {
  c[survivor].system().spawn(behaviors::project(casty::projection{
      .journal = ballots.by_node.at(survivor).events_of(0),
      .offset = [] { return std::uint64_t{0}; },
      .on_event = casty::on_positioned_event<Voted>(
          [&ballots](const Voted& event) { ballots.projected += event.votes.size(); })}));
  (void)vote_at(c[survivor], ballots);

  c[(survivor + 1) % 3].kill();
  c[(survivor + 2) % 3].kill();
  c.run_for(duration::seconds(130));
  c[(survivor + 1) % 3].start();
  c[(survivor + 2) % 3].start();
  c.run_for(duration::seconds(60));
  (void)vote_at(c[survivor], ballots);
  c.run_for(duration::seconds(10));
}

TEST_CASE("replication/replicated_type: a projection waits while its shard has no primary") {
  support::recorded_log log;
  for (unsigned survivor = 0; survivor < 3; ++survivor) {
    run_ballots(log, [survivor](simulation::cluster& c, Ballots& ballots) {
      project_through_outage(c, ballots, survivor);
      CHECK(ballots.projected == 2 * equal_votes);
    });
  }

  CHECK(log.count("the projection keeps trying") >= 2);  // the primary can read its own copy
}

}  // namespace replicated_recovery
