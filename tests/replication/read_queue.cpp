#include "replication/read_queue.hpp"

#include <string>

#include <doctest/doctest.h>

#include "casty/persistence.hpp"
#include "persistence/admission.hpp"

namespace {

using casty::duration;
using casty::replication::read_queue;

TEST_CASE("replication/read_queue: many events or slow reads make a group small") {
  CHECK(read_queue::group_size(0, {}) == 128);
  CHECK(read_queue::group_size(75, {}) == 10);
  CHECK(read_queue::group_size(1, duration::milliseconds(2)) == 5);
  CHECK(read_queue::group_size(1, duration::milliseconds(20)) == 2);
}

TEST_CASE("replication/read_queue: shards with unfinished reads take turns, and others pass") {
  casty::actor_system system({.workers = 1});
  const casty::journal journal = casty::in_memory_journal();
  const casty::replication::store_link link(
      casty::detail::journal_access::streams_of(journal)->open("accounts", 4),
      system.spawn(
          casty::behavior<casty::replication::replicator_messages>(casty::behaviors::stopped)),
      {});
  read_queue reads(link);
  std::string begun;
  for (unsigned each = 0; each < 12; ++each) {
    const unsigned shard = 1 + (each % 3);
    reads.add_unfinished(shard, [&begun, shard] { begun += std::to_string(shard); });
  }
  reads.add([&begun] { begun += "new "; });

  reads.begin_group(reads.ready());
  reads.release(2);
  reads.begin_group(reads.ready());

  CHECK(begun == "12new 31222");
}

}  // namespace
