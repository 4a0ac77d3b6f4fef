/// @file
/// Checks journals that several nodes use at the same time: only the newest writer may write.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include <doctest/doctest.h>

#include "casty/persistence/journal.hpp"
#include "persistence/fenced_snapshots.hpp"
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

/// Call it after `check_writers`. The snapshots and the append share a transaction.
inline void check_fenced_snapshots(casty::testkit::blocking_journal& journal) {
  auto& fenced = dynamic_cast<casty::detail::fenced_snapshots&>(*journal.inner());
  const auto begin_save = [&](std::uint64_t epoch, const char* entity, std::uint64_t sequence) {
    return journal.begin<casty::journal_status>([&](auto done) {
      fenced.save_snapshot_as({"accounts:70", epoch}, entity,
                              {sequence, casty::stored_value::of(epoch)}, 1, std::move(done));
    });
  };

  auto current = begin_save(6, "alice", 1);
  auto outdated = begin_save(5, "alice", 2);
  auto of_another = begin_save(5, "dora", 1);
  CHECK(journal.persist("erik", 0, {casty::stored_value::of(std::int64_t{1})}).detail == "");

  CHECK(current.get().detail == "");
  CHECK(outdated.get().failure == casty::errc::conflict);
  CHECK(of_another.get().failure == casty::errc::conflict);
  CHECK(journal.snapshot("alice").newest.value().sequence == 1);
  CHECK_FALSE(journal.snapshot("dora").newest.has_value());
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
