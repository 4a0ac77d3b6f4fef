// The journal of a replicated shard behaves like any other journal, on real threads.
#include "replication/shard_journal.hpp"

#include <chrono>
#include <memory>
#include <string>

#include <doctest/doctest.h>

#include "casty/persistence/sqlite_journal.hpp"
#include "casty/sharding/sharded.hpp"
#include "casty/testkit/journal_conformance.hpp"
#include "persistence/sqlite/store.hpp"
#include "sharding/storage/shard_access.hpp"
#include "support/folder.hpp"
#include "support/loopback_members.hpp"

namespace {

namespace behaviors = casty::behaviors;
using token_ptr = std::shared_ptr<const casty::detail::fencing_token>;

struct Start {
  casty::reply_to<bool> reply_to;
};

// The only shard has one owner, which starts the entity.
casty::sharded_ref<Start> spawn_type(casty::clustered_actor_system& node,
                                     const casty::journal& store, token_ptr& token) {
  const auto entity = [&token](const std::string& /*id*/) {
    return behaviors::receive<Start>(
        [&token](casty::actor_context<Start>& ctx, const Start& start) {
          token = casty::detail::fencing_token_of(casty::detail::ref_access::get(ctx.self()).actor);
          start.reply_to.tell(true);
          return behaviors::same;
        });
  };
  const casty::sharding_options options{
      .num_shards = 1, .journal = store, .replication = {.replicas = 1, .min_acks = 1}};
  return node.spawn(behaviors::sharded(entity, options), "one");
}

void check_conformance(const casty::journal& first, const casty::journal& second) {
  token_ptr token;
  const auto nodes = support::form(support::free_addresses(2));
  const casty::sharded_ref<Start> entities = spawn_type(*nodes[0], first, token);
  (void)spawn_type(*nodes[1], second, token);
  REQUIRE(nodes[0]->ask<Start>(entities["any"]).within(casty::duration::seconds(60)).get());
  const casty::journal* const stream = casty::sharding::access_of(*token).store();

  for (const auto& each : casty::testkit::check_journal([=] { return *stream; })) {
    CAPTURE(each.name);
    CHECK_MESSAGE(each.problem.empty(), each.problem);
  }
}

TEST_CASE("replication/shard_journal: it passes the tests of journals, with copies in memory") {
  const casty::journal shared = casty::in_memory_journal();
  check_conformance(shared, shared);
}

TEST_CASE("replication/shard_journal: it passes the tests of journals, with copies in SQLite") {
  const support::folder directory;
  // The checks expect full pages, but a busy machine would end a shard's load after `load_time`.
  const casty::sqlite::stream_limits limits{.load_time = std::chrono::hours(1)};
  check_conformance(casty::sqlite::open_journal(directory.file("first.db"), {}, nullptr, limits),
                    casty::sqlite::open_journal(directory.file("second.db"), {}, nullptr, limits));
}

}  // namespace
