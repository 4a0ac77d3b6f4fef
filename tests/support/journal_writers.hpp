/// @file
/// Checks journals that several nodes use at the same time: only the newest writer may write.
#pragma once

#include <cstdint>
#include <string>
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
  CHECK(refused.detail == "another node owns accounts:70 now; epoch 5 may not write any more");
  CHECK(journal.persist_as(newer, "alice", 1, event).detail == "");

  // Other groups, and entities without one, are not concerned.
  CHECK(journal.persist_as({"accounts:71", 5}, "bob", 0, event).detail == "");
  CHECK(journal.persist("carl", 0, event).detail == "");
  CHECK(journal.load("alice", 0).last == 2);
}

/// The claims of clusters can be loaded, but are not among the entities and events.
inline void check_hidden_claims(casty::testkit::blocking_journal& journal) {
  const std::vector<casty::stored_value> event = {casty::stored_value::of(std::int64_t{1})};
  for (const char* const entity : {"casty.claims/a/b", "casty.claims/a/c", "casty.claims0"}) {
    CHECK(journal.persist(entity, 0, event).detail == "");
  }

  CHECK(journal.load("casty.claims/a/b", 0).last == 1);
  CHECK(journal.entities("", 1).entities == std::vector<std::string>{"casty.claims0"});
  CHECK(journal.read(0, 1).events.at(0).entity == "casty.claims0");
}

}  // namespace support
