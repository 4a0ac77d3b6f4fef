#include <cstdint>
#include <exception>
#include <memory>
#include <stdexcept>
#include <string>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

#include "casty/actor.hpp"
#include "casty/persistence.hpp"
#include "casty/testkit/test_system.hpp"
#include "persistence/sqlite/database.hpp"
#include "support/folder.hpp"
#include "testkit/blocking_journal.hpp"

namespace {

namespace behaviors = casty::behaviors;
using lines = std::vector<std::string>;

enum class fault_kind : std::uint8_t { none, more_bytes, exception, number, assignment };
fault_kind fault = fault_kind::none;  // of the code that reads a `Total`

struct Total {
  Total() = default;
  Total(const Total&) = default;
  Total& operator=(const Total& other) {
    sum = other.sum;
    if (fault == fault_kind::assignment && other.was_read) {
      throw std::runtime_error("half assigned");
    }
    return *this;
  }

  template <class Archive>
  void save(Archive& archive) const {
    archive(sum);
  }
  template <class Archive>
  void load(Archive& archive) {
    archive(sum);
    was_read = true;
    if (fault == fault_kind::more_bytes) {
      archive(sum);
    } else if (fault == fault_kind::exception) {
      throw std::runtime_error("not a total");
    } else if (fault == fault_kind::number) {
      throw 1;
    }
  }

  int sum = 0;
  bool was_read = false;
};

struct Counted {};
struct Count {
  casty::reply_to<int> reply_to;
};

casty::behavior<Count> counter(const casty::journal& journal, casty::snapshot_policy snapshots) {
  return behaviors::event_sourced(casty::event_sourcing{
      .entity_id = "a",
      .journal = journal,
      .initial_state = Total{},
      .on_event = casty::on_event<Counted>([](Total total, Counted /*event*/) {
        ++total.sum;
        return total;
      }),
      .on_command = casty::on_command<Count>([](const Total& total, const Count& command) {
        command.reply_to.tell(total.sum + 1);
        return behaviors::persisted(Counted{});
      }),
      .snapshots = snapshots});
}

struct counter_run {
  int last_reply = 0;
  lines warnings;
  std::string error;
};

// One incarnation of the counter, which gets so many commands.
template <class System = casty::testkit::test_system, class... Seed>
counter_run count(const casty::journal& journal, fault_kind reading, int commands,
                  bool deletes_events, Seed... seed) {
  fault = reading;
  counter_run run;
  const auto record = [&run](const casty::log_line& line) {
    if (line.level == casty::log_level::warning) {
      run.warnings.emplace_back(line.text);
    }
    for (const casty::log_field& each : line.fields) {
      run.error = each.key == "what" ? std::string(each.value.text()) : run.error;
    }
  };
  {
    System system(seed..., {.log_to = record});
    const auto entity =
        system.spawn(counter(journal, {.events = 3, .keep = 1, .deletes_events = deletes_events}));
    for (int command = 0; command < commands; ++command) {
      const casty::result<int> reply = system.template ask<Count>(entity).wait();
      run.last_reply = reply ? *reply : 0;
    }
    (void)system.drain();
  }
  return run;
}

const lines ignored_snapshot = {"snapshot cannot be read; replaying all events instead"};

TEST_CASE("persistence/detail/unreadable_snapshot: the state is computed from the events") {
  for (const fault_kind each : {fault_kind::more_bytes, fault_kind::exception, fault_kind::number,
                                fault_kind::assignment}) {
    INFO(static_cast<int>(each));
    const casty::journal journal = casty::in_memory_journal();
    (void)count(journal, fault_kind::none, 4, false, 1U);

    const counter_run run = count(journal, each, 1, false, 1U);

    CHECK(run.last_reply == 5);
    CHECK(run.warnings == ignored_snapshot);
  }
}

TEST_CASE("persistence/detail/unreadable_snapshot: without events, the error has the remedy") {
  const casty::journal journal = casty::in_memory_journal();
  (void)count(journal, fault_kind::none, 4, true, 1U);

  const counter_run run = count(journal, fault_kind::exception, 1, true, 1U);

  CHECK(run.last_reply == 0);
  CHECK(run.error ==
        "casty: corrupt: 'a': the snapshot after event 3 cannot be read, and its events were "
        "deleted; if the state type has changed, add a version and an upcaster, or else restore a "
        "backup: not a total");
  CHECK(count(journal, fault_kind::none, 1, true, 1U).last_reply == 5);
}

TEST_CASE("persistence/detail/unreadable_snapshot: events are kept until a snapshot was read") {
  const casty::journal journal = casty::in_memory_journal();
  casty::testkit::blocking_journal stored(journal);
  {
    casty::testkit::test_system system(1);
    const auto entity =
        system.spawn(counter(journal, {.events = 3, .keep = 2, .deletes_events = true}));
    for (int command = 0; command < 4; ++command) {
      (void)system.ask<Count>(entity).get();
    }
  }

  CHECK(count(journal, fault_kind::exception, 7, true, 1U).last_reply == 11);
  CHECK(stored.load("a", 0).first == 1);

  const counter_run repaired = count(journal, fault_kind::none, 4, true, 1U);
  CHECK(repaired.last_reply == 15);
  CHECK(repaired.warnings.empty());
  CHECK(stored.load("a", 0).first == 15);
}

TEST_CASE("persistence/detail/unreadable_snapshot: the journal may report it as corrupt") {
  for (const bool deletes_events : {false, true}) {
    const support::folder folder;
    const std::string path = folder.file("journal.sqlite");
    (void)count<casty::actor_system>(casty::sqlite_journal(path), fault_kind::none, 4,
                                     deletes_events);
    casty::sqlite::database(path, nullptr).execute("UPDATE snapshots SET type = 1000");

    const counter_run run = count<casty::actor_system>(casty::sqlite_journal(path),
                                                       fault_kind::none, 1, deletes_events);

    CHECK(run.last_reply == (deletes_events ? 0 : 5));
    CHECK(run.warnings == (deletes_events ? lines() : ignored_snapshot));
    CHECK(run.error.starts_with("casty: corrupt: 'a': the snapshot is damaged, and its events were "
                                "deleted; restore a backup") == deletes_events);
  }
}

}  // namespace
