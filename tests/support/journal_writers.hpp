/// @file
/// Checks journals that several nodes use at the same time: only the newest writer may write.
#pragma once

#include <cstdint>
#include <vector>

#include <doctest/doctest.h>

#include "casty/persistence/journal.hpp"
#include "testkit/blocking_journal.hpp"

namespace support {

inline void check_writers(casty::testkit::blocking_journal& journal) {
  using casty::errc;
  using casty::journal_writer;
  const std::vector<casty::stored_value> event = {casty::stored_value::of(std::int64_t{1})};
  const journal_writer older{"accounts:70", 5};
  const journal_writer newer{"accounts:70", 6};

  CHECK(journal.admit(older).detail == "");
  CHECK(journal.admit(older).detail == "");
  CHECK(journal.persist_as(older, "alice", 0, event).detail == "");
  CHECK(journal.persist_as(older, "alice", 0, event).failure == errc::conflict);

  CHECK(journal.admit(newer).detail == "");
  CHECK(journal.admit(older).failure == errc::conflict);
  const casty::journal_status refused = journal.persist_as(older, "alice", 1, event);
  CHECK(refused.failure == errc::conflict);
  CHECK(refused.detail ==
        "another node owns accounts:70 now; epoch 5 may not write any more. If no other node owns "
        "it, the cluster was formed with a clock that is behind: see docs/operating.md");
  CHECK(journal.persist_as(newer, "alice", 1, event).detail == "");

  // Other groups, and entities without one, are not concerned.
  CHECK(journal.persist_as({"accounts:71", 5}, "bob", 0, event).detail == "");
  CHECK(journal.persist("carl", 0, event).detail == "");
  CHECK(journal.load("alice", 0).last == 2);
}

}  // namespace support
